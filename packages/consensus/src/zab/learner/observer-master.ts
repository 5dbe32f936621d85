/**
 * A follower that serves observers on its leader's behalf (ObserverMaster, ZOOKEEPER-3140). It synchronises them with its own ledger,
 * sends them what it delivers, and forwards their requests over its own connection to the leader.
 *
 * 1. Observers receive only committed transactions.
 * 2. An observer that connects before this follower is in sync waits, unless the leader itself may need it. An observer that is ahead of
 *    this follower in the current epoch waits until the follower catches up: otherwise it would lose what its clients have seen.
 * 3. The follower serves only while it follows one leader. Its observers then look for another master, which may follow another leader.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { encodeDesignatedLeader, PeerCapability } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { txnSession, txnType } from '@quorate/protocol/txn/txn-records'
import { counterOf, epochOf, makeZxid, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import type { LearnerView } from '../../engine/engine.ts'
import type { ForwardedRequest, Proposal } from '../../engine/terms.ts'
import type { PeerLink, PeerLinkListener } from '../../engine/peer-link.ts'
import type { HandlerOwner, LearnerHandler } from '../leader/learner-handler.ts'
import { LearnerSync } from '../leader/learner-sync.ts'
import type { LearningTerm } from './learning-term.ts'
import type { RoleParts } from '../role-parts.ts'
import { ServedLearners } from '../leader/served-learners.ts'

export class ObserverMaster implements HandlerOwner {
  readonly #parts: RoleParts
  readonly #learners: ServedLearners
  /** Observers that are ahead of what this follower has delivered. */
  readonly #ahead = new Set<LearnerHandler>()
  /** Set while this follower is in sync. */
  #term: LearningTerm | undefined
  #sync: LearnerSync | undefined

  constructor(parts: RoleParts) {
    this.#parts = parts
    this.#learners = new ServedLearners(parts, this)
  }

  get nowMs(): number {
    return this.#parts.ports.clock.nowMs
  }

  later(run: () => void): void {
    this.#parts.ports.clock.after(0, run)
  }

  /** The observers that have identified themselves. */
  *observers(): Iterable<LearnerView> {
    for (const { serverId, isFed } of this.#learners.handlers)
      if (serverId !== -1) yield { serverId, isObserver: true, isFed, isVoter: false }
  }

  get handlers(): Iterable<LearnerHandler> {
    return this.#learners.handlers
  }

  accept(link: PeerLink): PeerLinkListener {
    return this.#learners.accept(link, 'observers')
  }

  /** This follower is in sync with its leader, and starts to serve the waiting observers. */
  begin(term: LearningTerm): void {
    assertInvariant(this.#sync === undefined, 'an observer master serves in one term')
    this.#term = term
    this.#sync = new LearnerSync(this.#parts, term.epoch, () => true, undefined)
    for (const handler of this.#learners.handlers)
      if (handler.phase === 'awaits-epoch') this.#sendLeaderInfo(handler, term)
  }

  /**
   * This follower has delivered a transaction.
   * @param designated the next leader, if the transaction is a reconfiguration
   */
  delivered(proposal: Proposal, designated: number | undefined): void {
    const { zxid, bytes } = proposal
    if (txnType(bytes) === OpCode.closeSession) this.#term?.sessionEnded(txnSession(bytes))
    const isActivation = designated !== undefined
    const type = isActivation ? PacketType.informAndActivate : PacketType.inform
    const data = isActivation ? activationOf(designated, bytes) : bytes
    for (const { isFed, feed } of this.#learners.handlers) if (isFed) feed.send(type, zxid, data)
    for (const handler of this.#ahead) this.#synchronise(handler)
  }

  /** @param hasEpoch whether the leader had a quorum to begin its epoch with */
  ticked(hasEpoch: boolean): void {
    if (!hasEpoch) this.#dismissWaiting()
    this.#learners.ticked(this.#parts.window.lastDelivered, () => {})
  }

  beat(): void {
    this.#learners.beat()
  }

  turnEnded(): void {
    this.#learners.flush()
  }

  keepAlive(): void {
    this.#learners.keepAlive(this.#parts.window.lastDelivered)
  }

  get hasQueuedProposals(): boolean {
    return this.#learners.hasQueuedProposals
  }

  /** Output that is already buffered is still sent. */
  end(): void {
    this.#term = undefined
    this.#learners.dismissAll('this server has stopped following its leader')
  }

  // Messages from observers.

  learnerArrived(handler: LearnerHandler, _acceptedEpoch: number, configVersion: Zxid): void {
    if (this.#learners.admit(handler, configVersion) && this.#term !== undefined)
      this.#sendLeaderInfo(handler, this.#term)
  }

  epochAcknowledged(handler: LearnerHandler): void {
    if (epochOf(handler.peerLastZxid) > this.#epoch)
      return handler.dismiss('its epoch is newer than this follower’s')
    this.#ahead.add(handler)
    this.#synchronise(handler)
  }

  newLeaderAcknowledged(handler: LearnerHandler, zxid: Zxid): void {
    if (zxid === makeZxid(this.#epoch, 0)) this.#learners.serve(handler)
    else handler.dismiss(`it acknowledged 0x${zxid.toString(16)} instead of NEWLEADER`)
  }

  proposalsAcknowledged(): void {}

  pingAnswered(): void {}

  backlogReported(): void {}

  requestForwarded(handler: LearnerHandler, request: ForwardedRequest): void {
    this.#term?.forwardFor(handler, request)
  }

  revalidationAsked(handler: LearnerHandler, session: SessionId, timeoutMs: number): void {
    this.#term?.revalidateFor(handler, session, timeoutMs)
  }

  sessionTouched(_handler: LearnerHandler, session: SessionId, timeoutMs: number): void {
    this.#term?.observerTouched(session, timeoutMs)
  }

  handlerLeft(handler: LearnerHandler, reason: string): void {
    this.#ahead.delete(handler)
    if (handler.feed.hadGap) this.#sync?.logHadGap(handler.serverId)
    this.#learners.left(handler, reason)
  }

  outputAppeared(handler: LearnerHandler): void {
    this.#learners.outputAppeared(handler)
  }

  get #epoch(): number {
    return this.#term?.epoch ?? 0
  }

  /** Dismisses observers that have waited for a tick: unknown to them, the leader may need them as voters of a pending configuration. */
  #dismissWaiting(): void {
    const { tickTimeMs } = this.#parts.options
    for (const handler of this.#learners.handlers)
      if (handler.phase === 'awaits-epoch' && this.nowMs - handler.watch.heardMs >= tickTimeMs)
        handler.dismiss(
          'the leader has no quorum yet and may need this observer to connect directly',
        )
  }

  #sendLeaderInfo(handler: LearnerHandler, term: LearningTerm): void {
    const capabilities =
      PeerCapability.fencesMoves |
      (term.hasExpiryGrace ? PeerCapability.expiryGrace : 0) |
      (term.hasConfirmedSync ? PeerCapability.confirmedSync : 0) |
      (term.hasKeeperWrites ? PeerCapability.keeperWrites : 0) |
      (term.hasLongMultis ? PeerCapability.longMultis : 0)
    this.#learners.sendLeaderInfo(handler, term.epoch, capabilities)
  }

  /** Synchronises the observer with this follower's ledger, unless the observer is ahead. */
  #synchronise(handler: LearnerHandler): void {
    const { peerLastZxid } = handler
    const { lastDelivered } = this.#parts.window
    const isOfEpoch = epochOf(peerLastZxid) === this.#epoch && counterOf(peerLastZxid) !== 0
    if (isOfEpoch && peerLastZxid > lastDelivered) return
    this.#ahead.delete(handler)
    this.#sync?.begin(handler)
  }
}

function activationOf(designated: number, bytes: Uint8Array): Uint8Array {
  return new Uint8Array([...encodeDesignatedLeader(designated), ...bytes])
}
