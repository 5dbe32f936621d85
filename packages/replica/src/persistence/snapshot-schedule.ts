import type { ReplicaOptions } from '../replica-options.ts'

/** The number and total size of the transactions in the log after the newest snapshot, at startup. */
export interface Replayed {
  readonly replayedCount: number
  readonly replayedBytes: number
  /** The count and size since the last store checkpoint. They can be larger, because only the log after the last flush is replayed. */
  readonly sinceCheckpoint?: Replayed
}

/**
 * Decides when to take a snapshot: after between half and all of snapCount transactions, or of the size limit in log bytes. The threshold
 * is random, so that the servers of an ensemble do not all take snapshots at once. Transactions replayed at startup count too. Otherwise a
 * server that restarts often would never take a snapshot, and would replay more at every startup.
 */
export class SnapshotSchedule {
  readonly #options: ReplicaOptions
  #txnCount = 0
  #logBytes = 0
  #txnCountMax = 0
  #logBytesMax = 0

  constructor(options: ReplicaOptions, replayed: Partial<Replayed>) {
    this.#options = options
    this.taken()
    const { replayedCount = 0, replayedBytes = 0 } = replayed.sinceCheckpoint ?? replayed
    this.#txnCount = replayedCount
    this.#logBytes = replayedBytes
  }

  /** Whether to take a snapshot, now that one more transaction of this length has been applied. */
  isDueAfter(lengthBytes: number): boolean {
    this.#txnCount++
    this.#logBytes += lengthBytes
    return this.#txnCount > this.#txnCountMax || this.#logBytes > this.#logBytesMax
  }

  /** A snapshot has been started. Resets the counters and picks new thresholds. */
  taken(): void {
    const { snapCount, snapSizeLimitBytes, random } = this.#options
    this.#txnCount = 0
    this.#logBytes = 0
    this.#txnCountMax = snapCount / 2 + Math.floor((random() * snapCount) / 2)
    this.#logBytesMax =
      snapSizeLimitBytes > 0
        ? snapSizeLimitBytes / 2 + (random() * snapSizeLimitBytes) / 2
        : Infinity
  }
}
