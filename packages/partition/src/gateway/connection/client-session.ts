/**
 * The session of one connection, and its lanes to the groups. This is the lowest part of a connection: it calls none of the others.
 *
 *     new → connecting → serving ⇄ holding        any phase → closed
 *
 * 1. The phase changes only as shown. Requests are sent only while it is `serving`.
 * 2. The root group records an attachment before the data group does, so that closing the session and reconnecting it reach every
 *    group in which it can have written.
 * 3. A resumed session is served only after all its groups have fenced its earlier connections.
 * 4. `close` and `drop` only record the decision and stop the tasks. The connection releases everything else at the end of the event.
 */
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { ordinaryWritesMax } from '@quorate/protocol/client/bursts'
import {
  Capability,
  connectRequest,
  type ConnectRequest,
  connectResponse,
  type ConnectResponse,
  requestHeader,
} from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { decode, encode } from '@quorate/protocol/jute/codec'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { formatSessionId, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import { dropReport, type FrontConnection } from '@quorate/replica/front/front-connection'
import { offeredWritesMax } from '@quorate/replica/front/write-offer'
import { unlessMalformed } from '@quorate/replica/malformed-record'
import { type Identity, ipIdentity, isAgent } from '@quorate/tree/acl/identity'
import { closeSession } from '../../control/close-session.ts'
import type { CallName, Calls, Outcome, Refusal, SessionKey } from '../../model/commands.ts'
import { isGroupKnown } from '../../model/owners.ts'
import { type GroupId, rootGroup } from '../../model/records.ts'
import type { LaneSession } from '../../ports/groups.ts'
import { emptyReply } from '../routing/frames.ts'
import type { SharedResources } from '../shared-resources.ts'
import { type LaneEvents, Lanes } from './lanes.ts'
import type { Task, Tasks } from './tasks.ts'

type Phase = 'new' | 'connecting' | 'serving' | 'holding' | 'closed'

export interface Handshake {
  readonly request: ConnectRequest
  readonly reply: Uint8Array
}

/** The gateway implements these itself, and the groups do not offer them. */
const gatewayCapabilities =
  Capability.outcomes |
  Capability.outcomeProofs |
  Capability.subtreeDeletes |
  Capability.partitioned
const ping = encode(requestHeader, { xid: Xid.ping, type: OpCode.ping })
/** A lane discards the reply to a ping, but passes on the reply to this request. */
const probe = encode(requestHeader, { xid: 0, type: OpCode.whoAmI })

export class ClientSession {
  readonly shared: SharedResources
  readonly connection: FrontConnection
  readonly tasks: Tasks
  readonly lanes: Lanes
  /** A partitioned ensemble has only global sessions. */
  readonly isLocal = false
  /** While a request waits for the next checkpoint, the time by which that is due. Until then, the wait shows no outage. */
  checkpointDueAtMs: number = -Infinity
  /** The groups that accept the writes of this generation. */
  readonly #attachedGroups = new Set<GroupId>([rootGroup])
  #phase: Phase = 'new'
  #id = 0n as SessionId
  #timeoutMs = 0
  #generation = 0
  /** The root zxid at which this connection took the session over. 0 if it created the session. */
  #resumedAt: Zxid = 0
  /** Those of the groups, and those of the gateway. */
  #capabilities: number | undefined
  #identities: readonly Identity[] = []
  #isAuthenticated = false
  #isKeeperClient = false
  #isCloseRequested = false
  #rootOutageCount = 0
  #ending: 'asked' | undefined

  constructor(
    connection: FrontConnection,
    shared: SharedResources,
    tasks: Tasks,
    events: LaneEvents,
  ) {
    const { link } = connection
    this.connection = connection
    this.shared = shared
    this.tasks = tasks
    this.lanes = new Lanes(connection, shared, tasks, events, () => ({
      remoteAddress: link.remoteAddress,
      remotePort: link.remotePort,
      certificateName: link.certificateName,
      isAgent: link.isAgent,
      isInProcess: link.isInProcess,
      session: this.#forLane(),
    }))
    this.identified([ipIdentity(link.remoteAddress)])
  }

  get isNew(): boolean {
    return this.#phase === 'new'
  }

  get isServed(): boolean {
    return this.#phase === 'serving'
  }

  get isClosed(): boolean {
    return this.#phase === 'closed'
  }

  /** `asked` if the connection was closed because the client closed its session. */
  get ending(): 'asked' | undefined {
    return this.#ending
  }

  /** 0 until the root group has accepted the session. */
  get id(): SessionId {
    return this.#id
  }

  get key(): SessionKey {
    return formatSessionId(this.#id)
  }

  get timeoutMs(): number {
    return this.#timeoutMs
  }

  get capabilities(): number | undefined {
    return this.#capabilities
  }

  get identities(): readonly Identity[] {
    return this.#identities
  }

  /** Whether the client has the identity that `enforce.auth.schemes` requires. */
  get isAuthenticated(): boolean {
    return this.#isAuthenticated
  }

  /** Whether the client's closeSession request has been sent to the root group. */
  get isCloseRequested(): boolean {
    return this.#isCloseRequested
  }

  /** The data groups in which the session may have written, as of this connection. */
  get dataGroups(): GroupId[] {
    return [...this.#attachedGroups].filter((group) => group !== rootGroup)
  }

  can(capability: number): boolean {
    return ((this.#capabilities ?? 0) & capability) !== 0
  }

  isAttachedTo(group: GroupId): boolean {
    return this.#attachedGroups.has(group)
  }

  /** The root group has authenticated the client. The data groups learn the identities from here. */
  identified(identities: readonly Identity[]): void {
    const required = this.shared.options.enforceAuthSchemes
    this.#identities = identities
    this.#isAuthenticated =
      required.length === 0 ||
      isAgent(identities) ||
      identities.some(({ scheme }) => required.includes(scheme))
    for (const lane of this.lanes.all) if (lane.group !== rootGroup) lane.identify(this.#forLane())
  }

  get isKeeperClient(): boolean {
    return this.#isKeeperClient
  }

  /** As on an unpartitioned server, a client without capabilities that reads Keeper's flags gets Keeper's multiRead from then on. */
  keeperFlagsRead(): void {
    if (this.#capabilities !== undefined || this.#isKeeperClient) return
    this.#isKeeperClient = true
    for (const lane of this.lanes.all) lane.identify(this.#forLane())
  }

  /**
   * Passes the connection's first frame to the root group. Afterwards the session is served, unless the reply refuses it.
   * @returns undefined if the connection has been closed without a reply
   */
  *establish(frame: Uint8Array): Task<Handshake | undefined> {
    this.#changePhase('new', 'connecting')
    const request = unlessMalformed(() => decode(connectRequest, frame))
    const lane = this.lanes.open(rootGroup)
    const reply = yield* lane.ask(frame)
    // The root group closes the lane of a malformed request, and with it the connection.
    if (reply === undefined || request === undefined) return undefined
    const response = decode(connectResponse, reply)
    if (response.timeOut <= 0) return { request, reply }
    this.#id = response.sessionId
    this.#timeoutMs = response.timeOut
    if (response.capabilities !== undefined)
      this.#capabilities =
        response.capabilities | ((request.capabilities ?? 0) & gatewayCapabilities)
    if (request.sessionId === 0n) lane.identify(this.#forLane())
    else yield* this.#fenceEarlierConnections()
    if (this.isClosed) return undefined
    // Creating or resuming the session was a write to the root group.
    lane.synced(this.lanes.now())
    this.#changePhase('connecting', 'serving')
    return { request, reply: this.#withCapabilities(response) ?? reply }
  }

  /**
   * Lets the session write in a data group. It ends when the session is attached, the group has been removed, or the connection has
   * been closed.
   * @param firstTicket from a root command that has already recorded the attachment
   */
  *attach(group: GroupId, firstTicket?: Zxid): Task {
    for (let failureCount = 0; isGroupKnown(this.shared.placement, group); failureCount++) {
      const refusal = yield* this.#tryAttach(group, failureCount === 0 ? firstTicket : undefined)
      if (refusal === undefined) this.#attachedGroups.add(group)
      else if (refusal !== 'stale') this.#closeRefused(refusal)
      if (refusal !== 'stale') return
      yield* this.tasks.backOff(failureCount)
    }
  }

  /** Repeats the call while the group is unavailable or busy. A group that has been removed refuses it as `stale`. */
  *call<Name extends CallName>(
    group: GroupId,
    name: Name,
    args: Calls[Name]['args'],
  ): Task<Outcome<Name>> {
    const { placement, groups } = this.shared
    for (let failureCount = 0; isGroupKnown(placement, group); failureCount++) {
      const outcome = yield* this.tasks.wait<Outcome<Name>>((done) =>
        groups.call(group, name, args, done),
      )
      if (outcome.ok || (outcome.refusal !== 'unavailable' && outcome.refusal !== 'busy'))
        return outcome
      yield* this.tasks.backOff(failureCount)
    }
    return { ok: false, refusal: 'stale', message: `Group ${group} has been removed.` }
  }

  /** Keeps the session alive in the root group. */
  touch(): void {
    const lane = this.lanes.find(rootGroup)
    if (lane?.isOpen === true && this.#id !== 0n) lane.port.send(ping, 0, ping.length)
  }

  /** Closes the connection if the session has reconnected elsewhere or is expiring. */
  closeIfEnded(): void {
    const record = this.shared.placement.session(this.#id)
    if (record === undefined || this.#isCloseRequested) return
    if (record.generation > this.#generation) this.#closeRefused('moved')
    else if (record.closingAt !== undefined) this.close()
  }

  /**
   * Holds all requests, pings included, until the root group has a leader: a reply would tell the client that its session is alive. The
   * wait ends after a third of the timeout, which leaves the client time to try another server.
   * @param sinceMs when the root group was last known to be available
   */
  awaitRootGroup(sinceMs: number): void {
    const { tasks } = this
    this.#rootOutageCount++
    if (!this.isServed) return
    const limitMs = Math.floor(this.#timeoutMs / 3)
    let isBack = false
    this.#changePhase('serving', 'holding')
    tasks.run(this.#regainRootLane(), () => {
      isBack = true
      this.#changePhase('holding', 'serving')
    })
    const leftMs = Math.max(0, sinceMs + limitMs - this.shared.environment.clock.nowMs)
    tasks.run(tasks.sleep(leftMs), () => {
      if (!isBack) this.release('timeout', `The root group has been unavailable for ${limitMs} ms`)
    })
  }

  closeRequested(): void {
    this.#isCloseRequested = true
  }

  /** Closes a session that has written in data groups. If the connection ends first, the controller finishes the close. @returns the reply */
  *closeInSteps(): Task<Uint8Array> {
    this.#isCloseRequested = true
    const closing = { session: this.#id, generation: this.#generation }
    const outcome = yield* this.tasks.wait<'closed' | 'moved'>((done) =>
      this.tasks.onStop(closeSession(this.shared, closing, done)),
    )
    return emptyReply(outcome === 'closed' ? ErrorCode.Ok : ErrorCode.SessionMoved)
  }

  /** Closes the connection, not the session, after the output that it already has. */
  close(ending?: 'asked'): void {
    if (this.isClosed) return
    this.#phase = 'closed'
    this.#ending = ending
    this.tasks.stop()
  }

  /** Logs the reason and closes the connection. */
  drop(code: LogCode, reason: string): void {
    if (this.isClosed) return
    this.shared.environment.report(dropReport(this.connection, code, reason))
    this.close()
  }

  /** Closes a connection that cannot outlast the unavailability of a group, and counts it. */
  release(reason: string, message: string): void {
    if (!this.isClosed) this.shared.front.stats.released(reason)
    this.drop('GROUP_UNAVAILABLE', message)
  }

  #changePhase(from: Phase, to: Phase): void {
    assertInvariant(
      this.#phase === from,
      'a connection changes its phase in order',
      this.#phase,
      to,
    )
    this.#phase = to
  }

  /** Undefined before the handshake. */
  #forLane(): LaneSession | undefined {
    const { id, timeoutMs, identities } = this
    if (id === 0n) return undefined
    const generation = this.#generation
    const capabilities = this.#isKeeperClient
      ? Capability.keeperReplies
      : this.#capabilities && this.#capabilities & ~gatewayCapabilities
    return { id, timeoutMs, generation, capabilities, identities }
  }

  /** Undefined if the client has announced no capabilities. */
  #withCapabilities(response: ConnectResponse): Uint8Array | undefined {
    const capabilities = this.#capabilities
    if (capabilities === undefined) return undefined
    const zxid = Math.max(this.#resumedAt, this.shared.placement.zxid)
    const { connection, shared } = this
    connection.writesMax = this.can(Capability.bursts)
      ? offeredWritesMax(shared.options, this.lanes.haveRoomForBursts)
      : ordinaryWritesMax
    const outcomes = { writesMax: connection.writesMax, zxid }
    const terms = this.can(Capability.outcomes) && { outcomes }
    return encode(connectResponse, { ...response, capabilities, ...terms })
  }

  /** Raises the session's generation in all its groups, which then refuse the writes of its earlier connections. */
  *#fenceEarlierConnections(): Task {
    const { lanes, tasks } = this
    const resumed = yield* this.call(rootGroup, 'resumeSession', { session: this.key })
    if (!resumed.ok) {
      this.#closeRefused(resumed.refusal)
      return
    }
    const { generation, groups, ticket } = resumed.value
    this.#generation = generation
    this.#resumedAt = ticket
    for (const lane of lanes.all) lane.identify(this.#forLane())
    yield* tasks.all(groups.map((group) => this.attach(group, ticket)))
  }

  *#tryAttach(group: GroupId, givenTicket: Zxid | undefined): Task<Refusal | undefined> {
    const own = { session: this.key, generation: this.#generation }
    let ticket = givenTicket
    if (ticket === undefined) {
      const recorded = yield* this.call(rootGroup, 'recordAttachment', { ...own, group })
      if (!recorded.ok) return recorded.refusal
      ticket = recorded.value.ticket
    }
    const attached = yield* this.call(group, 'attach', { ...own, ticket })
    return attached.ok ? undefined : attached.refusal
  }

  /** The client learns that its session has ended when it reconnects. */
  #closeRefused(refusal: Refusal): void {
    if (refusal === 'moved')
      this.drop('SESSION_MOVED', 'The session has reconnected on another connection')
    else this.close()
  }

  *#regainRootLane(): Task {
    const { lanes, tasks } = this
    for (let failureCount = 0; ; failureCount++) {
      yield* tasks.backOff(failureCount)
      const outageCount = this.#rootOutageCount
      // The barrier also brings the end of the lane, if the new leader has closed the session.
      if (!(yield* lanes.barrier(rootGroup))) continue
      // A connection that the session has left must not claim it again.
      this.closeIfEnded()
      const isOpen = lanes.find(rootGroup)?.isOpen ?? (yield* this.#reopenRootLane())
      if (isOpen && outageCount === this.#rootOutageCount) return
    }
  }

  *#reopenRootLane(): Task<boolean> {
    // The group would answer the probe by closing a connection that has yet to authenticate.
    if (!this.#isAuthenticated) this.close()
    return !this.isClosed && (yield* this.lanes.open(rootGroup).ask(probe)) !== undefined
  }
}
