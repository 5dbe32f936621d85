/**
 * A replica's side of one client connection: its session, its identities, its outstanding requests and its watch events.
 *
 * 1. Replies are sent in request order. A read is deferred while an earlier write is in flight; see `reply-order.ts`.
 * 2. A watch event is sent before any reply that shows its change.
 */
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { Xid } from '@quorate/protocol/client/op-code'
import { type EventType, KeeperState } from '@quorate/protocol/client/watch-event'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { identitiesLength, type Identity, ipIdentity, isSuper } from '@quorate/tree/acl/identity'
import type { Watcher } from '@quorate/tree/watches/watch-table'
import { lacksLoginFor } from '../access/unlisted-nodes.ts'
import {
  type NotedRequest,
  noteWriter,
  type OpenNote,
} from '../change-streams/peers/writer-notes.ts'
import type { ClientLink } from '../driver-port.ts'
import { FrontConnection, type FrontHost } from '../front/front-connection.ts'
import type { LanePort } from '../group/lane-port.ts'
import type { ChangeJournal } from '../change-journal/change-journal.ts'
import { OutstandingRequests } from './outstanding-requests.ts'
import type { Session } from '../sessions/session-tracker.ts'
import type { WithheldEvents } from '../watches/withheld-events.ts'

/** What a connection needs of the replica that it belongs to. */
export interface ConnectionHost {
  readonly front: FrontHost
  readonly nowMs: number
  readonly changeJournal: ChangeJournal | undefined
  mayRead(aclId: number, identities: readonly Identity[]): boolean
  newWithheldEvents(): WithheldEvents
  eventHeld(connection: ClientConnection): void
}

export class ClientConnection extends FrontConnection implements Watcher {
  /** The connection's sequence number on its host, starting at 1. */
  readonly ordinal: number
  /** Set only in a partitioned ensemble, for a client connection that a gateway relays to this group. */
  readonly lane?: LanePort | undefined
  readonly requests: OutstandingRequests = new OutstandingRequests(this.replyAccount)
  /** Whether the connect request had the readOnly byte. If so, the response has it too. */
  hasReadOnlyByte = false
  /** What the client had seen beyond this leader's state when it connected, or 0. */
  awaitedZxid = 0
  /** The Capability bits that both sides support. Undefined if the connect request had none, in which case the response omits them. */
  capabilities: number | undefined
  /** The feature flags that the client has read, as ClickHouse does. From then on, its multiRead is Keeper's. */
  keeperFlags: Readonly<Record<string, boolean>> | undefined
  /** The cxid of its takeover fence, while that is in flight. */
  takeoverCxid: number | undefined
  /** Whether the session may have moved to another connection, which a new leader would not know. */
  isSuperseded = false
  /** If so, its events are withheld for longer. */
  wasLoginDelayed = false
  readonly #host: ConnectionHost
  #session: Session | undefined
  #identities: readonly Identity[]
  #withheld: WithheldEvents | undefined
  #writerNote: OpenNote | undefined

  constructor(link: ClientLink, host: ConnectionHost, ordinal: number) {
    super(link, host.front)
    this.ordinal = ordinal
    this.lane = link.lane
    this.#host = host
    this.#identities = [ipIdentity(link.remoteAddress)]
  }

  /** Undefined until the handshake has succeeded. */
  get session(): Session | undefined {
    return this.#session
  }

  get sessionId(): SessionId {
    return this.session?.id ?? (0n as SessionId)
  }

  get sessionTimeoutMs(): number {
    return this.session?.timeoutMs ?? 0
  }

  get outstandingCount(): number {
    return this.requests.count
  }

  get isKeeperClient(): boolean {
    return (
      this.keeperFlags !== undefined || ((this.capabilities ?? 0) & Capability.keeperReplies) !== 0
    )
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

  get identities(): readonly Identity[] {
    return this.#identities
  }

  get isSuper(): boolean {
    return isSuper(this.#identities)
  }

  /** Whether no login is expected after its setWatches. */
  get hasLoggedInFirst(): boolean {
    return (
      this.canMove || this.#identities.some(({ scheme }) => ['digest', 'sasl'].includes(scheme))
    )
  }

  /**
   * The zxid for a reply that shows no node.
   *
   * Compatibility: it is negated while grants may be holding events back. Clients ignore it then, and restore their watches from the
   * last zxid before. A client that can move needs the zxid to join the events of two connections.
   */
  emptyReplyZxid(zxid: Zxid): Zxid {
    return this.admitted?.held?.isOwed === true && !this.canMove ? -Math.abs(zxid) : zxid
  }

  override reply(xid: number, zxid: Zxid, err: number): void {
    super.reply(xid, err === ErrorCode.NoAuth ? this.emptyReplyZxid(zxid) : zxid, err)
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
    // A data group does not learn that the login waits in the root group.
    const extraMs = this.wasLoginDelayed || this.lane !== undefined ? this.sessionTimeoutMs : 0
    if (this.#withheld !== undefined && this.#host.nowMs > this.#withheld.untilMs + extraMs)
      this.#withheld = undefined
    return this.#withheld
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
    const identities = this.#identities
    if (this.#host.mayRead(aclId, identities) && !lacksLoginFor(identities, bytes, start, end))
      return true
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
    if (!this.gate.admitsEvent(this.admitted, event.type, bytes, start, end))
      return this.#host.eventHeld(this)
    // The last reply may have been large, and thousands of watchers may get this event.
    this.output(0)
    const out = this.beginReply(Xid.notification, event.zxid, ErrorCode.Ok)
    out.writeInt(event.type)
    out.writeInt(KeeperState.syncConnected)
    out.writeSpan(bytes, start, end)
    this.endEvent(bytes, start, end)
  }

  /** Flushes and closes; nothing is read or written afterwards. The output of a held connection is lost. */
  close(ending?: 'asked'): void {
    this.closeLink(ending)
  }
}

/**
 * Keeps a forwarded write within the leader's limit of 1,024 identities of 65,536 bytes each. A digest identity has at least 34 characters.
 */
const identitiesLengthMax = 16_384
