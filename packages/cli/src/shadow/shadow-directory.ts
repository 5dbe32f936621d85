/**
 * The directory of a shadow. A marker identifies it, and the data is in a subdirectory, where no server finds it by accident.
 *
 * Every run starts empty: a leader would continue an earlier copy with a fitting zxid, even one from another ensemble.
 */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { DataLock } from '@quorate/server/storage/data-lock'
import { ShadowError } from './shadow-error.ts'

const markerName = 'quorate.shadow'
const markerText = 'quorate/1 shadow'

export function copyDirectoryOf(directory: string): string {
  return join(directory, 'copy')
}

/**
 * Locks the directory, makes it private and removes the previous copy.
 * @throws ShadowError SHADOW_DIRECTORY_FOREIGN or SHADOW_DIRECTORY_VERSION, or ServerError DATA_DIRECTORY_IN_USE, before any change
 */
export function claimShadowDirectory(directory: string): DataLock {
  const copy = copyDirectoryOf(directory)
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const names = readdirSync(directory)
  if (names.includes(markerName)) checkVersion(join(directory, markerName))
  const foreign = names.includes(markerName)
    ? ['version-2', 'myid', 'copy/myid'].find((name) => existsSync(join(directory, name)))
    : names.find((name) => name !== 'lost+found')
  if (foreign !== undefined) {
    const message = `${directory} contains ${foreign}, which no shadow wrote. Pass an empty directory as --data-dir, never that of a server.`
    throw new ShadowError('SHADOW_DIRECTORY_FOREIGN', message)
  }
  DataLock.checkFree(copy)
  chmodSync(directory, 0o700)
  writeFileSync(join(directory, markerName), `${markerText}\n`)
  const lock = DataLock.acquire(directory, { create: false })
  rmSync(copy, { recursive: true, force: true })
  mkdirSync(copy)
  return lock
}

function checkVersion(marker: string): void {
  const text = readFileSync(marker, 'utf8').trim()
  // An empty marker is from release 0.6.0, which has the same layout, or from an interrupted write.
  if (text === markerText || text === '') return
  const message = `${marker} contains ${JSON.stringify(text.slice(0, 40))}, but this release knows only "${markerText}". Use the release that wrote it, or pass an empty directory as --data-dir.`
  throw new ShadowError('SHADOW_DIRECTORY_VERSION', message)
}

/** The disk space of the copy. Files that a purge removes meanwhile count as empty. */
export async function copyBytesOf(directory: string): Promise<number> {
  const copy = copyDirectoryOf(directory)
  let bytes = 0
  for (const name of await readdir(copy, { recursive: true }).catch(() => []))
    bytes += 512 * ((await stat(join(copy, name)).catch(() => undefined))?.blocks ?? 0)
  return bytes
}
