import { Histogram } from '@quorate/replica/monitoring/histogram'
import { type Counts, zeroCounts } from '@quorate/replica/monitoring/metric-set'

const syncBoundsMs = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000]

/** What the server counts for each of its replicas. Each key is a field of `ServerMeters.counters`. */
export const serverCounts = {
  digest_mismatches: {
    type: 'counter',
    name: 'digest_mismatches_count',
    help: 'Transactions after which the tree had an unexpected digest.',
  },
  ensemble_auth_success: {
    type: 'counter',
    name: 'ensemble_auth_success',
    help: 'Auth packets that named this ensemble.',
    overGroups: 'root',
  },
  ensemble_auth_fail: {
    type: 'counter',
    name: 'ensemble_auth_fail',
    help: 'Auth packets that named another ensemble.',
    overGroups: 'root',
  },
  ensemble_auth_skip: {
    type: 'counter',
    name: 'ensemble_auth_skip',
    help: 'Auth packets of the scheme `ensemble` that were accepted because the packet or the server has no ensemble name.',
    overGroups: 'root',
  },
} as const

/** What the server measures itself, besides what the replica and the client port count. */
export class ServerMeters {
  readonly startedAtMs: number
  /** The duration of recovery, from the first disk access to the loaded tree. */
  recoveryMs = 0
  /** The wall-clock time at which the background check last completed a pass without damage; 0 before that. */
  filesCheckedAtMs = 0
  /** The duration of each fsync of the log, in milliseconds. */
  readonly syncTime: Summary = new Summary()
  /** The same fsyncs, by duration. */
  readonly syncDurations: Histogram = new Histogram(syncBoundsMs)
  /** Those that reached `fsync.warningthresholdms`. */
  slowSyncCount = 0
  /** The duration of each snapshot in milliseconds, from its first slice to its final rename. */
  readonly snapshotTime: Summary = new Summary()
  readonly counters: Counts<typeof serverCounts> = zeroCounts(serverCounts)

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
