/**
 * Writes replies and events to the client, in batches, and applies backpressure in both directions.
 *
 * 1. The zxid in reply headers only rises. The client passes it back in `setWatches` after a reconnect, so it names a checkpoint up to
 *    which the client has been sent all events of all groups.
 *    The exception is the reply that restores the watches of a client that `assumesOneOrder`. It carries the zxid of the reconnect,
 *    which the old connection never reaches. So that client reports a gap after a move.
 * 2. While the client does not read, its socket is not read and its groups stop answering.
 * 3. Nothing is added to the output after the decision to close the connection.
 * 4. Consecutive frames of a lane's run are copied together, before any other output and before the run ends.
 */
import {
  assertInvariant,
  Capability,
  ErrorCode,
  JuteWriter,
  type MoveNotice,
  moveNotice,
  OpCode,
  type PushedChangePage,
  pushedChangePage,
  readLong,
  replyHeader,
  writeInt32,
  writeLong,
  Xid,
  type Zxid,
} from '@quorate/protocol'
import { type ClientLink, Latency } from '@quorate/replica'
import { heartbeatFrame, type SessionLease } from '@quorate/replica/internal'
import type { Checkpoint } from '../../model/records.ts'
import { zxidAt } from '../routing/frames.ts'
import type { Request } from '../routing/request.ts'
import type { SharedResources } from '../shared-resources.ts'
import type { ClientSession, Handshake } from './client-session.ts'

const noBytes = new Uint8Array(0)
/** A burst of large replies must not become one buffer of gigabytes. */
const gatheredBytesMax = 1_048_576
/** The socket is not read while more input than this waits, beyond one incomplete frame. */
const blockedBytesMax = 128 * 1_024

/** What `cons` shows of a connection's output since its statistics were last reset. */
class OutputStats {
  readonly latency: Latency = new Latency()
  /** With the handshake. */
  answeredCount = 0
  sentCount = 0
  lastOperation: number | undefined
  lastLatencyMs = 0
  lastCxid = -1
  lastZxid: Zxid = -1
  lastResponseAtMs = 0
}

export interface OutputPort {
  readonly lease: SessionLease
  /** Writes to the link, once the lease allows it. */
  write(bytes: Uint8Array, length: number): boolean
  /** Has `flush` called at the end of this event-loop iteration. */
  scheduleFlush(): void
}

export class ClientOutput {
  readonly #link: ClientLink
  readonly #session: ClientSession
  readonly #shared: SharedResources
  readonly #port: OutputPort
  readonly #out: JuteWriter
  /** The buffer of the current run, and the part of it that follows `#out` but has not been copied yet. */
  #run: Uint8Array | undefined
  #uncopiedStart = 0
  #uncopiedEnd = 0
  #answeredCountBeforeRun = 0
  #stats = new OutputStats()
  #answeredCount = 0
  #lastFlushBytes = 0
  #flushedBytes = 0
  #isFlushDue = false
  #isLinkGone = false
  #headerZxid: Zxid = 0
  /** The client may have watches from an earlier connection that it has not restored yet. */
  #isRestoring = false
  #isReading = true
  #isBacklogged = false
  #hasBacklogGrown = false
  #largeReplyCount = 0
  #largeReplyBytes = 0

  constructor(link: ClientLink, session: ClientSession, port: OutputPort) {
    this.#link = link
    this.#session = session
    this.#shared = session.shared
    this.#port = port
    this.#out = new JuteWriter(0, this.#shared.environment.platform, this.#shared.buffers)
  }

  get stats(): Readonly<OutputStats> {
    return this.#stats
  }

  /** With the handshake. Unlike the statistics, it is never reset. */
  get answeredCount(): number {
    return this.#answeredCount
  }

  get isReading(): boolean {
    return this.#isReading
  }

  /** The client has left more than `queuedReplyBytesMax` unread, and has not caught up since. */
  get isBacklogged(): boolean {
    return this.#isBacklogged
  }

  /** The replies above `queuedReplyBytesMax` in the current backlog. They do not count against `queuedBytesMax`. */
  get largeReplyCount(): number {
    return this.#largeReplyCount
  }

  /** All output that the client has read, or that the operating system has accepted for it. */
  get takenBytes(): number {
    return this.#flushedBytes - this.#queuedBytes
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
    this.#copyRun()
    this.#run = undefined
    const isComplete = !expectsReplies && this.#answeredCount > this.#answeredCountBeforeRun
    if (isComplete || this.#out.position > gatheredBytesMax) this.flush()
    else this.#flushLater()
  }

  resetStats(): void {
    this.#stats = new OutputStats()
  }

  answerHandshake({ request, reply }: Handshake): void {
    assertInvariant(this.#answeredCount === 0, 'the handshake is answered first')
    this.#headerZxid = Math.max(0, request.lastZxidSeen)
    this.#isRestoring = request.sessionId !== 0n
    this.#write(reply, 0, reply.length)
    this.#answeredCount++
    this.#stats.answeredCount++
  }

  /** A client sends all its setWatches packets before any other request, apart from authentication. */
  requestTaken(request: Request): void {
    if (request.kind === 'composite' && request.restoresWatches) {
      const { assumesOneOrder, resumedAt } = this.#session
      this.#isRestoring = true
      if (assumesOneOrder) this.#headerZxid = Math.max(this.#headerZxid, resumedAt)
    } else if (this.#isRestoring && !request.isAboutSession)
      this.#isRestoring = request.restoresWatches
  }

  /** The least zxid that the next reply carries. @param isUpToDate as for {@link reply} */
  nextHeaderZxid(isUpToDate: boolean): Zxid {
    if (isUpToDate) this.#advanceHeaderZxid()
    return this.#headerZxid
  }

  /** A reply of this length is about to be written. */
  countLargeReply(lengthBytes: number): void {
    if (lengthBytes <= this.#shared.options.queuedReplyBytesMax) return
    this.#largeReplyCount++
    this.#largeReplyBytes += lengthBytes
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
    const { environment, traffic } = this.#shared
    writeInt32(bytes, start, request.type === OpCode.ping ? Xid.ping : request.xid)
    // 0 and -1 stand for no zxid, as in the reply to an auth packet.
    if (readLong(bytes, start + zxidAt) > 0)
      writeLong(bytes, start + zxidAt, this.nextHeaderZxid(isUpToDate))
    this.#write(bytes, start, end)
    this.#answeredCount++
    const stats = this.#stats
    stats.answeredCount++
    stats.lastOperation = request.type
    if (request.xid >= 0) stats.lastCxid = request.xid
    stats.lastZxid = this.#headerZxid
    stats.lastResponseAtMs = environment.clock.nowMs
    const latencyMs = stats.lastResponseAtMs - request.receivedAtMs
    stats.lastLatencyMs = latencyMs
    stats.latency.record(latencyMs)
    traffic.answered(request.type, latencyMs)
    traffic.replied(end - start)
  }

  event(bytes: Uint8Array, start: number, end: number): void {
    this.#shared.traffic.eventCount++
    // Compatibility: as before ZooKeeper 3.9, an event has no zxid. Clients would compare it with Stats, or pass it back in setWatches.
    writeLong(bytes, start + zxidAt, -1)
    this.#write(bytes, start, end)
  }

  askToMove(notice: MoveNotice): void {
    const frame = new JuteWriter(32)
    replyHeader.encode(frame, { xid: Xid.move, zxid: -1, err: ErrorCode.Ok })
    moveNotice.encode(frame, notice)
    this.#write(frame.bytes, 0, frame.position)
  }

  sendHeartbeat(): void {
    // Every Quorate client has this capability.
    const frame = heartbeatFrame(this.#session.can(Capability.linearizableReads))
    this.#write(frame, 0, frame.length)
  }

  pushChanges(pushed: PushedChangePage): void {
    const frame = new JuteWriter(256, this.#shared.environment.platform)
    replyHeader.encode(frame, { xid: Xid.changes, zxid: -1, err: ErrorCode.Ok })
    pushedChangePage.encode(frame, pushed)
    this.countLargeReply(frame.position)
    this.#write(frame.bytes, 0, frame.position)
  }

  flush(): void {
    this.#isFlushDue = false
    this.#copyRun()
    const { bytes, position } = this.#out
    if (position === 0) return
    this.#out.clear().bytes = noBytes
    this.#lastFlushBytes = position
    this.#flushedBytes += position
    if (this.#port.write(bytes, position)) this.#shared.buffers.give(bytes)
    if (!this.#session.isClosed) this.#checkBacklog()
  }

  /** Whether a flush has added to a backlog since the last call. */
  takeBacklogGrowth(): boolean {
    const hasGrown = this.#hasBacklogGrown
    this.#hasBacklogGrown = false
    return hasGrown
  }

  drained(): void {
    this.#isBacklogged = false
    this.#forgetLargeReplies()
  }

  /**
   * @param blockedBytes the input from the first complete request that cannot be sent yet
   * @param heldBytes the output that waits for barriers
   */
  applyBackpressure(blockedBytes: number, heldBytes: number): void {
    const isHoldingMuch = heldBytes > this.#shared.options.queuedReplyBytesMax
    this.#session.lanes.setPaused(this.#isBacklogged || isHoldingMuch)
    const isReading = !this.#isBacklogged && blockedBytes <= blockedBytesMax
    if (isReading === this.#isReading) return
    this.#isReading = isReading
    if (isReading) this.#link.resume()
    else this.#link.pause()
  }

  dropSlowClient(limit: string): void {
    const reason = `The client has not read ${this.#link.queuedBytes} bytes of output; ${limit}`
    this.#session.drop('PEER_DOES_NOT_READ', reason)
  }

  /** The client has disconnected, so all output is discarded. */
  linkClosed(): void {
    this.#isLinkGone = true
    this.#port.lease.release()
    this.#out.clear().bytes = noBytes
  }

  closeLink(): void {
    if (this.#isLinkGone) return
    this.#port.lease.release(this.#session.ending === 'asked' ? this.#link : undefined)
    this.#link.close(this.#session.ending)
  }

  get #queuedBytes(): number {
    return this.#link.queuedBytes + this.#port.lease.withheldBytes
  }

  /** Adds one frame, which is given without its length. */
  #write(bytes: Uint8Array, start: number, end: number): void {
    if (this.#isLinkGone || this.#session.isClosed) return
    this.#stats.sentCount++
    if (bytes !== this.#run) {
      this.#copyRun()
      this.#writer(4 + end - start).writeSpan(bytes, start, end)
      if (this.#out.position > gatheredBytesMax) this.flush()
      else this.#flushLater()
      return
    }
    if (start - 4 !== this.#uncopiedEnd) {
      this.#copyRun()
      this.#uncopiedStart = start - 4
    }
    this.#uncopiedEnd = end
  }

  #copyRun(): void {
    const length = this.#uncopiedEnd - this.#uncopiedStart
    if (length === 0) return
    this.#writer(length).writeBytes(this.#run!, this.#uncopiedStart, this.#uncopiedEnd)
    this.#uncopiedStart = this.#uncopiedEnd = 0
  }

  #writer(lengthBytes: number): JuteWriter {
    const out = this.#out
    if (out.position === 0)
      out.bytes = this.#shared.buffers.takeFirst(Math.max(lengthBytes, this.#lastFlushBytes))
    return out
  }

  #flushLater(): void {
    if (this.#isFlushDue || this.#out.position === 0) return
    this.#isFlushDue = true
    this.#port.scheduleFlush()
  }

  #checkBacklog(): void {
    const { queuedReplyBytesMax, queuedBytesMax } = this.#shared.options
    const queuedBytes = this.#queuedBytes
    if (queuedBytes <= queuedReplyBytesMax) this.#forgetLargeReplies()
    else {
      this.#isBacklogged = true
      this.#session.lanes.setPaused(true)
      if (queuedBytes > queuedBytesMax + this.#largeReplyBytes)
        this.dropSlowClient(`the limit is ${queuedBytesMax}`)
    }
    this.#hasBacklogGrown = this.#isBacklogged
  }

  #forgetLargeReplies(): void {
    this.#largeReplyCount = 0
    this.#largeReplyBytes = 0
  }

  #advanceHeaderZxid(): void {
    if (this.#isRestoring) return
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
