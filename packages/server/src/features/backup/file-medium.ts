/** Backups in a file system. Its calls block. On the disk of the server's own data, it leaves free space for the server. */
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { type Disk, fileSize, rethrow, snapshotName } from '@quorate/log'
import {
  archivedLogDirectory,
  findBackups,
  manifestName,
  type StoredBackup,
} from '@quorate/log/internal'
import { blockBytesOf } from '../../disk/disk-full.ts'
import { blockingDisk } from '../../disk/node-disk.ts'
import type { BackupMedium, DirectorySettings } from './backup-medium.ts'

const chunkBytes = 1_048_576
/** One long fsync would look like a hang. */
const chunksPerSync = 16
const reserveBytesMax = 2 * 2 ** 30

export class FileMedium implements BackupMedium {
  readonly #settings: DirectorySettings
  readonly #disk = blockingDisk()

  constructor(settings: DirectorySettings) {
    this.#settings = settings
  }

  list(folder: string): readonly string[] {
    return this.#disk.list(folder)
  }

  backupsIn(folder: string): readonly StoredBackup[] {
    return findBackups(this.#disk, folder).backups
  }

  hasSnapshot({ path, manifest }: StoredBackup): boolean {
    return fileSize(this.#disk, join(path, snapshotName(manifest.zxid))) === manifest.bytes
  }

  changedAtMs(folder: string): number {
    return fs.statSync(folder).mtimeMs
  }

  diskWith(): Disk {
    return this.#disk
  }

  create(folder: string): void {
    this.#disk.makeDirectory(archivedLogDirectory(folder, 0))
    this.#checkSpace(folder, 0)
  }

  async copy(from: string, to: string, verify: (path: string) => Promise<void>): Promise<number> {
    const partial = this.#partialIn(dirname(to))
    const bytes = await this.#copy(from, partial)
    await verify(partial)
    fs.renameSync(partial, to)
    this.#disk.syncNames(dirname(to), rethrow)
    return bytes
  }

  add(file: string, parts: readonly Uint8Array[], folder: string): void {
    const bytes = parts.reduce((sum, { length }) => sum + length, 0)
    // This also fails if the backup has been removed.
    this.#checkSpace(folder, bytes)
    const directory = dirname(file)
    this.#disk.makeDirectory(directory)
    this.#publish(directory, parts, (partial) => {
      try {
        fs.linkSync(partial, file)
      } catch (error) {
        if (fs.existsSync(file)) throw error
        // Some file systems have no hard links.
        fs.renameSync(partial, file)
      }
    })
  }

  writeManifest({ path }: StoredBackup, text: string): void {
    this.#publish(path, [text], (partial) => fs.renameSync(partial, join(path, manifestName)))
  }

  async remove(path: string): Promise<void> {
    fs.rmSync(join(path, manifestName), { force: true })
    this.#disk.syncNames(path, rethrow)
    for (const entry of fs.readdirSync(path, { recursive: true, withFileTypes: true })) {
      if (!entry.isDirectory()) fs.rmSync(join(entry.parentPath, entry.name), { force: true })
      await setImmediate()
    }
    fs.rmSync(path, { recursive: true, force: true })
  }

  async #copy(from: string, to: string): Promise<number> {
    const input = fs.openSync(from, 'r')
    let output: number | undefined
    try {
      const { size } = fs.fstatSync(input)
      // The server needs as much again for its own next snapshot.
      this.#checkSpace(dirname(to), 2 * size)
      output = fs.openSync(to, 'wx')
      const chunk = Buffer.allocUnsafe(chunkBytes)
      for (let count = 1, length; (length = fs.readSync(input, chunk)) > 0; count++) {
        fs.writeFileSync(output, chunk.subarray(0, length))
        if (count % chunksPerSync === 0) fs.fdatasyncSync(output)
        await setImmediate()
      }
      fs.fsyncSync(output)
      // A snapshot that is cut off between two of its sections still has valid checksums.
      if (fs.fstatSync(output).size !== size) throw new Error(`the copy of ${from} is incomplete`)
      return size
    } finally {
      fs.closeSync(input)
      if (output !== undefined) fs.closeSync(output)
    }
  }

  #publish(
    directory: string,
    parts: readonly (Uint8Array | string)[],
    name: (partial: string) => void,
  ): void {
    const partial = this.#partialIn(directory)
    // After a crash, the old file may still be a second link to a published one.
    fs.rmSync(partial, { force: true })
    try {
      const output = fs.openSync(partial, 'wx')
      try {
        for (const part of parts) fs.writeFileSync(output, part)
        fs.fsyncSync(output)
      } finally {
        fs.closeSync(output)
      }
      name(partial)
    } finally {
      fs.rmSync(partial, { force: true })
    }
    this.#disk.syncNames(directory, rethrow)
  }

  #partialIn(directory: string): string {
    return join(directory, `.server${this.#settings.serverId}.partial`)
  }

  #checkSpace(path: string, bytes: number): void {
    const { dev } = fs.statSync(path)
    if (!this.#settings.dataDirectories.some((each) => fs.statSync(each).dev === dev)) return
    const stats = fs.statfsSync(path)
    const freeBytes = stats.bavail * blockBytesOf(stats)
    const reserveBytes = Math.min((stats.blocks * blockBytesOf(stats)) / 10, reserveBytesMax)
    if (freeBytes - bytes >= reserveBytes) return
    throw new Error(
      `it is on the disk of the server's data, which has only ${Math.floor(freeBytes / 1_048_576)} MiB left`,
    )
  }
}
