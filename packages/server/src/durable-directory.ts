/**
 * Directories whose names survive a power failure. A directory that was made is an entry of its parent, and the files in it,
 * however well synced, are lost together with an entry that the disk never got.
 */
import { mkdirSync, openSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { type Done, rethrow } from '@quorate/log'
import { closeDescriptor, withDescriptor } from './descriptor-reserve.ts'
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

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
}
