/** The file system of the backups, as one process sees it. Its machine can lose power in the middle of a call of the medium. */
import type { BackupFiles } from '@quorate/backup/directory/file-medium'
import type { Disk, DiskFile, Done, WriteOptions } from '@quorate/log/disk/disk'
import { DiskError } from '@quorate/log/disk/memory-file'
import type { BackupStore } from './backup-store.ts'

export class SimulatedFiles implements BackupFiles, Disk {
  readonly disk: Disk = this
  readonly #store: BackupStore
  readonly #hasLinks: boolean
  /** After a power failure, the rest of the call fails too. */
  #isDown = false

  constructor(store: BackupStore, hasLinks: boolean) {
    this.#store = store
    this.#hasLinks = hasLinks
  }

  /** @param isDown whether every operation of the call fails */
  beginCall(isDown: boolean): void {
    this.#isDown = isDown
  }

  openForRead(path: string): DiskFile {
    this.#read()
    return this.#store.disk.openForRead(path)
  }

  openForWrite(path: string, options: WriteOptions): DiskFile {
    this.#change()
    this.#store.disk.checkFolder(path.slice(0, path.lastIndexOf('/')))
    const file = this.#store.disk.openForWrite(path, options)
    return {
      ...file,
      write: (...write) => {
        this.#change()
        file.write(...write)
      },
      sync: (done) => {
        this.#change()
        file.sync(done)
      },
    }
  }

  list(folder: string): readonly string[] {
    this.#read()
    return this.#store.disk.list(folder)
  }

  makeDirectory(path: string): void {
    this.#change()
    this.#store.disk.makeDirectory(path)
  }

  rename(from: string, to: string): void {
    this.#change()
    this.#store.disk.rename(from, to)
    this.#store.changed(to, this)
  }

  link(from: string, to: string): void {
    this.#change()
    if (!this.#hasLinks) throw new Error('this file system has no hard links')
    this.#store.disk.link(from, to)
  }

  remove(path: string): void {
    this.#change()
    this.#store.disk.removeAll(path)
    this.#store.changed(path, this)
  }

  syncNames(folder: string, done: Done): void {
    this.#change()
    this.#store.disk.checkFolder(folder)
    this.#store.disk.syncNames(folder, done)
  }

  filesBelow(folder: string): readonly string[] {
    this.checkSpace(folder)
    return this.#store.disk.pathsBelow(folder)
  }

  /** No run lasts long enough for a folder to count as abandoned. */
  changedAtMs(): number {
    return Infinity
  }

  checkSpace(folder: string): void {
    this.#read()
    this.#store.disk.checkFolder(folder)
  }

  #read(): void {
    if (this.#isDown) throw new DiskError('EIO', 'the file server does not work')
  }

  #change(): void {
    const { conditions } = this.#store
    if (!this.#isDown && --conditions.changesToPowerFailure <= 0) {
      conditions.changesToPowerFailure = Infinity
      this.#isDown = true
      this.#store.losePower()
    }
    this.#read()
  }
}
