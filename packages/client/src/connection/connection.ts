/**
 * One established connection of a session. It assigns xids, batches the requests of one event-loop iteration into few socket writes, and
 * matches replies to requests.
 *
 * 1. Requests are written, and answered, in the order in which they are passed to `send`.
 * 2. A watch event is reported before the reply that follows it on the wire.
 * 3. For each write to a Quorate server, the outcome query and the bytes to resend are kept. The number of unanswered writes never exceeds
 *    the number of outcomes that the server keeps.
 * 4. One request at a time is the probe. When it or a ping is answered, the listener gets its send time.
 * 5. After {@link abandon}, nothing is sent, settled or reported.
 */
import { windowNotice } from '@quorate/protocol/client/bursts'
import {
  setWatches2Request,
  type SetWatches2Request,
  setWatchesRequest,
  watcherEvent,
  type WatcherEvent,
} from '@quorate/protocol/client/client-records'
import {
  Capability,
  moveNotice,
  type MoveNotice,
  type OutcomeTerms,
} from '@quorate/protocol/client/connect-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { concatBytes, writeInt32 } from '@quorate/protocol/jute/bytes'
import { encode, int } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Credential } from '../auth/credential.ts'
import { Call } from '../calls/call.ts'
import { RequestCopies } from '../calls/request-copies.ts'
import type { FrameSink } from './frame-decoder.ts'
import { PushedPages } from './pushed-pages.ts'
import { WriteAllowance } from './write-allowance.ts'
import type { XidSequence } from './xid-sequence.ts'
import { sync as syncOperation } from '../calls/operations.ts'
import type { SendWindow } from '../session/send-window.ts'
import type { WantedWatches } from '../watches/watch-intent.ts'
import { type WatchExchange, WatchMultiplexer } from '../watches/watch-multiplexer.ts'
import type { Link, World } from '../world.ts'
import { errorCodeOf, ZooKeeperError } from '../zookeeper-error.ts'

export interface ConnectionListener {
  /** A watch fired. Servers before 3.9 send no zxid. */
  notified(event: WatcherEvent, zxid: Zxid | undefined): void
  /** The server has replied, and has reached this zxid. */
  answered(zxid: Zxid): void
  /** The server has answered a request that was sent at this time or later. @param isFromLeader whether that took a leader */
  confirmed(sentAtMs: number, isFromLeader: boolean): void
  /** A call that had to wait may be sent now. */
  capacityFreed(): void
  /** The server has replied to a credential. After an error, it will close the connection. */
  credentialAnswered(credential: Credential, error: ZooKeeperError | undefined): void
  /** The server wants the session to continue on another server. */
  askedToMove(notice: MoveNotice): void
  /** The server violated the protocol, so the connection is unusable. */
  broke(cause: Error): void
}

export interface ServerAbilities {
  /** Whether the server announced Quorate's extensions. On such a server, watches of different kinds on one path are independent. */
  readonly isQuorate: boolean
  /** The bits of `Capability` that the server announced. */
  readonly capabilities: number
  /** The server's parameters for remembering write results, which a client queries after a lost reply. Undefined if unsupported. */
  readonly outcomes: OutcomeTerms | undefined
}

export interface ConnectionLimits {
  readonly requestBytesMax: number
  readonly replyBytesMax: number
  /** Whether the client may still ask about writes that it sent through another holder of the session. */
  readonly keepsOutcomes?: boolean
}

export class Connection implements FrameSink {
  readonly pushes: PushedPages = new PushedPages()
  readonly #link: Link
  readonly #world: World
  readonly #listener: ConnectionListener
  readonly #limits: ConnectionLimits
  readonly #capabilities: number
  readonly #xids: XidSequence
  readonly #window: SendWindow
  readonly #reader: JuteReader
  readonly #inFlightByXid = new Map<number, Call>()
  readonly #credentialsInFlight: Credential[] = []
  readonly #credentialsSent = new WeakSet<Credential>()
  readonly #multiplexer: WatchMultiplexer | undefined
  readonly #exchangesByCall = new WeakMap<Call, WatchExchange>()
  #writer: JuteWriter
  readonly #copies: RequestCopies
  #isFlushDue = false
  #isAbandoned = false
  /** Undefined if the server remembers no write results. */
  readonly #writes: WriteAllowance | undefined
  #lastSentAtMs: number
  /** The number of unanswered requests that hold later writes back. */
  #holdsInFlight = 0
  #isCallWaiting = false
  /** The latest zxid seen. Every request sent from now on is ordered after it. */
  #zxid: Zxid
  #askedAtMs = Infinity
  /** The request whose reply will prove that the session was alive when it was sent. If {@link noXid}, the next request is used. */
  #probeXid = noXid
  /** The first request that has not been flushed to the link, or {@link noXid} if all have been. */
  #unflushedXid = noXid
  #probeAtMs = Infinity
  /** The send time of the last probe that was answered. */
  #probedAtMs = -Infinity
  /** When each unanswered ping was sent, oldest first. */
  readonly #pingTimesMs: number[] = []
  /** The number of unanswered `setWatches` requests. */
  #watchesInFlight = 0
  #hasRestoredWatches = false

  constructor(
    link: Link,
    world: World,
    xids: XidSequence,
    options: ConnectionLimits &
      ServerAbilities & { readonly watches: WantedWatches; readonly window: SendWindow },
    listener: ConnectionListener,
  ) {
    this.#link = link
    this.#world = world
    this.#xids = xids
    this.#window = options.window
    this.#limits = options
    this.#capabilities = options.capabilities
    this.#writes = options.outcomes && new WriteAllowance(options.outcomes.writesMax, options)
    this.#zxid = options.outcomes?.zxid ?? 0
    this.#listener = listener
    this.#multiplexer = options.isQuorate
      ? undefined
      : new WatchMultiplexer(options.watches, {
          send: (call) => {
            if (!this.#isAbandoned) this.send(call)
          },
          broke: (cause) => listener.broke(cause),
        })
    this.#reader = new JuteReader(new Uint8Array(0), 0, 0, {
      lengthMax: options.replyBytesMax,
    })
    this.#writer = new JuteWriter(writerCapacity)
    this.#copies = new RequestCopies()
    this.#lastSentAtMs = world.clock.nowMs()
  }

  get inFlightCount(): number {
    return this.#inFlightByXid.size
  }

  /** Whether the server may still send events that were missed before this connection. */
  get isCatchingUp(): boolean {
    return this.#watchesInFlight > 0
  }

  /** Whether the server has answered all credentials and `setWatches` requests. */
  get isRestored(): boolean {
    return this.#watchesInFlight === 0 && this.#credentialsInFlight.length === 0
  }

  get hasRestoredWatches(): boolean {
    return this.#hasRestoredWatches
  }

  get isPinging(): boolean {
    return this.#pingTimesMs.length > 0
  }

  /**
   * Whether each event has the zxid of its change and precedes every reply with that zxid. That holds for the servers that support outcome
   * queries, unless they are partitioned.
   */
  get ordersEvents(): boolean {
    return this.reportsOutcomes && this.lacks(Capability.partitioned)
  }

  /** Whether the server answers only for sessions that its leader has heard of (ADR 54). This capability came with the same release. */
  get hasLeases(): boolean {
    return !this.lacks(Capability.statChecks)
  }

  /** Whether the server supports outcome queries. */
  get reportsOutcomes(): boolean {
    return this.#writes !== undefined
  }

  /** Whether the call may be sent now. */
  canSend(call: Call): boolean {
    const isHeld =
      call.operation.isWrite && (this.#writes?.isUsedUp === true || this.#holdsInFlight > 0)
    this.#isCallWaiting = isHeld || !this.#window.admits(call, this.#inFlightByXid)
    return !this.#isCallWaiting
  }

  get lastSentAtMs(): number {
    return this.#lastSentAtMs
  }

  /** When the first request was flushed since the server last sent data, or Infinity if none was. */
  get askedAtMs(): number {
    return this.#askedAtMs
  }

  /** Whether the oldest unanswered request is so large that the server may still be receiving it. */
  get mayBeUploading(): boolean {
    const [oldest] = this.#inFlightByXid.values()
    if (oldest === undefined || !this.#window.mayBeSlow(oldest)) return false
    return !this.isPinging || this.#pingTimesMs[0]! >= (oldest.sentAtMs ?? -Infinity)
  }

  /** Called when bytes arrive from the server. */
  heard(): void {
    this.#askedAtMs = Infinity
  }

  /** Whether the server lacks a protocol extension. @param capability bits of `Capability` */
  lacks(capability: number): boolean {
    return (this.#capabilities & capability) !== capability
  }

  send(call: Call): void {
    const { type, capability = 0 } = call.operation
    if (
      this.lacks(capability) ||
      (type === OpCode.outcomes && this.#writes === undefined) ||
      (type === OpCode.getNodeType && this.lacks(Capability.nodeTypes))
    ) {
      call.fail('Unimplemented')
      return
    }
    const isExtended =
      call.operation.isLinearizable === true && !this.lacks(Capability.linearizableReads)
    if (call.operation.isLinearizable && !isExtended) this.#sendSyncBefore(call)
    const start = this.#writer.position
    const xid = this.#nextXid(call)
    try {
      const length = isExtended
        ? this.#frame(xid, OpCode.linearizableRead, (writer) => {
            writer.writeInt(call.operation.type)
            call.writeRequest(writer)
          })
        : this.#frameCall(xid, call)
      if (length > this.#limits.requestBytesMax) {
        this.#writer.position = start
        call.fail(
          'RequestTooLarge',
          new Error(
            `the request has ${length} bytes, and the limit is ${this.#limits.requestBytesMax}`,
          ),
        )
        return
      }
    } catch (error) {
      // An untyped caller passed an argument of the wrong type. Discard the partial frame.
      this.#writer.position = start
      call.fail('BadArguments', error)
      return
    }
    call.sent(this.#writer.position - start)
    if (call.tracedXid !== undefined) call.tracedXid = xid
    this.#window.sent(call, this.#unflushedXid === noXid)
    this.#inFlightByXid.set(xid, call)
    if (call.operation.holdsWrites) this.#holdsInFlight++
    call.operation.sent?.(this.pushes, xid)
    if (this.#unflushedXid === noXid) this.#unflushedXid = xid
    if (this.#probeXid === noXid) this.#probeXid = xid
    if (call.operation.isWrite && this.reportsOutcomes) this.#prepareForLoss(call, xid, start)
    if (this.#writer.position >= batchBytesMax) this.flush()
  }

  #nextXid({ tracedXid, operation }: Call): number {
    const xids = this.#xids
    const xid = tracedXid === undefined ? xids.next() : xids.nextTraced(this.#world.random)
    const isLogged = operation.isWrite || operation.type === OpCode.closeSession
    if (!isLogged || this.lacks(Capability.bursts)) return xid
    return xids.skipTo(this.#writes?.isInBurst === true || this.#limits.keepsOutcomes === true)
  }

  #frameCall(xid: number, call: Call): number {
    const { type, watch } = call.operation
    if (watch !== undefined && this.#multiplexer !== undefined) {
      const exchange = this.#multiplexer.plan(type, watch)
      this.#exchangesByCall.set(call, exchange)
      const { substitute } = exchange
      if (substitute !== undefined)
        return this.#frame(xid, substitute.type, (writer) => substitute.write(writer))
    }
    return this.#frame(xid, type, (writer) => call.writeRequest(writer))
  }

  /** Keeps the outcome query and a copy of the serialized request for a resend, because the caller may reuse its buffers. */
  #prepareForLoss(call: Call, xid: number, start: number): void {
    this.#writes!.sent(call)
    call.question = { xid, after: this.#zxid }
    if (!call.isCaptured)
      call.keep(this.#copies.copy(this.#writer.bytes, start + headerBytes, this.#writer.position))
  }

  /**
   * The fallback for a server without linearizable reads: it catches up with its leader, and then answers the read in order. The read can
   * be stale if an Apache ZooKeeper leader does not yet know that it has been replaced.
   */
  #sendSyncBefore(call: Call): void {
    this.sendSync(
      call.operation.path ?? '/',
      () => {},
      (error) => call.fail(error.code, error),
    )
  }

  /** @param path names the request in errors */
  sendSync(path: string, synced: () => void, failed: (error: ZooKeeperError) => void): void {
    this.send(new Call(syncOperation({ server: '/', client: path }), synced, failed))
  }

  /** The ping leaves at once, ahead of the current batch, because the application may block the rest of this event-loop iteration. */
  sendPing(): void {
    if (this.#isAbandoned) return
    this.#pingTimesMs.push(this.#sending())
    this.#link.send(pingFrame.slice())
  }

  /** Sends the credential, unless this connection has already carried it or its secret is not known yet. */
  sendAuth(credential: Credential): void {
    const { packet } = credential
    if (packet === undefined || this.#credentialsSent.has(credential)) return
    this.#credentialsSent.add(credential)
    this.#credentialsInFlight.push(credential)
    this.#frame(Xid.auth, OpCode.auth, (writer) => writer.writeBytes(packet))
  }

  /** Servers before 3.6 do not know `setWatches2`, so it is used only if there are persistent watches. */
  sendWatches(request: SetWatches2Request): void {
    const isPersistent =
      request.persistentWatches.length + request.persistentRecursiveWatches.length > 0
    const type = isPersistent ? OpCode.setWatches2 : OpCode.setWatches
    const codec = isPersistent ? setWatches2Request : setWatchesRequest
    this.#watchesInFlight++
    this.#hasRestoredWatches = true
    this.#multiplexer?.restored(request)
    this.#frame(Xid.setWatches, type, (writer) => codec.encode(writer, request))
  }

  /** Stops using the connection, and returns the unanswered calls in order. */
  abandon(): readonly Call[] {
    this.#isAbandoned = true
    const calls = [...this.#inFlightByXid.values()]
    let wasFlushed = true
    for (const [xid, call] of this.#inFlightByXid) {
      if (xid === this.#unflushedXid) wasFlushed = false
      call.left(wasFlushed)
    }
    this.#inFlightByXid.clear()
    this.pushes.interrupt()
    return calls
  }

  frame(bytes: Uint8Array, start: number, end: number): void {
    if (this.#isAbandoned) return
    try {
      this.#receive(this.#reader.reset(bytes, start, end))
    } catch (error) {
      this.#listener.broke(error as Error)
    }
  }

  oversized(bytes: Uint8Array, start: number, end: number): void {
    if (this.#isAbandoned) return
    try {
      const reader = this.#reader.reset(bytes, start, end)
      const xid = reader.readInt()
      // Read the whole header before dequeuing the call. If reading threw afterwards, the call would never settle.
      reader.readLong()
      const err = reader.readInt()
      if (xid === this.#probeXid) this.#confirm()
      if (xid === Xid.changes) return this.pushes.take(reader)?.oversized()
      const call = this.#take(xid)
      call.operation.answered?.(err)
      call.fail('ReplyTooLarge')
    } catch (error) {
      this.#listener.broke(error as Error)
    }
  }

  #receive(reader: JuteReader): void {
    const xid = reader.readInt()
    const zxid = reader.readLong()
    const err = reader.readInt()
    if (xid === Xid.setWatches) this.#watchesAnswered(err)
    if (zxid > this.#zxid) this.#zxid = zxid
    if (zxid > 0 && xid !== Xid.notification) this.#listener.answered(zxid)
    if (xid === this.#probeXid) this.#confirm()
    switch (xid) {
      case Xid.notification:
        this.#notify(watcherEvent.decode(reader), zxid > 0 ? zxid : undefined)
        return
      case Xid.ping:
        if (this.isPinging) this.#listener.confirmed(this.#pingTimesMs.shift()!, false)
        return
      case Xid.setWatches:
        return
      case Xid.auth:
        this.#answerAuth(err)
        return
      case Xid.move:
        this.#listener.askedToMove(moveNotice.decode(reader))
        return
      case Xid.window:
        if (this.#writes !== undefined) this.#writes.writesMax = windowNotice.decode(reader)
        if (this.#isCallWaiting) this.#refill()
        return
      case Xid.changes:
        this.pushes.take(reader)?.pushed(reader)
        return
      default:
        this.#answer(this.#take(xid), err, reader)
    }
  }

  #notify(event: WatcherEvent, zxid: Zxid | undefined): void {
    if (this.#multiplexer === undefined) this.#listener.notified(event, zxid)
    else this.#multiplexer.notified(event, (delivered) => this.#listener.notified(delivered, zxid))
  }

  #watchesAnswered(err: number): void {
    // A busy server may refuse this request like any other (ThrottledOp), and would then send no events. Drop the connection, so that the
    // next one restores the watches and gets the missed events.
    if (err !== 0)
      throw new Error(`the server refused to restore the watches (${errorCodeOf(err)})`)
    this.#watchesInFlight--
  }

  #confirm(): void {
    // A request that has not been flushed cannot have been answered, whatever the server sends.
    if (this.#probeAtMs === Infinity) return
    this.#probedAtMs = this.#probeAtMs
    this.#listener.confirmed(this.#probeAtMs, false)
    this.#probeXid = noXid
    this.#probeAtMs = Infinity
  }

  #take(xid: number): Call {
    const call = this.#inFlightByXid.get(xid)
    if (call === undefined)
      throw new Error(`the server replied to xid ${xid}, which is not a pending request`)
    this.#inFlightByXid.delete(xid)
    this.#window.answered(call)
    if (call.question !== undefined) this.#writes!.answered(call)
    call.left()
    if (this.#isCallWaiting) this.#refill()
    if (call.operation.holdsWrites) this.#holdsInFlight--
    return call
  }

  #answer(call: Call, err: number, reader: JuteReader): void {
    if (
      !this.hasLeases &&
      err === 0 &&
      (call.operation.isWrite || call.operation.type === OpCode.sync)
    )
      this.#listener.confirmed(this.#probedAtMs, true)
    const exchange =
      call.operation.watch === undefined ? undefined : this.#exchangesByCall.get(call)
    call.answer(exchange?.outcome?.(err) ?? err, reader)
    exchange?.completed?.(err)
  }

  /** A server may answer auth packets before earlier requests, but answers them in the order in which they were sent. */
  #answerAuth(err: number): void {
    const credential = this.#credentialsInFlight.shift()
    if (credential === undefined)
      throw new Error('the server replied to an addAuth that was never sent')
    const error = err === 0 ? undefined : new ZooKeeperError(errorCodeOf(err), { op: 'auth' })
    if (error === undefined) credential.call.succeed(undefined)
    else credential.call.failWith(error)
    this.#listener.credentialAnswered(credential, error)
  }

  /** Appends a request to the current batch, and returns the frame's length without the length field. */
  #frame(xid: number, type: number, writeBody: (writer: JuteWriter) => void): number {
    const writer = this.#writer
    const start = writer.reserve(lengthBytes)
    writer.writeInt(xid)
    writer.writeInt(type)
    writeBody(writer)
    const length = writer.position - start - lengthBytes
    writeInt32(writer.bytes, start, length)
    if (!this.#isFlushDue) {
      this.#isFlushDue = true
      this.#world.clock.afterTurn(() => this.flush())
    }
    return length
  }

  /** Sends waiting calls once the application has worked on the replies, and before it does anything else. */
  #refill(): void {
    const { clock } = this.#world
    const run = (): void => {
      if (this.#isAbandoned) return
      this.#window.update()
      this.#listener.capacityFreed()
      this.flush()
    }
    this.#isCallWaiting = false
    if (clock.afterContinuations === undefined) clock.afterTurn(run)
    else clock.afterContinuations(run)
  }

  /** Records that the link gets a request now. @returns the time */
  #sending(): number {
    this.#lastSentAtMs = this.#world.clock.nowMs()
    if (this.#askedAtMs === Infinity) this.#askedAtMs = this.#lastSentAtMs
    return this.#lastSentAtMs
  }

  /** Passes the current batch to the link. */
  flush(): void {
    this.#isFlushDue = false
    if (this.#isAbandoned || this.#writer.position === 0) return
    this.#unflushedXid = noXid
    const nowMs = this.#sending()
    if (this.#probeXid !== noXid && this.#probeAtMs === Infinity) this.#probeAtMs = nowMs
    // The link takes ownership of the bytes. Copying a batch is cheaper than growing a new write buffer.
    if (this.#writer.bytes.length <= keptBytesMax) {
      this.#link.send(this.#writer.copy())
      this.#writer.clear()
      return
    }
    this.#link.send(this.#writer.written())
    this.#writer = new JuteWriter(writerCapacity)
  }
}

/** No request has this xid. */
const noXid = 0
const lengthBytes = 4
/** The size of a request's length, xid and type. */
const headerBytes = 12
const pingFrame = concatBytes([8, Xid.ping, OpCode.ping].map((field) => encode(int, field)))
const writerCapacity = 1024
/** A batch of this size is sent at once, so that its buffer need not grow and the server can begin. */
const batchBytesMax = 60_000
/** A write buffer that a long request has grown beyond this size is not used again. */
const keptBytesMax = 131_072
