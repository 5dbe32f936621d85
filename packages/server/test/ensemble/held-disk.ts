/** A real disk whose fsyncs the test can hold and then fail. */
import type { Disk, DiskFile, Done } from '@quorate/log'
import { type Machine, thisMachine } from '../../src/machine.ts'

export class HeldDisk {
  readonly #held: Done[] = []
  #isHolding = false
  #wake: () => void = () => {}

  readonly machine: Machine = {
    ...thisMachine,
    openDisk: (options) => this.#hold(thisMachine.openDisk(options)),
  }

  #hold(disk: Disk): Disk {
    const openForWrite: Disk['openForWrite'] = (path, options) =>
      this.#holdSyncs(disk.openForWrite(path, options))
    return {
      openForRead: (path) => disk.openForRead(path),
      openForWrite,
      list: (directory) => disk.list(directory),
      makeDirectory: (path) => disk.makeDirectory(path),
      rename: (from, to) => disk.rename(from, to),
      remove: (path) => disk.remove(path),
      syncNames: (path, done) => disk.syncNames(path, done),
    }
  }

  #holdSyncs(file: DiskFile): DiskFile {
    return {
      size: () => file.size(),
      read: (...span) => file.read(...span),
      write: (...span) => file.write(...span),
      sync: (done) => {
        if (!this.#isHolding) return file.sync(done)
        this.#held.push(done)
        this.#wake()
      },
      truncate: (size) => file.truncate(size),
      close: () => file.close(),
    }
  }

  /** Resolves when a sync waits. */
  async hold(): Promise<void> {
    this.#isHolding = true
    await new Promise<void>((resolve) => (this.#wake = resolve))
  }

  failHeld(): void {
    for (const done of this.#held.splice(0)) done(new Error('the sync failed'))
  }
}
