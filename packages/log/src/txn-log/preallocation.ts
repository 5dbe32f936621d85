/**
 * Decides how many zeros are preallocated after the records.
 *
 * An fsync of a file that grew, or whose blocks were never written, makes the file system journal the new size or extent. An fsync of
 * blocks that already hold zeros does not, and takes half the time. The log therefore writes zeros ahead of the records:
 *
 * 1. In small steps, because the next fsync also waits for the zeros: about 20 ms per megabyte on a busy disk. A step grows with the
 *    writes, or a busy log would extend its file at every third fsync.
 * 2. Only for small writes. The kernel copies zeros just as it copies records, and a large write needs only one journal entry whatever its
 *    size. With large writes, the zeros would cost a sixth of a busy leader's CPU time.
 *
 * Compatibility: Apache ZooKeeper extends a log sparsely by `preAllocSize` (64 MiB) at once. In both cases, readers see zeros after the
 * last record.
 */
export interface PreallocationOptions {
  /** The most bytes that one step adds (Apache ZooKeeper's `preAllocSize`). 0 or less disables preallocation. */
  readonly preallocateBytes: number
}

/** The bytes that the smallest step adds. Writes of this size or more gain nothing from preallocation. */
export const preallocationStep: number = 64 * 1_024
export const preallocationStepMax: number = 6 * preallocationStep
/** The source of every write of preallocated zeros, by which a disk can recognise them. */
export const preallocatedZeros: Uint8Array = new Uint8Array(preallocationStepMax)
const writesPerStep = 16

export class Preallocation {
  readonly #stepMax: number

  constructor(options: PreallocationOptions) {
    this.#stepMax = Math.min(options.preallocateBytes, preallocationStepMax)
  }

  /**
   * The number of zeros to add to a file of `size` bytes whose records end at `position`. Returns 0 if enough are left, or if the last
   * write was too large to benefit.
   */
  nextStep(position: number, size: number, lastWriteBytes: number): number {
    if (this.#stepMax <= 0 || lastWriteBytes >= preallocationStep) return 0
    if (size - position >= Math.min(this.#stepMax, preallocationStep) / 2) return 0
    return Math.min(this.#stepMax, Math.max(preallocationStep, writesPerStep * lastWriteBytes))
  }
}
