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
    const openForWrite = disk.openForWrite.bind(disk)
    disk.openForWrite = (path, options) => this.#holdSyncs(openForWrite(path, options))
    return disk
  }

  #holdSyncs(file: DiskFile): DiskFile {
    const sync = file.sync.bind(file)
    file.sync = (done) => {
      if (!this.#isHolding) return sync(done)
      this.#held.push(done)
      this.#wake()
    }
    return file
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
