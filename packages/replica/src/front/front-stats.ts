/** The traffic of all clients of a front end. */
import { Refusals } from '../access/refusals.ts'
import { type AdmissionCounters, admissionCounts } from '../admission/traffic-report.ts'
import { releaseReasons } from '../hold/release-reason.ts'
import type { ServerView } from '../monitoring/inspection.ts'
import { Latency } from '../monitoring/latency.ts'
import {
  counter,
  countMetrics,
  type MetricSet,
  metricSet,
  mntrNumbers,
  zeroCounts,
} from '../monitoring/metric-set.ts'
import { OperationCounts, operationMetrics } from '../monitoring/operation-counts.ts'
import { latencyMetrics, RequestLatencies } from '../monitoring/request-latencies.ts'

export class FrontStats {
  readonly latency: Latency = new Latency()
  receivedCount = 0
  answeredCount = 0
  eventCount = 0
  /** −1 before the first reply, as in Apache ZooKeeper. */
  lastReplyBytes = -1
  minReplyBytes = -1
  maxReplyBytes = -1

  // `reset` leaves these as they are.

  readonly requestLatencies: RequestLatencies = new RequestLatencies()
  readonly operations: OperationCounts = new OperationCounts()
  readonly admissions: AdmissionCounters = zeroCounts(admissionCounts)
  readonly refusals: Refusals = new Refusals()
  /** With events, but without the lengths of the frames. */
  replyBytes = 0
  eventBytes = 0
  /** The connections that were closed because they could not outlast a leader change, by `ReleaseReason`. */
  readonly releasedCountByReason: Map<string, number> = new Map()

  get view(): Pick<
    ServerView,
    'latency' | `${'received' | 'sent'}Count` | `${'last' | 'min' | 'max'}ReplyBytes`
  > {
    const { latency, receivedCount, lastReplyBytes, minReplyBytes, maxReplyBytes } = this
    const sentCount = this.answeredCount + this.eventCount
    return { latency, receivedCount, sentCount, lastReplyBytes, minReplyBytes, maxReplyBytes }
  }

  /** By their names in `mntr`. */
  get counters(): Record<string, number> {
    return Object.fromEntries(mntrNumbers(frontMetrics.measure(this)))
  }

  answered(type: number, latencyMs: number): void {
    this.answeredCount++
    this.latency.record(latencyMs)
    this.requestLatencies.record(type, latencyMs)
  }

  readsAnswered(latencyMs: number, count: number): void {
    this.answeredCount += count
    this.latency.record(latencyMs, count)
    this.requestLatencies.read.record(latencyMs, count)
  }

  replied(lengthBytes: number): void {
    this.replyBytes += lengthBytes
    this.lastReplyBytes = lengthBytes
    if (lengthBytes > this.maxReplyBytes) this.maxReplyBytes = lengthBytes
    if (lengthBytes < this.minReplyBytes || this.minReplyBytes === -1)
      this.minReplyBytes = lengthBytes
  }

  released(reason: string): void {
    this.releasedCountByReason.set(reason, (this.releasedCountByReason.get(reason) ?? 0) + 1)
  }

  reset(): void {
    this.latency.reset()
    this.receivedCount = 0
    this.answeredCount = 0
    this.eventCount = 0
    this.lastReplyBytes = -1
    this.minReplyBytes = -1
    this.maxReplyBytes = -1
  }
}

/** A partitioned server reports those of its gateway. */
export const frontMetrics: MetricSet<FrontStats> = metricSet([
  latencyMetrics.from((stats) => stats.requestLatencies),
  operationMetrics.from((stats) => stats.operations),
  countMetrics(admissionCounts).from((stats) => stats.admissions),
  counter('response_bytes', 'Bytes of replies to clients.', (stats) => stats.replyBytes),
  counter('watch_bytes', 'Bytes of watch events sent.', (stats) => stats.eventBytes),
  counter(
    'quorate_connections_released_total',
    'Client connections that were closed because of a leader change, by [reason](diagnostics.md#released-connections).',
    ({ releasedCountByReason }) =>
      releaseReasons.map((reason) => [{ reason }, releasedCountByReason.get(reason) ?? 0]),
    { labels: ['reason'], mntr: 'connections_released' },
  ),
])
