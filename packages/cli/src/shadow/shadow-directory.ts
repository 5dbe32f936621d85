/**
 * The directory of a shadow. A marker identifies it, and the data is in a subdirectory, where no server finds it by accident.
 *
 * Every run starts empty: a leader would continue an earlier copy with a fitting zxid, even one from another ensemble.
 */
import { chmodSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { DataLock } from '@quorate/server'
import { ShadowError } from './shadow-error.ts'

const markerName = 'quorate.shadow'

export function copyDirectoryOf(directory: string): string {
  return join(directory, 'copy')
}

/**
 * Locks the directory, makes it private and removes the previous copy.
 * @throws ShadowError SHADOW_DIRECTORY_FOREIGN or ServerError DATA_DIRECTORY_IN_USE, before any change
 */
export function claimShadowDirectory(directory: string): DataLock {
  const copy = copyDirectoryOf(directory)
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const names = readdirSync(directory)
  const foreign = names.includes(markerName)
    ? ['version-2', 'myid', 'copy/myid'].find((name) => existsSync(join(directory, name)))
    : names.find((name) => name !== 'lost+found')
  if (foreign !== undefined) {
    const message = `${directory} contains ${foreign}, which no shadow wrote. Pass an empty directory as --data-dir, never that of a server.`
    throw new ShadowError('SHADOW_DIRECTORY_FOREIGN', message)
  }
  DataLock.checkFree(copy)
  chmodSync(directory, 0o700)
  writeFileSync(join(directory, markerName), '')
  const lock = DataLock.acquire(directory, { create: false })
  rmSync(copy, { recursive: true, force: true })
  mkdirSync(copy)
  return lock
}

/** The disk space of the copy. Files that a purge removes meanwhile count as empty. */
export async function copyBytesOf(directory: string): Promise<number> {
  const copy = copyDirectoryOf(directory)
  let bytes = 0
  for (const name of await readdir(copy, { recursive: true }).catch(() => []))
    bytes += 512 * ((await stat(join(copy, name)).catch(() => undefined))?.blocks ?? 0)
  return bytes
}
