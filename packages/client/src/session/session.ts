/**
 * The life cycle of one session as its callers see it: accepts calls, reports state changes, and ends by closing or expiring.
 * {@link SessionLink} keeps it connected. It does no I/O of its own; see `world.ts`.
 *
 * 1. Every call is settled: by its reply, by its own deadline, or when the session ends. Without a session, calls wait at most 4/3 of
 *    the timeout for one.
 * 2. An established connection carries, in this order: new credentials, the watches, the outcome query for writes that the previous
 *    connection left unanswered, the calls that are sent again, and the calls that waited; see {@link CallQueue}.
 * 3. The session counts as expired when the link gives up, even if no server has said so. A leader has expired it or soon will, and the
 *    application must not continue as if it held its locks (ZOOKEEPER-4508).
 * 4. A move to another server changes the state only if the application cannot otherwise learn that it may have missed events.
 */
import type { MoveNotice } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { AuthSource, Credential } from '../auth/credential.ts'
import { Credentials } from '../auth/credentials.ts'
import { Call, type CallOptions, type Operation } from '../calls/call.ts'
import { CallBudget } from '../calls/call-budget.ts'
import { CallQueue, isRead } from '../calls/call-queue.ts'
import { Deadlines } from '../calls/deadlines.ts'
import { CallerStacks } from '../calls/error-stack.ts'
import { exists, headerOnly, type NodePath } from '../calls/operations.ts'
import { PendingBound } from '../calls/pending-bound.ts'
import type { Connection } from '../connection/connection.ts'
import type { ServerList } from '../connection/server-list.ts'
import { describeServer, type ServerAddress, type World } from '../world.ts'
import type { ZooKeeperError, ZooKeeperErrorCode } from '../zookeeper-error.ts'
import type { Refusal } from './loss-recorder.ts'
import type { SeenZxids } from './seen-zxids.ts'
import { SessionClaim } from './session-claim.ts'
import { type SessionLease, SessionLeases } from './session-lease.ts'
import { type LinkOwner, SessionLink } from './session-link.ts'
import type {
  Successor,
  SessionListener,
  SessionOptions,
  SessionStart,
  WatchSource,
} from './session-options.ts'
import type { SessionIdentity, SessionState, StateChange } from './session-state.ts'
import { SessionTimes } from './session-times.ts'
import { SessionTrace } from './session-trace.ts'

const nextStatesByState: Readonly<Record<SessionState, readonly SessionState[]>> = {
  idle: ['connecting', 'expired', 'closed'],
  connecting: ['connected', 'idle', 'expired', 'closed'],
  connected: ['disconnected', 'expired', 'closed'],
  disconnected: ['connected', 'idle', 'expired', 'closed'],
  expired: [],
  closed: [],
}

export class Session implements Successor {
  readonly leases: SessionLeases
  readonly #world: World
  readonly #watches: WatchSource
  readonly #listener: SessionListener
  readonly #servers: ServerList
  readonly #credentials: Credentials
  readonly #isRenewal: boolean
  readonly #times: SessionTimes
  readonly #pending: PendingBound
  readonly #deadlines: Deadlines
  readonly #stacks: CallerStacks
  readonly #calls: CallQueue
  readonly #link: SessionLink
  #state: SessionState = 'idle'
  readonly #claim: SessionClaim
  readonly #trace: SessionTrace
  /** How many logins have failed since the last successful connection. */
  #refusalCount = 0
  readonly #seen: SeenZxids
  #closing: Promise<void> | undefined
  /** Ends the wait for the final request of a closing session. */
  #stopWaiting = (): void => {}

  constructor(
    options: SessionOptions,
    start: SessionStart,
    world: World,
    watches: WatchSource,
    listener: SessionListener,
  ) {
    this.#pending = new PendingBound(
      options,
      start.openCalls,
      () => (this.#link.connection?.inFlightCount ?? 0) + this.#calls.size,
    )
    this.#world = world
    this.#deadlines = new Deadlines(world.clock)
    this.#stacks = new CallerStacks(world.clock)
    this.#watches = watches
    this.#listener = listener
    this.#servers = start.servers
    this.#isRenewal = start.isRenewal
    this.#credentials = new Credentials(
      {
        clock: world.clock,
        loadMs: options.timeoutMs / 3,
        deadlines: this.#deadlines,
        bytesMax: options.requestBytesMax,
        pending: this.#pending.calls,
        whyLate: this.whyNoServer,
      },
      start.credentials,
    )
    this.#seen = start.seen
    this.#claim = new SessionClaim(options)
    this.#trace = new SessionTrace(world.tracer, this.#claim)
    this.leases = new SessionLeases(world.clock)
    this.#times = new SessionTimes(options.timeoutMs, this.leases)
    this.#link = new SessionLink(
      {
        options,
        start,
        world,
        watches,
        claim: this.#claim,
        credentials: this.#credentials,
        times: this.#times,
        trace: this.#trace,
      },
      this.#linkOwner(),
    )
    this.#calls = new CallQueue({
      isTakenOver: options.identity !== undefined,
      serverCount: () => this.#servers.size,
      decreased: () => this.#pending.decreased(),
      switchServer: () => this.#link.leave('no longer knows the outcome of earlier writes'),
    })
  }

  get state(): SessionState {
    return this.#state
  }

  get identity(): SessionIdentity | undefined {
    return this.#claim.identity
  }

  /** See {@link SessionTimes.timeoutMs}. */
  get timeoutMs(): number {
    return this.#times.timeoutMs
  }

  get isReadOnly(): boolean {
    return this.#claim.isReadOnly
  }

  get seen(): SeenZxids {
    return this.#seen
  }

  /** See {@link SessionTimes.confirmedAtMs}. */
  get confirmedAtMs(): number {
    return this.#times.confirmedAtMs
  }

  /** See `ZooKeeper.sessionLease`. */
  openLease(ended: (leftMs: number) => void, notice: number): SessionLease {
    return this.#link.openLease(ended, notice)
  }

  /** The server of the present connection. */
  get server(): ServerAddress | undefined {
    return this.#link.server
  }

  /** The credentials accepted so far. A renewed session inherits them. */
  get credentials(): readonly Credential[] {
    return this.#credentials.accepted
  }

  /** Starts to connect, if that was not done yet. */
  open(): void {
    if (!this.#link.isIdle) return
    this.#times.lastHeardAtMs = this.#world.clock.nowMs()
    this.#enter('connecting')
    this.#link.dial()
  }

  /** @param settled called as the call is settled, with its error if it has failed */
  submit<T>(
    operation: Operation<T>,
    options: CallOptions = {},
    settled?: (error?: ZooKeeperError) => void,
  ): Promise<T> {
    const answered = new Promise<T>((resolve, reject) => {
      const resolved = resolve as (value: unknown) => void
      const call = new Call(operation, resolved, reject, this.#pending.calls)
      if (settled !== undefined) call.onSettled(settled)
      this.#trace.called(call, this.server)
      call.limit(this.#deadlines, options, this.whyNoServer)
      if (!call.isSettled) this.#accept(call)
      this.#connectWithin(options)
    })
    return this.#stacks.of(answered)
  }

  /** Whether the connected server lacks this `Capability`. False while there is no connection. */
  lacks(capability: number): boolean {
    return this.#link.connection?.lacks(capability) === true
  }

  /** Why there is no connection, or undefined if there is one. All calls share this one function. */
  readonly whyNoServer = (): unknown => this.#link.whyNoServer()

  /** Moves to another server once no call is in flight. New calls wait meanwhile, and no call is interrupted. */
  move(request: MoveNotice): void {
    this.#link.move(request)
  }

  /** Sends a credential on this and every later connection. */
  authenticate(scheme: string, auth: AuthSource, options: CallOptions = {}): Promise<void> {
    const claimed = this.#credentials.claim({ scheme, auth }, options, (credential) => {
      if (this.#refuseWhenOver(credential.call)) return
      const { connection } = this.#link
      if (connection !== undefined) connection.sendAuth(credential)
      else this.open()
      this.#connectWithin(options)
    })
    return this.#stacks.of(claimed)
  }

  /**
   * Ends the session on the server if one is connected; otherwise the session expires after its timeout. The deadline or signal, of this or
   * a later call to `close`, drops the connection without waiting for the reply.
   */
  close(options: CallOptions = {}, cause?: unknown): Promise<void> {
    return this.#finish(headerOnly('closeSession', OpCode.closeSession), options, cause)
  }

  /** Closes the connection but leaves the session alive for another client. Pending replies arrive first, and nothing is sent later. */
  async handOver(options: CallOptions = {}): Promise<SessionIdentity | undefined> {
    await this.#finish(exists(rootPath, false), options)
    return this.#claim.resumable
  }

  /** Closes the connection at once, without a word to the server. */
  drop(): void {
    this.#closing ??= Promise.resolve()
    if (!this.#link.hasEnded) this.#end('closed', 'Closed')
  }

  /** Gives the session up, to be rid of a node. Closing it would leave the holders of its other locks no time to stop. */
  abandon(blockingPath: string): void {
    if (this.#closing !== undefined || this.#link.hasEnded) return
    this.#link.leave(`refused to delete ${blockingPath}`)
    this.#end('expired', 'SessionExpired', this.#link.loss(undefined, blockingPath))
  }

  /** @param last the final request, unless the session is already closing. The limits of every caller apply to it. */
  async #finish(last: Operation<unknown>, options: CallOptions, cause?: unknown): Promise<void> {
    this.#closing ??= this.#leave(last, cause)
    const budget = new CallBudget(this.#world.clock, options)
    await budget.join(this.#closing, { op: last.name, path: '/' }).catch(this.#stopWaiting)
    await this.#closing
  }

  /** The session ends when its final request is answered or lost. */
  async #leave(last: Operation<unknown>, cause?: unknown): Promise<void> {
    if (this.#link.isConnected) {
      await new Promise<void>((resolve) => {
        this.#stopWaiting = () => resolve()
        this.#calls.hold(false)
        this.#calls.submit(new Call(last, this.#stopWaiting, this.#stopWaiting))
      })
    }
    if (!this.#link.hasEnded) this.#end('closed', 'Closed', cause)
  }

  #accept(call: Call): void {
    if (this.#refuseWhenOver(call)) return
    if (this.#pending.isReached) {
      call.fail('Overloaded')
      return
    }
    this.#calls.submit(call)
    if (this.#calls.size > 0) this.open()
  }

  #connectWithin({ deadlineMs }: CallOptions): void {
    if (this.#state === 'connecting' && deadlineMs !== undefined) this.#link.fitInto(deadlineMs)
  }

  /** Resends the pending reads of a lost session. */
  inherit(reads: readonly Call[]): void {
    for (const call of reads) this.#calls.submit(call)
  }

  /** Resolves when the pending calls are at or below half of both limits. */
  drained(): Promise<void> {
    return this.#pending.drained()
  }

  #refuseWhenOver(call: Call): boolean {
    if (this.#state === 'expired') call.fail('SessionExpired', this.#link.lastCause)
    else if (this.#closing !== undefined)
      call.fail('Closed', this.#link.hasEnded ? this.#link.lastCause : undefined)
    return call.isSettled
  }

  #linkOwner(): LinkOwner {
    return {
      isClosing: () => this.#closing !== undefined,
      established: (server, connection) => this.#established(server, connection),
      disconnected: (unanswered, cause) => this.#disconnected(unanswered, cause),
      canReportGap: () => this.#listener.canReportGap(),
      leaving: () => this.#calls.hold(true),
      moving: () => this.#calls.suspend(),
      restore: (connection) => this.#restore(connection),
      moved: (server, connection, hasGap) => this.#moved(server, connection, hasGap),
      loginFailed: (error) => this.#loginFailed(error),
      turnedAway: (server) => this.#listener.turnedAway(server),
      sessionRefused: (refusal) => this.#expire(refusal),
      gaveUp: () => this.#giveUp(),
      inputHandled: () => this.#pending.decreased(),
      notified: (event, zxid) => this.#listener.notified(event, zxid),
      capacityFreed: () => this.#calls.sendNext(),
    }
  }

  #established(server: ServerAddress, connection: Connection): void {
    this.#refusalCount = 0
    this.#enter('connected', { server })
    this.#restore(connection)
    this.#calls.attach(connection)
  }

  #restore(connection: Connection): void {
    this.#credentials.sendAll(connection)
    for (const request of this.#watches.setWatches(this.#seen.complete))
      connection.sendWatches(request)
  }

  #moved(server: ServerAddress, connection: Connection, hasGap: boolean): void {
    if (hasGap && this.#listener.canReportGap()) this.#listener.reportGap()
    else if (hasGap) {
      const cause = new Error(
        `the client moved to ${describeServer(server)}, and its persistent watches may have missed changes`,
      )
      this.#enter('disconnected', { cause })
      this.#enter('connected', { server })
    }
    // Only those that were added during the move are sent.
    this.#credentials.sendAll(connection)
    this.#calls.attach(connection)
  }

  #disconnected(unanswered: readonly Call[], cause: unknown): void {
    if (this.#closing !== undefined) {
      for (const call of unanswered) call.fail('ConnectionLoss', cause)
      this.#calls.failAll('ConnectionLoss', cause)
      return
    }
    this.#calls.detach(unanswered, cause)
    this.#enter('disconnected', { cause })
  }

  /**
   * Another server, or the same one later, may accept the credentials, so an existing session keeps trying. Calls that wait for a
   * renewed session fail once every server has refused. Calls that wait for the first session fail at the first refusal.
   * @returns the pause before the next dial, or undefined for the usual one
   */
  #loginFailed(error: ZooKeeperError): number | undefined {
    const isOpening = this.#state === 'connecting'
    const isFirst = isOpening && !this.#isRenewal
    // Each server gets one attempt before the pauses begin.
    const pauseCount = ++this.#refusalCount - this.#servers.size + 1
    if (!isFirst) this.#listener.loginFailed(error)
    if (isOpening && (error.code === 'AuthFailed' || !isFirst)) {
      this.#claim.startOver()
      if (isFirst || pauseCount > 0) this.#failWaiting(error.code)
    }
    if (isFirst || pauseCount <= 0) return undefined
    const pauseMs = this.#times.loginPauseMs(pauseCount, !isOpening)
    return pauseMs * (1 - this.#world.random.next() / 4)
  }

  #giveUp(): void {
    // A new session whose login never completed has nothing to lose.
    if (this.#state === 'connecting') this.#claim.startOver()
    if (this.#claim.resumable !== undefined) {
      codeProbe('client.expires-by-own-clock')
      this.#expire()
      return
    }
    // There was no session, so nothing is lost, and the next call tries again.
    this.#claim.forget()
    this.#link.reset()
    this.#enter('idle', { cause: this.#link.lastCause })
    this.#failWaiting('ConnectionLoss')
  }

  #expire(refused?: Refusal): void {
    this.#end('expired', 'SessionExpired', this.#link.loss(refused))
  }

  #end(state: 'expired' | 'closed', code: ZooKeeperErrorCode, cause?: unknown): void {
    const { identity } = this
    const writes = state === 'expired' ? this.#calls.takeUnresolved() : []
    const unanswered = this.#link.end(cause, () => this.#enter(state, { cause }))
    const successor = state === 'expired' ? this.#listener.successor() : undefined
    successor?.inherit([...unanswered.filter(isRead), ...this.#calls.takeReads()])
    for (const call of unanswered)
      if (successor === undefined || !isRead(call)) call.fail(code, cause)
    this.#failWaiting(code)
    if (isSimulated()) assertInvariant(this.#calls.size === 0, 'an ended session keeps no call')
    this.#pending.end()
    if (identity !== undefined && writes.length > 0)
      this.#listener.leftWrites({ identity, writes, timeoutMs: this.#times.timeoutMs, loss: cause })
  }

  #failWaiting(code: ZooKeeperErrorCode): void {
    this.#calls.failAll(code, this.#link.lastCause)
    this.#credentials.fail(code, this.#link.lastCause)
    this.#pending.decreased()
  }

  #enter(state: SessionState, change: Omit<StateChange, 'state'> = {}): void {
    if (isSimulated()) {
      const isNext = nextStatesByState[this.#state].includes(state)
      assertInvariant(isNext, 'a session follows its life cycle', this.#state, state)
      assertInvariant(this.#link.isIdle || state !== 'idle', 'an idle session does not dial')
    }
    this.#state = state
    this.#link.stopSearch()
    this.#listener.stateChanged({ state, ...change })
  }
}

const rootPath: NodePath = { server: '/', client: '/' }
