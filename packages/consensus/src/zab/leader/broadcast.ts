/**
 * The leader's broadcast: proposals go to every follower and to the leader's log, and are committed once a quorum has them on disk.
 *
 * 1. Commits are in zxid order. Each needs a quorum of the active configuration. While a reconfiguration is pending, its transaction and
 *    all later ones also need a quorum of the new configuration.
 * 2. The leader's log counts like a follower's: only after the fsync that covers the transaction.
 */
import { encodeDesignatedLeader } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { Learner, Proposal } from '../../engine/terms.ts'
import type { Replicator } from '../../parts/leading/replicator.ts'
import { type Membership, staysLeader } from '../../quorum/membership.ts'
import type { LearnerHandler } from './learner-handler.ts'
import type { RoleParts } from '../role-parts.ts'

export interface BroadcastParts extends Pick<RoleParts, 'ports' | 'window' | 'logSync'> {
  readonly serverId: number
  readonly handlers: ReadonlySet<LearnerHandler>
  /** Whether the role has ended: nothing more is committed. */
  readonly isOver: () => boolean
  /** The proposal has its quorums, and is committed next. */
  readonly committing: (zxid: Zxid) => void
  readonly delivered: (proposal: Proposal) => void
  /** A reconfiguration has been committed; `designated` leads from now on. */
  readonly reconfigured: (membership: Membership, designated: number) => void
}

export class Broadcast implements Replicator {
  readonly #parts: BroadcastParts
  /** The reconfiguration that is proposed and not committed. */
  #pending: { readonly zxid: Zxid; readonly membership: Membership } | undefined
  /** Another server leads from now on, so this one commits nothing more. */
  #isHandedOver = false
  #isCommitting = false

  constructor(parts: BroadcastParts) {
    this.#parts = parts
  }

  get learners(): ReadonlySet<LearnerHandler> {
    return this.#parts.handlers
  }

  get hasPendingReconfiguration(): boolean {
    return this.#pending !== undefined
  }

  propose(proposal: Proposal, membership: Membership | undefined): void {
    const { window, ports, handlers } = this.#parts
    const { zxid, bytes } = proposal
    const kept = window.push(zxid, bytes, 0, bytes.length)
    ports.ledger.append(kept)
    this.#parts.logSync.delay.appended(bytes)
    if (membership !== undefined) {
      assertInvariant(this.#pending === undefined, 'one reconfiguration is pending at a time', zxid)
      this.#pending = { zxid, membership }
      ports.memberships.setLastSeen(membership)
      codeProbe('zab.reconfiguration-begins')
    }
    const packet = window.frameLast(PacketType.proposal)
    for (const handler of handlers)
      if (handler.isFed && !handler.isObserver) handler.sendProposal(kept, packet)
    if (membership !== undefined) this.#promoteObservers(membership, epochOf(zxid))
  }

  answerSync(learner: Learner): void {
    ;(learner as LearnerHandler).feed.send(PacketType.sync, 0)
  }

  answerRevalidation(learner: Learner, reply: Uint8Array): void {
    ;(learner as LearnerHandler).feed.send(PacketType.revalidate, -1, reply)
  }

  isInSync(serverId: number): boolean {
    for (const handler of this.#parts.handlers)
      if (handler.serverId === serverId && handler.isInSync && !handler.isObserver) return true
    return serverId === this.#parts.serverId
  }

  refusesChange(): boolean {
    return false
  }

  isPromotable(serverId: number, epoch: number): boolean {
    for (const handler of this.#parts.handlers)
      if (handler.serverId === serverId && handler.isPromotableIn(epoch)) return true
    return false
  }

  /**
   * Treats the observers that vote in the proposed configuration as followers from here on.
   *
   * Compatibility: Apache ZooKeeper never sends proposals to an observer, so it refuses a promotion whose quorum needs the observer's
   * vote (NewConfigNoQuorum). A single voter could then never promote a second one.
   */
  #promoteObservers({ quorums }: Membership, epoch: number): void {
    const { handlers, window } = this.#parts
    for (const handler of handlers) {
      if (!handler.isPromotableIn(epoch) || !quorums.isVoter(handler.serverId)) continue
      handler.isObserver = false
      handler.isPromoted = true
      codeProbe('zab.observer-promoted')
      for (const proposal of window.outstanding()) handler.sendProposal(proposal)
    }
  }

  /** Commits the proposals that have reached their quorums. */
  tryCommit(): void {
    // A delivery may submit a proposal, which a single voter can commit at once. The outer loop handles it.
    if (this.#isCommitting) return
    this.#isCommitting = true
    const { window } = this.#parts
    let agreed: Zxid = -1
    for (let head = window.head; head !== undefined; head = window.head) {
      if (this.#isHandedOver || this.#parts.isOver()) break
      if (head.zxid > agreed) {
        if (!this.#hasQuorums(head.zxid)) break
        agreed = this.#agreedWith(head.zxid)
      }
      this.#parts.committing(head.zxid)
      this.#commit(head)
    }
    this.#isCommitting = false
  }

  /** Whether the servers for which `isIn` is true are a quorum of every membership that applies now. */
  isQuorum(isIn: (serverId: number) => boolean): boolean {
    const { committed } = this.#parts.ports.memberships
    return (
      committed.quorums.isQuorum(isIn) &&
      (this.#pending === undefined || this.#pending.membership.quorums.isQuorum(isIn))
    )
  }

  #hasQuorums(zxid: Zxid): boolean {
    const isIn = (serverId: number): boolean => this.#ackedBy(serverId) >= zxid
    const { committed } = this.#parts.ports.memberships
    if (!committed.quorums.isQuorum(isIn)) return false
    const pending = this.#pending
    return pending === undefined || zxid < pending.zxid || pending.membership.quorums.isQuorum(isIn)
  }

  /** The highest zxid acknowledged by every voter that has `zxid`, so that they commit together; `zxid` itself during a reconfiguration. */
  #agreedWith(zxid: Zxid): Zxid {
    if (this.#pending !== undefined) return zxid
    let agreed = this.#parts.window.lastZxid
    for (const voter of this.#parts.ports.memberships.committed.quorums.voterIds) {
      const acked = this.#ackedBy(voter)
      if (acked >= zxid && acked < agreed) agreed = acked
    }
    return agreed
  }

  #ackedBy(serverId: number): Zxid {
    if (serverId === this.#parts.serverId) return this.#parts.logSync.durable
    let acked = -1
    for (const handler of this.#parts.handlers)
      if (handler.serverId === serverId && handler.isInSync && handler.ackedZxid > acked)
        acked = handler.ackedZxid
    return acked
  }

  #commit(proposal: Proposal): void {
    const { window, handlers, delivered } = this.#parts
    const { zxid, bytes } = proposal
    assertInvariant(
      !this.#isHandedOver && proposal === window.head,
      'the leader commits the oldest outstanding proposal',
      zxid,
    )
    if (isSimulated()) this.#assertDurable(zxid)
    window.deliverNext()
    const pending = this.#pending
    if (pending?.zxid === zxid) {
      this.#activate(proposal, pending.membership)
      return
    }
    for (const handler of handlers) {
      if (!handler.isFed) continue
      if (handler.isObserver) handler.feed.send(PacketType.inform, zxid, bytes)
      else handler.sendCommit(zxid)
    }
    delivered(proposal)
  }

  #assertDurable(zxid: Zxid): void {
    const { serverId, handlers, logSync, ports, isOver } = this.#parts
    const ids = logSync.durable >= zxid ? [serverId] : []
    for (const it of handlers) if (it.isInSync && it.ackedZxid >= zxid) ids.push(it.serverId)
    const { committed, lastSeen } = ports.memberships
    const isAt = ({ quorums }: Membership): boolean => quorums.isQuorum((id) => ids.includes(id))
    const isJoint = lastSeen.version > committed.version && lastSeen.version <= zxid
    assertInvariant(isAt(committed), 'a quorum has each commit on disk')
    assertInvariant(!isJoint || isAt(lastSeen), 'the pending quorum has each later commit')
    assertInvariant(epochOf(zxid) === ports.ledger.currentEpoch, 'commits are in this epoch')
    assertInvariant(!isOver(), 'a leader that has ended commits nothing')
  }

  #activate(proposal: Proposal, membership: Membership): void {
    const { handlers, ports, delivered, reconfigured } = this.#parts
    const { zxid, bytes } = proposal
    const designated = this.#designatedLeader(membership, zxid)
    if (isSimulated()) assertInvariant(membership.quorums.isVoter(designated), 'a voter leads next')
    const activation = encodeDesignatedLeader(designated)
    const activationWithTxn = new Uint8Array([...activation, ...bytes])
    for (const { isFed, isObserver, feed } of handlers) {
      if (!isFed) continue
      if (isObserver) feed.send(PacketType.informAndActivate, zxid, activationWithTxn)
      else feed.send(PacketType.commitAndActivate, zxid, activation)
    }
    this.#isHandedOver = designated !== this.#parts.serverId
    delivered(proposal)
    this.#pending = undefined
    ports.memberships.setCommitted(membership)
    reconfigured(membership, designated)
  }

  /**
   * This server if it is still a voter at the same address, otherwise the voter of the new membership with the highest acknowledged zxid
   * (Leader.getDesignatedLeader).
   */
  #designatedLeader(membership: Membership, zxid: Zxid): number {
    const { serverId, ports } = this.#parts
    if (staysLeader(serverId, ports.memberships.committed, membership)) return serverId
    let designated = serverId
    let highestAcked = zxid - 1
    for (const voter of membership.quorums.voterIds) {
      const acked = voter === serverId ? -1 : this.#ackedBy(voter)
      if (acked > highestAcked && membership.quorums.weightOf(voter) > 0) {
        designated = voter
        highestAcked = acked
      }
    }
    return designated
  }
}
