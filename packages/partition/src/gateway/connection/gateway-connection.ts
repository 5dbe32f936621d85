/**
 * One client connection of a gateway. It receives every event of the connection (input, lane output, a resumed task, a tick), records
 * it in the part that owns the state, and then lets the parts do whatever no longer has to wait.
 *
 * 1. Calls go in one direction. A part calls only the parts after it in this list: `Dispatcher`, `WatchRouter`, `ReleaseOrder`,
 *    `RequestQueue`, `ClientOutput`, `ClientSession`. It calls back only to report a new event from outside, or to schedule a flush.
 * 2. One event is handled at a time: `#advance` is never re-entered.
 * 3. Any part may decide to close the connection, but only `#endEvent` tears it down. So no part's state is cleared while it runs.
 */
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { Capability } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { EventType } from '@quorate/protocol/client/watch-event'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ClientLink } from '@quorate/replica/driver-port'
import { offeredWritesMax } from '@quorate/replica/front/write-offer'
import { FrontConnection } from '@quorate/replica/front/front-connection'
import type { Identity } from '@quorate/tree/acl/identity'
import { type GroupId, rootGroup, type StatZxid } from '../../model/records.ts'
import type { Arrival, Handover, LaneLoss } from '../../ports/groups.ts'
import type { SharedResources } from '../shared-resources.ts'
import { ClientOutput } from './client-output.ts'
import { ClientSession, type Handshake } from './client-session.ts'
import { Dispatcher } from './dispatcher.ts'
import type { GroupLane, LaneEvents } from './lanes.ts'
import { ReleaseOrder } from './release-order.ts'
import { RequestQueue } from './request-queue.ts'
import { type Task, Tasks } from './tasks.ts'
import { WatchRouter } from './watch-router.ts'

export interface ConnectionHost {
  /** Flush all output at the end of this event-loop iteration. */
  readonly requestTurnEnd: () => void
  established(connection: GatewayConnection): void
  closed(connection: GatewayConnection): void
}

/** The time for a handshake, before the session's timeout is known. */
const handshakeTicks = 20

export class GatewayConnection extends FrontConnection implements LaneEvents {
  readonly #host: ConnectionHost
  readonly #dispatcher: Dispatcher
  readonly #watches: WatchRouter
  readonly #order: ReleaseOrder
  readonly #requests: RequestQueue
  readonly #output: ClientOutput
  readonly #session: ClientSession
  readonly #requestStall = new StallTimer()
  readonly #eventStall = new StallTimer()
  #hasInputSinceTick = false
  #isAdvancing = false
  #isTornDown = false

  constructor(link: ClientLink, shared: SharedResources, host: ConnectionHost) {
    super(link, shared.front)
    const { clock } = shared.environment
    const session = new ClientSession(this, shared, new Tasks(clock, () => this.#advance()), this)
    const output = new ClientOutput(session, host.requestTurnEnd)
    const requests = new RequestQueue(session)
    const order = new ReleaseOrder(requests, session)
    const watches = new WatchRouter(order, session)
    this.#dispatcher = new Dispatcher(watches, order, requests, output, session)
    this.#watches = watches
    this.#order = order
    this.#requests = requests
    this.#output = output
    this.#session = session
    this.#host = host
  }

  // What the gateway and the monitoring commands read.

  get isClosed(): boolean {
    return this.#session.isClosed
  }

  get session(): Pick<ClientSession, 'id' | 'timeoutMs' | 'isLocal'> {
    return this.#session
  }

  get sessionId(): SessionId {
    return this.#session.id
  }

  get sessionTimeoutMs(): number {
    return this.#session.timeoutMs
  }

  get identities(): readonly Identity[] {
    return this.#session.identities
  }

  get capabilities(): number | undefined {
    return this.#session.capabilities
  }

  get isKeeperClient(): boolean {
    return this.#session.isKeeperClient
  }

  get outstandingCount(): number {
    return this.#requests.inFlightCount
  }

  /** A client that waits for its login does not count as silent. */
  override get isReading(): boolean {
    return super.isReading && !this.#isLoggingIn()
  }

  /** Whether every request that has arrived is answered, and no event is held. */
  get isIdle(): boolean {
    return (
      this.#isEstablished() &&
      !this.#dispatcher.isBusy &&
      this.#requests.blockedBytes === 0 &&
      this.lease.withheldBytes === 0 &&
      this.#order.isIdle
    )
  }

  /** Whether the client understands {@link askToMove}. */
  get canMove(): boolean {
    return this.#isEstablished() && this.#session.can(Capability.moves)
  }

  get lanes(): readonly Pick<GroupLane, 'group' | 'watches'>[] {
    return this.#session.lanes.all
  }

  get longWatchPathLength(): number {
    return this.#session.lanes.all.reduce((sum, { watches }) => sum + watches.longPathLength, 0)
  }

  // Events from the gateway.

  timestampInput(bytes: Uint8Array, start: number, end: number): void {
    this.receivedAtMs = this.#session.shared.front.nowMs
    this.#hasInputSinceTick = true
    this.#session.shared.front.leases.heard(this)
    this.#dispatcher.bufferInput(bytes, start, end)
    this.takeInput()
  }

  takeInput(): void {
    const frame = this.#session.isNew ? this.#requests.takeConnectFrame() : undefined
    if (frame !== undefined) this.#establish(frame)
    this.#advance()
  }

  sendWithheldEvent(type: EventType, path: Uint8Array): void {
    this.#output.withheldEvent(type, path)
  }

  backlogBegan(): void {
    this.#session.lanes.setPaused(true)
  }

  drained(): void {
    this.#advance()
  }

  /** A client need not wait for the reply when it closes its session, so the connection carries on until then. */
  disconnected(): void {
    this.lease.release()
    this.flow.close()
    if (this.#isEstablished() && this.#requests.has(OpCode.closeSession))
      this.#session.shared.front.drained(this)
    else this.close()
  }

  ticked(nowMs: number): void {
    // A client that waits for its handshake, or whose input the gateway does not read, cannot show that it is alive.
    const isWaiting = !this.#isEstablished() || this.isInputPaused
    if (this.#hasInputSinceTick || isWaiting) this.touch()
    if (this.#isLoggingIn()) this.#session.shared.front.leases.heard(this)
    this.#hasInputSinceTick = false
    if (this.#isEstablished()) this.#session.closeIfEnded()
    this.#checkProgress(nowMs)
    const { shared, lanes } = this.#session
    if (this.#isEstablished())
      this.offerWrites(offeredWritesMax(shared.options, lanes.haveRoomForBursts))
    if (this.#dispatcher.returnLanes()) this.#advance()
    this.#endEvent()
  }

  touch(): void {
    this.#session.touch()
  }

  /** Closes the lane to a group without units before the group is removed, which would otherwise disconnect a client with watches there. */
  leave(group: GroupId): void {
    const lane = this.#session.lanes.find(group)
    if (lane !== undefined && !lane.hasBarrier) this.#session.tasks.run(this.#leave(lane))
  }

  /** A handshake in progress is given up. One that has not begun waits in the root group. */
  rootHeld(contactMs: number): void {
    const session = this.#session
    if (session.isNew || session.isCloseRequested) return
    if (this.#isEstablished()) session.awaitRootGroup(contactMs)
    else this.#releaseHandshake()
    this.#endEvent()
  }

  closeIfSessionEnded(): void {
    this.#session.closeIfEnded()
    this.#endEvent()
  }

  drop(code: LogCode, reason: string): void {
    this.#session.drop(code, reason)
    // Access can be found to have returned in the middle of an event. That event or the next tick then ends the connection.
    if (code !== 'ACCESS_REGAINED') this.#endEvent()
  }

  close(ending?: 'asked'): void {
    this.#session.close(ending)
    this.#endEvent()
  }

  // Events from the lanes.

  runBegan(bytes: Uint8Array): void {
    this.#output.beginRun(bytes)
  }

  runEnded(): void {
    this.#advance()
    this.#output.endRun({ expectsReplies: this.#dispatcher.isBusy })
    this.#endEvent()
  }

  replied(lane: GroupLane, bytes: Uint8Array, start: number, end: number): void {
    if (this.#order.mustHoldReply(lane)) this.#order.holdReply(lane, bytes, start, end)
    else this.#dispatcher.passReply(lane, bytes, start, end)
    // The end of the run advances once for all replies that were simply passed on.
    if (!this.#output.isInRun || !this.#order.isIdle || this.isClosed) this.#advance()
  }

  notified(lane: GroupLane, bytes: Uint8Array, start: number, end: number): void {
    if (this.#order.holdsOutputOf(lane)) this.#order.holdEvent(lane, bytes, start, end)
    else this.#dispatcher.passEvent(lane, bytes, start, end)
    this.#advance()
  }

  unitReleased(lane: GroupLane, handover: Handover): void {
    this.#order.hold(lane, { kind: 'released', handover })
    this.#advance()
  }

  unitArrived(lane: GroupLane, arrival: Arrival): void {
    this.#order.hold(lane, { kind: 'arrived', arrival, receivedAt: this.#session.lanes.now() })
    this.#advance()
  }

  identified(identities: readonly Identity[]): void {
    this.#session.identified(identities)
  }

  laneClosed(lane: GroupLane, cause: 'unavailable' | 'dropped', loss: LaneLoss | undefined): void {
    const session = this.#session
    if (session.isCloseRequested && this.#requests.lane !== lane) this.#removeLane(lane)
    else if (cause === 'unavailable') this.#replaceLane(lane, loss ?? { position: 0 })
    else if (this.#isEstablished()) this.#order.hold(lane, { kind: 'dropped' })
    else session.close()
    this.#advance()
  }

  /** Does everything that no longer has to wait. */
  #advance(): void {
    assertInvariant(!this.#isAdvancing, 'a connection handles one event at a time')
    this.#isAdvancing = true
    do {
      this.#releaseHeldOutput()
      this.#dispatcher.advance()
    } while (this.#session.tasks.resumeWaiter())
    this.#isAdvancing = false
    // A handover needs its lane to answer.
    const heldBytes = this.#order.handoverCount === 0 ? this.#order.heldBytes : 0
    if (!this.isClosed) this.#output.applyBackpressure(this.#requests.blockedBytes, heldBytes)
    this.#endEvent()
  }

  #releaseHeldOutput(): void {
    while (!this.isClosed) {
      const lane = this.#order.nextLane()
      if (lane === undefined) return
      const held = this.#order.take(lane)
      if (held.kind === 'reply') this.#dispatcher.passReply(lane, held.frame, 0, held.frame.length)
      else if (held.kind === 'event')
        this.#dispatcher.passEvent(lane, held.frame, 0, held.frame.length)
      else if (held.kind === 'released') {
        this.#requests.unitLeft(lane, held.handover)
        this.#watches.beginHandover(lane, held.handover)
      } else if (held.kind === 'dropped') this.#session.close()
    }
  }

  /** Acts on what the parts have decided about the connection as a whole. */
  #endEvent(): void {
    if (this.isClosed && !this.#output.isFlushing) this.#tearDown()
  }

  #tearDown(): void {
    assertInvariant(!this.#isAdvancing, 'a connection is torn down between events')
    if (this.#isTornDown) return
    this.#isTornDown = true
    // Otherwise the timeout would count from the last tick, and the session could expire early.
    if (this.#hasInputSinceTick) this.touch()
    for (const lane of this.#session.lanes.all) this.#removeLane(lane)
    this.#session.lanes.closeStandby()
    this.#requests.abandon()
    assertInvariant(this.#order.heldBytes === 0, 'a closed connection holds no output')
    this.#output.copyRun()
    this.closeLink(this.#session.ending)
    this.#host.closed(this)
  }

  #isEstablished(): boolean {
    return this.#output.answeredCount > 0
  }

  /** The root group may delay a login for longer than the session timeout. */
  #isLoggingIn(): boolean {
    if (this.outstandingCount === 0 || this.#output.isBacklogged) return false
    const [first] = this.#requests.inFlight
    return first!.type === OpCode.auth || first!.type === OpCode.sasl
  }

  #establish(frame: Uint8Array): void {
    const session = this.#session
    session.tasks.run(session.establish(frame), (handshake: Handshake | undefined) => {
      if (session.isServed)
        this.#session.shared.front.leases.begin(this, {
          atMs: this.establishedAtMs,
          isCommitted: true,
        })
      if (handshake !== undefined) this.#output.answerHandshake(handshake)
      if (session.isServed) this.#host.established(this)
      else session.close()
    })
  }

  /** A new lane takes over the requests and the watches of one that has become unavailable, or else the connection is closed. */
  #replaceLane(lane: GroupLane, loss: LaneLoss): void {
    const { position, reason = 'replica' } = loss
    const session = this.#session
    const { group } = lane
    if (!this.#isEstablished()) return this.#releaseHandshake()
    if (this.#hasLostState(lane, loss))
      return session.release(
        reason,
        `Group ${group} became unavailable while the client had watches or an unanswered write there`,
      )
    const watches = lane.watches.byUnit()
    this.#removeLane(lane)
    if (this.#requests.lane === lane) this.#dispatcher.resend()
    if (group === rootGroup) session.awaitRootGroup(session.shared.environment.clock.nowMs)
    this.#watches.recover(lane, watches, position, reason)
  }

  /** It is not logged, because the client only tries again. */
  #releaseHandshake(): void {
    if (!this.isClosed) this.#session.shared.front.stats.released('handshake')
    this.#session.close()
  }

  #hasLostState(lane: GroupLane, { position, wasIdle }: LaneLoss): boolean {
    if (!lane.watches.isEmpty && !this.#mayRecoverWatches(lane, position)) return true
    if (lane.group === rootGroup && this.lastOperation === OpCode.sasl) return true
    // A request whose reply is held still counts as in flight.
    if (wasIdle === true && !this.#order.holdsOutputOf(lane)) return false
    return this.#requests.lane === lane && [...this.#requests.inFlight].some((it) => it.hasEffect)
  }

  /** Whether the lane's watches are all inside units, and the client has been passed their events up to the position. */
  #mayRecoverWatches(lane: GroupLane, position: StatZxid): boolean {
    if (this.#session.shared.options.holdsConnections === false || position === 0) return false
    if (lane.watches.hasUnit(undefined) || lane.isAsking || lane.isAdopting) return false
    return !this.#watches.isSettingRecursive && !this.#order.holdsOutputOf(lane)
  }

  #removeLane(lane: GroupLane): void {
    this.#order.discard(lane)
    this.#session.lanes.remove(lane)
  }

  *#leave(lane: GroupLane): Task {
    const { lanes, tasks } = this.#session
    if (!(yield* lanes.barrier(lane.group))) return
    yield* tasks.until(
      () =>
        !this.#order.holdsOutputOf(lane) &&
        this.#requests.lane !== lane &&
        !lane.isAsking &&
        this.#order.handoverCount === 0,
    )
    lanes.remove(lane)
  }

  #checkProgress(nowMs: number): void {
    const session = this.#session
    const { answeredCount, isBacklogged } = this.#output
    const { isIdle, passedCount } = this.#order
    const limitMs = session.timeoutMs || handshakeTicks * session.shared.options.tickTimeMs
    const isDelayed =
      (this.admitted.reservation !== undefined && this.outstandingCount === 0) ||
      this.#isLoggingIn() ||
      nowMs < session.checkpointDueAtMs
    const isWaiting =
      !this.#isEstablished() || (this.#dispatcher.isBusy && !isBacklogged && !isDelayed)
    const requestMs = this.#requestStall.stalledMs(isWaiting ? answeredCount : undefined, nowMs)
    const eventMs = this.#eventStall.stalledMs(isIdle ? undefined : passedCount, nowMs)
    if (Math.max(requestMs, eventMs) <= limitMs) return
    if (session.isNew)
      session.drop('CLIENT_SILENT', `The client sent no ConnectRequest within ${limitMs} ms`)
    else
      session.drop(
        'GROUP_UNAVAILABLE',
        `A request or an event has waited for a group for more than ${limitMs} ms`,
      )
  }
}

/** Measures, at the resolution of ticks, for how long work has been waiting without progress. */
class StallTimer {
  #progress = -1
  #sinceMs = 0

  /** @param progress a count that rises with each step of the work; undefined while there is none */
  stalledMs(progress: number | undefined, nowMs: number): number {
    if (progress !== this.#progress) this.#sinceMs = nowMs
    this.#progress = progress ?? -1
    return nowMs - this.#sinceMs
  }
}
