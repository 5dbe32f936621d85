import { Histogram } from '@quorate/replica'

const syncBoundsMs = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000]

/** What the server measures itself, besides what the replica and the client port count. */
export class ServerMeters {
  readonly startedAtMs: number
  /** The duration of recovery, from the first disk access to the loaded tree. */
  recoveryMs = 0
  /** The wall-clock time at which the background check last completed a pass without damage; 0 before that. */
  filesCheckedAtMs = 0
  /** Whether that check has found damage, and has failed to repair it. */
  isUnsaved = false
  /** The duration of each fsync of the log, in milliseconds. */
  readonly syncTime: Summary = new Summary()
  /** The same fsyncs, by duration. */
  readonly syncDurations: Histogram = new Histogram(syncBoundsMs)
  /** Those that reached `fsync.warningthresholdms`. */
  slowSyncCount = 0
  /** The duration of each snapshot in milliseconds, from its first slice to its final rename. */
  readonly snapshotTime: Summary = new Summary()
  digestMismatchCount = 0
  /** Auth packets of the scheme `ensemble`, by outcome. */
  readonly ensembleAuthCounts: Record<'success' | 'fail' | 'skip', number> = {
    success: 0,
    fail: 0,
    skip: 0,
  }

  constructor(startedAtMs: number) {
    this.startedAtMs = startedAtMs
  }
}

/** The count, sum, minimum and maximum of a measurement: a summary in Apache ZooKeeper's metrics. */
export type SummaryView = Readonly<Record<'count' | 'sum' | 'min' | 'max', number>>

export class Summary implements SummaryView {
  count = 0
  sum = 0
  min = 0
  max = 0

  record(value: number): void {
    this.min = this.count === 0 ? value : Math.min(this.min, value)
    this.max = Math.max(this.max, value)
    this.sum += value
    this.count++
  }

  view(): SummaryView {
    const { count, sum, min, max } = this
    return { count, sum, min, max }
  }
}
