import type { MemoryGauge, MemoryUsage } from '../../src/memory/process-memory.ts'

export const budgetBytes = 100_000_000

/** Its figures are percentages of {@link budgetBytes}, or of the heap limit. */
export class FakeGauge implements MemoryGauge {
  live = 70
  garbage = 0
  doubtful = 0
  heap = 0
  reclaimCount = 0

  read(): MemoryUsage {
    const percent = budgetBytes / 100
    return {
      residentBytes: (this.live + this.garbage + this.doubtful) * percent,
      doubtfulBytes: this.doubtful * percent,
      heapBytes: this.heap * percent,
      heapBytesMax: budgetBytes,
    }
  }

  async reclaim(): Promise<void> {
    this.reclaimCount++
    this.garbage = 0
  }

  collect(): void {}
}
