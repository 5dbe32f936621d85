/**
 * Early commits (ADR 72). If the leader and one distant follower are a quorum, the leader offers that follower what is on its own disk.
 * The follower commits as much of it as it has acknowledged, a round trip before a commit message could arrive.
 *
 * 1. An offer covers only what the follower's acknowledgement would commit on the leader.
 * 2. An offer binds the leader for its term. It must assume that the follower has delivered all of it, even after a lost connection.
 *
 * Compatibility: an Apache ZooKeeper follower applies a transaction only after its leader has committed it. A distant Quorate follower
 * may be first, so a plain read at the leader can miss an acknowledged write.
 */
import { OpCode, PacketType, txnType, utf8Encode, type Zxid } from '@quorate/protocol'
import type { Proposal } from '../../engine/terms.ts'
import { serverOfLearner } from '../peers/diskless-id.ts'
import type { LeadingServer } from './leading-server.ts'
import type { Replicator } from './replicator.ts'

const systemPath = utf8Encode('/zookeeper/')
/** A record's path follows the transaction's header and its own length. */
const pathOffset = 36

export class CommitOffers {
  /** The highest zxid that any follower has been offered. */
  lastZxid: Zxid = -1
  readonly #server: LeadingServer
  readonly #replicator: Replicator
  readonly #offeredByServerId = new Map<number, Zxid>()

  constructor(server: LeadingServer, replicator: Replicator) {
    this.#server = server
    this.#replicator = replicator
  }

  /** Whether the learner may have delivered a transaction that this leader has not. */
  mayBeAhead(learnerId: number): boolean {
    const offered = this.#offeredByServerId.get(serverOfLearner(learnerId)) ?? -1
    return offered > this.#server.window.lastDelivered
  }

  /** Called after the commits of each event-loop iteration. */
  turnEnded(): void {
    const replicator = this.#replicator
    const zxid = this.#server.logSync.durable
    if (zxid <= this.#server.window.lastDelivered || replicator.hasPendingReconfiguration) return
    for (const { serverId, distance, feed } of replicator.learners) {
      if (distance?.isLong !== true) continue
      const offered = this.#offeredByServerId.get(serverId)
      if (offered === zxid || !this.#isQuorumWith(serverId)) continue
      if (offered === undefined) this.#report(serverId, Math.round(distance.shortestMs))
      this.#offeredByServerId.set(serverId, zxid)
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
