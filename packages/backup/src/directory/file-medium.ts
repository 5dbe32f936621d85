/** Backups in a file system. Its calls block. */
import { snapshotName } from '@quorate/log/disk/data-directories'
import type { Disk, DiskFile } from '@quorate/log/disk/disk'
import { rethrow } from '@quorate/log/disk/steps'
import {
  archivedLogDirectory,
  findBackups,
  manifestName,
  type StoredBackup,
} from '@quorate/log/backup/stored-backups'
import { isUnreadable, readFile } from '@quorate/log/disk/read-file'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { BackupClock } from '../environment.ts'
import { nameOf, parentOf } from '../paths.ts'
import type { BackupMedium, Verify } from './backup-medium.ts'
import { chunksOf } from './file-chunks.ts'

/** The file system that holds the backups. Every call blocks, and none of them makes a name durable. */
export interface BackupFiles {
  readonly disk: Disk
  /** Creates a hard link. Fails if `to` exists, or the file system has no hard links. */
  link(from: string, to: string): void
  /** The paths of the files in a folder and its subfolders. */
  filesBelow(folder: string): readonly string[]
  /** Removes a file, or a folder with its contents, unless it is already gone. */
  remove(path: string): void
  changedAtMs(folder: string): number
  /** Fails if the folder does not exist, or if these bytes would take space that the server's own data needs. */
  checkSpace(folder: string, bytes: number): void
}

export interface FileMediumParts {
  readonly serverId: number
  readonly files: BackupFiles
  /** Has the server's snapshots. */
  readonly serverDisk: Disk
  readonly clock: Pick<BackupClock, 'yieldToInput'>
}

/** One long fsync would look like a hang. */
const chunksPerSync = 16

export class FileMedium implements BackupMedium {
  readonly #parts: FileMediumParts
  readonly #files: BackupFiles
  readonly #disk: Disk

  constructor(parts: FileMediumParts) {
    this.#parts = parts
    this.#files = parts.files
    this.#disk = parts.files.disk
  }

  list(folder: string): readonly string[] {
    return this.#disk.list(folder)
  }

  backupsIn(folder: string): readonly StoredBackup[] {
    return findBackups(this.#disk, folder).backups
  }

  hasSnapshot({ path, manifest }: StoredBackup): boolean {
    try {
      const file = `${path}/${snapshotName(manifest.zxid)}`
      return readFile(this.#disk, file, (it) => it.size()) === manifest.bytes
    } catch (error) {
      // A volume that fails says nothing about the file.
      if (isUnreadable(error)) return false
      throw error
    }
  }

  changedAtMs(folder: string): number {
    return this.#files.changedAtMs(folder)
  }

  diskWith(): Disk {
    return this.#disk
  }

  create(folder: string): void {
    this.#disk.makeDirectory(archivedLogDirectory(folder, 0))
    this.#files.checkSpace(folder, 0)
  }

  async copy(from: string, to: string, verify: Verify): Promise<number> {
    const partial = this.#partialIn(parentOf(to))
    const bytes = await this.#copy(from, partial)
    await verify(this.#disk, partial)
    this.#disk.rename(partial, to)
    this.#disk.syncNames(parentOf(to), rethrow)
    return bytes
  }

  add(file: string, parts: readonly Uint8Array[], folder: string): void {
    const bytes = parts.reduce((sum, { length }) => sum + length, 0)
    // This also fails if the backup has been removed.
    this.#files.checkSpace(folder, bytes)
    const directory = parentOf(file)
    this.#disk.makeDirectory(directory)
    this.#publish(directory, parts, (partial) => {
      try {
        this.#files.link(partial, file)
      } catch (error) {
        if (this.list(directory).includes(nameOf(file))) throw error
        // Some file systems have no hard links.
        this.#disk.rename(partial, file)
      }
    })
  }

  writeManifest({ path }: StoredBackup, text: string): void {
    const name = (partial: string): void => this.#disk.rename(partial, `${path}/${manifestName}`)
    this.#publish(path, [utf8Encode(text)], name)
  }

  async remove(path: string): Promise<void> {
    this.#files.remove(`${path}/${manifestName}`)
    this.#disk.syncNames(path, rethrow)
    for (const file of this.#files.filesBelow(path)) {
      this.#files.remove(file)
      await this.#parts.clock.yieldToInput()
    }
    this.#files.remove(path)
  }

  async #copy(from: string, to: string): Promise<number> {
    const input = this.#parts.serverDisk.openForRead(from)
    let output: DiskFile | undefined
    try {
      const size = input.size()
      // The server needs as much again for its own next snapshot.
      this.#files.checkSpace(parentOf(to), 2 * size)
      output = this.#create(to)
      let count = 0
      for (const chunk of chunksOf(input)) {
        append(output, chunk)
        if (++count % chunksPerSync === 0) output.sync(rethrow)
        await this.#parts.clock.yieldToInput()
      }
      output.sync(rethrow)
      // A snapshot that is cut off between two of its sections still has valid checksums.
      if (output.size() !== size) throw new Error(`the copy of ${from} is incomplete`)
      return size
    } finally {
      input.close()
      output?.close()
    }
  }

  #publish(directory: string, parts: readonly Uint8Array[], name: (partial: string) => void): void {
    const partial = this.#partialIn(directory)
    try {
      const output = this.#create(partial)
      try {
        for (const part of parts) append(output, part)
        output.sync(rethrow)
      } finally {
        output.close()
      }
      name(partial)
    } finally {
      this.#files.remove(partial)
    }
    this.#disk.syncNames(directory, rethrow)
  }

  #create(partial: string): DiskFile {
    // After a crash, the old file may still be a second link to a published one.
    this.#files.remove(partial)
    return this.#disk.openForWrite(partial, { truncate: true })
  }

  #partialIn(directory: string): string {
    return `${directory}/.server${this.#parts.serverId}.partial`
  }
}

function append(file: DiskFile, bytes: Uint8Array): void {
  file.write(bytes, 0, bytes.length, file.size(), rethrow)
}
