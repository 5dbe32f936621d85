/**
 * Keeps a session connected: dials servers in turn, performs the handshake, sends pings, and dials again when the connection fails. It
 * knows nothing about the session's calls; see `session.ts`.
 *
 * 1. A new connection carries the connect request, then the SASL exchange, and only then is it reported as established.
 * 2. A pause of this process is not a server failure: buffered input is handled before any timeout is checked.
 * 3. The link gives up 4/3 of the session timeout after a server was last heard from.
 */
import type { WatcherEvent, Zxid } from '@quorate/protocol'
import { Authentication } from '../auth/sasl.ts'
import type { Call } from '../calls/call.ts'
import {
  readConnectResponse,
  readsLinearizably,
  reportsNodeTypes,
} from '../connection/connect-exchange.ts'
import {
  Connection,
  type Credential,
  type ServerAbilities,
  type XidSequence,
} from '../connection/connection.ts'
import { FrameDecoder } from '../connection/frame-decoder.ts'
import { ReadWriteSearch } from '../connection/read-write-search.ts'
import type { ServerList } from '../connection/server-list.ts'
import { describeServer, type Link, type ServerAddress, type World } from '../world.ts'
import type { ZooKeeperError } from '../zookeeper-error.ts'
import { LossRecorder, type Refusal } from './loss-recorder.ts'
import type { SeenZxids } from './seen-zxids.ts'
import type { SessionClaim } from './session-claim.ts'
import type { SessionLoss } from './session-loss.ts'
import type { SessionOptions, SessionStart, WatchSource } from './session-options.ts'
import type { SessionPhase } from './session-phase.ts'
import type { SessionTimes } from './session-times.ts'
import type { SessionTrace } from './session-trace.ts'
import { SessionTimer } from './session-timer.ts'

/** The session, as its link sees it. */
export interface LinkOwner {
  /** Whether the session is closing, in which case the link neither switches servers nor reconnects. */
  isClosing(): boolean
  established(server: ServerAddress, connection: Connection): void
  /** An established connection has ended and left these calls unanswered. */
  disconnected(unanswered: readonly Call[], cause: unknown): void
  /** The SASL exchange failed. The link tries the next server afterwards. */
  saslFailed(error: ZooKeeperError): void
  /** A server reported that the session does not exist. */
  sessionRefused(refusal: Refusal): void
  /** No server accepted the session in time. The owner must call `end` or `reset`. */
  gaveUp(): void
  /** The connected server is read-only, and a read-write server has been found. */
  readWriteServerFound(): void
  /** All complete frames of a chunk of input have been handled. */
  inputHandled(): void
  notified(event: WatcherEvent, zxid: Zxid | undefined): void
  /** The connection can take more calls. */
  capacityFreed(): void
  credentialRefused(credential: Credential): void
}

export interface SessionLinkOptions {
  readonly options: SessionOptions
  readonly start: SessionStart
  readonly world: World
  readonly watches: WatchSource
  readonly claim: SessionClaim
  readonly times: SessionTimes
  readonly trace: SessionTrace
}

export class SessionLink {
  readonly #options: SessionOptions
  readonly #world: World
  readonly #watches: WatchSource
  readonly #servers: ServerList
  readonly #xids: XidSequence
  readonly #seen: SeenZxids
  readonly #claim: SessionClaim
  readonly #times: SessionTimes
  readonly #trace: SessionTrace
  readonly #owner: LinkOwner
  readonly #alarm: SessionTimer
  readonly #lossRecorder: LossRecorder
  #phase: SessionPhase = { type: 'unlinked' }
  #lastCause: unknown
  #isMoving = false
  #search: ReadWriteSearch | undefined
  #authentication: Authentication | undefined

  constructor(parts: SessionLinkOptions, owner: LinkOwner) {
    const { start, world } = parts
    this.#options = parts.options
    this.#world = world
    this.#watches = parts.watches
    this.#servers = start.servers
    this.#xids = start.xids
    this.#seen = start.seen
    this.#claim = parts.claim
    this.#times = parts.times
    this.#trace = parts.trace
    this.#owner = owner
    this.#alarm = new SessionTimer(world.clock, () => this.#tick())
    this.#lossRecorder = new LossRecorder(world.clock, parts.times, this.#alarm)
  }

  /** Whether the link is neither connected nor trying to connect, and can be started with {@link dial}. */
  get isIdle(): boolean {
    return this.#phase.type === 'unlinked'
  }

  get hasEnded(): boolean {
    return this.#phase.type === 'ended'
  }

  /** The established connection, if there is one. */
  get connection(): Connection | undefined {
    return this.#phase.type === 'linked' ? this.#phase.connection : undefined
  }

  /** The server of the established connection. */
  get server(): ServerAddress | undefined {
    return this.#phase.type === 'linked' ? this.#phase.server : undefined
  }

  /** Why the last connection or dial failed, or why the link ended. */
  get lastCause(): unknown {
    return this.#lastCause
  }

  /** Why there is no connection yet; undefined if there is one, or if the link has ended. */
  whyNoServer(): unknown {
    const phase = this.#phase
    if (phase.type === 'linked' || phase.type === 'ended') return undefined
    if (this.#lastCause !== undefined || !('server' in phase)) return this.#lastCause
    return new Error(`${describeServer(phase.server)} has not accepted the session yet`)
  }

  /** Explains the loss of the session from what the link has observed. */
  loss(refused: Refusal | undefined): SessionLoss {
    return this.#lossRecorder.loss(refused, this.#lastCause, this.#servers.size)
  }

  /** Dials the next server, and keeps trying servers until one accepts the session or the link gives up. */
  dial(): void {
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
        const isHandshakeFailing = isOpen && this.#phase.type === 'dialing'
        this.#linkClosed(
          isHandshakeFailing ? this.#lossRecorder.handshakeFailed(server, cause) : cause,
        )
      },
    })
    const sinceMs = this.#world.clock.nowMs()
    const untilMs = sinceMs + this.#times.dialMs(this.#servers.size)
    this.#phase = { type: 'dialing', link, server, sinceMs, untilMs }
    this.#schedule()
  }

  /** Switches to the next server as soon as no call is in flight. */
  move(): void {
    this.#isMoving = true
    this.#moveWhenIdle()
  }

  /** Cancels a requested move and the search for a read-write server. */
  cancelMove(): void {
    this.#isMoving = false
    this.#search?.stop()
    this.#search = undefined
  }

  /** Drops the connection and tries another server. @param why what the server did, or failed to do */
  leave(why: string): void {
    if (!('link' in this.#phase)) return
    const { link, server } = this.#phase
    link.close()
    this.#linkClosed(new Error(`${describeServer(server)} ${why}`))
  }

  /** Becomes idle again after giving up. */
  reset(): void {
    this.#authentication?.cancel()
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
    this.#authentication?.cancel()
    this.#schedule()
    ended()
    if ('link' in phase) phase.link.close()
    return phase.type === 'linked' ? phase.connection.abandon() : []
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
          if (phase.type === 'dialing') this.#connectResponseReceived(frameBytes, start, end)
          else if (phase.type === 'linked' || phase.type === 'authenticating')
            phase.connection.frame(frameBytes, start, end)
        },
        oversized: (frameBytes, start, end) => {
          if (this.#phase.type === 'linked')
            this.#phase.connection.oversized(frameBytes, start, end)
        },
      })
      this.#owner.inputHandled()
    } catch (error) {
      this.#abandonLink(link, error)
    }
    if (this.#isMoving) this.#moveWhenIdle()
  }

  /** An error thrown while handling a connection ends that connection, never the process. */
  #abandonLink(link: Link, error: unknown): void {
    if (this.#phase.type === 'ended') return
    link.close()
    this.#linkClosed(error)
  }

  #moveWhenIdle(): void {
    const phase = this.#phase
    if (phase.type !== 'linked' || this.#owner.isClosing()) return
    if (phase.connection.inFlightCount > 0) return
    phase.link.close()
    const cause = new Error(
      `the client left ${describeServer(phase.server)} to connect to another server`,
    )
    this.#owner.disconnected(phase.connection.abandon(), cause)
    this.dial()
  }

  #connectResponseReceived(bytes: Uint8Array, start: number, end: number): void {
    if (this.#phase.type !== 'dialing') return
    const response = readConnectResponse(bytes, start, end)
    if (response.timeOut <= 0) {
      // A read-only server does not know sessions created after it lost the quorum, so its refusal does not prove that the session expired.
      if (this.#claim.resumable === undefined || response.readOnly) {
        throw this.#lossRecorder.handshakeFailed(this.#phase.server)
      }
      this.#phase.link.close()
      this.#owner.sessionRefused({ server: this.#phase.server, refusal: response.refusal })
      return
    }
    const { link, server, sinceMs } = this.#phase
    this.#claim.granted(response)
    this.#lossRecorder.held()
    this.#times.timeoutMs = response.timeOut
    this.#times.lastHeardAtMs = this.#world.clock.nowMs()
    this.#confirmed(sinceMs)
    const { outcomes } = response
    const connection = this.#connect(link, {
      readsLinearizably: readsLinearizably(response),
      reportsNodeTypes: reportsNodeTypes(response),
      capabilities: response.capabilities ?? 0,
      outcomes,
      isQuorate: response.capabilities !== undefined,
    })
    const { sasl } = this.#options
    if (sasl === undefined) {
      this.#established(link, server, connection)
      return
    }
    this.#phase = { ...this.#phase, type: 'authenticating', connection }
    this.#authentication = new Authentication(connection, sasl(server), {
      authenticated: () => this.#established(link, server, connection),
      refused: (error) => this.#refused(link, error),
    })
    this.#authentication.start()
  }

  #established(link: Link, server: ServerAddress, connection: Connection): void {
    this.#lastCause = undefined
    this.#phase = { type: 'linked', link, server, connection }
    this.#trace.connectionChanged('connected', server)
    this.#owner.established(server, connection)
    this.#schedule()
    if (this.#claim.isReadOnly)
      this.#search = new ReadWriteSearch(this.#world, this.#servers, (found) => {
        this.#servers.prefer(found)
        this.#owner.readWriteServerFound()
      })
  }

  #refused(link: Link, error: ZooKeeperError): void {
    link.close()
    this.#lastCause = error
    this.#owner.saslFailed(error)
    this.#linkClosed(error)
  }

  #connect(link: Link, abilities: ServerAbilities): Connection {
    const options = { ...this.#options, ...abilities, watches: this.#watches }
    const seen = this.#seen
    const connection = new Connection(link, this.#world, this.#xids, options, {
      notified: (event, zxid) => {
        if (zxid !== undefined && connection.isCatchingUp) seen.reached(zxid)
        else if (zxid !== undefined) seen.notified(zxid)
        this.#owner.notified(event, zxid)
      },
      answered: (zxid) => (connection.isCatchingUp ? seen.reached(zxid) : seen.answered(zxid)),
      confirmed: (sentAtMs) => {
        this.#confirmed(sentAtMs)
        // Only a reply resets the backoff: some servers accept the session and then close the connection at the first request.
        if (this.#phase.type === 'linked') this.#servers.succeeded()
      },
      capacityFreed: () => this.#owner.capacityFreed(),
      refused: (credential) => this.#owner.credentialRefused(credential),
      broke: (cause) => this.#abandonLink(link, cause),
    })
    return connection
  }

  /** Records that the session was alive. Read-only servers do not count: before 3.7 they accept sessions that the ensemble has ended. */
  #confirmed(sentAtMs: number): void {
    if (!this.#claim.isReadOnly) this.#times.confirmedAtMs = sentAtMs
  }

  #linkClosed(cause: unknown): void {
    this.#authentication?.cancel()
    this.#lastCause = cause
    const phase = this.#phase
    if ('server' in phase) this.#trace.connectionChanged('lost', phase.server, cause)
    if (phase.type === 'authenticating') phase.connection.abandon()
    if (phase.type === 'dialing' || phase.type === 'authenticating') {
      this.#lossRecorder.dialFailed()
      this.#pause()
      return
    }
    if (phase.type !== 'linked') return

    const unanswered = phase.connection.abandon()
    const isClosing = this.#owner.isClosing()
    this.#owner.disconnected(unanswered, cause)
    if (!isClosing) this.#pause()
  }

  #pause(): void {
    this.#phase = {
      type: 'pausing',
      untilMs: this.#world.clock.nowMs() + this.#servers.pauseMs(),
    }
    this.#schedule()
  }

  /** Sets the session's only timer to the next connection attempt, ping or timeout. */
  #schedule(): void {
    this.#alarm.set(this.#times.nextAtMs(this.#phase), this.#times.stallRetentionMs)
  }

  #tick(): void {
    const phase = this.#phase
    switch (this.#times.due(phase, this.#world.clock.nowMs())) {
      case 'giveUp':
        if ('link' in phase) phase.link.close()
        return this.#owner.gaveUp()
      case 'dial':
        return this.dial()
      case 'dialTimeout':
        return this.leave('did not accept the session in time')
      case 'silent':
        return this.leave('did not respond for two thirds of the session timeout')
      case 'ping':
        if (phase.type === 'linked') phase.connection.sendPing()
        return this.#schedule()
      default:
        this.#schedule()
    }
  }
}
