/**
 * The snapshots, checkpoints and logs that only an undo needs (ADR 71). They are moved to `undo-1` instead of being removed.
 *
 * 1. No recovery reads them, and no failure here affects the replica.
 * 2. A log that another member's state has replaced is named `log.FIRST-LAST`, because its later records may be uncommitted.
 *
 * Compatibility: a purge in Apache ZooKeeper frees the space of all its files at once.
 */
import { mkdirSync, renameSync, type Stats } from 'node:fs'
import { link, mkdir, stat, writeFile } from 'node:fs/promises'
import { basename } from 'node:path'
import type { ServerConfig } from '@quorate/config'
import {
  type DataFile,
  logName,
  parseLogName,
  parseSnapshotName,
  versionDirectory,
} from '@quorate/log'
import { formatZxid, type Zxid } from '@quorate/protocol'
import { inPoolShare } from '../../disk/pool-shares.ts'
import { copyDatabase, findNames, removeQuietly, StoreFiles } from '../rocksdb/store-files.ts'
import { isStoredMode } from '../tree-stores.ts'

export interface SourceFile extends DataFile {
  readonly kind: 'snapshot' | 'checkpoint' | 'log'
  readonly isKept: boolean
  /** Later records of a log must be ignored. */
  readonly lastZxid: Zxid
}

/** The replica's own files and the kept ones, oldest first. A base is a snapshot or a checkpoint. */
export type SourceFiles = Readonly<Record<'bases' | 'logs', readonly SourceFile[]>>

export interface KeptUsage {
  readonly dataBytes: number
  readonly logBytes: number
}

export class KeptFiles {
  readonly #config: ServerConfig

  constructor(config: ServerConfig) {
    this.#config = config
  }

  /** Where a purged file goes. Undefined for the marker of a checkpoint. */
  directoryFor(name: string): string | undefined {
    const config = this.#config
    if (name.startsWith('snapshot.') && isStoredMode(config)) return undefined
    return keptDirectory(name.startsWith('log.') ? config.dataLogDir : config.dataDir)
  }

  /** The store's own removal of a checkpoint is also a blocking rename. */
  takeCheckpoint(path: string): void {
    const directory = keptDirectory(this.#config.dataDir)
    try {
      mkdirSync(directory, { recursive: true })
      renameSync(path, `${directory}/${basename(path)}`)
    } catch {
      // The store removes it.
    }
  }

  /** Keeps the files that are about to be removed, as far as they are committed, and marks the gap after them. */
  async link(committedZxid: Zxid): Promise<void> {
    const { bases, logs } = await this.list()
    const own = [...bases, ...logs].filter(({ isKept }) => !isKept)
    const committed = own.filter(({ zxid }) => zxid <= committedZxid)
    const lastLog = committed.findLast(({ kind }) => kind === 'log')
    const store = new StoreFiles(this.#config.dataDir)
    let endZxid = own[0]?.zxid ?? 0
    try {
      for (const { kind, name, path } of committed)
        await this.#create(
          path === lastLog?.path ? `${name}-${formatZxid(committedZxid)}` : name,
          (target) =>
            kind === 'checkpoint'
              ? store.install(target, (to) => copyDatabase(path, to))
              : link(path, target),
        )
      endZxid = Math.max(endZxid, committedZxid)
    } finally {
      await this.#create(`${logName(endZxid + 1)}-${formatZxid(endZxid)}`, (path) =>
        writeFile(path, ''),
      )
    }
  }

  /** An earlier attempt may have linked the file, or a purge may have moved it. */
  async #create(name: string, create: (path: string) => Promise<void>): Promise<void> {
    const directory = this.directoryFor(name)!
    await inPoolShare(async () => {
      await mkdir(directory, { recursive: true })
      await create(`${directory}/${name}`)
    }).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST' && error.code !== 'ENOENT') throw error
    })
  }

  /** The kept files are listed last, so a file that is being moved is not missed. */
  async list(): Promise<SourceFiles & { readonly kept: readonly SourceFile[] }> {
    const { dataDir, dataLogDir } = this.#config
    const store = isStoredMode(this.#config)
      ? await new StoreFiles(dataDir).findCurrentPath()
      : undefined
    const files: SourceFile[] = []
    const own = new Set([store ?? versionDirectory(dataDir), versionDirectory(dataLogDir)])
    for (const directory of new Set([...own, keptDirectory(dataDir), keptDirectory(dataLogDir)]))
      for (const name of await namesIn(directory)) {
        const [parsed, isKept] = [parseName(name), !own.has(directory)]
        if (parsed === undefined || (parsed.kind === 'snapshot' && store !== undefined && !isKept))
          continue
        files.push({ ...parsed, name, path: `${directory}/${name}`, isKept })
      }
    files.sort((a, b) => a.zxid - b.zxid || b.lastZxid - a.lastZxid || 0)
    return {
      bases: distinct(files.filter(({ kind }) => kind !== 'log')),
      logs: distinct(files.filter(({ kind }) => kind === 'log')),
      kept: files.filter(({ isKept }) => isKept),
    }
  }

  /** The space that removing these files would free. Checkpoints share files with each other and with the store. */
  async measure(files: readonly SourceFile[]): Promise<KeptUsage> {
    const usage = { dataBytes: 0, logBytes: 0 }
    const countByInode = new Map<string, number>()
    for (const { kind, path } of files) {
      const names = kind === 'checkpoint' ? await namesIn(path) : undefined
      for (const each of names?.map((name) => `${path}/${name}`) ?? [path]) {
        const { dev, ino, nlink, size = 0 } = (await statOf(each)) ?? {}
        const count = (countByInode.get(`${dev} ${ino}`) ?? 0) + 1
        countByInode.set(`${dev} ${ino}`, count)
        if (count === nlink) usage[kind === 'log' ? 'logBytes' : 'dataBytes'] += size
      }
    }
    return usage
  }

  async remove(files: readonly { readonly path: string }[]): Promise<void> {
    for (const { path } of files) await inPoolShare(() => removeQuietly(path))
  }

  clear(): Promise<void> {
    const { dataDir, dataLogDir } = this.#config
    return this.remove([dataDir, dataLogDir].map((each) => ({ path: keptDirectory(each) })))
  }
}

/** When a base was complete. Its state is no later. */
export async function writtenAtMs({ kind, path }: SourceFile): Promise<number> {
  return Math.ceil(
    (await statOf(kind === 'checkpoint' ? `${path}/CURRENT` : path))?.mtimeMs ?? Date.now(),
  )
}

/** The files from the last one that begins at or before the zxid, or else all. */
export function filesFrom(files: readonly SourceFile[], zxid: Zxid): readonly SourceFile[] {
  return files.slice(
    Math.max(
      files.findLastIndex((file) => file.zxid <= zxid),
      0,
    ),
  )
}

function keptDirectory(directory: string): string {
  return `${directory}/undo-1`
}

/** Other errors may be transient, and a partial listing could make needed files look needless. */
function namesIn(directory: string): Promise<string[]> {
  return findNames(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOTDIR' || error.code === 'EACCES') return []
    throw error
  })
}

function statOf(path: string): Promise<Stats | undefined> {
  return inPoolShare(() => stat(path)).catch(() => undefined)
}

function parseName(name: string): Pick<SourceFile, 'kind' | 'zxid' | 'lastZxid'> | undefined {
  const [, head = name, last] = /^(log\.\w+)-([\da-f]+)$/.exec(name) ?? []
  const zxid = parseLogName(head.replace(/^checkpoint\./, 'log.')) ?? parseSnapshotName(name)?.zxid
  const kind = name.split('.')[0] as SourceFile['kind']
  return zxid === undefined
    ? undefined
    : { kind, zxid, lastZxid: last === undefined ? Infinity : Number.parseInt(last, 16) }
}

function distinct(files: readonly SourceFile[]): readonly SourceFile[] {
  return files.filter(({ zxid }, index) => zxid !== files[index - 1]?.zxid)
}
