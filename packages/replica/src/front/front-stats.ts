/** The traffic of all clients of a front end. */
import { Refusals } from '../access/refusals.ts'
import { type AdmissionCounters, noAdmissions } from '../admission/traffic-report.ts'
import type { ServerView } from '../monitoring/inspection.ts'
import { Latency } from '../monitoring/latency.ts'
import { RequestLatencies } from '../monitoring/request-latencies.ts'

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
  readonly admissions: AdmissionCounters = noAdmissions()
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

  /** By metric name. */
  get counters(): Record<string, number> {
    const counters: Record<string, number> = {
      response_bytes: this.replyBytes,
      watch_bytes: this.eventBytes,
    }
    for (const [reason, count] of this.releasedCountByReason)
      counters[`connections_released_${reason}`] = count
    return counters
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
