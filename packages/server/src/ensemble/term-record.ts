/** Logs each term (a period in which this member serves under one leader), and keeps its statistics for the four-letter words. */
import type { Role } from '@quorate/consensus/engine/terms'
import type { TermObserver } from '@quorate/replica/composition/server-driver'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import { counter, metricSet, type MetricSet } from '@quorate/replica/monitoring/metric-set'
import { monotonicMs } from '../event-loop/timers.ts'
import type { LogSink } from '../logging/server-log.ts'
import { MemberMeters } from './member-meters.ts'

export interface TermRecordOptions {
  readonly serverId: number
  readonly log: LogSink
  readonly replica: () => ServerReplica
}

/** Transaction counts since startup, by ZooKeeper's metric names. They exclude transactions transferred during synchronization. */
export type TransactionCounts = Readonly<
  Record<
    'commit_count' | 'proposal_count' | `learner_${'commit' | 'proposal'}_received_count`,
    number
  >
>

interface RoleCounts {
  proposals: number
  /** The commits counted under earlier leaders. */
  earlierCommits: number
}

export class TermRecord implements TermObserver {
  readonly meters: MemberMeters = new MemberMeters(monotonicMs)
  readonly proposalSizes: ProposalSizes = new ProposalSizes()
  readonly #options: TermRecordOptions
  #startedAtMs = 0
  /** Undefined without an active leader. `commitCountAtStart` is the count of applied transactions when this member began to serve. */
  #term: { readonly counts: RoleCounts; readonly commitCountAtStart: number } | undefined
  readonly #asLeader: RoleCounts = { proposals: 0, earlierCommits: 0 }
  readonly #asLearner: RoleCounts = { proposals: 0, earlierCommits: 0 }
  #isObserving = false

  constructor(options: TermRecordOptions) {
    this.#options = options
  }

  /** When this member last began to serve under a leader, on the monotonic clock. */
  get startedAtMs(): number {
    return this.#startedAtMs
  }

  get transactionCounts(): TransactionCounts {
    return {
      commit_count: this.#commitsOf(this.#asLeader),
      proposal_count: this.#asLeader.proposals,
      learner_commit_received_count: this.#commitsOf(this.#asLearner),
      learner_proposal_received_count: this.#asLearner.proposals,
    }
  }

  #commitsOf(counts: RoleCounts): number {
    const term = this.#term
    const current = term?.counts === counts ? this.#commitCount - term.commitCountAtStart : 0
    return counts.earlierCommits + current
  }

  get #commitCount(): number {
    return this.#options.replica().inspection.appliedCount
  }

  /** A transaction of this length was appended to the log. */
  appended(lengthBytes: number): void {
    if (this.#term !== undefined && !this.#isObserving) this.#term.counts.proposals++
    if (this.#options.replica().state === 'leading') this.proposalSizes.record(lengthBytes)
  }

  termStarted(role: Role, epoch: number, leaderId: number): void {
    const { serverId, log, replica } = this.#options
    const { state } = replica()
    this.#startedAtMs = monotonicMs()
    this.meters.termStarted(state)
    const counts = state === 'leading' ? this.#asLeader : this.#asLearner
    this.#term = { counts, commitCountAtStart: this.#commitCount }
    this.#isObserving = state === 'observing'
    const leader = leaderId === serverId ? '' : ` server ${leaderId}`
    log.write({
      level: 'info',
      code: 'TERM_STARTED',
      message: `Server ${serverId} is ${role}${leader} in epoch ${epoch}.`,
      fields: { role, epoch, leaderId },
    })
  }

  termEnded(): void {
    this.meters.termEnded()
    const counts = this.#term?.counts
    if (counts !== undefined) counts.earlierCommits = this.#commitsOf(counts)
    this.#term = undefined
  }
}

/** The sizes in bytes of this server's proposals as leader since the last reset. Each is −1 if there has been no proposal. */
class ProposalSizes {
  last = -1
  min = -1
  max = -1

  record(bytes: number): void {
    this.last = bytes
    this.min = this.min === -1 ? bytes : Math.min(this.min, bytes)
    this.max = Math.max(this.max, bytes)
  }

  reset(): void {
    this.last = -1
    this.min = -1
    this.max = -1
  }
}

/** Apache ZooKeeper reports these on a standalone server too, as zeros. */
export const transactionMetrics: MetricSet<{ readonly terms: TermRecord | undefined }> = metricSet([
  counter(
    'commit_count',
    'Transactions committed as the leader of an ensemble.',
    ({ terms }) => terms?.transactionCounts.commit_count ?? 0,
  ),
  counter(
    'proposal_count',
    'Transactions proposed as the leader of an ensemble.',
    ({ terms }) => terms?.transactionCounts.proposal_count ?? 0,
  ),
  counter(
    'learner_proposal_received_count',
    'Proposals received as a follower.',
    ({ terms }) => terms?.transactionCounts.learner_proposal_received_count ?? 0,
  ),
  counter(
    'learner_commit_received_count',
    'Transactions committed as a follower or observer.',
    ({ terms }) => terms?.transactionCounts.learner_commit_received_count ?? 0,
  ),
  counter(
    'snap_count',
    'Learners synchronized with a snapshot.',
    ({ terms }) => terms?.meters.snapCount ?? 0,
  ),
  counter(
    'diff_count',
    'Learners synchronized from the log.',
    ({ terms }) => terms?.meters.diffCount ?? 0,
  ),
])
