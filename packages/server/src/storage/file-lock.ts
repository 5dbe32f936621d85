/**
 * An exclusive lock that the kernel holds on a file until it is closed or its process ends (ADR 21).
 *
 * 1. The holder removes the file before it closes it. A contender therefore checks, after locking, that the path still names the file
 *    it locked.
 * 2. The addon has no build for musl, so SQLite requests the lock there. The two requests exclude each other, so a glibc container and
 *    a musl container can share a volume. SQLite is not used everywhere, because a process loses SQLite's lock when it closes any
 *    descriptor of the file, as a program does that embeds a server and copies its directory.
 */
import {
  type BigIntStats,
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  openSync,
  readFileSync,
  statSync,
  truncateSync,
  unlinkSync,
  writeSync,
} from 'node:fs'
import { createRequire } from 'node:module'
import { ifReadable } from '@quorate/protocol/platform/if-readable'

export interface FileLock {
  /** False if the file system or the platform has no file locks. */
  readonly isEnforced: boolean
  /** Replaces the file's content, if the disk has space for it. */
  write(content: string): void
  /** Whether the path still names the locked file. */
  isCurrent(): boolean
  /** Unlocks the file and leaves it in place. */
  close(): void
}

type Addon = typeof import('fs-native-extensions')

const require = createRequire(import.meta.url)
/** Windows denies reads of a locked range, so the lock covers a byte after the content: the one that SQLite locks. */
const [rangeStart, rangeLength] = process.platform === 'win32' ? [0x4000_0000, 1] : [0, 0]
/** The addon reports most errors of a lock call by libuv's name, and a conflict by one of these. */
const conflictCodes: ReadonlySet<unknown> = new Set(['EAGAIN', 'EACCES', 'EBUSY'])
const sqliteBusy = 5

/**
 * Locks the file, creating it if necessary.
 * @returns undefined if another process, thread or server in this thread holds the lock
 */
export function tryLockFile(path: string): FileLock | undefined {
  const addon = loadAddon()
  return addon === undefined ? lockWithSqlite(path) : lockWithAddon(path, addon)
}

/** Whether the file is locked. Needs only read access, and creates nothing. */
export function isFileLocked(path: string): boolean {
  if (statOf(path) === undefined) return false
  const addon = loadAddon()
  if (addon === undefined) return isLockedForSqlite(path)
  let descriptor: number | undefined
  try {
    descriptor = openSync(path, 'r')
    return requestLock(addon, descriptor, { shared: true }) === 'conflict'
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false
    throw error
  } finally {
    if (descriptor !== undefined) closeSync(descriptor)
  }
}

/** The content of a lock file; empty if it is missing or unreadable. */
export function readLockFile(path: string): string {
  // A file that SQLite has locked is empty. Opening and closing it would release this process's lock on it.
  return ifReadable(() => (statSync(path).size === 0 ? '' : readFileSync(path, 'utf8'))) ?? ''
}

/** Removes the file if it is still the locked one, then unlocks it. */
export function releaseFile(path: string, lock: FileLock): void {
  try {
    if (lock.isCurrent()) unlinkSync(path)
  } catch {
    // A failing disk is often remounted read-only. The file that remains is unlocked, and blocks nobody.
  }
  lock.close()
}

function loadAddon(): Addon | undefined {
  // There may be no build for this platform (musl, for example), or addons may be disabled.
  return ifReadable(() => require('fs-native-extensions') as Addon)
}

/** The file holds no data. Every user may read it, to see that the directory is in use. */
function openLockFile(path: string): number {
  return openSync(path, constants.O_RDWR | constants.O_CREAT, 0o644)
}

function lockWithAddon(path: string, addon: Addon): FileLock | undefined {
  const descriptor = openLockFile(path)
  const outcome = requestLock(addon, descriptor, { shared: false })
  if (outcome !== 'conflict') return descriptorLock(path, descriptor, outcome === 'locked')
  closeSync(descriptor)
  return undefined
}

function requestLock(
  addon: Addon,
  descriptor: number,
  options: { readonly shared: boolean },
): 'locked' | 'conflict' | 'unsupported' {
  try {
    return addon.tryLock(descriptor, rangeStart, rangeLength, options) ? 'locked' : 'conflict'
  } catch (error) {
    return conflictCodes.has((error as NodeJS.ErrnoException).code) ? 'conflict' : 'unsupported'
  }
}

function descriptorLock(path: string, descriptor: number, isEnforced: boolean): FileLock {
  const locked = fstatSync(descriptor, { bigint: true })
  return {
    isEnforced,
    write(content) {
      try {
        // Overwrite before truncating, to keep the file's disk block. On a full disk, it may be the only space available.
        ftruncateSync(descriptor, writeSync(descriptor, content, 0))
      } catch {
        // The lock does not depend on the content.
      }
    },
    isCurrent: () => isSameFile(locked, statOf(path)),
    close() {
      try {
        closeSync(descriptor)
      } catch {
        // NFS reports a failed write here. The descriptor is closed regardless.
      }
    },
  }
}

/** An exclusive transaction on an empty database holds a POSIX lock on its file and writes nothing. */
function lockWithSqlite(path: string): FileLock | undefined {
  if (isLockedForSqlite(path)) return undefined
  // SQLite locks only a database or an empty file.
  if (readLockFile(path) !== '') truncateSync(path)
  const before = statOf(path)
  const database = openLocked(path, 'PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE')
  if (database === 'conflict') return undefined
  if (database === 'unsupported') return descriptorLock(path, openLockFile(path), false)
  return {
    isEnforced: true,
    write() {},
    // SQLite does not expose its descriptor. A file that it has just created counts as replaced, and is locked again.
    isCurrent: () => isSameFile(before, statOf(path)),
    close: () => database.close(),
  }
}

function isLockedForSqlite(path: string): boolean {
  const database = openLocked(path, 'PRAGMA schema_version', { readOnly: true })
  if (typeof database === 'object') database.close()
  return database === 'conflict'
}

function openLocked(
  path: string,
  statements: string,
  options: { readonly readOnly?: boolean } = {},
): { close(): void } | 'conflict' | 'unsupported' {
  let database: import('node:sqlite').DatabaseSync | undefined
  try {
    database = new (process.getBuiltinModule('node:sqlite').DatabaseSync)(path, options)
    database.exec(statements)
    return database
  } catch (error) {
    database?.close()
    const { errcode = 0 } = error as { readonly errcode?: number }
    return (errcode & 0xff) === sqliteBusy ? 'conflict' : 'unsupported'
  }
}

function statOf(path: string): BigIntStats | undefined {
  return statSync(path, { bigint: true, throwIfNoEntry: false })
}

function isSameFile(one: BigIntStats | undefined, other: BigIntStats | undefined): boolean {
  return one !== undefined && one.dev === other?.dev && one.ino === other.ino
}
