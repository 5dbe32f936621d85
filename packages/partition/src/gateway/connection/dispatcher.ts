/**
 * Decides what happens to a connection's next request, and to each reply and event that no longer has to wait.
 *
 * 1. While a task prepares, answers or retries a request, no request is sent.
 * 2. After a refusal the lane refuses the later requests too. When all have been answered, they are sent again in the same order.
 * 3. The gateway's own reply is written only while no request is in flight.
 * 4. While a lane returns to this server's replica, only pings are taken, for at most a quarter of the session timeout.
 * 5. Whatever makes the gateway hold a request or its reply, the client gets heartbeats until its next reply.
 */
import { changesRequest } from '@quorate/protocol/client/change-records'
import { getAclResponse } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32, writeLong } from '@quorate/protocol/jute/bytes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { LaneError } from '../../model/commands.ts'
import { ownerOf } from '../../model/owners.ts'
import { type GroupId, rootGroup } from '../../model/records.ts'
import { ChangeStreams } from '../changes/change-streams.ts'
import { answerComposite, withRecord } from '../fan-out/composite-requests.ts'
import { refuseQuota } from '../fan-out/quota-guard.ts'
import { recallUnit } from '../fan-out/unit-recall.ts'
import {
  emptyReply,
  errAt,
  eventPathOf,
  eventTypeOf,
  isLaneError,
  isLastReply,
  replyBody,
  replyFrame,
  zxidAt,
} from '../routing/frames.ts'
import type { Request } from '../routing/request.ts'
import { kindsFiredBy } from '../watches/lane-watches.ts'
import type { ClientOutput } from './client-output.ts'
import type { ClientSession } from './client-session.ts'
import { Heartbeats } from './heartbeats.ts'
import { returnLane } from './lane-return.ts'
import type { GroupLane } from './lanes.ts'
import { ReadFreshness } from './read-freshness.ts'
import type { ReleaseOrder } from './release-order.ts'
import type { RequestQueue } from './request-queue.ts'
import type { Task } from './tasks.ts'
import type { WatchRouter } from './watch-router.ts'

export class Dispatcher {
  readonly #watches: WatchRouter
  readonly #order: ReleaseOrder
  readonly #requests: RequestQueue
  readonly #output: ClientOutput
  readonly #session: ClientSession
  readonly #freshness: ReadFreshness
  readonly #heartbeats: Heartbeats
  /** Undefined until the client opens a stream. */
  #streams: ChangeStreams | undefined
  #taskCount = 0
  /** `overdue`: requests are taken again, so the attempt fails. The next one waits for a session timeout. */
  #returning: { phase: 'blocking' | 'overdue' } | undefined
  /** The first request that the lane has refused. */
  #refused: { readonly request: Request; readonly err: number } | undefined
  /** The failed attempts since the last reply. */
  #failureCount = 0

  constructor(
    watches: WatchRouter,
    order: ReleaseOrder,
    requests: RequestQueue,
    output: ClientOutput,
    session: ClientSession,
  ) {
    this.#watches = watches
    this.#order = order
    this.#requests = requests
    this.#output = output
    this.#session = session
    this.#freshness = new ReadFreshness(session)
    this.#heartbeats = new Heartbeats(output, session)
  }

  /** Whether a request is waiting, or has not been answered. */
  get isBusy(): boolean {
    return this.#taskCount > 0 || this.#requests.isBusy
  }

  bufferInput(bytes: Uint8Array, start: number, end: number): void {
    this.#requests.append(bytes, start, end, this.#freshness.foreignEventAt)
  }

  advance(): void {
    this.#takeRequests()
    this.#streams?.advance()
    if (this.#holdsRequest) this.#heartbeats.requestHeld()
  }

  /** Whether a request waits for the gateway, and not only for its group's reply or for admission. */
  get #holdsRequest(): boolean {
    if (this.#taskCount > 0) return true
    return (!this.#order.isIdle || this.#returning?.phase === 'blocking') && this.#requests.isBusy
  }

  /** Starts to move the lanes that lead to other servers without need. @returns whether there are any */
  returnLanes(): boolean {
    const { lanes, tasks, isServed, timeoutMs } = this.#session
    if (this.#returning || !isServed || !lanes.all.some((lane) => lane.isDetour)) return false
    this.#returning = { phase: 'blocking' }
    const attempt = this.#returning
    tasks.run(tasks.sleep(Math.floor(timeoutMs / 4)), () => (attempt.phase = 'overdue'))
    tasks.run(
      this.#returnLanes(() => attempt.phase === 'overdue'),
      () => (this.#returning = undefined),
    )
    return true
  }

  *#returnLanes(isOverdue: () => boolean): Task {
    const session = this.#session
    const isQuiet = (): boolean =>
      this.#taskCount === 0 && this.#requests.inFlightCount === 0 && this.#order.isIdle
    for (const lane of session.lanes.all) {
      yield* session.tasks.until(() => isQuiet() || isOverdue())
      if (session.isServed && !isOverdue()) yield* returnLane(session, this.#order, lane, isOverdue)
    }
    if (isOverdue()) yield* session.tasks.sleep(session.timeoutMs)
  }

  /** Starts on the waiting requests, until one has to wait. */
  #takeRequests(): void {
    const requests = this.#requests
    this.#session.connection.admitted.isInRun = false
    while (this.#mayTakeRequest()) {
      const request = requests.peek()
      if (
        request === undefined ||
        (this.#returning?.phase === 'blocking' && request.type !== OpCode.ping)
      )
        return
      const group = ownerOf(this.#session.shared.placement, request.unit)
      if (!requests.admits(request, group)) return
      const verdict = requests.offer(request, group)
      if (verdict === 'waits' || (verdict === 'refused' && requests.inFlightCount > 0)) return
      if (verdict === 'refused') {
        this.#take(request)
        this.#replyLocally(request, emptyReply(requests.refusal))
      } else if (request.limitedUnits !== undefined)
        this.#run(this.#authorizeQuota(request, request.limitedUnits))
      else if (request.kind === 'composite') this.#answer(request)
      else if (request.unit !== undefined && this.#watches.isAwaited(request.unit, group))
        this.#run(this.#awaitHandover(request.unit))
      else if (!this.#forward(request, group)) return
    }
  }

  /** The reply to the oldest request in flight may be passed on. */
  passReply(lane: GroupLane, bytes: Uint8Array, start: number, end: number): void {
    const request = this.#requests.replied(lane)
    const err = readInt32(bytes, start + errAt)
    if (this.#refused !== undefined || request.isUnitGone || isLaneError(err))
      return this.#notServed(lane, request, err)
    // A replica that has applied a write or answered a sync has everything that was committed before the request was sent.
    if (err === ErrorCode.Ok && (request.kind === 'write' || request.kind === 'sync'))
      lane.synced(request.sentAt)
    if (request.watch !== undefined) lane.watches.recordReply(request.operation, request.watch, err)
    if (request.operation === OpCode.getACL && err === ErrorCode.Ok)
      this.#replyWithAcl(request, bytes, start, end)
    else this.#reply(request, bytes, start, end)
    if (request.type === OpCode.closeSession) this.#session.close('asked')
    // The lane's end may be reported later, and no request must reach another group before that.
    else if (err !== ErrorCode.Ok && isLastReply(err, bytes, start)) this.#session.close()
  }

  passEvent(lane: GroupLane, bytes: Uint8Array, start: number, end: number): void {
    const { patterns } = this.#session.shared
    const path = eventPathOf(bytes, start, end)
    const kinds = kindsFiredBy(eventTypeOf(bytes, start))
    this.#freshness.eventReleased(lane)
    lane.watches.remove({ unit: patterns.unitOf(path), path, kinds })
    this.#output.event(bytes, start, end)
  }

  /** The lane has closed, and none of its requests in flight has had an effect. They are sent again on a new lane. */
  resend(): void {
    this.#requests.abandon()
    this.#rewind()
    this.#run(this.#pauseBeforeRetry())
  }

  #mayTakeRequest(): boolean {
    if (this.#taskCount > 0 || this.#refused !== undefined) return false
    if (!this.#session.isServed || this.#output.isBacklogged) return false
    // An exclusive request may authenticate the client, which changes how the next one is routed.
    return this.#requests.oldestInFlight?.kind !== 'exclusive'
  }

  /** Sends the request, or starts the task that has to come first. @returns false if its lane has closed and has yet to be removed */
  #forward(request: Request, group: GroupId): boolean {
    const session = this.#session
    this.#freshness.use(group)
    const lane = session.lanes.open(group)
    if (!lane.isOpen) return false
    if (request.kind === 'write' && !session.isAttachedTo(group)) this.#run(session.attach(group))
    else if (this.#freshness.needsBarrier(lane, request)) this.#run(this.#awaitBarrier(group))
    else {
      if (request.type === OpCode.closeSession) session.closeRequested()
      this.#output.requestTaken(request)
      this.#requests.send(request, lane)
    }
    return true
  }

  #take(request: Request): void {
    this.#output.requestTaken(request)
    this.#requests.take(request)
  }

  #answer(request: Request): void {
    this.#take(request)
    if (request.type === OpCode.ping) {
      this.#session.touch()
      this.#replyLocally(request, emptyReply())
    } else if (request.type === OpCode.partition) {
      const reply = emptyReply(ErrorCode.Unimplemented)
      writeLong(reply, zxidAt, -1)
      this.#replyLocally(request, reply)
      this.#session.drop('UNKNOWN_OP', `Unknown request type ${request.type}`)
    } else if (request.type === OpCode.readChanges) this.#run(this.#answerStream(request))
    else this.#run(this.#answerComposite(request))
  }

  /** The reply shows no data, so it waits for no event, and the next read needs no barrier. */
  *#answerStream(request: Request): Task {
    const streams = (this.#streams ??= new ChangeStreams(
      this.#session,
      this.#output,
      this.#freshness,
    ))
    const reply = yield* withRecord(changesRequest, this.#requests.bodyOf(request), (asked) =>
      streams.answer(request.xid, asked),
    )
    this.#replyLocally(request, reply)
  }

  *#answerComposite(request: Request): Task {
    const parts = {
      watches: this.#watches,
      requests: this.#requests,
      session: this.#session,
      nextHeaderZxid: () => this.#output.nextHeaderZxid(this.#order.isIdle),
    }
    const reply = yield* answerComposite(parts, request)
    yield* this.#order.awaitEarlierEvents()
    this.#freshness.invalidate()
    this.#replyLocally(request, reply)
  }

  /** If the client may set the quota, the request goes on as an ordinary write. */
  *#authorizeQuota(request: Request, limitedUnits: readonly (string | undefined)[]): Task {
    const refusal = yield* refuseQuota(this.#session, request, limitedUnits)
    yield* this.#order.awaitEarlierEvents()
    this.#freshness.invalidate()
    if (refusal === undefined) {
      request.limitedUnits = undefined
      request.kind = 'write'
      return
    }
    this.#take(request)
    this.#replyLocally(request, refusal)
  }

  #replyLocally(request: Request, reply: Uint8Array): void {
    assertInvariant(
      this.#requests.inFlightCount === 0,
      'the gateway answers a request itself only while none is in flight',
    )
    this.#reply(request, reply, 0, reply.length)
  }

  /** A data group does not have the users, so it cannot hide the hash of a later password. */
  #replyWithAcl(request: Request, bytes: Uint8Array, start: number, end: number): void {
    const policy = this.#session.shared.accessPolicy()
    if (!policy.hasUsers) return this.#reply(request, bytes, start, end)
    const body = replyBody(getAclResponse, bytes.subarray(start, end))
    const acl = body.acl && policy.shownAcl(body.acl, this.#session.identities)
    if (acl === body.acl) return this.#reply(request, bytes, start, end)
    const reply = replyFrame(getAclResponse, { ...body, acl })
    this.#reply(request, reply, 0, reply.length)
  }

  #reply(request: Request, bytes: Uint8Array, start: number, end: number): void {
    this.#failureCount = 0
    this.#heartbeats.replied()
    this.#output.reply(request, bytes, start, end, this.#order.isIdle)
    this.#requests.answered(request, this.#output.nextHeaderZxid(false))
  }

  #notServed(lane: GroupLane, request: Request, err: number): void {
    if (!isLaneError(err) && (request.hasEffect || request.watch !== undefined))
      return this.#session.drop(
        'REQUEST_ORDER_LOST',
        'A request overtook the move of its unit, and cannot be answered in order',
      )
    const refused = (this.#refused ??= { request, err })
    this.#session.shared.counters.retries++
    if (this.#requests.inFlightCount > 0) return
    if (lane.isOpen) lane.port.reset()
    this.#rewind()
    this.#run(this.#recover(refused.request, refused.err))
  }

  #rewind(): void {
    this.#requests.rewind()
    this.#refused = undefined
  }

  *#recover(request: Request, err: number): Task {
    const session = this.#session
    // The replica that refused may only be lagging.
    this.#freshness.invalidate()
    let reply: Uint8Array | undefined
    if (err === LaneError.mustCloseInSteps) reply = yield* session.closeInSteps()
    else if (err === LaneError.mustReturn)
      reply = yield* recallUnit(this.#requests, session, request)
    if (reply === undefined) yield* this.#pauseBeforeRetry()
    else {
      this.#take(request)
      this.#replyLocally(request, reply)
      if (request.type === OpCode.closeSession) session.close('asked')
    }
  }

  *#awaitHandover(unit: string): Task {
    if (this.#failureCount++ > 0) yield* this.#session.tasks.backOff(this.#failureCount - 2)
    yield* this.#watches.awaitHandover(unit)
  }

  *#awaitBarrier(group: GroupId): Task {
    if (!(yield* this.#session.lanes.barrier(group))) yield* this.#pauseBeforeRetry()
  }

  /** The placement that the request was routed by may be out of date. */
  *#pauseBeforeRetry(): Task {
    const { tasks, lanes } = this.#session
    yield* tasks.backOff(this.#failureCount++)
    yield* lanes.catchUp(rootGroup)
  }

  #run(task: Task): void {
    this.#taskCount++
    this.#session.tasks.run(task, () => this.#taskCount--)
  }
}
