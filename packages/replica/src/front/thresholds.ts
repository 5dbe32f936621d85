/** The sizes at which the client service changes how it works. They are not settings: the simulator varies them, so that small loads reach that code. */

export interface Thresholds {
  /** A shorter reply is copied into a pooled buffer, which is cheaper than sharing it. */
  readonly sharedBytesMin: number
  /** A shorter list is encoded about as quickly as it is shared. */
  readonly sharedChildCountMin: number
  /** The connections whose events are written at a time. Each write is a system call of 10 to 20 µs. */
  readonly flushCountMax: number
  /** The same for the events that are written together with replies, before any have to wait. */
  readonly promptFlushCountMax: number
  /** Buffered replies are flushed above this size, so that a burst of large reads cannot grow one buffer to gigabytes. */
  readonly gatheredBytesMax: number
  /** The same while many connections have output, as when a large transaction has thousands of watchers. */
  readonly crowdedBytesMax: number
  /** The costs of the shortest read and write. They decide how many requests fill a slice of reads or the window of writes. */
  readonly readCostMin: number
  readonly writeCostMin: number
  /** The space of answered writes is reclaimed from this size on. A small buffer stays in the CPU cache. */
  readonly reclaimedBytesMin: number
}

export const thresholdDefaults: Thresholds = {
  sharedBytesMin: 128 * 1_024,
  sharedChildCountMin: 512,
  flushCountMax: 256,
  promptFlushCountMax: 256,
  gatheredBytesMax: 1_048_576,
  crowdedBytesMax: 15_000,
  readCostMin: 2,
  writeCostMin: 10,
  reclaimedBytesMin: 65_536,
}
