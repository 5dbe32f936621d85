/** Real disks with injected faults. */
import type { DiskFile, Done } from '@quorate/log/disk/disk'
import { type Machine, thisMachine } from '../../src/machine.ts'

/** The real machine, on which `intercept` opens each file for writing. */
export function machineThatOpens(
  intercept: (path: string, open: () => DiskFile) => DiskFile,
): Machine {
  const openDisk: Machine['openDisk'] = (options) => {
    const disk = thisMachine.openDisk(options)
    const openForWrite = disk.openForWrite.bind(disk)
    disk.openForWrite = (path, how) => intercept(path, () => openForWrite(path, how))
    return disk
  }
  return { ...thisMachine, openDisk }
}

/** A real disk whose fsyncs the test can hold and then fail. */
export class HeldDisk {
  readonly #held: Done[] = []
  #isHolding = false
  #wake: () => void = () => {}

  readonly machine: Machine = machineThatOpens((_path, open) => this.#holdSyncs(open()))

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
