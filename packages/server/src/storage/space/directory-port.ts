/** Measures, verifies and removes a replica's files for the code that decides about them. */
import { rm, stat } from 'node:fs/promises'
import type { ServerConfig } from '@quorate/config/server-config'
import { isSameFileSystem } from '@quorate/config/storage/paths'
import type { SnapshotFile } from '@quorate/log/disk/data-directories'
import type { Disk, Done, Reply } from '@quorate/log/disk/disk'
import { fileKinds } from '@quorate/log/directory/file-kinds'
import {
  type Inventory,
  type ListedFile,
  type StoredFile,
  withSizes,
} from '@quorate/log/directory/inventory'
import { whenRead } from '@quorate/log/disk/fetched-disk'
import type { DirectoryPort } from '@quorate/replica/directory/data-directory'
import { replyWith } from '../../disk/background-files.ts'
import { NodeDisk } from '../../disk/node-disk.ts'
import { inPoolShare } from '../../disk/pool-shares.ts'
import type { LogSink } from '../../logging/server-log.ts'
import { CheckPacer } from '../file-check/check-pacer.ts'
import { scanMarker } from '../file-check/small-files.ts'
import { scanSnapshot } from '../file-check/snapshot-scan.ts'
import { findNames, StoreFiles } from '../rocksdb/store-files.ts'
import { isStoredMode } from '../tree-stores.ts'

interface Inode {
  readonly id: string
  readonly bytes: number
  readonly writtenAtMs: number
}

/** The last files of a kind may be written again after any pause. */
const openCountMax = 3
const settledMs = 5_000
/** ZFS counts the blocks of a file only some seconds after they were written. */
const sparseSettledMs = 60_000
const callsInFlightMax = 8

export class ServerDirectoryPort implements DirectoryPort {
  readonly disk: Disk
  readonly config: ServerConfig
  readonly isStored: boolean
  readonly hasOneVolume: boolean
  readonly report: LogSink['write']
  #reading = new AbortController()
  /** The files that no longer change. Without purging, there can be thousands. */
  #settledByPath = new Map<string, Inode>()

  constructor(disk: Disk, config: ServerConfig, log: LogSink) {
    this.disk = disk
    this.config = config
    this.isStored = isStoredMode(config)
    this.hasOneVolume = isSameFileSystem(config.dataDir, config.dataLogDir)
    this.report = (line) => log.write(line)
  }

  get wallMs(): number {
    return Date.now()
  }

  get monotonicMs(): number {
    return performance.now()
  }

  /** Files that are neither retained nor part of a store count as another program's. */
  measure(files: readonly ListedFile[], done: Reply<Inventory>): void {
    const own = files.filter(
      ({ kind }) =>
        fileKinds[kind].removedBy === 'rule' || kind === 'database' || kind === 'otherStore',
    )
    if (this.disk instanceof NodeDisk) replyWith(this.#measure(own), done)
    else whenRead(this.disk, (view) => withSizes(view, own), done)
  }

  verify(snapshot: SnapshotFile, done: Reply<boolean>): void {
    const { signal } = (this.#reading = new AbortController())
    const unpaced = new CheckPacer(async () => signal.throwIfAborted(), 1)
    const scan = (this.isStored ? scanMarker : scanSnapshot)(snapshot, unpaced)
    replyWith(scan, (error, finding) => done(error, finding === undefined))
  }

  abortVerification(): void {
    this.#reading.abort()
  }

  removeFolder({ kind, path }: StoredFile, done: Done): void {
    const remove = async (): Promise<void> => {
      // The store may remove the checkpoint too, and must never see a part of it.
      const folder =
        kind === 'checkpoint' ? new StoreFiles(this.config.dataDir).moveToTrash(path) : path
      await inPoolShare(() => rm(folder ?? path, { recursive: true, force: true, maxRetries: 3 }))
    }
    replyWith(remove(), done)
  }

  async #measure(files: readonly ListedFile[]): Promise<Inventory> {
    const known = this.#settledByPath
    this.#settledByPath = new Map()
    const inodesByIndex: Inode[][] = []
    const pending = files.entries()
    const work = async (): Promise<void> => {
      for (const [index, { kind, path }] of pending) {
        if (files[index + openCountMax]?.kind !== kind) known.delete(path)
        inodesByIndex[index] = await this.#inodesAt(path, known)
      }
    }
    await Promise.all(Array.from({ length: callsInFlightMax }, work))
    // Shared space belongs to the file that would go last: the newest of the earliest kind.
    const ownerById = new Map<string, ListedFile>()
    for (const [index, file] of files.entries())
      for (const { id } of inodesByIndex[index]!)
        if ((ownerById.get(id) ?? file).kind === file.kind) ownerById.set(id, file)
    return files.map((file, index) => {
      const inodes = inodesByIndex[index]!
      const owned = inodes.filter(({ id }) => ownerById.get(id) === file && ownerById.delete(id))
      const bytes = owned.reduce((sum, inode) => sum + inode.bytes, 0)
      const timeMs = inodes.reduce((last, inode) => Math.max(last, inode.writtenAtMs), 0)
      return { ...file, bytes, writtenAtMs: Math.ceil(timeMs) || Date.now() }
    })
  }

  /** In a store, only the tables and blobs are large, and `CURRENT` dates a checkpoint. What cannot be read takes no space. */
  async #inodesAt(path: string, known: ReadonlyMap<string, Inode>): Promise<Inode[]> {
    const settled = known.get(path)
    if (settled !== undefined) this.#settledByPath.set(path, settled)
    if (settled !== undefined) return [settled]
    const stats = await inPoolShare(() => stat(path, { bigint: true })).catch(() => undefined)
    if (stats === undefined) return []
    if (stats.isDirectory()) {
      const inodes: Inode[] = []
      for (const name of await findNames(path).catch(() => []))
        if (/\.(sst|blob)$|^(CURRENT|db|checkpoint\.\w+)$/.test(name))
          inodes.push(...(await this.#inodesAt(`${path}/${name}`, known)))
      return inodes
    }
    const size = Number(stats.size)
    const writtenAtMs = Number(stats.mtimeNs) / 1e6
    // Some file systems report neither blocks nor inodes.
    const bytes = Math.min(size, 512 * Number(stats.blocks) || size)
    const inode = { id: `${stats.dev} ${stats.ino || path}`, bytes, writtenAtMs }
    if (Date.now() - writtenAtMs > (bytes < size ? sparseSettledMs : settledMs))
      this.#settledByPath.set(path, inode)
    return [inode]
  }
}
