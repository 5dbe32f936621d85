/** What a replica knows of its server's memory budget. The driver measures the memory (ADR 0058). */
export interface MemoryPressure {
  /** Whether new load must be refused. */
  readonly isFull: boolean
  /** How often the memory has become full. */
  readonly fullCount: number
  /** How much a replica's watches may still grow while the memory is full. */
  readonly watchReserveBytes: number
  /** The current share for unread output. It replaces the option `queuedBytesTotalMax`. */
  readonly outputBytes?: number
  /** What may be queued for a learner that is behind while the memory is full. */
  readonly backlogBytes?: number
  /** Counts a refusal. */
  refused(): void
}
