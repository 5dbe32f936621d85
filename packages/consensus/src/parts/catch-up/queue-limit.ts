/**
 * Bounds the send queues of learners while memory is short.
 *
 * 1. A learner that has every committed transaction, or that the quorum needs, is never dismissed.
 * 2. A dismissal doubles the learner's limit until it has caught up, because its next transfer would otherwise end in the same way.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ConsensusHost } from '../../engine/terms.ts'
import type { LearnerFeed } from './learner-feed.ts'

interface FedLearner {
  readonly serverId: number
  readonly phase: string
  readonly ackedZxid: Zxid
  readonly feed: LearnerFeed
  dismiss(reason: string): void
}

/** See `ConsensusHost.backlogBytesMax`. */
const factorMax = 4

export class QueueLimit {
  readonly #factorByServerId = new Map<number, number>()
  readonly #isNeeded: (serverId: number) => boolean

  constructor(isNeeded: (serverId: number) => boolean) {
    this.#isNeeded = isNeeded
  }

  enforce(learners: Iterable<FedLearner>, host: ConsensusHost, lastDelivered: Zxid): void {
    const { backlogBytesMax = Infinity } = host
    const factors = this.#factorByServerId
    if (backlogBytesMax === Infinity && factors.size === 0) return
    for (const learner of learners) {
      const { serverId, phase, ackedZxid, feed } = learner
      const share = feed.backlogBytes / backlogBytesMax
      if (phase === 'serving' && feed.isLive && share <= 1) factors.delete(serverId)
      const factor = factors.get(serverId) ?? 1
      if (share <= factor || ackedZxid >= lastDelivered || this.#isNeeded(serverId)) continue
      factors.set(serverId, Math.min(2 * factor, factorMax))
      learner.dismiss('it is behind, and this server has no memory left for its send queue')
    }
  }
}
