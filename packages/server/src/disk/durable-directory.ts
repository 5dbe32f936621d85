/**
 * Creates directories that survive a power failure. A new directory is an entry in its parent. If that entry never reaches the disk, the
 * directory's files are lost even if they were fsynced.
 */
import { mkdirSync, openSync, realpathSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { promisify } from 'node:util'
import type { Done } from '@quorate/log/disk/disk'
import { rethrow } from '@quorate/log/disk/steps'
import { closeDescriptor, withDescriptor } from '../network/descriptor-reserve.ts'
import { syncDescriptor, type SyncMode } from './sync-mode.ts'
import { dataDirectoryMode } from './file-modes.ts'

/** Makes names created, renamed and removed in this directory durable. */
export function syncNames(path: string, mode: SyncMode, done: Done): void {
  let directory: number
  try {
    directory = withDescriptor(() => openSync(path, 'r'))
  } catch (error) {
    return done(error as Error)
  }
  syncDescriptor(directory, mode, (error) => {
    closeDescriptor(directory)
    done(error === undefined || isDirectorySyncUnsupported(error) ? undefined : error)
  })
}

export function syncDirectory(path: string): Promise<void> {
  return promisify(syncNames)(path, 'threaded')
}

/** Windows, and some file systems such as shared folders, refuse to fsync a directory. */
export function isDirectorySyncUnsupported(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException
  return code === 'EINVAL' || (code === 'EPERM' && process.platform === 'win32')
}

/** Creates the directory and its parents from the top down, and makes each durable before creating anything in it. */
export function makeDurableDirectory(path: string): void {
  if (isDirectory(path)) return
  const parent = dirname(resolve(path))
  makeDurableDirectory(parent)
  try {
    // Not recursive: Node would retry forever if the parent exists but refuses new entries, as in /proc and automounted folders.
    mkdirSync(path, dataDirectoryMode)
  } catch (error) {
    // Another process may have created the directory at the same time.
    if (!isDirectory(path)) throw error
  }
  syncNames(parent, 'blocking', rethrow)
}

/**
 * Makes an existing directory's own name durable, up to the root of its file system. It may have been created by `mkdir -p`, or by a
 * process that was killed before its fsync. Ancestors that this user cannot open are skipped.
 */
export function syncAncestors(path: string): void {
  let child = realpathSync.native(path)
  const { dev } = statSync(child)
  for (let parent = dirname(child); parent !== child; child = parent, parent = dirname(child)) {
    if (statSync(parent).dev !== dev) return
    syncNames(parent, 'blocking', () => {})
  }
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
}
