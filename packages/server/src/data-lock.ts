/**
 * Keeps two servers from writing into one data directory.
 *
 * The lock is a file that names its owner: process or thread id, the time the process started as the kernel counts it, since ids are
 * used again, and which start of the machine that time counts from, since a machine may start alike twice. A lock whose owner no longer runs (it was killed) is taken over. The file is linked into place
 * whole, so nobody ever reads half of one, and linking fails when it is there. Process ids mean something within one
 * machine (one container) only: a directory that several share must be guarded by whoever shares it.
 *
 * Compatibility: a data directory that is in use is refused with exit code 3; Apache ZooKeeper notices only that the
 * client port is taken, and with another port two servers damage each other's files.
 */
import {
  existsSync,
  linkSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { isMainThread } from 'node:worker_threads'
import { versionDirectory } from '@quorate/log'
import { isDiskFull } from './disk-full.ts'
import { makeDurableDirectory } from './durable-directory.ts'
import { ExitCode } from './exit-code.ts'
import { isSameDirectory } from './same-directory.ts'
import { ServerError } from './server-error.ts'

const lockName = 'quorate.lock'
/** A thread that hosts a server may end without its process. To the kernel its id is one like that of a process. */
const ownId = isMainThread ? process.pid : idOfThread()
/** What file systems say that have no links, such as those of many shared folders. */
const withoutLinks: ReadonlySet<string> = new Set(['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS'])

export class DataLock {
  readonly #path: string
  #isReleased = false

  private constructor(path: string) {
    this.#path = path
  }

  /**
   * @param create whether to make the directory when it is missing
   * @throws ServerError DATA_DIRECTORY_IN_USE, DATA_DIRECTORY_UNUSABLE
   */
  static acquire(directory: string, options: { readonly create: boolean }): DataLock {
    const path = join(directory, lockName)
    try {
      if (options.create) makeDurableDirectory(directory)
      // A few rounds: whoever loses a race for a stale lock must look again at who won it.
      for (let round = 0; round < 10; round++) if (tryAcquire(path)) return new DataLock(path)
    } catch (error) {
      if (error instanceof ServerError) throw error
      const message = `the data directory ${directory} cannot be used: ${(error as Error).message}; ${adviceFor(error)} or choose another (dataDir)`
      throw new ServerError('DATA_DIRECTORY_UNUSABLE', ExitCode.dataDirectory, message, {
        cause: error,
      })
    }
    throw inUse(directory, 'several servers that start at the same moment')
  }

  /**
   * Looks without locking: a directory that is only read may be on a disk that cannot be written.
   * @throws ServerError DATA_DIRECTORY_IN_USE
   */
  static checkFree(directory: string): void {
    const owner = readOwner(join(directory, lockName))
    if (owner === undefined || !isRunning(owner)) return
    throw inUse(directory, `the process ${owner.split(' ')[0]}`)
  }

  /** Once: the next lock of this process looks like this one. */
  release(): void {
    if (this.#isReleased) return
    this.#isReleased = true
    try {
      if (readOwner(this.#path) === ownIdentity()) unlinkSync(this.#path)
    } catch {
      // A system that finds its disk failing often lets nobody change it any more. The lock ends with the process then.
    }
  }
}

function tryAcquire(path: string): boolean {
  const before = readOwner(path)
  if (before !== undefined) {
    if (isRunning(before)) throw inUse(join(path, '..'), `the process ${before.split(' ')[0]}`)
    // First: on a full disk its room is all that there is for another one.
    removeStale(path, before)
  }
  const own = `${path}.${ownId}`
  try {
    const owner = ownIdentity()
    writeFileSync(own, owner)
    put(own, path, owner)
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    return false
  } finally {
    // On a full disk there is an empty one.
    rmSync(own, { force: true })
  }
}

/** @throws EEXIST when there is a lock */
function put(file: string, path: string, owner: string): void {
  try {
    linkSync(file, path)
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    if (!withoutLinks.has(code)) throw error
    // Another server that starts right now may find half of it.
    writeFileSync(path, owner, { flag: 'wx' })
  }
}

/** Moves the stale lock away under a name of our own and looks at it again: another server may have replaced it meanwhile. */
function removeStale(path: string, owner: string): void {
  const aside = `${path}.${ownId}.stale`
  try {
    renameSync(path, aside)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return
    throw error
  }
  const moved = readOwner(aside)
  if (moved !== owner && moved !== undefined && isRunning(moved)) put(aside, path, moved)
  unlinkSync(aside)
}

function adviceFor(error: unknown): string {
  return isDiskFull(error) ? 'make room on its disk' : 'make it writable for this user'
}

function inUse(directory: string, owner: string): ServerError {
  return new ServerError(
    'DATA_DIRECTORY_IN_USE',
    ExitCode.dataDirectory,
    `the data directory ${directory} is in use by ${owner}; stop that server or choose another directory (dataDir)`,
  )
}

function readOwner(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}

function ownIdentity(): string {
  return `${ownId} ${startTimeOf(ownId) ?? '-'} ${bootId() ?? '-'}`
}

/** Where there is no /proc, that of the process. */
function idOfThread(): number {
  try {
    return Number(basename(readlinkSync('/proc/thread-self')))
  } catch {
    return process.pid
  }
}

function isRunning(owner: string): boolean {
  const [id = '', startTime, boot = '-'] = owner.split(' ')
  const processId = Number(id)
  if (!Number.isInteger(processId) || processId <= 0) return false
  if ((boot !== '-' && boot !== bootId()) || isZombie(processId)) return false
  const current = startTimeOf(processId)
  if (current !== undefined && startTime !== '-') return current === startTime
  return answersSignals(processId)
}

/** The 22nd field of /proc/<pid>/stat, in clock ticks since the machine started; undefined where there is no /proc. */
function startTimeOf(processId: number): string | undefined {
  return statOf(processId)?.[19]
}

/** Whether it has ended, and only its parent has not taken note. Some never do, as the first process of many containers. */
function isZombie(processId: number): boolean {
  const stat = statOf(processId)
  // Other threads may still be in a write when the first one has ended.
  return stat?.[0] === 'Z' && Number(stat[17]) <= 1
}

/** The fields of /proc/<pid>/stat from the third one on. */
function statOf(processId: number): readonly string[] | undefined {
  try {
    const stat = readFileSync(`/proc/${processId}/stat`, 'utf8')
    // The second field is the program's name in parentheses and may hold anything, so count from its end.
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  } catch {
    return undefined
  }
}

/** Another one after each start of the machine; undefined where there is no /proc. */
function bootId(): string | undefined {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  } catch {
    return undefined
  }
}

/** For systems without /proc: signal 0 is not delivered, but fails when there is no such process. */
function answersSignals(processId: number): boolean {
  try {
    process.kill(processId, 0)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

/** A lock, or several. */
export interface Releasable {
  release(): void
}

/**
 * Locks the data directory and, where it is another one, the log directory.
 * @throws ServerError DATA_DIRECTORY_IN_USE, DATA_DIRECTORY_UNUSABLE; nothing is locked then
 */
export function lockDirectories(config: {
  readonly dataDir: string
  readonly dataLogDir: string
  readonly createsDataDir: boolean
}): Releasable {
  const create = config.createsDataDir
  if (!create) for (const each of [config.dataDir, config.dataLogDir]) checkThere(each)
  const data = DataLock.acquire(config.dataDir, { create })
  if (isSameDirectory(config.dataDir, config.dataLogDir)) return data
  try {
    const log = DataLock.acquire(config.dataLogDir, { create })
    return {
      release() {
        log.release()
        data.release()
      },
    }
  } catch (error) {
    data.release()
    throw error
  }
}

/** Of a disk that is not mounted the directory is there, and empty: without its log a server would go on from a snapshot. */
function checkThere(directory: string): void {
  const path = versionDirectory(directory)
  if (existsSync(path)) return
  throw new ServerError(
    'DATA_DIRECTORY_UNUSABLE',
    ExitCode.dataDirectory,
    `${path} is missing, and is not to be made (datadir.autocreate=false); look whether its disk is mounted, or make it for a new server`,
  )
}
