/**
 * One dial of a server: the socket, the handshake, and the connection that results from them.
 *
 * 1. The socket carries the connect request, then the login, and only then is the connection reported as established.
 * 2. An error thrown while handling input ends the dial, never the process.
 * 3. After {@link Dial.close}, or after it has reported `closed`, a dial reports no further frame.
 * 4. A handshake confirms the session only once the login has succeeded.
 */
import type { ConnectResponse, MoveNotice } from '@quorate/protocol/client/connect-records'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { Credentials } from '../auth/credentials.ts'
import { Login } from '../auth/login.ts'
import type { Call } from '../calls/call.ts'
import { readConnectResponse } from '../connection/connect-exchange.ts'
import { Connection, type ConnectionListener } from '../connection/connection.ts'
import { FrameDecoder, type FrameSink } from '../connection/frame-decoder.ts'
import { describeServer, type Link, type ServerAddress, type World } from '../world.ts'
import type { ZooKeeperError } from '../zookeeper-error.ts'
import * as LockTimes from './lock-times.ts'
import type { LossRecorder, Refusal } from './loss-recorder.ts'
import { SendWindow } from './send-window.ts'
import type { SessionClaim } from './session-claim.ts'
import type { SessionOptions, SessionStart, WatchSource } from './session-options.ts'
import type { SessionTimes } from './session-times.ts'
import type { SessionTrace } from './session-trace.ts'

/** What all dials of a session share. */
export interface DialParts {
  readonly options: SessionOptions
  readonly start: SessionStart
  readonly world: World
  readonly watches: WatchSource
  readonly claim: SessionClaim
  readonly credentials: Credentials
  readonly times: SessionTimes
  readonly trace: SessionTrace
  readonly lossRecorder: LossRecorder
}

export interface DialListener extends Pick<ConnectionListener, 'notified' | 'answered'> {
  /** The server has accepted the session. The login follows. */
  granted(dial: Dial): void
  established(connection: Connection): void
  /** The server reported that the session does not exist. The dial is closed, and `closed` does not follow. */
  sessionRefused(refusal: Refusal): void
  /** `closed` follows. */
  loginFailed(error: ZooKeeperError): void
  /** The established connection has answered a request. */
  confirmed(): void
  capacityFreed(): void
  /** All complete frames of a chunk of input have been handled. */
  inputHandled(): void
  /** @param unanswered the calls in flight, if the connection was established */
  closed(cause: unknown, unanswered: readonly Call[], dial: Dial): void
}

export class Dial {
  readonly server: ServerAddress
  readonly sinceMs: number
  /** A move replaces the listener for as long as it lasts. */
  listener: DialListener
  /** Set once the server or the client wants the session to leave this connection. */
  moveRequest: MoveNotice | undefined
  readonly #parts: DialParts
  readonly #link: Link
  readonly #decoder: FrameDecoder
  #stage: 'opening' | 'connecting' | 'authenticating' | 'established' | 'closed' = 'opening'
  #connection: Connection | undefined
  #login: Login | undefined
  #timeoutMs = 0
  #advancedAtMs = -Infinity

  constructor(parts: DialParts, server: ServerAddress, listener: DialListener) {
    this.server = server
    this.listener = listener
    this.#parts = parts
    this.#decoder = new FrameDecoder(parts.options.replyBytesMax)
    parts.trace.connectionChanged('dialing', server)
    this.#link = parts.world.transport.dial(server, {
      opened: () => this.#opened(),
      received: (bytes) => this.#received(bytes),
      closed: (cause) =>
        this.#lost(
          this.#stage === 'connecting' ? parts.lossRecorder.handshakeFailed(server, cause) : cause,
        ),
    })
    this.sinceMs = parts.world.clock.nowMs()
  }

  /** Defined once the server has accepted the session, and so has taken it from its previous connection. */
  get connection(): Connection | undefined {
    return this.#connection
  }

  get isEstablished(): boolean {
    return this.#stage === 'established'
  }

  get isClosed(): boolean {
    return this.#stage === 'closed'
  }

  /**
   * The dial must not time out before this time, because it has just advanced. In a process that works in long synchronous steps, each
   * stage of a dial takes a step, however fast the server is.
   */
  get advancingUntilMs(): number {
    return this.#advancedAtMs + this.#parts.times.timeoutMs * LockTimes.dialPause
  }

  requestMove({ isFinal }: MoveNotice): void {
    this.moveRequest = { isFinal: isFinal || this.moveRequest?.isFinal === true }
  }

  /** Extends the leases. A server without leases answers pings long after it has lost its leader, so it gets a `sync`. */
  sendHeartbeat(): void {
    const sentAtMs = this.#parts.world.clock.nowMs()
    const connection = this.#connection!
    if (connection.hasLeases) return connection.sendPing()
    const synced = (): void => this.#extendLeases(sentAtMs)
    connection.sendSync('/', synced, () => {})
    connection.flush()
  }

  /** Closes the socket without notifying the listener. @returns the calls in flight, if the connection was established */
  close(): readonly Call[] {
    if (!this.isClosed) this.#link.close()
    return this.#end()
  }

  /** Closes the socket, and reports `closed`. @param why what the server did, or failed to do */
  leave(why: string): void {
    this.#fail(new Error(`${describeServer(this.server)} ${why}`))
  }

  /** If so, the delay is not the server's. */
  get isWaitingForSecret(): boolean {
    return this.#login?.isWaitingForSecret === true
  }

  /** Ends a dial that has not been established in time, and reports `closed`. */
  timeOut(): void {
    this.#login?.timeOut()
    this.leave('did not accept the session in time')
  }

  #fail(cause: unknown): void {
    if (this.isClosed) return
    this.#link.close()
    this.#lost(cause)
  }

  #lost(cause: unknown): void {
    const unanswered = this.#end()
    this.#parts.trace.connectionChanged('lost', this.server, cause)
    this.listener.closed(cause, unanswered, this)
  }

  #end(): readonly Call[] {
    const wasEstablished = this.isEstablished
    this.#stage = 'closed'
    this.#login?.cancel()
    const unanswered = this.#connection?.abandon() ?? []
    return wasEstablished ? unanswered : []
  }

  #opened(): void {
    const { claim, options, start, world } = this.#parts
    this.#stage = 'connecting'
    this.#advancedAtMs = world.clock.nowMs()
    try {
      this.#link.send(claim.connectFrame(start.seen.last, options.acceptsReadOnly))
    } catch (error) {
      this.#fail(error)
    }
  }

  readonly #frames: FrameSink = {
    frame: (bytes, start, end) => {
      if (this.#connection !== undefined) this.#connection.frame(bytes, start, end)
      else if (!this.isClosed) this.#responded(readConnectResponse(bytes, start, end))
    },
    oversized: (bytes, start, end) => {
      if (this.isEstablished) this.#connection?.oversized(bytes, start, end)
    },
  }

  #received(bytes: Uint8Array): void {
    if (this.isEstablished) {
      this.#parts.times.lastHeardAtMs = this.#parts.world.clock.nowMs()
      this.#connection?.heard()
    }
    try {
      this.#decoder.push(bytes, this.#frames)
      this.listener.inputHandled()
    } catch (error) {
      this.#fail(error)
    }
  }

  #responded(response: ConnectResponse): void {
    const { claim, credentials, lossRecorder, options, times, world } = this.#parts
    if (response.timeOut <= 0) {
      // A read-only server does not know sessions created after it lost the quorum, so its refusal does not prove that the session expired.
      if (claim.resumable === undefined || response.readOnly)
        throw lossRecorder.handshakeFailed(this.server)
      this.close()
      this.listener.sessionRefused({ server: this.server, refusal: response.refusal })
      return
    }
    // Otherwise a client that cannot log in would keep its session, and its ephemeral nodes, for as long as it retries.
    if (claim.resumable === undefined || !claim.awaitsLogin)
      times.lastHeardAtMs = world.clock.nowMs()
    claim.granted(response)
    lossRecorder.held()
    // A shorter timeout replaces the leases at once. Any other extends them only after the login.
    const leasedAtMs = response.timeOut < times.timeoutMs ? this.sinceMs : -Infinity
    times.timeoutMs = response.timeOut
    this.#timeoutMs = response.timeOut
    if (!claim.isReadOnly) times.leases.granted(response.timeOut, leasedAtMs)
    this.#advancedAtMs = world.clock.nowMs()
    const connection = this.#connect(response)
    this.#connection = connection
    this.#stage = 'authenticating'
    this.listener.granted(this)
    this.#login = new Login(connection, credentials, {
      succeeded: () => this.#established(connection),
      failed: (error, hasAlternative) => {
        if (!hasAlternative) this.listener.loginFailed(error)
        this.#fail(error)
      },
    })
    this.#login.start(options.sasl?.(this.server))
  }

  #established(connection: Connection): void {
    const { claim, times, world } = this.#parts
    if (isSimulated())
      assertInvariant(this.#stage === 'authenticating', 'a login ends once, on an open dial')
    claim.awaitsLogin = false
    times.lastHeardAtMs = world.clock.nowMs()
    this.#confirmed(this.sinceMs)
    this.#extendLeases(this.sinceMs)
    this.#stage = 'established'
    this.#advancedAtMs = times.lastHeardAtMs
    this.#parts.trace.connectionChanged('connected', this.server)
    this.listener.established(connection)
  }

  #connect(response: ConnectResponse): Connection {
    const { start, times, watches, world } = this.#parts
    const options = {
      ...this.#parts.options,
      watches,
      window: new SendWindow(world.clock, times),
      capabilities: response.capabilities ?? 0,
      outcomes: response.outcomes,
      isQuorate: response.capabilities !== undefined,
    }
    return new Connection(this.#link, world, start.xids, options, {
      notified: (event, zxid) => this.listener.notified(event, zxid),
      answered: (zxid) => {
        // The watches have yet to be restored from the zxid that the previous connection reached.
        if (this.isEstablished) this.listener.answered(zxid)
      },
      confirmed: (sentAtMs, isFromLeader) => {
        if (!this.isEstablished) {
          this.#advancedAtMs = world.clock.nowMs()
          return
        }
        this.#confirmed(sentAtMs)
        if (this.#connection?.hasLeases || isFromLeader) this.#extendLeases(sentAtMs)
        this.listener.confirmed()
      },
      capacityFreed: () => this.listener.capacityFreed(),
      credentialAnswered: (credential, error) => {
        if (!this.isEstablished) return this.#login?.answered(credential, error)
        // The server closes the connection next, so any further request on it would be lost.
        if (error !== undefined) this.leave('rejected a credential')
      },
      askedToMove: (notice) => this.requestMove(notice),
      broke: (cause) => this.#fail(cause),
    })
  }

  #extendLeases(sentAtMs: number): void {
    const { claim, times } = this.#parts
    if (!claim.isReadOnly) times.leases.extend(sentAtMs, this.#timeoutMs)
  }

  /**
   * Records that the session was alive. Read-only servers do not count: before 3.7 they accept sessions that the ensemble has ended. During
   * a move, two connections confirm in any order.
   */
  #confirmed(sentAtMs: number): void {
    const { claim, times } = this.#parts
    if (!claim.isReadOnly && sentAtMs > times.confirmedAtMs) times.confirmedAtMs = sentAtMs
  }
}
