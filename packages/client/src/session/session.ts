/**
 * The life of one session: finds a server, keeps the session alive on it, moves to another server when the link breaks,
 * and says when the session is lost. It does no I/O of its own; see `world.ts`.
 *
 * 1. Every call is settled: by its answer, by its own deadline, or when the session ends. Without a session the calls
 *    wait at most 4/3 of the timeout for one.
 * 2. On a new connection go, in this order: the connect request, the SASL exchange, the credentials, the watches, the
 *    question about the writes that the last connection left unanswered, the calls that it left and are to be sent
 *    again, and the calls that waited; see {@link CallQueue}.
 * 3. A stall of this process is not the death of a server: whatever input is there is handled before the clock is judged.
 * 4. The session counts as expired 4/3 of its timeout after a server was last heard, though no server may have said so:
 *    by then a leader has expired it, and its owner must not go on as if it held locks (ZOOKEEPER-4508).
 */
import { OpCode } from '@quorate/protocol'
import { Call, type CallOptions, type Operation } from '../calls/call.ts'
import { CallQueue, isRead } from '../calls/call-queue.ts'
import { readConnectResponse, readsLinearizably } from '../connection/connect-exchange.ts'
import {
  Connection,
  type Credential,
  type ServerAbilities,
  type XidSequence,
} from '../connection/connection.ts'
import { Credentials } from '../auth/credentials.ts'
import { Deadlines } from '../calls/deadlines.ts'
import { CallerStacks } from '../calls/error-stack.ts'
import { FrameDecoder } from '../connection/frame-decoder.ts'
import { LossWitness, type Refusal } from './loss-witness.ts'
import { PendingBound } from '../calls/pending-bound.ts'
import { authenticate } from '../auth/sasl.ts'
import { exists, headerOnly, type NodePath } from '../calls/operations.ts'
import { ReadWriteSearch } from '../connection/read-write-search.ts'
import type { SeenZxids } from './seen-zxids.ts'
import type { ServerList } from '../connection/server-list.ts'
import { SessionClaim } from './session-claim.ts'
import type {
  Heir,
  SessionListener,
  SessionOptions,
  SessionStart,
  WatchSource,
} from './session-parts.ts'
import type { SessionPhase } from './session-phase.ts'
import type { SessionIdentity, SessionState, StateChange } from './session-state.ts'
import { SessionTimes } from './session-times.ts'
import { SessionTrace } from './session-trace.ts'
import { WatchfulAlarm } from './watchful-alarm.ts'
import { describeServer, type Link, type ServerAddress, type World } from '../world.ts'
import type { ZooKeeperError, ZooKeeperErrorCode } from '../zookeeper-error.ts'

export class Session implements Heir {
  readonly #options: SessionOptions
  readonly #world: World
  readonly #watches: WatchSource
  readonly #listener: SessionListener
  readonly #servers: ServerList
  readonly #xids: XidSequence
  readonly #credentials: Credentials
  readonly #followsAnother: boolean
  readonly #times: SessionTimes
  readonly #alarm: WatchfulAlarm
  readonly #pending: PendingBound
  readonly #deadlines: Deadlines
  readonly #stacks: CallerStacks
  readonly #calls: CallQueue
  #phase: SessionPhase = { type: 'unlinked' }
  #state: SessionState = 'idle'
  readonly #claim: SessionClaim
  readonly #trace: SessionTrace
  #isMoving = false
  /** Servers that have refused the client since one took it. */
  #refusalCount = 0
  #search: ReadWriteSearch | undefined
  readonly #witness: LossWitness
  readonly #seen: SeenZxids
  #lastCause: unknown
  #closing: Promise<void> | undefined
  /** What the server is told last. */
  #last: Call | undefined

  constructor(
    options: SessionOptions,
    start: SessionStart,
    world: World,
    watches: WatchSource,
    listener: SessionListener,
  ) {
    this.#options = options
    this.#pending = new PendingBound(options, start.openCalls, () => {
      const linked = this.#phase.type === 'linked' ? this.#phase.connection.inFlightCount : 0
      return linked + this.#calls.size
    })
    this.#world = world
    this.#deadlines = new Deadlines(world.clock)
    this.#stacks = new CallerStacks(world.clock)
    this.#alarm = new WatchfulAlarm(world.clock, () => this.#tick())
    this.#watches = watches
    this.#listener = listener
    this.#servers = start.servers
    this.#xids = start.xids
    this.#followsAnother = start.followsAnother
    this.#credentials = new Credentials(
      {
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
    this.#times = new SessionTimes(options.timeoutMs)
    this.#witness = new LossWitness(world.clock, this.#times, this.#alarm)
    this.#calls = new CallQueue({
      platform: world.platform,
      isTakenOver: options.identity !== undefined,
      serverCount: () => this.#servers.size,
      lessened: () => this.#pending.lessened(),
      moveOn: () => this.#leaveLink('no longer knows the outcome of earlier writes'),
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

  /** The server of the present connection. */
  get server(): ServerAddress | undefined {
    return this.#phase.type === 'linked' ? this.#phase.server : undefined
  }

  /** The identities that were claimed so far, for the session after this one. */
  get credentials(): readonly Credential[] {
    return this.#credentials.accepted
  }

  /** Starts to connect, if that was not done yet. */
  open(): void {
    if (this.#phase.type !== 'unlinked') return
    this.#times.lastHeardAtMs = this.#world.clock.nowMs()
    this.#enter('connecting')
    this.#dial()
  }

  submit<T>(operation: Operation<T>, options: CallOptions = {}): Promise<T> {
    const answered = new Promise<T>((resolve, reject) => {
      const resolved = resolve as (value: unknown) => void
      const call = new Call(operation, resolved, reject, this.#pending.calls)
      this.#trace.called(call, this.server)
      call.limit(this.#deadlines, options, this.whyNoServer)
      if (!call.isSettled) this.#accept(call)
    })
    return this.#stacks.of(answered)
  }

  /** Why there is no connection; undefined when there is one. One function for all calls that may ask. */
  readonly whyNoServer = (): unknown => {
    const phase = this.#phase
    if (phase.type === 'linked' || phase.type === 'ended') return undefined
    if (this.#lastCause !== undefined || !('server' in phase)) return this.#lastCause
    return new Error(`${describeServer(phase.server)} has not accepted the session yet`)
  }

  /** Leaves this server for the next one once no answer is due; what is called meanwhile waits. No call is cut off. */
  move(): void {
    // Who closes stays: what is held back could be the end of the session.
    if (this.#phase.type !== 'linked' || this.#closing !== undefined) return
    this.#isMoving = true
    this.#calls.hold(true)
    this.#moveWhenIdle()
  }

  /** Claims an identity on this and every later connection. */
  authenticate(scheme: string, auth: Uint8Array | null, options: CallOptions = {}): Promise<void> {
    const claimed = this.#credentials.claim({ scheme, auth }, options, (credential) => {
      if (this.#refuseWhenOver(credential.call)) return
      if (this.#phase.type === 'linked') this.#phase.connection.sendAuth(credential)
      else this.open()
    })
    return this.#stacks.of(claimed)
  }

  /**
   * Ends the session on the server if one is connected; otherwise the server ends it after its timeout. At the deadline
   * or the signal the connection is left without the server's answer, also at those of a later call.
   */
  close(options: CallOptions = {}, cause?: unknown): Promise<void> {
    this.#hasten(options)
    this.#closing ??= this.#leave(headerOnly('closeSession', OpCode.closeSession), options, cause)
    return this.#closing
  }

  /** Ends here and lives on, for another client to take: answers that are due come first, and nothing is sent later. */
  async handOver(options: CallOptions = {}): Promise<SessionIdentity | undefined> {
    this.#closing ??= this.#leave(exists(rootPath, false), options)
    await this.#closing
    return this.#claim.lasting
  }

  /** Bounds an end that is under way by the limits of one more who wants it. */
  #hasten(options: CallOptions): void {
    const last = this.#last
    if (last === undefined || last.isSettled) return
    const limit = new Call(
      last.operation,
      () => {},
      (error) => last.failWith(error),
    )
    limit.limit(this.#deadlines, options)
    if (!last.isSettled) last.onSettled(() => limit.succeed(undefined))
  }

  /** @param last the request whose answer, or loss, is the end */
  async #leave(last: Operation<unknown>, options: CallOptions, cause?: unknown): Promise<void> {
    if (this.#phase.type === 'linked') {
      await new Promise<void>((resolve) => {
        const call = new Call(
          last,
          () => resolve(),
          () => resolve(),
        )
        call.limit(this.#deadlines, options)
        this.#last = call
        this.#calls.hold(false)
        if (!call.isSettled) this.#calls.submit(call)
      })
    }
    if (this.#phase.type !== 'ended') this.#end('closed', 'Closed', cause)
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

  /** Asks again what a lost session was reading. */
  inherit(reads: readonly Call[]): void {
    for (const call of reads) this.#calls.submit(call)
  }

  /** Resolves when no more than half is pending of what may be. */
  drained(): Promise<void> {
    return this.#pending.drained()
  }

  #refuseWhenOver(call: Call): boolean {
    if (this.#state === 'expired') call.fail('SessionExpired', this.#lastCause)
    else if (this.#closing !== undefined)
      call.fail('Closed', this.#phase.type === 'ended' ? this.#lastCause : undefined)
    return call.isSettled
  }

  #dial(): void {
    const server = this.#servers.next()
    this.#trace.connectionChanged('dialing', server)
    const decoder = new FrameDecoder(this.#options.replyBytesMax)
    let isOpen = false
    const link = this.#world.transport.dial(server, {
      opened: () => {
        isOpen = true
        try {
          link.send(this.#claim.connectFrame(this.#seen.last, this.#world.platform))
        } catch (error) {
          this.#abandonLink(link, error)
        }
      },
      received: (bytes) => this.#received(link, decoder, bytes),
      closed: (cause) => {
        const isTurnedAway = isOpen && this.#phase.type === 'dialing'
        this.#linkClosed(isTurnedAway ? this.#witness.turnedAway(server, cause) : cause)
      },
    })
    const sinceMs = this.#world.clock.nowMs()
    const untilMs = sinceMs + this.#times.dialMs(this.#servers.size)
    this.#phase = { type: 'dialing', link, server, sinceMs, untilMs }
    this.#schedule()
  }

  #received(link: Link, decoder: FrameDecoder, bytes: Uint8Array): void {
    if (this.#phase.type === 'linked') {
      this.#times.lastHeardAtMs = this.#world.clock.nowMs()
      this.#phase.connection.heard()
    }
    try {
      decoder.push(bytes, {
        frame: (frameBytes, start, end) => {
          const phase = this.#phase
          if (phase.type === 'dialing') this.#welcome(frameBytes, start, end)
          else if (phase.type === 'linked' || phase.type === 'authenticating')
            phase.connection.frame(frameBytes, start, end)
        },
        oversized: (frameBytes, start, end) => {
          if (this.#phase.type === 'linked')
            this.#phase.connection.oversized(frameBytes, start, end)
        },
      })
      this.#pending.lessened()
    } catch (error) {
      this.#abandonLink(link, error)
    }
    if (this.#isMoving) this.#moveWhenIdle()
  }

  /** Whatever is thrown while a link is handled ends the link, and never the process. */
  #abandonLink(link: Link, error: unknown): void {
    if (this.#phase.type === 'ended') return
    link.close()
    this.#linkClosed(error)
  }

  #moveWhenIdle(): void {
    const phase = this.#phase
    if (phase.type !== 'linked' || this.#closing !== undefined) return
    if (phase.connection.inFlightCount > 0) return
    phase.link.close()
    const cause = new Error(
      `the client left ${describeServer(phase.server)} to connect to another server`,
    )
    this.#calls.detach(phase.connection.abandon(), cause)
    this.#enter('disconnected', { cause })
    this.#dial()
  }

  #welcome(bytes: Uint8Array, start: number, end: number): void {
    if (this.#phase.type !== 'dialing') return
    const response = readConnectResponse(bytes, start, end)
    if (response.timeOut <= 0) {
      // A server that is cut off from the ensemble does not know of the sessions that have begun since.
      if (this.#claim.lasting === undefined || response.readOnly) {
        throw this.#witness.turnedAway(this.#phase.server)
      }
      this.#phase.link.close()
      this.#expire({ server: this.#phase.server, refusal: response.refusal })
      return
    }
    const { link, server, sinceMs } = this.#phase
    this.#claim.granted(response)
    this.#witness.held()
    this.#times.timeoutMs = response.timeOut
    this.#times.lastHeardAtMs = this.#world.clock.nowMs()
    this.#confirmed(sinceMs)
    const { outcomes } = response
    const connection = this.#connect(link, {
      readsLinearizably: readsLinearizably(response),
      outcomes,
      isQuorate: response.capabilities !== undefined,
    })
    const { sasl } = this.#options
    if (sasl === undefined) {
      this.#established(link, server, connection)
      return
    }
    this.#phase = { ...this.#phase, type: 'authenticating', connection }
    authenticate(connection, sasl, {
      authenticated: () => this.#established(link, server, connection),
      refused: (error) => this.#refused(link, error),
    })
  }

  #established(link: Link, server: ServerAddress, connection: Connection): void {
    this.#lastCause = undefined
    this.#refusalCount = 0
    this.#phase = { type: 'linked', link, server, connection }
    this.#trace.connectionChanged('connected', server)
    this.#enter('connected', { server })
    this.#catchUp(connection)
    this.#schedule()
    if (this.isReadOnly)
      this.#search = new ReadWriteSearch(this.#world, this.#servers, (found) => {
        this.#servers.prefer(found)
        this.move()
      })
  }

  /**
   * Other servers, or the same one later, may be of another mind. Without a session to lose nobody waits for longer than until all have
   * refused the client, and for the first session not even that.
   */
  #refused(link: Link, error: ZooKeeperError): void {
    link.close()
    this.#lastCause = error
    if (error.code === 'AuthFailed' && this.#state === 'connecting') {
      this.#claim.startOver()
      const isLastWord = !this.#followsAnother || ++this.#refusalCount >= this.#servers.size
      if (isLastWord) this.#failWaiting('AuthFailed')
    }
    this.#linkClosed(error)
  }

  #connect(link: Link, abilities: ServerAbilities): Connection {
    const options = { ...this.#options, ...abilities, watches: this.#watches }
    const seen = this.#seen
    const connection = new Connection(link, this.#world, this.#xids, options, {
      notified: (event, zxid) => {
        if (zxid !== undefined && connection.isCatchingUp) seen.reached(zxid)
        else if (zxid !== undefined) seen.notified(zxid)
        this.#listener.notified(event, zxid)
      },
      answered: (zxid) => (connection.isCatchingUp ? seen.reached(zxid) : seen.answered(zxid)),
      confirmed: (sentAtMs) => {
        this.#confirmed(sentAtMs)
        // Some take the session and close the connection for what comes next: those are to be dialled at intervals.
        if (this.#phase.type === 'linked') this.#servers.succeeded()
      },
      roomMade: () => this.#calls.sendNext(),
      refused: (credential) => this.#credentials.drop(credential),
      broke: (cause) => this.#abandonLink(link, cause),
    })
    return connection
  }

  /** Read-only servers before 3.7 take the sessions of the ensemble, and go on with those that it has ended long since. */
  #confirmed(sentAtMs: number): void {
    if (!this.isReadOnly) this.#times.confirmedAtMs = sentAtMs
  }

  #catchUp(connection: Connection): void {
    this.#credentials.sendAll(connection)
    for (const request of this.#watches.setWatches(this.#seen.complete))
      connection.sendWatches(request)
    this.#calls.attach(connection)
  }

  /** Leaves a server for another one. @param why what it did, or did not do */
  #leaveLink(why: string): void {
    if (!('link' in this.#phase)) return
    const { link, server } = this.#phase
    link.close()
    this.#linkClosed(new Error(`${describeServer(server)} ${why}`))
  }

  #linkClosed(cause: unknown): void {
    this.#lastCause = cause
    const phase = this.#phase
    if ('server' in phase) this.#trace.connectionChanged('lost', phase.server, cause)
    if (phase.type === 'authenticating') phase.connection.abandon()
    if (phase.type === 'dialing' || phase.type === 'authenticating') {
      this.#witness.dialFailed()
      this.#pause()
      return
    }
    if (phase.type !== 'linked') return

    const unanswered = phase.connection.abandon()
    if (this.#closing !== undefined) {
      for (const call of unanswered) call.fail('ConnectionLoss', cause)
      this.#calls.failAll('ConnectionLoss', cause)
      return
    }
    this.#calls.detach(unanswered, cause)
    this.#enter('disconnected', { cause })
    this.#pause()
  }

  #pause(): void {
    this.#phase = {
      type: 'pausing',
      untilMs: this.#world.clock.nowMs() + this.#servers.pauseMs(),
    }
    this.#schedule()
  }

  /** Sets the one alarm of the session to the next moment at which something may have to be done. */
  #schedule(): void {
    this.#alarm.set(this.#times.nextAtMs(this.#phase), this.#times.stallsMatterMs)
  }

  #tick(): void {
    const phase = this.#phase
    switch (this.#times.due(phase, this.#world.clock.nowMs())) {
      case 'giveUp':
        if ('link' in phase) phase.link.close()
        return this.#giveUp()
      case 'dial':
        return this.#dial()
      case 'dialOver':
        return this.#leaveLink('did not accept the session in time')
      case 'silent':
        return this.#leaveLink('did not respond for two thirds of the session timeout')
      case 'ping':
        if (phase.type === 'linked') phase.connection.sendPing()
        return this.#schedule()
      default:
        this.#schedule()
    }
  }

  #giveUp(): void {
    if (this.#claim.lasting !== undefined) {
      this.#expire()
      return
    }
    // There never was a session, so nothing is lost: the next call tries again. Servers that are behind what an earlier
    // session saw would be refused for ever, such as those whose data was wiped: from now on they will do.
    this.#claim.forget()
    this.#seen.forget()
    this.#phase = { type: 'unlinked' }
    this.#schedule()
    this.#enter('idle', { cause: this.#lastCause })
    this.#failWaiting('ConnectionLoss')
  }

  #expire(refused?: Refusal): void {
    const loss = this.#witness.loss(refused, this.#lastCause, this.#servers.size)
    this.#end('expired', 'SessionExpired', loss)
  }

  #end(state: 'expired' | 'closed', code: ZooKeeperErrorCode, cause?: unknown): void {
    const phase = this.#phase
    const { identity } = this
    const writes = state === 'expired' ? this.#calls.takeUnresolved() : []
    this.#lastCause = cause
    this.#phase = { type: 'ended' }
    this.#schedule()
    this.#enter(state, { cause })
    if ('link' in phase) phase.link.close()
    const unanswered = phase.type === 'linked' ? phase.connection.abandon() : []
    const heir = state === 'expired' ? this.#listener.heir() : undefined
    heir?.inherit([...unanswered.filter(isRead), ...this.#calls.takeReads()])
    for (const call of unanswered) if (heir === undefined || !isRead(call)) call.fail(code, cause)
    this.#failWaiting(code)
    this.#pending.end()
    if (identity !== undefined && writes.length > 0)
      this.#listener.leftWrites({ identity, writes, timeoutMs: this.#times.timeoutMs, loss: cause })
  }

  #failWaiting(code: ZooKeeperErrorCode): void {
    this.#calls.failAll(code, this.#lastCause)
    this.#credentials.fail(code, this.#lastCause)
    this.#pending.lessened()
  }

  #enter(state: SessionState, change: Omit<StateChange, 'state'> = {}): void {
    this.#state = state
    this.#isMoving = false
    this.#search?.stop()
    this.#search = undefined
    this.#listener.stateChanged({ state, ...change })
  }
}

const rootPath: NodePath = { server: '/', client: '/' }
