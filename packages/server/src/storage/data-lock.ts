/**
 * Keeps two servers from writing into one data directory (ADR 21).
 *
 * The lock is a kernel lock on the file `quorate.lock` in the directory. It ends with its process, and it holds across containers
 * and under every path that leads to the directory. The file's content only names the owner, for an error message:
 *
 *     <process id> - - v2 <host name>
 *
 * The three fields in the middle keep the layout that a server of the previous release reads.
 *
 * Compatibility: a data directory that is in use is refused with exit code 3. ZooKeeper does not lock its directories, so two
 * servers with different client ports corrupt each other's files.
 */
import { existsSync, realpathSync, rmSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { basename, dirname, sep } from 'node:path'
import { absolutePath, isSameDirectory } from '@quorate/config/storage/paths'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { describeDiskError, isDiskFull } from '../disk/disk-full.ts'
import { makeDurableDirectory, syncAncestors } from '../disk/durable-directory.ts'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import { type FileLock, isFileLocked, readLockFile, releaseFile, tryLockFile } from './file-lock.ts'

/** An attempt is repeated when the lock file was removed or replaced during it. */
const attemptsMax = 10

/** The lock on one directory. */
export class DataLock {
  readonly #path: string
  readonly #lock: FileLock
  #isReleased = false

  private constructor(path: string, lock: FileLock) {
    this.#path = path
    this.#lock = lock
  }

  /**
   * @param options.create whether to create the directory if it is missing
   * @throws ServerError DATA_DIRECTORY_IN_USE, DATA_DIRECTORY_UNUSABLE
   */
  static acquire(directory: string, options: { readonly create: boolean }): DataLock {
    try {
      const path = lockPath(directory)
      if (options.create) makeDurableDirectory(directory)
      for (let attempt = 0; attempt < attemptsMax; attempt++) {
        const lock = tryAcquire(directory, path)
        if (lock !== undefined) return new DataLock(path, lock)
      }
    } catch (error) {
      throw error instanceof ServerError ? error : unusable(directory, error)
    }
    throw inUse(directory, '')
  }

  /**
   * Checks that no server uses the directory, without locking it. This also works on a read-only disk.
   * @throws ServerError DATA_DIRECTORY_IN_USE
   */
  static checkFree(directory: string): void {
    const path = lockPath(directory)
    if (isFileLocked(path)) throw inUse(directory, readLockFile(path))
  }

  /** False on a file system without file locks, where a second server is not refused. */
  get isEnforced(): boolean {
    return this.#lock.isEnforced
  }

  /** Removes the lock file and unlocks the directory. Further calls do nothing. */
  release(): void {
    if (this.#isReleased) return
    this.#isReleased = true
    releaseFile(this.#path, this.#lock)
  }
}

function lockPath(directory: string): string {
  return `${absolutePath(directory)}${sep}quorate.lock`
}

/** @returns undefined if the attempt must be repeated */
function tryAcquire(directory: string, path: string): FileLock | undefined {
  let lock: FileLock | undefined
  try {
    lock = tryLockFile(path)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EACCES' || !existsSync(path)) throw error
    // The lock file belongs to another user, whose server may have been killed. Remove it if no server holds the lock.
    DataLock.checkFree(directory)
    rmSync(path, { force: true })
    return undefined
  }
  if (lock === undefined) throw inUse(directory, readLockFile(path))
  lock.write(`${process.pid} - - v2 ${hostname()}`)
  if (lock.isCurrent()) return lock
  lock.close()
  return undefined
}

function inUse(directory: string, record: string): ServerError {
  const [, id, host] = /^(\d+) \S+ \S+ v2 ([\w.-]+)/.exec(record) ?? []
  const owner = id === undefined ? 'another process' : `process ${id} on host ${host}`
  return new ServerError(
    'DATA_DIRECTORY_IN_USE',
    ExitCode.dataDirectory,
    `The directory ${directory} is in use by ${owner}. Stop that server, or choose another directory (dataDir, dataLogDir).`,
  )
}

function unusable(directory: string, cause: unknown): ServerError {
  const remedy = isDiskFull(cause)
    ? 'Free some disk space'
    : 'Mount its volume and make it writable for this user (under systemd, with ReadWritePaths)'
  return new ServerError(
    'DATA_DIRECTORY_UNUSABLE',
    ExitCode.dataDirectory,
    `Cannot use the directory ${directory}: ${describeDiskError(cause)}. ${remedy}, or choose another directory (dataDir, dataLogDir).`,
    { cause },
  )
}

/** One lock or several. */
export interface Releasable {
  /** False if a directory is on a file system without file locks. Default true. */
  readonly isEnforced?: boolean
  release(): void
}

/**
 * Locks the data directory and the log directory, each once.
 * @throws ServerError DATA_DIRECTORY_IN_USE, DATA_DIRECTORY_UNUSABLE; nothing stays locked
 */
export function lockDirectories(config: {
  readonly dataDir: string
  readonly dataLogDir: string
  readonly createsDataDir: boolean
}): Releasable {
  const directories = [config.dataDir, config.dataLogDir]
  const lockByDirectory = new Map<string, DataLock>()
  const lock = (directory: string, create: boolean): void => {
    if ([...lockByDirectory.keys()].some((each) => isSameDirectory(each, directory))) return
    lockByDirectory.set(directory, DataLock.acquire(directory, { create }))
  }
  const release = (): void => {
    for (const each of lockByDirectory.values()) each.release()
  }
  if (!config.createsDataDir) for (const each of directories) checkExists(each)
  try {
    for (const each of directories) lock(each, config.createsDataDir)
    // Recovery creates `version-2` after this, so a directory that has one was made durable by an earlier start.
    for (const each of new Set(directories))
      if (!existsSync(versionDirectory(each))) syncAncestors(each)
    for (const each of directories) lockRedirected(each, (target) => lock(target, false))
  } catch (error) {
    release()
    throw error
  }
  return { isEnforced: [...lockByDirectory.values()].every((each) => each.isEnforced), release }
}

/** If `version-2` is a symbolic link or a mount point, another server can reach it through a different dataDir. */
function lockRedirected(directory: string, lock: (target: string) => void): void {
  try {
    const files = realpathSync.native(versionDirectory(directory))
    const parent = dirname(files)
    const isMountPoint = statSync(files).dev !== statSync(parent).dev
    lock(basename(files) === 'version-2' && !isMountPoint ? parent : files)
  } catch (error) {
    // Ignore other errors: `version-2` may not exist yet, and the parent of a link's target need not be writable.
    if (error instanceof ServerError && error.code === 'DATA_DIRECTORY_IN_USE') throw error
  }
}

/** The mount point of an unmounted disk is an empty directory, from which a server would start without its data. */
function checkExists(directory: string): void {
  const path = versionDirectory(directory)
  if (existsSync(path)) return
  throw new ServerError(
    'DATA_DIRECTORY_UNUSABLE',
    ExitCode.dataDirectory,
    `${path} is missing, and datadir.autocreate is false. Check that its disk is mounted, or create the directory for a new server.`,
  )
}
