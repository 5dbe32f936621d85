/**
 * Early commits (ADR 72). If the leader and one distant follower are a quorum, the leader offers that follower what is on its own disk.
 * The follower commits as much of it as it has acknowledged, a round trip before a commit message could arrive.
 *
 * 1. An offer covers only what the follower's acknowledgement would commit on the leader.
 * 2. An offer binds the leader for its term. It must assume that the follower has delivered all of it, even after a lost connection.
 * 3. A follower's undelivered offers were all sent on one connection, on which it acknowledges them before it delivers them.
 *
 * Compatibility: an Apache ZooKeeper follower applies a transaction only after its leader has committed it. A distant Quorate follower
 * may be first, so a plain read at the leader can miss an acknowledged write.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { txnType } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { Proposal } from '../../engine/terms.ts'
import { serverOfLearner } from '../peers/diskless-id.ts'
import type { LeadingServer } from './leading-server.ts'
import type { Replicator, TermLearner } from './replicator.ts'

const systemPath = utf8Encode('/zookeeper/')
/** A record's path follows the transaction's header and its own length. */
const pathOffset = 36

export class CommitOffers {
  /** The highest zxid that any follower has been offered. */
  lastZxid: Zxid = -1
  readonly #server: LeadingServer
  readonly #replicator: Replicator
  readonly #offersByServerId = new Map<number, { learner: TermLearner; zxid: Zxid }>()
  readonly #waits = new Set<{ isOver: () => boolean; reached: () => void }>()

  constructor(server: LeadingServer, replicator: Replicator) {
    this.#server = server
    this.#replicator = replicator
  }

  /** Whether the learner may have delivered a transaction that this leader has not. */
  mayBeAhead(learnerId: number): boolean {
    const offered = this.#offersByServerId.get(serverOfLearner(learnerId))?.zxid ?? -1
    return offered > this.#server.window.lastDelivered
  }

  /** See `LeaderTerm.catchUp`. A follower that answers a later ping has delivered no more than it has acknowledged by then. */
  catchUp(reached: () => void, learnerBits: number, ping: () => void): void {
    const bounds = Array.from(this.#offersByServerId, ([serverId, { learner, zxid }]) => {
      if ((learnerBits & (1 << serverId)) === 0) return () => -1
      const { lastPinged } = learner.distance!
      return () =>
        learner.distance!.lastAnswered > lastPinged ? Math.min(zxid, learner.ackedZxid) : zxid
    })
    const isOver = (): boolean => bounds.every((it) => it() <= this.#server.window.lastDelivered)
    if (isOver()) return reached()
    codeProbe('consensus.leader-awaits-early-commits')
    this.#waits.add({ isOver, reached })
    ping()
  }

  /** Called after the commits of each event-loop iteration. */
  turnEnded(): void {
    for (const wait of this.#waits) if (wait.isOver() && this.#waits.delete(wait)) wait.reached()
    const replicator = this.#replicator
    const zxid = this.#server.logSync.durable
    if (zxid <= this.#server.window.lastDelivered || replicator.hasPendingReconfiguration) return
    for (const learner of replicator.learners) {
      const { serverId, distance, feed } = learner
      if (distance?.isLong !== true) continue
      const offered = this.#offersByServerId.get(serverId)
      if (offered?.learner !== learner && this.mayBeAhead(serverId)) continue
      if (offered?.zxid === zxid || !this.#isQuorumWith(serverId)) continue
      if (offered === undefined) this.#report(serverId, Math.round(distance.shortestMs))
      this.#offersByServerId.set(serverId, { learner, zxid })
      assertInvariant(zxid >= this.lastZxid, 'an offer is never withdrawn', zxid, this.lastZxid)
      this.lastZxid = zxid
      feed.send(PacketType.commitOffer, zxid)
    }
  }

  #isQuorumWith(followerId: number): boolean {
    const { options } = this.#server
    const isIn = (id: number): boolean => id === options.serverId || id === followerId
    return this.#replicator.isInSync(followerId) && this.#replicator.isQuorum(isIn)
  }

  #report(serverId: number, roundTripMs: number): void {
    this.#server.ports.report({
      level: 'info',
      code: 'EARLY_COMMITS',
      message: `a round trip to server ${serverId} takes ${roundTripMs} ms, so it commits writes as soon as both servers have them on disk`,
      fields: { serverId, roundTripMs },
    })
  }
}

/** The follower's side: whether it may deliver its oldest outstanding proposal. */
export function isCommittedEarly(head: Proposal | undefined, offered: Zxid, acked: Zxid): boolean {
  return head !== undefined && head.zxid <= Math.min(offered, acked) && !mayChangeRules(head.bytes)
}

/**
 * A leader judges writes by the quotas, grants and partitions that it has applied, so changes of those wait for their commit message.
 * A multi is searched as a whole, because a match in a value costs only a round trip.
 */
function mayChangeRules(txn: Uint8Array): boolean {
  const type = txnType(txn)
  const isSystemPathAt = (at: number): boolean =>
    systemPath.every((byte, i) => txn[at + i] === byte)
  if (type !== OpCode.multi) return type === OpCode.partition || isSystemPathAt(pathOffset)
  for (let at = pathOffset; at >= 0; at = txn.indexOf(systemPath[0]!, at + 1))
    if (isSystemPathAt(at)) return true
  return false
}
