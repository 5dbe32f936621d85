/**
 * The measurements of the replicas on a partitioned server. Each data group reports its own every half tick, so reading them never waits.
 *
 * 1. The sum of a counter never falls, although a replica may leave or restart its count. Prometheus would mistake that for a reset.
 */
import { isMainThread } from 'node:worker_threads'
import type { Progress } from '@quorate/consensus/quorum/progress-watch'
import type { GroupId } from '@quorate/partition/model/records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { monotonicMs } from '../event-loop/timers.ts'
import { type DataState, dataStateOf } from './data-problems.ts'
import { type Digest, DigestSamples } from './digest-samples.ts'
import {
  addFigures,
  figuresOf,
  type MeasuredReplica,
  type ReplicaFigures,
} from './replica-figures.ts'
import type { SummaryView } from './server-meters.ts'
import { type LearnerLag, learnerLags } from './server-metrics.ts'
import { ledgersOf, type TwoLedgers } from './two-ledgers.ts'

export interface GroupFigures {
  readonly summable: ReplicaFigures
  readonly progress?: Progress
  readonly dataState?: DataState | undefined
  readonly repairCount?: number
  readonly ledgers?: TwoLedgers | undefined
  /** A data group has no nodes before its first transaction, so a journal that begins there sets no limit. */
  readonly undoFromMs?: number | undefined
  /** Undefined while the replica has no leader. */
  readonly serving:
    | {
        readonly isLeader: boolean
        readonly epoch: number | undefined
        readonly lastZxid: Zxid
        readonly nodeCount: number
        readonly learnerLags: readonly LearnerLag[]
      }
    | undefined
  /** These three are undefined on a standalone server. */
  readonly electionTime: SummaryView | undefined
  readonly unavailableTime: SummaryView | undefined
  readonly proposalBytesMax: number | undefined
  /** Undefined on the main thread, which the metrics of the process describe. */
  readonly thread: { readonly busyMs: number; readonly heapBytes: number } | undefined
}

export interface ReportedGroup extends GroupFigures {
  readonly group: GroupId
  /** The time since the replica reported these figures. */
  readonly ageMs: number
}

export function groupFiguresOf(measured: MeasuredReplica): GroupFigures {
  const { replica, terms } = measured
  const status = replica.engineStatus()
  const journal = replica.changeJournal
  return {
    summable: figuresOf(measured),
    progress: replica.inspection.progress,
    dataState: dataStateOf(replica),
    repairCount: replica.repairCount,
    undoFromMs: journal?.begin.zxid === 0 ? journal.archive?.fromMs : journal?.status().undoFromMs,
    ledgers: ledgersOf(replica),
    serving: replica.isServing
      ? {
          isLeader: replica.state === 'leading',
          epoch: terms && status?.epoch,
          lastZxid: replica.lastZxid,
          nodeCount: replica.tree.znodes.count,
          learnerLags: status ? learnerLags(status, replica.lastZxid, monotonicMs()) : [],
        }
      : undefined,
    electionTime: terms?.meters.electionTime.view(),
    unavailableTime: terms?.meters.unavailableTime.view(),
    proposalBytesMax: terms?.proposalSizes.max,
    thread: isMainThread
      ? undefined
      : {
          busyMs: performance.eventLoopUtilization().active,
          heapBytes: process.getBuiltinModule('node:v8').getHeapStatistics().used_heap_size,
        },
  }
}

interface Entry {
  readonly figures: GroupFigures
  readonly reportedAtMs: number
  readonly digests: DigestSamples
}

export class HostedFigures {
  readonly #entryByGroup = new Map<GroupId, Entry>()
  /** The sums over all replicas since the server started, without gauges, as of the last report of each. */
  readonly #counters: Record<string, number> = {}
  /** The last value of each counter of each replica. A store reports none while it is being replaced. */
  readonly #countersByGroup = new Map<GroupId, Record<string, number>>()
  /** The fsyncs and snapshots of the replicas that have ended. */
  #ended: ReplicaFigures | undefined

  /** @param digests those recorded since the group's last report */
  reported(group: GroupId, figures: GroupFigures, digests: readonly Digest[] = []): void {
    const samples = this.#entryByGroup.get(group)?.digests ?? new DigestSamples()
    for (const digest of digests) samples.add(digest)
    this.#entryByGroup.set(group, { figures, reportedAtMs: monotonicMs(), digests: samples })
    const last = this.#countersByGroup.get(group) ?? {}
    for (const [name, value] of Object.entries(figures.summable.counters)) {
      const before = last[name] ?? 0
      this.#counters[name] = (this.#counters[name] ?? 0) + (value < before ? value : value - before)
    }
    this.#countersByGroup.set(group, { ...last, ...figures.summable.counters })
  }

  ended(group: GroupId): void {
    const last = this.#entryByGroup.get(group)?.figures.summable
    if (last === undefined) return
    const kept = { ...last, gauges: {} }
    this.#ended = this.#ended === undefined ? kept : addFigures(this.#ended, kept)
    this.#entryByGroup.delete(group)
    this.#countersByGroup.delete(group)
  }

  /** At least one replica must have reported. */
  get total(): ReplicaFigures {
    const running = Array.from(this.#entryByGroup.values(), ({ figures }) => figures.summable)
    const all = this.#ended === undefined ? running : [...running, this.#ended]
    return { ...all.reduce((a, b) => addFigures(a, b)), counters: { ...this.#counters } }
  }

  /** By ascending number. */
  get groups(): readonly ReportedGroup[] {
    const nowMs = monotonicMs()
    return Array.from(this.#entryByGroup, ([group, { figures, reportedAtMs }]) => ({
      ...figures,
      group,
      ageMs: nowMs - reportedAtMs,
    })).toSorted((a, b) => a.group - b.group)
  }

  isDiverged(group: GroupId): boolean {
    return this.#entryByGroup.get(group)?.figures.ledgers !== undefined
  }

  digestsOf(group: GroupId): Iterable<Digest> {
    return this.#entryByGroup.get(group)?.digests.entries() ?? []
  }
}
