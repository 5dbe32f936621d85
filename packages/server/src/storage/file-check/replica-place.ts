/**
 * The directories of a running replica, with the small files that identify them. It puts back what has been deleted, so that the
 * background check can save the tree again.
 *
 * 1. Nothing is written into the mount point of a volume that has gone, or into a directory that has received other data.
 * 2. No existing file is replaced.
 */
import { mkdir, readdir, readFile, rename, stat, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { ServerConfig } from '@quorate/config/server-config'
import {
  parseSnapshotName,
  partitionGuardName,
  versionDirectory,
} from '@quorate/log/disk/data-directories'
import { partitionMarkerName } from '@quorate/log/disk/partition-marker'
import {
  type DirectoryIdentity,
  isVolumeGone,
} from '@quorate/replica/persistence/damage/vanished-files'
import { syncDirectory } from '../../disk/durable-directory.ts'
import { inPoolShare } from '../../disk/pool-shares.ts'
import { DataLock } from '../data-lock.ts'

interface Directory extends DirectoryIdentity {
  readonly path: string
  readonly mode: number
}

interface Chain {
  readonly before: readonly Directory[]
  readonly beforeMs: number
}

/** The clock of a file system's timestamps lags behind the system's. */
const clockErrorMs = 50
/** An operator may delete one of these on purpose, so they return only with the whole directory. */
const optionalNames = ['myid', 'admin-password', 'session-secret.json', 'peer-proof.json']

export class ReplicaPlace {
  readonly #dataDir: string
  /** dataDir first. */
  readonly #roots: readonly string[]
  /** A restart needs these files, if the replica has them. */
  readonly #requiredPaths: readonly string[]
  readonly #chainByRoot = new Map<string, Chain>()
  readonly #fileByPath = new Map<string, { readonly bytes: Buffer; readonly mode: number }>()
  readonly #lockedRoots = new Set<string>()
  readonly #lockByRoot = new Map<string, DataLock>()

  constructor({ dataDir, dataLogDir, ensemble }: ServerConfig) {
    const names = ['identity.json', 'layout', 'membership', ...(ensemble ? ['myid'] : [])]
    this.#dataDir = dataDir
    this.#roots = [...new Set([dataDir, dataLogDir])]
    this.#requiredPaths = [
      ...names.map((name) => `${dataDir}/${name}`),
      `${versionDirectory(dataDir)}/${partitionMarkerName}`,
      `${versionDirectory(dataLogDir)}/${partitionGuardName}`,
    ]
  }

  /** Call this first, while the directories are in place. It never rejects. */
  async record(): Promise<void> {
    for (const root of this.#roots) {
      await this.#recordChain(root).catch(() => {})
      if (await exists(`${root}/quorate.lock`).catch(() => false)) this.#lockedRoots.add(root)
    }
    await this.readFiles()
  }

  /** Updates the copies of the small files. One that cannot be read keeps its last copy. */
  async readFiles(): Promise<void> {
    const optional = optionalNames.map((name) => `${this.#dataDir}/${name}`)
    for (const path of new Set([...this.#requiredPaths, ...optional]))
      await inPoolShare(async () => {
        const { mode } = await stat(path)
        this.#fileByPath.set(path, { bytes: await readFile(path), mode })
      }).catch(() => {})
  }

  /** Whether the directories are still the same, and have the small files that a restart needs. */
  async isIntact(): Promise<boolean> {
    for (const [root, { before }] of this.#chainByRoot)
      if (!isSame((await chainOf(root))[before.length - 1], before.at(-1)!)) return false
    return (await this.#missing(this.#requiredPaths)).length === 0
  }

  /**
   * @param ownSnapshot the path of the last snapshot that this replica has written
   * @returns the paths that it has created
   * @throws if a directory must not or cannot be written
   */
  async putBack(ownSnapshot: string | undefined): Promise<string[]> {
    const missing: Directory[] = []
    for (const [root, chain] of this.#chainByRoot)
      missing.push(...(await missingDirectories(root, chain, ownSnapshot)))
    for (const { path, mode } of missing) {
      await mkdir(path, { mode, recursive: true })
      await syncDirectory(dirname(path))
    }
    for (const root of this.#chainByRoot.keys()) await this.#recordChain(root)
    await this.#lockAgain()
    const isWiped = missing.some(({ path }) => path === versionDirectory(this.#dataDir))
    const paths = await this.#missing(isWiped ? [...this.#fileByPath.keys()] : this.#requiredPaths)
    for (const path of paths) {
      const { bytes, mode } = this.#fileByPath.get(path)!
      await writeFile(`${path}.tmp`, bytes, { mode, flush: true })
      await rename(`${path}.tmp`, path)
      await syncDirectory(dirname(path))
    }
    return [...new Set(missing.map(({ path }) => path)), ...paths]
  }

  /** Releases the locks that it has taken. */
  close(): void {
    for (const lock of this.#lockByRoot.values()) lock.release()
  }

  async #recordChain(root: string): Promise<void> {
    const beforeMs = Date.now() - clockErrorMs
    const before = await chainOf(root)
    if (before.at(-1)?.path === versionDirectory(root))
      this.#chainByRoot.set(root, { before, beforeMs })
  }

  /** The server's lock is on the deleted file. */
  async #lockAgain(): Promise<void> {
    for (const root of this.#lockedRoots) {
      if (await exists(`${root}/quorate.lock`)) continue
      this.#lockByRoot.get(root)?.release()
      this.#lockByRoot.set(root, DataLock.acquire(root, { create: false }))
    }
  }

  async #missing(paths: readonly string[]): Promise<string[]> {
    const missing: string[] = []
    for (const path of paths)
      if (this.#fileByPath.has(path) && !(await exists(path))) missing.push(path)
    return missing
  }
}

/** @throws if they must not be created */
async function missingDirectories(
  root: string,
  chain: Chain,
  ownSnapshot: string | undefined,
): Promise<readonly Directory[]> {
  const { before } = chain
  const now = await chainOf(root)
  if (isVolumeGone(chain, now))
    throw new Error(
      `${root} no longer leads to this server's files. Mount its volume again, or put the directory back`,
    )
  if (now.length < before.length) return before.slice(now.length)
  // A volume that is mounted again may get another device number.
  if (now.at(-1)!.inode === before.at(-1)!.inode) return []
  const folder = versionDirectory(root)
  const names = await readdir(folder)
  if (names.some((name) => parseSnapshotName(name) && `${folder}/${name}` !== ownSnapshot))
    throw new Error(`${folder} has been replaced, and has other data. Move it away`)
  return []
}

/** The directories that lead to the `version-2` of this root, as far as they exist. */
async function chainOf(root: string): Promise<Directory[]> {
  const paths = [versionDirectory(root)]
  while (dirname(paths[0]!) !== paths[0]) paths.unshift(dirname(paths[0]!))
  const chain: Directory[] = []
  for (const path of paths) {
    const stats = await inPoolShare(() => stat(path, { bigint: true })).catch(unlessMissing)
    if (stats?.isDirectory() !== true) break
    const { dev: device, ino: inode, birthtimeMs, ctimeMs, mode } = stats
    const createdAtMs = Number(birthtimeMs || ctimeMs)
    chain.push({ path, device, inode, createdAtMs, mode: Number(mode) & 0o7777 })
  }
  return chain
}

function isSame(a: Directory | undefined, b: Directory): boolean {
  return a?.device === b.device && a.inode === b.inode
}

async function exists(path: string): Promise<boolean> {
  return (await inPoolShare(() => stat(path)).catch(unlessMissing)) !== undefined
}

function unlessMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT' && error.code !== 'ENOTDIR') throw error
  return undefined
}
