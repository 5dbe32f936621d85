/**
 * The replica's interface to one period of following or observing. Requests from the observers that this server serves share its connection
 * to the leader.
 *
 * 1. A request from one of these servers is never executed if its session has moved to another of them, except an unconditional close.
 * 2. The client does not see that failure. Its server first learns that the session has moved, and closes the connection, as when a leader
 *    answers SessionMoved. The client reconnects, asks for the outcomes of its writes, and learns that this one was never applied.
 * 3. Nor does a second process that has resumed the session and uses the same xid. Its connection is closed too.
 */
import { setAclRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode, sessionId } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import {
  revalidationReply,
  revalidationRequest,
  writeRequestPacket,
  writeTouch,
} from '@quorate/protocol/peer/learner-records'
import {
  beginQuorumPacket,
  endQuorumPacket,
  PacketType,
} from '@quorate/protocol/peer/quorum-packet'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { ForwardedRequest, LearnerHost, LearnerTerm } from '../../engine/terms.ts'
import { type RequestOrigin, RequestOrigins } from './request-origins.ts'
import type { LearnerHandler } from '../leader/learner-handler.ts'
import { BacklogExchange } from '../../parts/liveness/backlogs.ts'
import type { PacketChannel } from '../../parts/peers/packet-channel.ts'
import { isUnconditionalClose } from '../../parts/peers/unconditional-close.ts'
import { isTakeoverFence, rootDelete } from '../../parts/log/takeover-fence.ts'
import { receiptSession, unrequestedPing } from '../../parts/liveness/touch-reports.ts'

export interface LearningTermParts extends Omit<
  LearnerTerm,
  'turnEnded' | 'forward' | 'sync' | 'revalidate' | 'reportTouches' | 'shareBacklog'
> {
  /** False under Quorate 0.5.0 and earlier, which would count an unrequested ping as a confirmation of its leadership. */
  readonly mayPing: boolean
  readonly servesObservers: boolean
  readonly channel: PacketChannel
  readonly turnEnded: () => void
}

export class LearningTerm implements LearnerTerm {
  readonly role: LearnerTerm['role']
  readonly epoch: number
  readonly leaderId: number
  readonly hasChangedMaster: boolean
  readonly hasConfirmedSync: boolean
  readonly fencesMoves: boolean
  readonly isLeaderBefore35: boolean
  readonly hasKeeperWrites: boolean
  readonly hasLongMultis: boolean
  readonly hasExpiryGrace: boolean
  readonly backlog: BacklogExchange = new BacklogExchange()
  host: LearnerHost | undefined
  readonly #parts: LearningTermParts
  readonly #origins: RequestOrigins
  /** The observers' sessions that were active since the last report to the leader, with their timeouts in ms. */
  readonly #observerTouches = new Map<SessionId, number>()
  /** The receipts to ask for after the next report. */
  #receiptCount = 0

  constructor(parts: LearningTermParts) {
    this.#parts = parts
    this.#origins = new RequestOrigins(parts.servesObservers)
    this.role = parts.role
    this.epoch = parts.epoch
    this.leaderId = parts.leaderId
    this.hasChangedMaster = parts.hasChangedMaster
    this.hasConfirmedSync = parts.hasConfirmedSync
    this.fencesMoves = parts.fencesMoves
    this.isLeaderBefore35 = parts.isLeaderBefore35
    this.hasKeeperWrites = parts.hasKeeperWrites
    this.hasLongMultis = parts.hasLongMultis
    this.hasExpiryGrace = parts.hasExpiryGrace
  }

  turnEnded(): void {
    this.#parts.turnEnded()
  }

  forward(request: ForwardedRequest): void {
    this.#forward('self', request)
  }

  sync(request: ForwardedRequest): void {
    this.#origins.syncAsked('self')
    this.forward({ ...request, type: OpCode.sync })
  }

  revalidate(session: SessionId, timeoutMs: number): void {
    this.#origins.revalidationAsked(session, { origin: 'self', timeoutMs })
    this.#revalidate(session, timeoutMs)
  }

  reportTouches(): void {
    this.revalidate(receiptSession, 0)
  }

  shareBacklog(isBehind: boolean): boolean {
    this.backlog.send(this.#parts.channel, isBehind)
    return this.backlog.isReported
  }

  // Requests from observers.

  forwardFor(observer: LearnerHandler, request: ForwardedRequest): void {
    if (request.type === OpCode.sync) this.#origins.syncAsked(observer)
    this.#forward(observer, request)
  }

  revalidateFor(observer: LearnerHandler, session: SessionId, timeoutMs: number): void {
    this.#origins.revalidationAsked(session, { origin: observer, timeoutMs })
    this.#revalidate(session, timeoutMs)
  }

  /** A transaction that ends a session was delivered. */
  sessionEnded(session: SessionId): void {
    this.#origins.forgetLocation(session)
  }

  observerTouched(session: SessionId, timeoutMs: number): void {
    this.#observerTouches.set(session, Math.max(timeoutMs, this.#observerTouches.get(session) ?? 0))
  }

  // Messages from the leader.

  takeSync(): void {
    const origin = this.#origins.syncAnswered()
    if (origin === 'self') this.host?.syncAnswered()
    else if (origin?.isGone === false) origin.feed.send(PacketType.sync, 0)
  }

  /**
   * Compatibility: an Apache observer master may let a request execute although its session has moved to another of its observers, or to
   * the master. Quorate substitutes a request that must fail, so that the origin still gets its answers in order. A Quorate observer is told
   * the reason, and its client reconnects. An Apache observer returns BadArguments to its client.
   */
  #forward(origin: RequestOrigin, request: ForwardedRequest): void {
    const { channel } = this.#parts
    if (channel.isOver) return
    const { session, type, identities } = request
    // A local session is being upgraded to a global one.
    if (type === OpCode.createSession) this.#origins.forgetLocation(session)
    else if (isTakeoverFence(request.cxid)) this.#origins.claim(session, origin)
    const isAtOrigin =
      type === OpCode.sync || this.#origins.isAt(session, origin) || isUnconditionalClose(request)
    const sent = isAtOrigin
      ? request
      : { ...request, ...(request.cxid < 0 ? invalidSetAcl : rootDelete) }
    writeRequestPacket(channel.writer, sent, identities)
    if (isAtOrigin) return this.#origins.forwarded(request, origin)
    this.#reportMove(session, origin)
    const mistaken = this.#origins.originThatMayAwait(request)
    if (mistaken !== undefined) this.#reportMove(session, mistaken)
  }

  #reportMove(session: SessionId, origin: RequestOrigin): void {
    if (origin === 'self') this.host?.sessionMoved(session)
    else if (!origin.isGone) origin.sendMoved(session)
  }

  #revalidate(session: SessionId, timeoutMs: number): void {
    if (session !== receiptSession) return this.#sendRevalidation(session, timeoutMs)
    this.#receiptCount++
    if (this.#parts.mayPing) this.answerPing(unrequestedPing)
  }

  #sendRevalidation(session: SessionId, timeoutMs: number): void {
    this.#parts.channel.send(
      PacketType.revalidate,
      -1,
      encode(revalidationRequest, { session, timeoutMs }),
    )
  }

  /** Answers a ping with the sessions that were active since the last one. */
  answerPing(zxid: Zxid): void {
    const { channel } = this.#parts
    if (channel.isOver) return
    const { writer } = channel
    const begun = beginQuorumPacket(writer, PacketType.ping, zxid)
    const touch = (session: SessionId, timeoutMs: number): void =>
      writeTouch(writer, session, this.#origins.timeoutMsOf(session, timeoutMs))
    this.host?.takeTouches(touch)
    for (const [session, timeoutMs] of this.#observerTouches) touch(session, timeoutMs)
    this.#observerTouches.clear()
    endQuorumPacket(writer, begun)
    for (; this.#receiptCount > 0; this.#receiptCount--) this.#sendRevalidation(receiptSession, 0)
  }

  /** @throws JuteError when it can't be decoded */
  takeMove(bytes: Uint8Array, start: number, end: number): void {
    const session = sessionId.decode(new JuteReader(bytes, Math.max(start, 0), end))
    this.host?.sessionMoved(session)
  }

  /** @throws JuteError when it can't be decoded */
  takeRevalidation(bytes: Uint8Array, start: number, end: number): void {
    const reply = revalidationReply.decode(new JuteReader(bytes, Math.max(start, 0), end))
    const { session, isValid } = reply
    const origin = this.#origins.revalidated(session, isValid)
    if (origin === 'self') this.host?.revalidated(session, isValid)
    else if (origin?.isGone === false)
      origin.feed.send(PacketType.revalidate, -1, encode(revalidationReply, reply))
  }
}

/**
 * The substitute for a fence whose session has moved. It yields InvalidACL on every leader. `rootDelete`, the substitute for a write, has
 * the result of an accepted fence, and would make the session's present server conclude that the session has left it.
 */
const invalidSetAcl = {
  type: OpCode.setACL,
  body: encode(setAclRequest, { path: '/', acl: [], version: -1 }),
}
