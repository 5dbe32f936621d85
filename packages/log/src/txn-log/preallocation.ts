/**
 * How far zeros are written ahead of the records.
 *
 * A sync of a file that grew, or whose blocks were never written, makes the file system journal the new size or the new
 * extent; a sync of blocks that hold zeros already does not, and takes half the time. So the log writes zeros ahead.
 *
 * 1. In small steps: the sync that follows one waits for the zeros too, some 20 ms for a megabyte on a disk that is busy.
 * 2. Only for small writes. The kernel copies zeros as it copies records; behind large writes, of which each takes one journal entry
 *    whatever its size, they would cost a sixth of a busy leader's CPU time.
 *
 * Compatibility: Apache extends a log sparsely by `preAllocSize` (64 MiB) at once; readers of either see zeros behind the last
 * record.
 */
export interface PreallocationOptions {
  /** The most that one step adds; Apache's `preAllocSize`. 0 or less: nothing is written ahead. */
  readonly preallocateBytes: number
}

/** What one step adds. A write of as much is no quicker over zeros. */
export const preallocationStep: number = 64 * 1_024

export class Preallocation {
  readonly #step: number

  constructor(options: PreallocationOptions) {
    this.#step = Math.min(options.preallocateBytes, preallocationStep)
  }

  /**
   * Bytes of zeros to add to a file of `size` bytes whose records end at `position`; 0 when there are enough, or when writes are
   * as large as the last one was.
   */
  nextStep(position: number, size: number, lastWriteBytes: number): number {
    if (this.#step <= 0 || lastWriteBytes >= preallocationStep) return 0
    return size - position < this.#step / 2 ? this.#step : 0
  }
}
