/**
 * Backups in an S3 bucket. ADR 85 has the reasons for the design.
 *
 * 1. A failed request fails the call. It is never evidence that an object is absent or damaged.
 * 2. Only objects with the names that Quorate writes are deleted, and only the uploads that it has recorded are aborted.
 */
import { snapshotName } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import {
  backupFolderPattern,
  compareBackups,
  manifestName,
  parseManifest,
  type StoredBackup,
} from '@quorate/log/backup/stored-backups'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { isJsonObject, parseJson } from '@quorate/protocol/platform/json'
import { nameOf, parentOf } from '../paths.ts'
import type { BackupMedium, Verify } from './backup-medium.ts'
import { chunksOf } from './file-chunks.ts'
import { type BucketEntry, collect, type ObjectStore, type StoreFailure } from './object-store.ts'

/** Exists until the snapshot is stored. During a multipart upload, it holds the snapshot's name and the upload's ID. */
const markerName = '.upload.partial'
const markerFormat = 1
const snapshotPattern = /^snapshot\.[\da-f]+$/
/** Logs, temporary files, and the markers that a tool may have added for their folders. */
const restPattern =
  /^(?:groups\/(?:\d+\/)?)?(?:version-2\/(?:log\.[\da-f]+)?)?(?:\.(?:upload|server\d+)\.partial)?$/

export class BucketMedium implements BackupMedium {
  readonly #bucket: ObjectStore
  readonly #serverDisk: Disk

  /** @param serverDisk has the server's snapshots */
  constructor(bucket: ObjectStore, serverDisk: Disk) {
    this.#bucket = bucket
    this.#serverDisk = serverDisk
  }

  async list(folder: string): Promise<readonly string[]> {
    const names = (await collect(this.#bucket.list(folder))).map(({ name }) => name.split('/')[0]!)
    return [...new Set(names)].filter((name) => name !== '')
  }

  async backupsIn(folder: string): Promise<readonly StoredBackup[]> {
    const backups: StoredBackup[] = []
    for (const name of (await this.list(folder)).filter((each) => backupFolderPattern.test(each))) {
      const path = `${folder}/${name}`
      const file = `${folder}/${name}/${manifestName}`
      const text = await this.#bucket.read(file).then(utf8Decode, async (error: StoreFailure) => {
        if (error.code === 'NoSuchKey' || error.code === 'InvalidObjectState') return ''
        // Without the right to list the whole bucket, S3 answers 403 for an absent object.
        if (error.status === 403 && (await this.#bucket.size(file)) === undefined) return ''
        throw error
      })
      const manifest = parseManifest(text)
      if (manifest !== undefined) backups.push({ path, manifest })
    }
    return backups.toSorted(compareBackups)
  }

  async hasSnapshot({ path, manifest }: StoredBackup): Promise<boolean> {
    return (await this.#bucket.size(`${path}/${snapshotName(manifest.zxid)}`)) === manifest.bytes
  }

  async changedAtMs(folder: string): Promise<number> {
    return (await this.#objectsIn(folder)).reduce((ms, it) => Math.max(ms, it.modifiedAtMs), 0)
  }

  async diskWith(file: string): Promise<Disk> {
    const disk = new MemoryDisk()
    disk.install(file, await this.#bucket.read(file))
    return disk
  }

  create(folder: string): Promise<void> {
    return this.#bucket.put(`${folder}/${markerName}`, markerText())
  }

  async copy(from: string, to: string, verify: Verify): Promise<number> {
    const marker = `${parentOf(to)}/${markerName}`
    // The open file outlives a purge.
    const file = this.#serverDisk.openForRead(from)
    try {
      const bytes = file.size()
      await verify(this.#serverDisk, from)
      const started = (uploadId: string) =>
        this.#bucket.put(marker, markerText({ name: nameOf(to), uploadId }))
      await this.#bucket.upload(to, chunksOf(file), { bytes, started })
      // A marker that stays does no harm, so the backup does not wait for retries.
      await this.#bucket.delete([marker], []).catch(() => {})
      return bytes
    } finally {
      file.close()
    }
  }

  async add(file: string, parts: readonly Uint8Array[]): Promise<void> {
    await this.#bucket.putIfAbsent(file, joined(parts))
  }

  async writeManifest(backup: StoredBackup, text: string): Promise<void> {
    if (!(await this.hasSnapshot(backup)))
      throw new Error(`the snapshot in ${backup.path} is missing or incomplete`)
    await this.#bucket.put(`${backup.path}/${manifestName}`, text)
  }

  async remove(folder: string): Promise<void> {
    const names = (await this.#objectsIn(folder)).map(({ name }) => name)
    const urlOf = (name: string): string => `${folder}/${name}`
    if (names.includes(manifestName)) await this.#bucket.delete([urlOf(manifestName)])
    else if (names.includes(markerName)) {
      const marker = parseJson(utf8Decode(await this.#bucket.read(urlOf(markerName))))
      const { format, name, uploadId } = isJsonObject(marker) ? marker : {}
      // Only a release that knows the format can free its upload.
      if (typeof format === 'number' && format > markerFormat) return
      const isOwn =
        format === markerFormat && typeof name === 'string' && snapshotPattern.test(name)
      if (isOwn && typeof uploadId === 'string' && uploadId !== '')
        await this.#bucket.abort(urlOf(name), uploadId)
    }
    // Once the snapshot is gone, a late write of the manifest cannot make the rest count as a backup.
    for (const pattern of [snapshotPattern, restPattern])
      await this.#bucket.delete(names.filter((name) => pattern.test(name)).map(urlOf))
  }

  #objectsIn(folder: string): Promise<readonly BucketEntry[]> {
    return collect(this.#bucket.list(folder, { isRecursive: true }))
  }
}

function markerText(upload?: { readonly name: string; readonly uploadId: string }): string {
  return `${JSON.stringify({ format: markerFormat, ...upload })}\n`
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    bytes.set(part, at)
    at += part.length
  }
  return bytes
}
