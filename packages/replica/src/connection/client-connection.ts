/**
 * One client connection: its identities, its flow control, its outstanding requests and the replies that it has yet to send.
 *
 * 1. Replies are sent in request order. A read is deferred while an earlier write is in flight; see `reply-order.ts`.
 * 2. A watch event is sent before any reply that shows its change.
 */
import {
  Capability,
  ErrorCode,
  type EventType,
  formatSessionId,
  JuteWriter,
  KeeperState,
  type MoveNotice,
  moveNotice,
  type Platform,
  type SessionId,
  writeInt32,
  writeLong,
  Xid,
  type Zxid,
} from '@quorate/protocol'
import { identitiesLength, type Identity, ipIdentity, isSuper, type Watcher } from '@quorate/tree'
import {
  type NotedRequest,
  noteWriter,
  type OpenNote,
} from '../change-streams/peers/writer-notes.ts'
import { DeprecatedConnectionMembers } from '../compat/connection-members.ts'
import type { AdmittedClient } from '../admission/admitted-client.ts'
import type { ClientLink } from '../driver-port.ts'
import type { LanePort } from '../group/lane-port.ts'
import type { ChangeJournal } from '../change-journal/change-journal.ts'
import { FlowControl } from './flow-control.ts'
import { FrameSplitter } from './frame-splitter.ts'
import type { ConnectionView } from '../monitoring/inspection.ts'
import { Latency } from '../monitoring/latency.ts'
import { OutstandingRequests } from './outstanding-requests.ts'
import type { ReplyBuffers } from './reply-buffers.ts'
import { SessionLease, type SessionLeases } from '../sessions/session-leases.ts'
import type { Session } from '../sessions/session-tracker.ts'
import type { WithheldEvents } from '../watches/withheld-events.ts'

/** What a connection needs of the replica that it belongs to. */
export interface ConnectionHost {
  readonly buffers: ReplyBuffers
  readonly platform: Platform
  readonly juteMaxBuffer: number
  readonly nowMs: number
  readonly changeJournal?: ChangeJournal | undefined
  readonly leases?: SessionLeases<ClientConnection>
  /** The connection has output, which must be flushed before the event-loop iteration ends. */
  outputAppeared(connection: ClientConnection): void
  mayRead(aclId: number, identities: readonly Identity[]): boolean
  newWithheldEvents(): WithheldEvents
  replyEnded(lengthBytes: number): void
  /** The buffered output is large enough to be flushed now. */
  outputGrew(connection: ClientConnection): void
  /** `bytes[start, end)` is the event's path. */
  eventSent(
    lengthBytes: number,
    connection: ClientConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void
}

export class ClientConnection
  extends DeprecatedConnectionMembers
  implements ConnectionView, Watcher
{
  /** The connection's sequence number on its host, starting at 1. */
  readonly ordinal: number
  /** The driver's link, or a wrapper around it. */
  link: ClientLink
  /** Set only in a partitioned ensemble, for a client connection that a gateway relays to this group. */
  readonly lane?: LanePort | undefined
  readonly splitter: FrameSplitter
  readonly establishedAtMs: number
  readonly latency: Latency = new Latency()
  /** Whether input is being read and, if not, why. */
  readonly flow: FlowControl = new FlowControl()
  readonly requests: OutstandingRequests = new OutstandingRequests()
  /** It is for Quorate's own use. */
  readonly lease: SessionLease = new SessionLease()
  /** Its state in admission. It is for Quorate's own use, and is set when the connection is accepted. */
  admitted!: AdmittedClient
  /** Whether the connect request had the readOnly byte. If so, the response has it too. */
  hasReadOnlyByte = false
  /** The Capability bits that both sides support. Undefined if the connect request had none, in which case the response omits them. */
  capabilities: number | undefined
  /** The feature flags that the client has read, as ClickHouse does. From then on, its multiRead is Keeper's. */
  keeperFlags: Readonly<Record<string, boolean>> | undefined
  /** When the last input arrived, on the monotonic clock. Its requests may be processed later. */
  receivedAtMs: number
  /** The cxid of its takeover fence, while that is in flight. */
  takeoverCxid: number | undefined
  /** Whether the session may have moved to another connection, which a new leader would not know. */
  isSuperseded = false
  receivedCount = 0
  sentCount = 0
  lastOperation: number | undefined
  /** −1 before the first request, and after {@link resetStats}. */
  lastCxid = -1
  lastZxid: Zxid = -1
  lastResponseAtMs = 0
  lastLatencyMs = 0
  readonly #host: ConnectionHost
  readonly #out: JuteWriter
  #session: Session | undefined
  #identities: readonly Identity[]
  #withheld: WithheldEvents | undefined
  #writerNote: OpenNote | undefined
  #isDirty = false
  #lastFlushBytes = 0
  #flushedBytes = 0
  #replyStart = 0
  #replyBytes = 0

  constructor(link: ClientLink, host: ConnectionHost, ordinal: number) {
    super()
    this.ordinal = ordinal
    this.link = link
    this.lane = link.lane
    this.#host = host
    this.splitter = new FrameSplitter(host.juteMaxBuffer)
    this.establishedAtMs = host.nowMs
    this.receivedAtMs = host.nowMs
    this.#identities = [ipIdentity(link.remoteAddress)]
    this.#out = new JuteWriter(0, host.platform, host.buffers)
  }

  get remoteAddress(): string {
    return this.link.remoteAddress
  }

  get remotePort(): number {
    return this.link.remotePort
  }

  /** Undefined until the handshake has succeeded. */
  get session(): Session | undefined {
    return this.#session
  }

  /** @deprecated Use {@link attachSession}. */
  set session(session: Session | undefined) {
    this.#session = session
    if (session !== undefined && this.flow.phase === 'new') this.flow.serve()
  }

  get sessionId(): SessionId {
    return this.session?.id ?? (0n as SessionId)
  }

  get sessionTimeoutMs(): number {
    return this.session?.timeoutMs ?? 0
  }

  /** When the latency of the next request began. It leaves out a wait that an administrator's limit has imposed. */
  get requestedAtMs(): number {
    return Math.max(this.receivedAtMs, this.admitted.limitedUntilMs)
  }

  get outstandingCount(): number {
    return this.requests.count
  }

  /** All output that the client has read, or that the operating system has accepted for it. */
  get takenBytes(): number {
    return this.#flushedBytes - this.link.queuedBytes - this.lease.withheldBytes
  }

  /** Output that has not been flushed. */
  get bufferedBytes(): number {
    return this.#out.position
  }

  /** While a rate limit delays its requests, a little more input is read, so that a client that has died is noticed. */
  get isReading(): boolean {
    const { flow } = this
    if (!flow.isThrottled || flow.isBacklogged || flow.isHeld) return flow.isReading
    return this.admitted?.wait === 'rate' && this.splitter.keptLength <= earlyBytesMax
  }

  /** Whether every complete request that has arrived is answered. A held connection is not idle. */
  get isIdle(): boolean {
    return this.requests.count === 0 && this.flow.isReading && this.lease.withheldBytes === 0
  }

  /** Whether the client understands {@link askToMove}, and its session exists on other servers too. */
  get canMove(): boolean {
    return ((this.capabilities ?? 0) & Capability.moves) !== 0 && this.session?.isLocal === false
  }

  get isClosed(): boolean {
    return this.flow.isClosed
  }

  /** @deprecated Use {@link close}. */
  set isClosed(isClosed: boolean) {
    this.flow.overwrite({ isClosed })
  }

  get identities(): readonly Identity[] {
    return this.#identities
  }

  get isSuper(): boolean {
    return isSuper(this.#identities)
  }

  /** The fields that identify the connection in log messages. */
  get logFields(): Readonly<Record<string, unknown>> {
    const remote = `${this.remoteAddress}:${this.remotePort}`
    return this.session === undefined
      ? { remote }
      : { remote, sessionId: formatSessionId(this.session.id) }
  }

  /** Completes the handshake. */
  attachSession(session: Session): void {
    this.flow.serve()
    this.#session = session
  }

  /**
   * Compatibility: the identities of a connection are limited to 16,384 characters in total; one that exceeds the limit is refused
   * (AuthFailed). Apache ZooKeeper has no limit, and forwards all identities with each write.
   * @returns false if the identity would exceed the limit
   */
  addIdentity(identity: Identity): boolean {
    const isKnown = this.#identities.some(
      (known) => known.scheme === identity.scheme && known.id === identity.id,
    )
    if (isKnown) return true
    // Newest first, the order that Apache ZooKeeper's whoAmI usually shows.
    const identities = [identity, ...this.#identities]
    if (identitiesLength(identities) > identitiesLengthMax) return false
    this.#identities = identities
    this.lane?.identified(identities)
    this.#withheldEvents()?.release(this)
    return true
  }

  /** For a connection that a gateway relays: its client has authenticated with the gateway, which supplies the identities. */
  replaceIdentities(identities: readonly Identity[]): void {
    this.#identities = identities
    this.#withheldEvents()?.release(this)
  }

  /** The transaction of one of its requests has just been applied. The connection may have closed meanwhile. */
  wrote(request: NotedRequest): void {
    const journal = this.#host.changeJournal
    if (journal?.hasNewEntry === true)
      this.#writerNote = noteWriter(journal, request, this.#writerNote)
  }

  /** Starts to buffer the watch events that the client may not read yet, because it may send setWatches before its credentials. */
  beginWithholding(): void {
    this.#withheld = this.#withheldEvents() ?? this.#host.newWithheldEvents()
  }

  #withheldEvents(): WithheldEvents | undefined {
    if (this.#withheld !== undefined && this.#host.nowMs > this.#withheld.untilMs)
      this.#withheld = undefined
    return this.#withheld
  }

  resetStats(): void {
    this.receivedCount = 0
    this.sentCount = 0
    this.latency.reset()
    this.lastOperation = undefined
    this.lastCxid = -1
    this.lastZxid = -1
    this.lastLatencyMs = 0
    this.lastResponseAtMs = 0
  }

  /** Starts a frame; the caller writes its body to the returned writer and then calls {@link endFrame}. */
  beginFrame(): JuteWriter {
    const out = this.#out
    if (out.bytes.length === 0) out.bytes = this.#host.buffers.takeFirst(this.#lastFlushBytes)
    if (!this.#isDirty) {
      this.#isDirty = true
      this.#host.outputAppeared(this)
    }
    this.#replyStart = out.reserve(4)
    return out
  }

  endFrame(): void {
    writeInt32(this.#out.bytes, this.#replyStart, this.#out.position - this.#replyStart - 4)
  }

  /** Starts a reply: its frame and header. {@link endReply} ends it, or {@link failReply} turns it into an error. */
  beginReply(xid: number, zxid: Zxid, err: number): JuteWriter {
    const out = this.beginFrame()
    const at = out.reserve(16)
    writeInt32(out.bytes, at, xid)
    writeLong(out.bytes, at + 4, zxid)
    writeInt32(out.bytes, at + 12, err)
    return out
  }

  /** Discards the body of the current reply and sets its error code. */
  failReply(err: number): void {
    const out = this.#out
    out.position = this.#replyStart + 20
    writeInt32(out.bytes, this.#replyStart + 16, err)
  }

  endReply(): void {
    this.endFrame()
    this.sentCount++
    this.#replyBytes += this.#out.position - this.#replyStart
    this.#host.replyEnded(this.#out.position - this.#replyStart - 4)
    if (this.#out.position > gatheredBytesMax) this.#host.outputGrew(this)
  }

  /** The size of the replies since the last call, without events. */
  takeReplyBytes(): number {
    const lengthBytes = this.#replyBytes
    this.#replyBytes = 0
    return lengthBytes
  }

  /** Removes the unfinished reply from the output and returns it without its length, to be sent later by {@link sendFrame}. */
  takeReply(): Uint8Array {
    const out = this.#out
    const frame = out.bytes.slice(this.#replyStart + 4, out.position)
    out.position = this.#replyStart
    return frame
  }

  sendFrame(frame: Uint8Array): void {
    this.beginFrame().writeBytes(frame, 0, frame.length)
    this.endReply()
  }

  reply(xid: number, zxid: Zxid, err: number): void {
    this.beginReply(xid, zxid, err)
    this.endReply()
  }

  notify(
    type: EventType,
    bytes: Uint8Array,
    start: number,
    end: number,
    zxid: Zxid,
    aclId: number,
  ): void {
    if (this.isClosed || this.lane?.isVisible(bytes, start, end) === false) return
    if (this.admitsEvent(type, bytes, start, end, aclId))
      this.sendEvent({ type, zxid }, bytes, start, end)
  }

  /** Whether the client may read the node of an event. If not, the event may be withheld until the client authenticates. */
  admitsEvent(
    type: EventType,
    bytes: Uint8Array,
    start: number,
    end: number,
    aclId: number,
  ): boolean {
    if (this.#host.mayRead(aclId, this.#identities)) return true
    this.#withheldEvents()?.add(type, bytes.subarray(start, end), aclId)
    return false
  }

  /** @param event `zxid` is that of the change (3.9 and later), or −1 for a missed event that setWatches reports */
  sendEvent(
    event: { readonly type: EventType; readonly zxid: Zxid },
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    const out = this.beginReply(Xid.notification, event.zxid, ErrorCode.Ok)
    out.writeInt(event.type)
    out.writeInt(KeeperState.syncConnected)
    out.writeSpan(bytes, start, end)
    const lengthBytes = out.position - this.#replyStart
    this.#replyBytes -= lengthBytes
    this.#host.eventSent(lengthBytes, this, bytes, start, end)
    this.endReply()
  }

  /** Asks the client to continue its session on another server. A held connection gets the notice when it resumes. */
  askToMove(notice: MoveNotice): void {
    moveNotice.encode(this.beginReply(Xid.move, -1, ErrorCode.Ok), notice)
    this.endReply()
    this.flush()
  }

  /** Writes the buffered output to the link, unless the connection is held. */
  flush(): void {
    if (!this.#isDirty || this.flow.isHeld) return
    this.#isDirty = false
    const out = this.#out
    if (this.isClosed || out.position === 0) {
      out.clear()
      return
    }
    this.#lastFlushBytes = out.position
    this.#flushedBytes += out.position
    const isGone =
      this.#host.leases?.write(this, out.bytes, out.position) ??
      this.link.write(out.bytes, 0, out.position)
    if (isGone) this.#host.buffers.give(out.bytes)
    out.bytes = noBytes
    out.clear()
  }

  /** Flushes and closes; nothing is read or written afterwards. The output of a held connection is lost. */
  close(ending?: 'asked'): void {
    if (this.isClosed) return
    this.flush()
    // Unconfirmed output is sent only if its last reply tells the client that it cannot go on.
    const isFinal = ending === 'asked' || this.flow.phase === 'refused'
    this.lease.release(isFinal && !this.flow.isHeld ? this.link : undefined)
    this.flow.close()
    this.link.close(ending)
  }
}

const noBytes = new Uint8Array(0)
/** Enough for credentials and a few hundred watches, which clients send right after the connect request. */
export const earlyBytesMax = 16_384
/**
 * Keeps a forwarded write within the leader's limit of 1,024 identities of 65,536 bytes each. A digest identity has at least 34 characters.
 */
const identitiesLengthMax = 16_384
/** Buffered replies are flushed above this size, so that a burst of large reads cannot grow one buffer to gigabytes. */
const gatheredBytesMax = 1_048_576
