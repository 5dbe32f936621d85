/**
 * Directories whose names survive a power failure. A directory that was made is an entry of its parent, and the files in it,
 * however well synced, are lost together with an entry that the disk never got.
 */
import { mkdirSync, openSync, realpathSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { type Done, rethrow } from '@quorate/log'
import { closeDescriptor, withDescriptor } from '../network/descriptor-reserve.ts'
import { syncDescriptor, type SyncMode } from './sync-mode.ts'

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
    done(error === undefined || isUnknownOperation(error) ? undefined : error)
  })
}

/** Some file systems, such as shared folders, have no syncs of directories. */
function isUnknownOperation(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EINVAL'
}

/** Makes the directory and its parents, from the top down, each durable before there is anything in it. */
export function makeDurableDirectory(path: string): void {
  if (isDirectory(path)) return
  const parent = dirname(resolve(path))
  makeDurableDirectory(parent)
  try {
    // Not recursive: Node would try for ever where the parent is there and takes none, as in /proc and folders that are mounted on demand.
    mkdirSync(path)
  } catch (error) {
    // Somebody else may have made it at the same moment.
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
