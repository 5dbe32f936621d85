/**
 * All work on the backup directory. Its calls block, so it runs in a process of its own. `stored-backups.ts` in the log package describes
 * the layout.
 *
 * 1. A file gets its name only when it is durable, and a manifest names only files that are durable and verified.
 * 2. A log file is never changed or replaced. Of two members that continue the same log, one fails and reads the log's end again.
 * 3. Only the backups of the given history are removed, and none whose manifest cannot be read.
 * 4. On the disk of the server's own data, it leaves free space for the server.
 */
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import {
  checkBackupConsistent,
  fileSize,
  groupsDirectory,
  listLogs,
  LogError,
  LogFileReader,
  logName,
  readBackup,
  rethrow,
  runSettling,
  snapshotName,
} from '@quorate/log'
import {
  archivedLogDirectory,
  backupFolderPattern,
  findBackups,
  frameStartLength,
  logHeaderLength,
  manifestName,
  type StoredBackup,
  txnZxid,
  writeLogHeader,
} from '@quorate/log/internal'
import type { Zxid } from '@quorate/protocol'
import type { LogCursor } from '@quorate/replica/internal'
import { SnapshotCheck } from '@quorate/tree'
import { blockBytesOf } from '../disk/disk-full.ts'
import { blockingDisk } from '../disk/node-disk.ts'
import { nativeDecompressor } from '../platform/native-gzip.ts'
import { nativePlatform as platform } from '../platform/native-platform.ts'
import { compactTime } from './compact-time.ts'

export interface DirectorySettings {
  readonly directory: string
  readonly serverId: number
  /** The server's `dataDir` and `dataLogDir`. */
  readonly dataDirectories: readonly string[]
}

/** A backup whose logs can be continued. */
export interface OpenBackup extends StoredBackup {
  readonly tailByGroup: Map<number, LogCursor>
}

export interface NewestBackup extends StoredBackup {
  /** Absent if files of the backup are missing or damaged. */
  readonly tailByGroup?: OpenBackup['tailByGroup']
}

const chunkBytes = 1_048_576
/** One long fsync would look like a hang. */
const chunksPerSync = 16
/** The memory for finding duplicate nodes and missing parents. Checksums and the digest are verified for any size. */
const structureBytesMax = 32 * 1_048_576
const reserveBytesMax = 2 * 2 ** 30
/** Another member's incomplete backup is removed after this long without a change. */
const abandonedAfterMs = 86_400_000

export class BackupDirectory {
  readonly #settings: DirectorySettings
  readonly #disk = blockingDisk()

  constructor(settings: DirectorySettings) {
    this.#settings = settings
  }

  /** The names in the directory, which need not exist. */
  list(): readonly string[] {
    return this.#disk.list(this.#settings.directory)
  }

  newest(history: string): NewestBackup | undefined {
    const backup = this.#backupsOf(history).at(-1)
    if (backup === undefined) return undefined
    const { path, manifest } = backup
    if (fileSize(this.#disk, join(path, snapshotName(manifest.zxid))) !== manifest.bytes)
      return backup
    const names = [...Object.keys(manifest.starts), ...this.#disk.list(groupsDirectory(path))]
    const tailByGroup = new Map<number, LogCursor>()
    for (const group of new Set([...names, ...Object.keys(manifest.ends)].map(Number))) {
      const tail = this.#tailOf(backup, group)
      if (tail === undefined || tail.zxid < (manifest.ends[group] ?? 0)) return backup
      tailByGroup.set(group, tail)
    }
    return { ...backup, tailByGroup }
  }

  /** Removes what earlier attempts have left, and creates the folder of a new backup. @returns its path */
  async begin(history: string): Promise<string> {
    const parent = join(this.#settings.directory, history)
    const suffix = `-server${this.#settings.serverId}`
    for (const name of this.#disk.list(parent).filter((each) => backupFolderPattern.test(each))) {
      const path = join(parent, name)
      if (this.#disk.list(path).includes(manifestName)) continue
      if (name.endsWith(suffix) || Date.now() - fs.statSync(path).mtimeMs > abandonedAfterMs)
        await this.remove(path)
    }
    const path = join(parent, compactTime(Date.now()) + suffix)
    this.#disk.makeDirectory(archivedLogDirectory(path, 0))
    this.#checkSpace(path, 0)
    return path
  }

  /** Copies a snapshot into a new backup, and verifies the copy. @returns its size */
  async store(
    path: string,
    source: { readonly path: string; readonly zxid: Zxid },
    structureBytes: number,
  ): Promise<number> {
    const { zxid } = source
    const partial = this.#partialIn(path)
    const bytes = await this.#copy(source.path, partial)
    const check = new SnapshotCheck(platform, Math.min(structureBytesMax, structureBytes))
    const copy = {
      disk: this.#disk,
      path: partial,
      platform,
      decompressor: nativeDecompressor,
      zxid,
    }
    const summary = await runSettling(readBackup(copy, check, check), undefined, () =>
      setImmediate(),
    )
    checkBackupConsistent(summary, zxid)
    fs.renameSync(partial, join(path, snapshotName(zxid)))
    this.#disk.syncNames(path, rethrow)
    return bytes
  }

  /** Adds a log file with these records, which must not be empty. */
  append(path: string, group: number, pages: readonly Uint8Array[]): void {
    const header = new Uint8Array(logHeaderLength)
    writeLogHeader(header, 0)
    const parts = [header, ...pages]
    // This also fails if the backup has been removed.
    this.#checkSpace(
      path,
      parts.reduce((sum, { length }) => sum + length, 0),
    )
    const directory = archivedLogDirectory(path, group)
    const first = txnZxid(pages[0]!, frameStartLength, pages[0]!.length)
    const file = join(directory, logName(first))
    this.#disk.makeDirectory(directory)
    this.#publish(directory, parts, (partial) => {
      try {
        fs.linkSync(partial, file)
      } catch (error) {
        if (fs.existsSync(file)) throw error
        // Some file systems have no hard links.
        fs.renameSync(partial, file)
      }
    })
  }

  writeManifest({ path, manifest }: StoredBackup): void {
    const text = `${JSON.stringify(manifest)}\n`
    this.#publish(path, [text], (partial) => fs.renameSync(partial, join(path, manifestName)))
  }

  /** Removes the history's oldest backups, except those in `keptPaths`. */
  async prune(history: string, retainCount: number, keptPaths: readonly string[]): Promise<void> {
    for (const { path } of this.#backupsOf(history).slice(0, -retainCount))
      if (!keptPaths.includes(path)) await this.remove(path)
  }

  async remove(path: string): Promise<void> {
    fs.rmSync(join(path, manifestName), { force: true })
    this.#disk.syncNames(path, rethrow)
    for (const entry of fs.readdirSync(path, { recursive: true, withFileTypes: true })) {
      if (!entry.isDirectory()) fs.rmSync(join(entry.parentPath, entry.name), { force: true })
      await setImmediate()
    }
    fs.rmSync(path, { recursive: true, force: true })
  }

  #backupsOf(history: string): readonly StoredBackup[] {
    const { backups } = findBackups(this.#disk, join(this.#settings.directory, history))
    return backups.filter(({ manifest }) => manifest.history === history)
  }

  /** Undefined if the last file is damaged. */
  #tailOf({ path, manifest }: StoredBackup, group: number): LogCursor | undefined {
    const file = listLogs(this.#disk, archivedLogDirectory(path, group)).at(-1)
    if (file === undefined)
      return { zxid: manifest.starts[group] ?? 0, checksum: manifest.checksums?.[group] }
    let reader: LogFileReader | undefined
    try {
      reader = new LogFileReader(this.#disk, file.path, platform)
      let tail: LogCursor | undefined
      while (reader.next()) {
        const { zxid, bytes, start, end } = reader
        tail = { zxid, checksum: platform.adler32(1, bytes, start, end) }
      }
      return reader.tail?.kind === 'clean' ? tail : undefined
    } catch (error) {
      if (error instanceof LogError) return undefined
      throw error
    } finally {
      reader?.close()
    }
  }

  async #copy(from: string, to: string): Promise<number> {
    const input = fs.openSync(from, 'r')
    let output: number | undefined
    try {
      const { size } = fs.fstatSync(input)
      // The server needs as much again for its own next snapshot.
      this.#checkSpace(dirname(to), 2 * size)
      output = fs.openSync(to, 'wx')
      const chunk = Buffer.allocUnsafe(chunkBytes)
      for (let count = 1, length; (length = fs.readSync(input, chunk)) > 0; count++) {
        fs.writeFileSync(output, chunk.subarray(0, length))
        if (count % chunksPerSync === 0) fs.fdatasyncSync(output)
        await setImmediate()
      }
      fs.fsyncSync(output)
      // A snapshot that is cut off between two of its sections still has valid checksums.
      if (fs.fstatSync(output).size !== size) throw new Error(`the copy of ${from} is incomplete`)
      return size
    } finally {
      fs.closeSync(input)
      if (output !== undefined) fs.closeSync(output)
    }
  }

  #publish(
    directory: string,
    parts: readonly (Uint8Array | string)[],
    name: (partial: string) => void,
  ): void {
    const partial = this.#partialIn(directory)
    // After a crash, the old file may still be a second link to a published one.
    fs.rmSync(partial, { force: true })
    try {
      const output = fs.openSync(partial, 'wx')
      try {
        for (const part of parts) fs.writeFileSync(output, part)
        fs.fsyncSync(output)
      } finally {
        fs.closeSync(output)
      }
      name(partial)
    } finally {
      fs.rmSync(partial, { force: true })
    }
    this.#disk.syncNames(directory, rethrow)
  }

  #partialIn(directory: string): string {
    return join(directory, `.server${this.#settings.serverId}.partial`)
  }

  #checkSpace(path: string, bytes: number): void {
    const { dev } = fs.statSync(path)
    if (!this.#settings.dataDirectories.some((each) => fs.statSync(each).dev === dev)) return
    const stats = fs.statfsSync(path)
    const freeBytes = stats.bavail * blockBytesOf(stats)
    const reserveBytes = Math.min((stats.blocks * blockBytesOf(stats)) / 10, reserveBytesMax)
    if (freeBytes - bytes >= reserveBytes) return
    throw new Error(
      `it is on the disk of the server's data, which has only ${Math.floor(freeBytes / 1_048_576)} MiB left`,
    )
  }
}
