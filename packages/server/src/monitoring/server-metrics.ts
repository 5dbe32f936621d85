/** The measurements that metrics need besides those of the four-letter words. None of them depends on the size of the tree. */
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import type { HistogramView } from '@quorate/replica/monitoring/histogram'
import type { RequestLatenciesView } from '@quorate/replica/monitoring/request-latencies'
import type { EngineStatus, LearnerStatus } from '@quorate/consensus/engine/engine'
import { counterOf, epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { monotonicMs } from '../event-loop/timers.ts'
import type { ServerSecurity } from '../lifecycle/server-security.ts'

/** Known only while a server serves. */
export interface ServingMetrics {
  /** Undefined on a standalone server. */
  readonly epoch: number | undefined
  /** Without local sessions. */
  readonly globalSessionCount: number
  readonly learnerLags: readonly LearnerLag[]
}

/** Gives the sums over the server's replicas. */
interface FigureSource {
  figures(): { readonly syncDurations: HistogramView }
}

export class ServerMetrics {
  readonly #replica: ServerReplica
  readonly #source: FigureSource
  readonly #security: ServerSecurity
  readonly #gatewayLatencies: RequestLatenciesView | undefined

  /** @param gatewayLatencies on a partitioned server, reported instead of the replica's latencies */
  constructor(
    replica: ServerReplica,
    source: FigureSource,
    security: ServerSecurity,
    gatewayLatencies?: RequestLatenciesView,
  ) {
    this.#gatewayLatencies = gatewayLatencies
    this.#replica = replica
    this.#source = source
    this.#security = security
  }

  get requestLatencies(): RequestLatenciesView {
    return this.#gatewayLatencies ?? this.#replica.inspection.requestLatencies()
  }

  get fsyncDurations(): HistogramView {
    return this.#source.figures().syncDurations
  }

  /** When the certificates in use expire, in milliseconds since 1970. Undefined for a port without TLS. */
  get certificateExpiries(): Readonly<Record<'client' | 'quorum', number | undefined>> {
    const { clientTls, peerTls } = this.#security
    return { client: clientTls?.credentials.expiresAtMs, quorum: peerTls?.expiresAtMs() }
  }

  /** Call this only while the server serves. */
  serving(): ServingMetrics {
    return servingMetricsOf(this.#replica)
  }
}

export function servingMetricsOf(replica: ServerReplica): ServingMetrics {
  const status = replica.engineStatus()
  return {
    epoch: status?.name === 'standalone' ? undefined : status?.epoch,
    globalSessionCount: replica.tree.timeoutMsBySession.size,
    learnerLags: status === undefined ? [] : learnerLags(status, replica.lastZxid, monotonicMs()),
  }
}

export interface LearnerLag {
  readonly serverId: number
  /** Committed transactions that the learner has not acknowledged. Undefined if the leader cannot know. */
  readonly txnCount: number | undefined
  /** Time since the learner's last message. */
  readonly silentMs: number
}

/** Empty unless the server leads. */
export function learnerLags(
  { name, state, learners }: Pick<EngineStatus, 'name' | 'state' | 'learners'>,
  committedZxid: Zxid,
  nowMs: number,
): LearnerLag[] {
  if (state !== 'leading') return []
  return learners.map((learner) => ({
    serverId: learner.serverId,
    txnCount: missingCount(name === 'zab', learner, committedZxid),
    silentMs: Math.max(0, nowMs - learner.lastContactMs),
  }))
}

function missingCount(
  isZab: boolean,
  { ackedZxid, isObserver, isReconfigurable }: LearnerStatus,
  committedZxid: Zxid,
): number | undefined {
  // A Zab observer sends no acknowledgements after its initial sync, unless it follows reconfigurations, so its lag is unknown.
  if (ackedZxid < 0 || (isZab && isObserver && isReconfigurable !== true)) return undefined
  if (ackedZxid >= committedZxid) return 0
  if (epochOf(ackedZxid) === epochOf(committedZxid)) return committedZxid - ackedZxid
  // A synced Zab learner has all earlier epochs. With other engines, the distance between zxids of different epochs is unknown.
  return isZab ? counterOf(committedZxid) : undefined
}
