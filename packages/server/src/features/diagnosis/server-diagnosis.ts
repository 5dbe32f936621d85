/** Records a server's events and how its sessions ended, logs expiries and slow requests, and exposes these to the admin server. */
import type { ServerConfig } from '@quorate/config/server-config'
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import type { Role } from '@quorate/consensus/engine/terms'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { OpCode } from '@quorate/protocol/client/op-code'
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import type { ClientConnection } from '@quorate/replica/connection/client-connection'
import type {
  AnsweredRequest,
  Disconnection,
  SessionEnding,
} from '@quorate/replica/monitoring/service-observer'
import { type ServerObserver, slowRequestMsOf } from '../../core/server-observers.ts'
import { monotonicMs } from '../../event-loop/timers.ts'
import type { LogLine, LogSink } from '../../logging/server-log.ts'
import type { ServerTracer, TraceContext } from '../tracing/server-tracer.ts'
import {
  type Delays,
  delaysOf,
  expiryLine,
  type RequestTimes,
  type SlowRequest,
  slowRequestLine,
} from './diagnosis-lines.ts'
import { Recent } from '../../monitoring/recent.ts'
import { type ObservedRole, RolePeriods } from './role-periods.ts'
import { type EventWindow, ServerEvents, type StallEvent } from './server-events.ts'
import { lastContactOf, type Verdict, verdictOf, windowStartOf } from './session-cause.ts'
import { type EndedSession, SessionRecords } from './session-records.ts'

export interface ServerDiagnosisOptions {
  readonly config: Pick<ServerConfig, 'tickTimeMs' | 'fsyncWarningMs' | 'slowRequestMs'>
  /** Whether observers may replicate from a follower, so that the leader does not see them. Default false. */
  readonly hasObserverMasters?: boolean
  /** 0 for a standalone server. */
  readonly serverId: number
  readonly log: LogSink & { admits?(code: LogCode): boolean }
  readonly tracer?: ServerTracer | undefined
  readonly replica: () => ServerReplica
  /** Returns undefined on a standalone server. */
  readonly memberships: () => Pick<MembershipStore, 'committed'> | undefined
}

const roleByState = {
  leading: 'leader',
  following: 'follower',
  observing: 'observer',
  'read-only': 'read-only',
  looking: 'looking',
} as const

/** How every engine reports that a role has ended. */
const roleEndPattern = /^stopped (?:leading|following|observing): /
/** Evidence about another member is valid for at least this long. */
const evidenceMsMin = 3_000
/** The time that members get to connect to a new leader before they count as unreachable. */
const joinMs = 1_000

export class ServerDiagnosis implements ServerObserver, TraceContext {
  readonly tracer?: ServerTracer | undefined
  readonly serverId: number
  slowRequestMs: number = Infinity
  /** On the monotonic clock. */
  readonly startedAtMs: number = monotonicMs()
  readonly events: ServerEvents = new ServerEvents()
  readonly roles: RolePeriods = new RolePeriods()
  readonly sessions: SessionRecords = new SessionRecords()
  readonly #options: ServerDiagnosisOptions
  /** The fsyncs that were long enough to matter to a slow request. */
  readonly #longFsyncs = new Recent<StallEvent>(32)
  /** Connections that are still open although their session has ended. */
  readonly #finished = new WeakSet<ClientConnection>()
  /** When each member last answered a probe in this term, while it had no known role. */
  readonly #answeredAtMsById = new Map<number, number>()
  #termStartedAtMs = 0
  #role: ObservedRole = 'unknown'
  #unlogged: EndedSession[] = []
  #slowest: SlowRequest | undefined
  #slowCount = 0
  #logTimer: NodeJS.Timeout | undefined

  constructor(options: ServerDiagnosisOptions) {
    this.#options = options
    this.serverId = options.serverId
    this.tracer = options.tracer
    if (this.tracer !== undefined) this.tracer.context = this
    this.reloaded()
    this.#setRole('looking')
  }

  get replica(): ServerReplica {
    return this.#options.replica()
  }

  /** The active configuration; undefined on a standalone server. */
  get membership(): Membership | undefined {
    return this.#options.memberships()?.committed
  }

  get memberAddresses(): string | undefined {
    if (this.membership === undefined) return undefined
    const members = [...this.membership.memberById.values()]
    const addresses = members.map(({ quorumAddresses }) => formatHostPort(quorumAddresses[0]!))
    return addresses.toSorted().join()
  }

  stageOf(request: RequestTimes): string {
    return this.#delaysOf(request).stage
  }

  /** The roles of this server and of the members that it exchanges transactions with. */
  knownRoles(): Map<number, ObservedRole> {
    const roles = new Map([[this.serverId, this.#role]])
    const { leadership } = this.events
    if (leadership === undefined) return roles
    roles.set(leadership.leaderId, 'leader')
    for (const { serverId, isFed, isObserver } of this.replica.engineStatus()?.learners ?? [])
      if (isFed && this.membership?.memberById.has(serverId) === true)
        roles.set(serverId, isObserver ? 'observer' : 'follower')
    return roles
  }

  /** Records the result of a probe, unless this server knows the member's role itself. */
  memberProbed(serverId: number, role: ObservedRole): void {
    if (this.knownRoles().has(serverId)) return
    if (role === 'unreachable') this.#answeredAtMsById.delete(serverId)
    else this.#answeredAtMsById.set(serverId, monotonicMs())
    this.#observe(serverId, role)
  }

  explain(ended: EndedSession): { readonly verdict: Verdict; readonly window: EventWindow } {
    const window = this.events.between(windowStartOf(ended), ended.atMs)
    return {
      window,
      verdict: verdictOf(ended, window, this.#options.config.tickTimeMs, this.serverId),
    }
  }

  // Events of the server.

  reloaded(): void {
    this.slowRequestMs = slowRequestMsOf(this.#options.config)
  }

  termStarted(role: Role, epoch: number, leaderId: number): void {
    if (this.membership === undefined) return this.#setRole('standalone')
    this.#termStartedAtMs = monotonicMs()
    this.#answeredAtMsById.clear()
    this.events.electionEnded({ leaderId, epoch }, monotonicMs())
    this.#setRole(roleByState[role])
    for (const ended of this.sessions.catchUp(this.replica.tree, monotonicMs())) this.#ended(ended)
    this.ticked()
  }

  termEnded(): void {
    for (const id of this.knownRoles().keys())
      if (id !== this.serverId) this.#observe(id, 'unknown')
    if (this.membership !== undefined) this.events.electionStarted(monotonicMs())
    this.#setRole('looking')
  }

  /** Call this after each replica event. Without a leader, any event may start the first election, or start or end read-only mode. */
  eventEnded(): void {
    if (this.#role !== 'looking' && this.#role !== 'read-only') return
    const { replica } = this
    this.#setRole(replica.isServing ? 'read-only' : 'looking')
    if (this.membership !== undefined && !this.events.isElecting && replica.engineStatus())
      this.events.electionStarted(monotonicMs())
  }

  ticked(): void {
    const known = this.knownRoles()
    for (const [id, role] of known) if (id !== this.serverId) this.#observe(id, role)
    if (this.#role === 'leader' && monotonicMs() - this.#termStartedAtMs >= joinMs)
      this.#observeAbsentMembers(known)
  }

  reported({ code, message }: LogLine): void {
    if (roleEndPattern.test(message))
      this.events.roleEnded({ cause: code, reason: message.replace(roleEndPattern, '') })
  }

  dialFailed(serverId: number): void {
    // A member that has just answered a probe is running, even if its peer ports cannot be reached.
    const role = this.roles.roleOf(serverId, monotonicMs())
    if (role !== 'unknown' && role !== 'unreachable') return
    if (this.membership?.memberById.has(serverId) === true)
      this.memberProbed(serverId, 'unreachable')
  }

  membershipChanged(before: Membership, after: Membership): void {
    this.events.membershipChanged(before, after, monotonicMs())
  }

  synced(durationMs: number): void {
    const isStall = durationMs >= this.#options.config.fsyncWarningMs
    if (isStall) this.events.stalled(stallOf('fsync', durationMs))
    if (4 * durationMs >= this.slowRequestMs) this.#longFsyncs.add(stallOf('fsync', durationMs))
  }

  stalled(lateMs: number): void {
    this.events.stalled(stallOf('event-loop', lateMs))
  }

  replicaStopped(): void {
    this.flush()
  }

  /** Writes the pending log events now. */
  flush(): void {
    clearTimeout(this.#logTimer)
    this.#logTimer = undefined
    const { log } = this.#options
    for (const ended of this.#unlogged.splice(0)) {
      const { verdict, window } = this.explain(ended)
      log.write(expiryLine(ended, verdict, window))
    }
    if (this.#slowest === undefined) return
    const line = slowRequestLine(this.#slowest, this.#slowCount, this.#delaysOf(this.#slowest))
    const traceId = this.tracer?.cite(log.admits?.(line.code) ?? true)
    log.write(traceId === undefined ? line : { ...line, fields: { ...line.fields, traceId } })
    this.#slowest = undefined
    this.#slowCount = 0
  }

  // Events of the replica.

  requestSlow(
    connection: Pick<ClientConnection, 'logFields'>,
    request: AnsweredRequest,
    answeredAtMs: number,
  ): void {
    const { type, receivedAtMs, submittedAtMs } = request
    if (type === OpCode.ping) return
    this.#slowCount++
    const slowest = this.#slowest
    if (slowest && answeredAtMs - receivedAtMs <= slowest.answeredAtMs - slowest.receivedAtMs)
      return
    const { logFields } = connection
    this.#slowest = { type, receivedAtMs, submittedAtMs, answeredAtMs, logFields }
    this.#flushSoon()
  }

  sessionConnected(connection: ClientConnection): void {
    this.sessions.connected(connection.sessionId)
  }

  sessionDisconnected(connection: ClientConnection, how: Disconnection): void {
    if (this.#finished.has(connection)) return
    this.sessions.disconnected(connection, how, monotonicMs())
    // A local session ends with its held connection. The term has already started, so `termStarted` has not recorded that.
    if (connection.flow.isHeld && connection.session?.isLocal === true && this.replica.isServing)
      for (const ended of this.sessions.catchUp(this.replica.tree, monotonicMs(), [
        connection.sessionId,
      ]))
        this.#ended(ended)
  }

  sessionEnding(ending: SessionEnding, connection: ClientConnection | undefined): void {
    // The reply to closeSession may be queued after earlier replies, so the connection can outlive its session.
    if (connection !== undefined && connection.outstandingCount > 1) this.#finished.add(connection)
    const ephemeralCount = this.replica.tree.znodes.ephemeralCountOf(ending.id)
    this.#ended(this.sessions.ending(ending, connection, { atMs: monotonicMs(), ephemeralCount }))
  }

  #delaysOf(request: RequestTimes): Delays {
    const pauses = this.events.stalls().filter(({ kind }) => kind === 'event-loop')
    const { elections } = this.events.between(request.receivedAtMs, request.answeredAtMs)
    const fsyncs = this.#longFsyncs.list()
    return delaysOf(request, { fsyncs, pauses, hasElection: elections.length > 0 })
  }

  /** A server that knows nothing about an expired session logs nothing. */
  #ended(ended: EndedSession): void {
    if (ended.state !== 'expired') return
    if (ended.holder === undefined && lastContactOf(ended) === undefined) return
    this.#unlogged.push(ended)
    this.#flushSoon()
  }

  /** After a stall, input is handled before the overdue tick that detects the stall. This timer fires after that tick. */
  #flushSoon(): void {
    this.#logTimer ??= setTimeout(() => this.flush(), 1)
  }

  /** A leader dials nobody, so it learns of an outage only from the absence of a member. The answer to a probe is better evidence. */
  #observeAbsentMembers(known: ReadonlyMap<number, ObservedRole>): void {
    for (const { id, isVoter } of this.membership!.memberById.values()) {
      if (known.has(id) || (!isVoter && this.#options.hasObserverMasters === true)) continue
      if (monotonicMs() - (this.#answeredAtMsById.get(id) ?? -Infinity) < evidenceMsMin) continue
      const isSyncing = this.replica.engineStatus()?.learners.some((it) => it.serverId === id)
      this.#observe(id, isSyncing === true ? 'looking' : 'unreachable')
    }
  }

  #setRole(role: ObservedRole): void {
    if (role === this.#role) return
    this.#role = role
    this.roles.observe(this.serverId, role, monotonicMs(), Infinity)
  }

  #observe(serverId: number, role: ObservedRole): void {
    const validForMs = Math.max(evidenceMsMin, this.#options.config.tickTimeMs)
    this.roles.observe(serverId, role, monotonicMs(), validForMs)
  }
}

/** A stall that ends now. */
function stallOf(kind: StallEvent['kind'], durationMs: number): StallEvent {
  const wholeMs = Math.round(durationMs)
  return { kind, startedAtMs: monotonicMs() - wholeMs, durationMs: wholeMs }
}
