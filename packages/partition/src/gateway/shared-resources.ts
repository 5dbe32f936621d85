/** What all connections of a gateway use: its dependencies, its buffer pool and its totals. It has no state of any one connection. */
import { Latency, type ReplyBuffers, RequestLatencies } from '@quorate/replica'
import type { Admission, BatchReads } from '@quorate/replica/internal'
import type { ChangeFeeds } from './changes/change-feeds.ts'
import type { GatewayCounters, GatewayParts } from './gateway-parts.ts'

export interface SharedResources extends GatewayParts {
  readonly counters: GatewayCounters
  readonly admission: Admission
  readonly batchReads: BatchReads
  readonly traffic: GatewayTraffic
  readonly buffers: ReplyBuffers
  readonly changeFeeds: ChangeFeeds
  /** The requests in flight of all connections. Only `RequestQueue` changes it. */
  readonly inFlight: { count: number; bytes: number }
  /** The held replies and events of all connections. Only `ReleaseOrder` changes it. */
  readonly held: { bytes: number }
}

/** The requests of all of a gateway's clients. The root replica sees only a part of them, so the server reports these figures. */
export class GatewayTraffic {
  readonly latency: Latency = new Latency()
  /** {@link reset} leaves these as they are. */
  readonly requestLatencies: RequestLatencies = new RequestLatencies()
  answeredCount = 0
  eventCount = 0
  /** Without the lengths of the frames. {@link reset} leaves it as it is. */
  replyBytes = 0
  /** −1 before the first reply, as in Apache ZooKeeper. */
  lastReplyBytes = -1
  minReplyBytes = -1
  maxReplyBytes = -1
  /** The client connections that were closed because a group was unavailable, by `ReleaseReason`. {@link reset} leaves it as it is. */
  readonly releasedCountByReason: Map<string, number> = new Map()

  answered(type: number, latencyMs: number): void {
    this.answeredCount++
    this.latency.record(latencyMs)
    this.requestLatencies.record(type, latencyMs)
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
    this.answeredCount = 0
    this.eventCount = 0
    this.lastReplyBytes = -1
    this.minReplyBytes = -1
    this.maxReplyBytes = -1
  }
}
