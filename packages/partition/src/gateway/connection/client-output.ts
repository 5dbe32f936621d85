/**
 * Passes replies and events to the front end, and applies backpressure in both directions.
 *
 * 1. The zxid in reply headers only rises. The client passes it back in `setWatches` after a reconnect, so it names a checkpoint up to
 *    which the client has been sent all events of all groups. It stays the same while grants hold events back.
 * 2. While the client does not read, its socket is not read and its groups stop answering.
 * 3. Nothing is added to the output after the decision to close the connection.
 * 4. Consecutive frames of a lane's run are copied together, before any other output and before the run ends.
 */
import { pushedChangePage, type PushedChangePage } from '@quorate/protocol/client/change-records'
import { watcherEvent } from '@quorate/protocol/client/client-records'
import { replyHeader, replyHeaderLength } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { type EventType, KeeperState } from '@quorate/protocol/client/watch-event'
import { readInt32, readLong, writeInt32, writeLong } from '@quorate/protocol/jute/bytes'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { FrontConnection } from '@quorate/replica/front/front-connection'
import { operationOf } from '@quorate/replica/front/operations'
import { substituteErrors } from '@quorate/replica/keeper/clickhouse-errors'
import type { Checkpoint } from '../../model/records.ts'
import { eventTypeOf, replyFrame, eventPathAt, zxidAt } from '../routing/frames.ts'
import type { Request } from '../routing/request.ts'
import type { SharedResources } from '../shared-resources.ts'
import type { ClientSession, Handshake } from './client-session.ts'

/** The socket is not read while more input than this waits, beyond one incomplete frame. */
const blockedBytesMax = 128 * 1_024

export class ClientOutput {
  /** Whether it is flushing in the middle of an event, when the connection cannot be torn down. */
  isFlushing = false
  readonly #connection: FrontConnection
  readonly #requestFlush: () => void
  readonly #session: ClientSession
  readonly #shared: SharedResources
  /** The buffer of the current run, and the part of it that follows the output but has not been copied yet. */
  #run: Uint8Array | undefined
  #uncopiedStart = 0
  #uncopiedEnd = 0
  #answeredCountBeforeRun = 0
  #answeredCount = 0
  #headerZxid: Zxid = 0
  /** The client may have watches from an earlier connection that it has not restored yet. */
  #isRestoring = false

  /** @param requestFlush has all output flushed at the end of this event-loop iteration */
  constructor(session: ClientSession, requestFlush: () => void) {
    this.#connection = session.connection
    this.#session = session
    this.#shared = session.shared
    this.#requestFlush = requestFlush
  }

  /** With the handshake. Unlike the statistics, it is never reset. */
  get answeredCount(): number {
    return this.#answeredCount
  }

  /** The client has left more than `queuedReplyBytesMax` unread, and has not caught up since. */
  get isBacklogged(): boolean {
    return this.#connection.flow.isBacklogged
  }

  get isInRun(): boolean {
    return this.#run !== undefined
  }

  /** See `LaneListener.runBegan`. */
  beginRun(bytes: Uint8Array): void {
    assertInvariant(this.#run === undefined, 'runs do not overlap')
    this.#run = bytes
    this.#answeredCountBeforeRun = this.#answeredCount
  }

  /** The last reply that the client is waiting for is written at once, while it is still in the processor's cache. */
  endRun({ expectsReplies }: { readonly expectsReplies: boolean }): void {
    this.copyRun()
    this.#run = undefined
    const isComplete = !expectsReplies && this.#answeredCount > this.#answeredCountBeforeRun
    if (isComplete) this.#shared.front.flush(this.#connection)
    else this.#flushSoon()
  }

  copyRun(): void {
    const length = this.#uncopiedEnd - this.#uncopiedStart
    if (length === 0) return
    this.#connection.output(length).writeBytes(this.#run!, this.#uncopiedStart, this.#uncopiedEnd)
    this.#uncopiedStart = this.#uncopiedEnd = 0
  }

  answerHandshake({ request, reply }: Handshake): void {
    assertInvariant(this.#answeredCount === 0, 'the handshake is answered first')
    this.#headerZxid = Math.max(0, request.lastZxidSeen)
    this.#isRestoring = request.sessionId !== 0n
    this.#write(reply, 0, reply.length)
    this.#answeredCount++
    this.#connection.sentCount++
    const { front } = this.#shared
    if (request.sessionId === 0n) front.stats.operations.record(OpCode.createSession)
    const answered = { type: OpCode.createSession, xid: 0, receivedAtMs: front.nowMs }
    front.answered(this.#connection, answered, this.#headerZxid)
  }

  /** A client sends all its setWatches packets before any other request, apart from authentication. */
  requestTaken(request: Request): void {
    if (request.kind === 'composite' && request.restoresWatches) this.#isRestoring = true
    else if (this.#isRestoring && !request.isAboutSession)
      this.#isRestoring = request.restoresWatches
  }

  /** The least zxid that the next reply carries. @param isUpToDate as for {@link reply} */
  nextHeaderZxid(isUpToDate: boolean): Zxid {
    if (isUpToDate) this.#advanceHeaderZxid()
    return this.#headerZxid
  }

  /** @param isUpToDate whether no event is held and no handover is pending */
  reply(
    request: Request,
    bytes: Uint8Array,
    start: number,
    end: number,
    isUpToDate: boolean,
  ): void {
    assertInvariant(this.#answeredCount > 0, 'the handshake is answered first')
    // The events that a login releases follow its reply.
    if (request.type !== OpCode.auth && request.type !== OpCode.sasl) this.#releaseHeld()
    writeInt32(bytes, start, request.type === OpCode.ping ? Xid.ping : request.xid)
    const { tracer } = this.#shared.front
    if (tracer !== undefined) request.zxid = readLong(bytes, start + zxidAt)
    tracer?.replied(bytes, start, end)
    if (this.#connection.isClickHouse) substituteErrors(bytes, start, end, request.type)
    // 0 and -1 stand for no zxid, as in the reply to an auth packet.
    if (readLong(bytes, start + zxidAt) > 0)
      writeLong(bytes, start + zxidAt, this.nextHeaderZxid(isUpToDate))
    this.#answeredCount++
    const bodyStart = start + replyHeaderLength
    if (end > bodyStart && operationOf(request.operation).use === 'list')
      this.#connection.admitted.visitCount += readInt32(bytes, bodyStart)
    if (end - bodyStart >= this.#shared.front.thresholds.sharedBytesMin)
      return this.#writeShared(bytes, start, end)
    this.#connection.countReply(4 + end - start)
    this.#write(bytes, start, end)
  }

  event(bytes: Uint8Array, start: number, end: number): void {
    this.#releaseHeld()
    const type = eventTypeOf(bytes, start) as EventType
    if (
      !this.#shared.front.gate.admitsEvent(
        this.#connection.admitted,
        type,
        bytes,
        start + eventPathAt,
        end,
      )
    )
      return
    this.#connection.countEvent(4 + end - start, bytes, start + eventPathAt, end)
    // Compatibility: as before ZooKeeper 3.9, an event has no zxid. Clients would compare it with Stats, or pass it back in setWatches.
    writeLong(bytes, start + zxidAt, -1)
    this.#write(bytes, start, end)
  }

  withheldEvent(type: EventType, path: Uint8Array): void {
    const frame = replyFrame(watcherEvent, {
      type,
      state: KeeperState.syncConnected,
      path: utf8Decode(path),
    })
    writeInt32(frame, 0, Xid.notification)
    this.event(frame, 0, frame.length)
  }

  heartbeat(): void {
    if (!this.#accepts(0)) return
    this.#connection.sendHeartbeat()
    this.#flushSoon()
  }

  pushChanges(pushed: PushedChangePage): void {
    const frame = new JuteWriter(256)
    replyHeader.encode(frame, { xid: Xid.changes, zxid: -1, err: ErrorCode.Ok })
    pushedChangePage.encode(frame, pushed)
    this.#connection.countReply(4 + frame.position)
    this.#write(frame.bytes, 0, frame.position)
  }

  /**
   * @param blockedBytes the input from the first complete request that cannot be sent yet
   * @param heldBytes the output that waits for barriers
   */
  applyBackpressure(blockedBytes: number, heldBytes: number): void {
    const isHoldingMuch = heldBytes > this.#shared.options.queuedReplyBytesMax
    this.#session.lanes.setPaused(this.isBacklogged || isHoldingMuch)
    const { flow } = this.#connection
    if (flow.isThrottled) flow.unthrottle()
    if (blockedBytes > blockedBytesMax && !flow.isClosed) flow.throttle()
    flow.updateSocket()
  }

  #releaseHeld(): void {
    if (this.#connection.admitted.held !== undefined) this.#shared.front.release(this.#connection)
  }

  /** Adds one frame, which is given without its length. */
  #write(bytes: Uint8Array, start: number, end: number): void {
    if (!this.#accepts(end - start)) return
    if (bytes !== this.#run) {
      this.copyRun()
      this.#connection.output(4 + end - start).writeSpan(bytes, start, end)
      return this.#flushSoon()
    }
    if (start - 4 !== this.#uncopiedEnd) {
      this.copyRun()
      this.#uncopiedStart = start - 4
    }
    this.#uncopiedEnd = end
  }

  #writeShared(bytes: Uint8Array, start: number, end: number): void {
    if (!this.#accepts(end - start)) return
    const bodyStart = start + replyHeaderLength
    this.copyRun()
    this.#connection.beginFrame().writeBytes(bytes, start, bodyStart)
    this.#connection.endWith(this.#shared.front.replies.like(bytes.subarray(bodyStart, end)))
    this.isFlushing = true
    this.#connection.endReply()
    this.#flushSoon()
  }

  /** Whether a frame may still be written. A large one is counted as such. */
  #accepts(lengthBytes: number): boolean {
    const { flow } = this.#connection
    if (lengthBytes > this.#shared.options.queuedReplyBytesMax) flow.addLargeReply(lengthBytes)
    return !flow.isClosed && !this.#session.isClosed
  }

  #flushSoon(): void {
    this.isFlushing = true
    this.#connection.flushIfLong()
    this.isFlushing = false
    if (this.#connection.bufferedBytes > 0) this.#requestFlush()
  }

  #advanceHeaderZxid(): void {
    if (this.#isRestoring) return
    if (this.#connection.admitted.held?.isOwed === true) return
    // The positions do not change during a run.
    if (this.isInRun && this.#answeredCount > this.#answeredCountBeforeRun) return
    const { checkpoints } = this.#shared.placement
    for (let at = checkpoints.length - 1; at >= 0 && checkpoints[at]!.zxid > this.#headerZxid; at--)
      if (this.#isReached(checkpoints[at]!)) this.#headerZxid = checkpoints[at]!.zxid
  }

  #isReached({ positions }: Checkpoint): boolean {
    return this.#session.lanes.all.every(
      ({ group }) => this.#shared.groups.position(group) >= (positions[group] ?? Infinity),
    )
  }
}
