/**
 * Keeps a session connected: dials servers in turn, sends pings, moves to another server on request, and dials again when the connection
 * fails. It knows nothing about the session's calls; see `session.ts`.
 *
 *     unlinked → dialing → linked ⇄ moving        dialing, linked → pausing → dialing        moving → dialing
 *
 * 1. A pause of this process is not a server failure: a timeout counts only if it had passed before the latest input was read.
 * 2. The link gives up 4/3 of the session timeout after a server was last heard from.
 * 3. A move begins only when no request is in flight, so it interrupts no call.
 * 4. The server list is empty only until the first SRV lookup succeeds. Until then, the link pauses instead of dialing.
 * 5. The phase describes the latest dial. Earlier ones may still compete for a new session; see {@link DialRace}.
 * 6. Retries of a failed login do not postpone giving up. The servers expire the session one timeout after the last retry.
 */
import type { WatcherEvent } from '@quorate/protocol/client/client-records'
import type { MoveNotice } from '@quorate/protocol/client/connect-records'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { Call } from '../calls/call.ts'
import type { Connection } from '../connection/connection.ts'
import { ReadWriteSearch } from '../connection/read-write-search.ts'
import type { ServerList } from '../connection/server-list.ts'
import { SrvRefresh, srvRetryMs } from '../connection/srv-refresh.ts'
import { describeServer, type ServerAddress, type World } from '../world.ts'
import type { ZooKeeperError } from '../zookeeper-error.ts'
import { Dial, type DialListener, type DialParts } from './dial.ts'
import { DialRace } from './dial-race.ts'
import { LossRecorder, type Refusal } from './loss-recorder.ts'
import { Move } from './move.ts'
import type { SessionLease } from './session-lease.ts'
import type { SessionLoss } from './session-loss.ts'
import type { SessionPhase } from './session-phase.ts'
import type { SessionTimes } from './session-times.ts'
import { SessionTimer } from './session-timer.ts'

/** The session, as its link sees it. */
export interface LinkOwner {
  /** Whether the session is closing, in which case the link neither begins a move nor reconnects. */
  isClosing(): boolean
  established(server: ServerAddress, connection: Connection): void
  /** An established connection has ended and left these calls unanswered. */
  disconnected(unanswered: readonly Call[], cause: unknown): void
  /** Whether the owner can report a gap in its watch events without a state change. */
  canReportGap(): boolean
  /** The link will leave the connection once its calls are answered. The owner must send no more. */
  leaving(): void
  /** A move has begun. The owner must not use the connection until `moved` or `disconnected`. */
  moving(): void
  /** Sends the credentials and the watches on the connection that a move has made. */
  restore(connection: Connection): void
  /** A move has ended on this connection, which may be the old one. @param hasGap whether persistent watches may have missed events */
  moved(server: ServerAddress, connection: Connection, hasGap: boolean): void
  /** The link tries the next server afterwards. @returns the pause before that, or undefined for the usual one */
  loginFailed(error: ZooKeeperError): number | undefined
  /** A server has accepted a connection, but neither granted nor rejected the session. */
  turnedAway(server: ServerAddress): void
  /** A server reported that the session does not exist. */
  sessionRefused(refusal: Refusal): void
  /** No server accepted the session in time. The owner must call `end` or `reset`. */
  gaveUp(): void
  /** All complete frames of a chunk of input have been handled. */
  inputHandled(): void
  notified(event: WatcherEvent, zxid: Zxid | undefined): void
  /** The connection can take more calls. */
  capacityFreed(): void
}

export class SessionLink {
  readonly #parts: DialParts
  readonly #world: World
  readonly #servers: ServerList
  readonly #times: SessionTimes
  readonly #owner: LinkOwner
  readonly #alarm: SessionTimer
  readonly #lossRecorder: LossRecorder
  readonly #listener: DialListener
  readonly #race: DialRace
  readonly #srv: SrvRefresh | undefined
  #phase: SessionPhase<Dial, Move> = { type: 'unlinked' }
  #lastCause: unknown
  /** The pause that follows the dial whose login has just failed. */
  #loginPauseMs: number | undefined
  #search: ReadWriteSearch | undefined

  constructor(parts: Omit<DialParts, 'lossRecorder'>, owner: LinkOwner) {
    const { start, world } = parts
    this.#world = world
    this.#servers = start.servers
    this.#race = new DialRace(start.servers)
    this.#times = parts.times
    this.#owner = owner
    this.#alarm = new SessionTimer(world.clock, () => {
      const firedAtMs = world.clock.nowMs()
      this.#keepAlive()
      world.clock.afterTurn(() => {
        this.#tick(firedAtMs)
        parts.times.leases.check()
      })
      // The leases come last, because their listeners may throw. They are checked twice, because the application may block in between.
      parts.times.leases.check()
    })
    this.#lossRecorder = new LossRecorder(world.clock, parts.times, this.#alarm, (server) =>
      owner.turnedAway(server),
    )
    this.#parts = { ...parts, lossRecorder: this.#lossRecorder }
    this.#listener = this.#dialListener()
    const { srvName } = parts.options
    if (srvName !== undefined)
      this.#srv = new SrvRefresh(srvName, world, start.servers, () => {
        if (this.#phase.type === 'pausing') this.dial()
      })
  }

  /** Whether the link is neither connected nor trying to connect, and can be started with {@link dial}. */
  get isIdle(): boolean {
    return this.#phase.type === 'unlinked'
  }

  get hasEnded(): boolean {
    return this.#phase.type === 'ended'
  }

  /** Whether there is an established connection, or a move from one. */
  get isConnected(): boolean {
    return this.#establishedDial !== undefined
  }

  /** The established connection, if there is one that takes calls. */
  get connection(): Connection | undefined {
    return this.#phase.type === 'linked' ? this.#phase.connection : undefined
  }

  /** The server of the established connection. */
  get server(): ServerAddress | undefined {
    return this.#establishedDial?.server
  }

  /** Why the last connection or dial failed, or why the link ended. */
  get lastCause(): unknown {
    return this.#lastCause ?? (this.hasEnded ? undefined : this.#srv?.whyNoServer())
  }

  /** Why there is no connection yet; undefined if there is one, or if the link has ended. */
  whyNoServer(): unknown {
    const phase = this.#phase
    if (phase.type === 'linked' || phase.type === 'ended') return undefined
    if (phase.type === 'moving') return new Error('the client is moving to another server')
    if (this.#lastCause !== undefined || !('dial' in phase)) return this.lastCause
    return new Error(`${describeServer(phase.dial.server)} has not accepted the session yet`)
  }

  /** Explains the loss of the session from what the link has observed. */
  loss(refused: Refusal | undefined, blockingPath?: string): SessionLoss {
    return this.#lossRecorder.loss(refused, this.lastCause, this.#servers.size, blockingPath)
  }

  /** Dials the next server, and keeps trying servers until one accepts the session or the link gives up. */
  dial(): void {
    if (isSimulated()) {
      assertInvariant(!this.hasEnded, 'an ended link does not dial')
      assertInvariant(
        this.#establishedDial?.isClosed !== false,
        'a link closes its connection before it dials',
      )
    }
    this.#srv?.poll(false)
    if (this.#servers.size === 0) return this.#pause(srvRetryMs)
    const dial = new Dial(this.#parts, this.#race.nextServer(), this.#listener)
    const untilMs = this.#world.clock.nowMs() + this.#times.dialMs(this.#servers.size)
    this.#phase = { type: 'dialing', dial, untilMs }
    this.#schedule()
  }

  /** A call with this deadline waits for a new session. */
  fitInto(deadlineMs: number): void {
    if (this.#race.fitInto(deadlineMs)) this.#schedule()
  }

  /** Moves to another server as soon as no call is in flight. Without a connection, it does nothing. */
  move(request: MoveNotice): void {
    this.#establishedDial?.requestMove(request)
    this.#moveIfRequested()
  }

  /** See `ZooKeeper.sessionLease`. */
  openLease(ended: (leftMs: number) => void, notice: number): SessionLease {
    const lease = this.#times.leases.open(ended, notice)
    if (this.#nextAtMs() < this.#alarm.atMs) this.#schedule()
    return lease
  }

  /** Ends the search for a read-write server. */
  stopSearch(): void {
    this.#search?.stop()
    this.#search = undefined
  }

  /** Drops the connection and tries another server. @param why what the server did, or failed to do */
  leave(why: string): void {
    if ('dial' in this.#phase) this.#phase.dial.leave(why)
  }

  /** Becomes idle again after giving up. */
  reset(): void {
    this.#race.end()
    this.#srv?.cancel()
    this.#phase = { type: 'unlinked' }
    this.#schedule()
  }

  /**
   * Ends the link permanently.
   * @param ended runs after the link has ended and before its connection is closed
   * @returns the calls that were left unanswered
   */
  end(cause: unknown, ended: () => void): readonly Call[] {
    const phase = this.#phase
    this.#lastCause = cause
    this.#phase = { type: 'ended' }
    this.#race.end()
    this.#srv?.cancel()
    ended()
    this.#times.leases.end()
    this.#schedule()
    if (phase.type === 'moving') phase.move.cancel()
    return 'dial' in phase ? phase.dial.close() : []
  }

  get #establishedDial(): Dial | undefined {
    const phase = this.#phase
    if (phase.type === 'linked') return phase.dial
    return phase.type === 'moving' ? phase.move.from : undefined
  }

  #dialListener(): DialListener {
    const { seen } = this.#parts.start
    const owner = this.#owner
    const isCatchingUp = (): boolean => this.connection?.isCatchingUp === true
    return {
      granted: (dial) => this.#granted(dial),
      established: (connection) => this.#established(connection),
      sessionRefused: (refusal) => owner.sessionRefused(refusal),
      loginFailed: (error) => {
        this.#lastCause = error
        this.#lossRecorder.loginFailure = error
        this.#loginPauseMs = owner.loginFailed(error)
      },
      notified: (event, zxid) => {
        if (zxid !== undefined && isCatchingUp()) seen.reached(zxid)
        else if (zxid !== undefined) seen.notified(zxid)
        owner.notified(event, zxid)
      },
      answered: (zxid) => (isCatchingUp() ? seen.reached(zxid) : seen.answered(zxid)),
      // Only a reply resets the backoff: some servers accept the session and then close the connection at the first request.
      confirmed: () => this.#servers.succeeded(),
      capacityFreed: () => {
        // A steady flow of input can delay the timer.
        this.#keepAlive()
        owner.capacityFreed()
      },
      inputHandled: () => {
        owner.inputHandled()
        this.#moveIfRequested()
      },
      closed: (cause, unanswered, dial) => this.#closed(cause, unanswered, dial),
    }
  }

  #granted(dial: Dial): void {
    const untilMs = this.#race.take(dial)
    this.#race.end()
    if (untilMs !== undefined) {
      codeProbe('client.overtaken-dial-wins')
      if (this.#phase.type === 'dialing') this.#phase.dial.close()
      this.#phase = { type: 'dialing', dial, untilMs }
    }
    // The server may have shortened the timeout, and with it the leases.
    this.#schedule()
  }

  #established(connection: Connection): void {
    if (this.#phase.type !== 'dialing') return
    const { dial } = this.#phase
    if (isSimulated()) {
      assertInvariant(dial.connection === connection, 'only the current dial is established')
      assertInvariant(this.#race.timeoutAtMs === Infinity, 'the first grant ends the race')
    }
    this.#lastCause = this.#lossRecorder.loginFailure = undefined
    this.#phase = { type: 'linked', dial, connection }
    this.#owner.established(dial.server, connection)
    this.#schedule()
    if (this.#parts.claim.isReadOnly)
      this.#search = new ReadWriteSearch(this.#world, this.#servers, (found) => {
        this.#servers.prefer(found)
        this.move({ isFinal: true })
      })
    this.#moveIfRequested()
  }

  #closed(cause: unknown, unanswered: readonly Call[], dial: Dial): void {
    this.#lastCause = cause
    if (this.#race.take(dial) !== undefined) {
      this.#lossRecorder.dialFailed()
      this.#schedule()
    } else if (this.#phase.type === 'dialing') {
      this.#lossRecorder.dialFailed()
      this.#pause(this.#loginPauseMs)
      this.#loginPauseMs = undefined
    } else if (this.#phase.type === 'linked') {
      this.#owner.disconnected(unanswered, cause)
      if (!this.#owner.isClosing()) this.#pause()
    }
  }

  #moveIfRequested(): void {
    const phase = this.#phase
    if (phase.type !== 'linked' || phase.dial.moveRequest === undefined) return
    // A closing session does not switch servers: switching suspends sending, which could delay the session's final request.
    if (this.#owner.isClosing()) return
    const { dial, connection } = phase
    // An optional move is not worth a state change. It stays pending until it is silent or final.
    if (!phase.dial.moveRequest.isFinal && !connection.ordersEvents && !this.#owner.canReportGap())
      return
    this.#owner.leaving()
    if (connection.inFlightCount > 0) return
    // The application must learn that it has left a read-only server, and its session may change too.
    if (this.#parts.claim.isReadOnly) {
      dial.close()
      this.#redial(
        new Error(`the client left ${describeServer(dial.server)} to connect to another server`),
      )
    } else if (connection.isRestored) this.#startMove(dial, connection)
  }

  #startMove(from: Dial, oldConnection: Connection): void {
    const owner = this.#owner
    if (isSimulated())
      assertInvariant(oldConnection.inFlightCount === 0, 'a move interrupts no call')
    codeProbe('client.move-begins')
    const move = new Move(this.#parts, from, oldConnection, {
      isClosing: () => owner.isClosing(),
      restore: (connection) => owner.restore(connection),
      notified: (event, zxid) => owner.notified(event, zxid),
      rescheduled: () => this.#schedule(),
      ended: (dial, connection, hasGap) => {
        if (isSimulated()) {
          assertInvariant(dial.isEstablished, 'a move ends on an open connection')
          assertInvariant(dial === from || from.isClosed, 'a move leaves one connection')
          assertInvariant(
            connection.inFlightCount + oldConnection.inFlightCount === 0,
            'no call is sent during a move',
          )
        }
        dial.listener = this.#listener
        this.#phase = { type: 'linked', dial, connection }
        owner.moved(dial.server, connection, hasGap)
        this.#schedule()
        this.#moveIfRequested()
      },
      failed: (cause) => this.#redial(cause),
    })
    this.#phase = { type: 'moving', move }
    owner.moving()
    move.start()
  }

  /** Reports that the link has closed an idle connection, and dials without a pause. */
  #redial(cause: Error): void {
    this.#lastCause = cause
    this.#owner.disconnected([], cause)
    if (!this.#owner.isClosing()) this.dial()
  }

  #pause(pauseMs: number = Math.min(this.#servers.pauseMs(), this.#times.pauseMsMax)): void {
    this.#phase = { type: 'pausing', untilMs: this.#world.clock.nowMs() + pauseMs }
    this.#schedule()
  }

  /** Sets the session's only timer. */
  #schedule(): void {
    this.#alarm.set(this.#nextAtMs(), this.#times.stallRetentionMs)
  }

  /** The time of the next connection attempt, ping, timeout or check of the leases. */
  #nextAtMs(): number {
    return Math.min(
      this.#times.nextAtMs(this.#phase),
      this.#times.leases.nextCheckAtMs,
      this.#overtakeAtMs(),
      this.#race.timeoutAtMs,
    )
  }

  #overtakeAtMs(): number {
    const phase = this.#phase
    if (phase.type !== 'dialing' || phase.dial.connection !== undefined) return Infinity
    const isNew = this.#parts.claim.resumable === undefined
    return isNew ? phase.dial.sinceMs + this.#race.headStartMs : Infinity
  }

  /** Sends a heartbeat or ping that is due. It runs before and after the input, because the application may block in between. */
  #keepAlive(): void {
    const phase = this.#phase
    if (phase.type !== 'linked') return
    const nowMs = this.#world.clock.nowMs()
    if (nowMs >= this.#times.leases.nextHeartbeatAtMs) {
      this.#times.leases.heartbeatSent(nowMs)
      phase.dial.sendHeartbeat()
    } else if (nowMs >= this.#times.pingAtMs(phase.connection)) phase.connection.sendPing()
  }

  /** @param nowMs when the timer fired. All input up to that time has been handled. */
  #tick(nowMs: number): void {
    const phase = this.#phase
    if (phase.type === 'moving') return phase.move.tick()
    if (phase.type === 'linked') this.#srv?.poll(true)
    for (const dial of this.#race.overdue(nowMs)) dial.timeOut()
    if (phase.type === 'dialing' && phase.dial.isWaitingForSecret)
      this.#phase = {
        ...phase,
        untilMs: Math.max(phase.untilMs, phase.dial.sinceMs + this.#times.timeoutMs / 3),
      }
    switch (this.#times.due(this.#phase, nowMs)) {
      case 'giveUp':
        if ('dial' in phase) phase.dial.close()
        return this.#owner.gaveUp()
      case 'dial':
        return this.dial()
      case 'dialTimeout':
        return 'dial' in phase ? phase.dial.timeOut() : undefined
      case 'silent':
        codeProbe('client.leaves-silent-server')
        return this.leave(
          `did not respond for ${this.#times.leases.isEmpty ? 'two thirds' : 'a third'} of the session timeout`,
        )
      default:
        this.#keepAlive()
        if (phase.type !== 'dialing' || nowMs < this.#overtakeAtMs()) return this.#schedule()
        if (isSimulated())
          assertInvariant(
            this.#parts.claim.resumable === undefined,
            'only dials for a new session overlap',
          )
        this.#race.add(phase.dial, phase.untilMs)
        this.dial()
    }
  }
}
