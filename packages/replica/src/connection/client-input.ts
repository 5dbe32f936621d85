/**
 * Splits the input of connections into frames and routes them, and continues with a connection when its wait is over.
 *
 * 1. A connection's frames are routed in order. While one request has to wait (is parked), no later one is routed.
 * 2. Input that waited for a transaction is routed after that transaction has been applied, never while it is being applied.
 * 3. A heavy read is neither admitted nor unparked while its lane is congested.
 */
import { shortFrame } from '../front/frame-splitter.ts'
import type { FrontEnd } from '../front/front-end.ts'
import { operationIn } from '../front/request-view.ts'
import { heavyCostMin, iterationCostMax } from '../admission/costs.ts'
import type { ColdRequests } from '../cold/cold-requests.ts'
import type { ReadEstimates } from '../requests/read-estimates.ts'
import type { RequestRouter } from '../requests/request-router.ts'
import type { Authority, AuthorityHost } from '../roles/authority.ts'
import type { ClientConnection } from './client-connection.ts'
import type { Handshakes } from './handshakes.ts'

export interface InputHost extends Pick<AuthorityHost, 'drop' | 'requestTurnEnd'> {
  readonly authority: Authority
  requestTurnEndIfNeeded(): void
}

export interface InputParts {
  readonly host: InputHost
  readonly handshakes: Handshakes
  readonly front: FrontEnd<ClientConnection>
  readonly router: RequestRouter
  readonly estimates: ReadEstimates
  readonly cold: ColdRequests | undefined
}

export class ClientInput {
  readonly #front: FrontEnd<ClientConnection>
  readonly #host: InputHost
  readonly #handshakes: Handshakes
  readonly #router: RequestRouter
  readonly #estimates: ReadEstimates
  readonly #cold: ColdRequests | undefined
  /** Connections whose input may continue. */
  #resumable: ClientConnection[] = []

  constructor(parts: InputParts) {
    this.#host = parts.host
    this.#handshakes = parts.handshakes
    this.#router = parts.router
    this.#estimates = parts.estimates
    this.#cold = parts.cold
    this.#front = parts.front
  }

  splitOrBuffer(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    if (connection.flow.isBuffering) connection.splitter.keep(bytes, start, end)
    else this.#takeInput(connection, bytes, start, end)
    connection.flow.updateSocket()
    if (connection.flow.isBuffering) this.#front.boundMemory(connection)
  }

  /** The wait for admission is over. */
  continueReading(connection: ClientConnection): void {
    this.#unthrottle(connection)
    this.#resumeReading(connection)
  }

  backlogEnded(connection: ClientConnection): void {
    this.#router.resume(connection)
    this.considerParked(connection)
    this.#finishInput(connection)
    this.#resumeReading(connection)
    // Other connections may have been throttled because of the requests that have just been answered.
    this.#front.admission.release()
  }

  /** Input that was buffered during a handshake or a hold is handled when the current deliveries or event-loop iteration end. */
  waitEnded(connection: ClientConnection): void {
    this.#resumable.push(connection)
    this.#host.requestTurnEnd()
  }

  /** Marks the connections whose nodes have been loaded, for the next {@link resume}. */
  turnEnded(): void {
    if (this.#cold === undefined) return
    for (const connection of this.#cold.turnEnded())
      if (this.#isUnparkable(connection)) this.#resumable.push(connection)
  }

  /** Resumes a connection's delayed request if its wait is over. */
  considerParked(connection: ClientConnection): void {
    if (this.#isUnparkable(connection)) this.waitEnded(connection)
  }

  resume(): void {
    if (this.#resumable.length === 0) return
    const resumable = this.#resumable
    this.#resumable = []
    const { admission } = this.#front
    const spentCostMax = admission.spentCost + iterationCostMax
    for (const [at, connection] of resumable.entries()) {
      // These requests were admitted in earlier iterations, or before their cost was known.
      if (admission.spentCost > spentCostMax) {
        this.#resumable = [...new Set([...resumable.slice(at), ...this.#resumable])]
        return this.#host.requestTurnEnd()
      }
      if (connection.isClosed) continue
      if (this.#isUnparkable(connection)) {
        const request = connection.flow.unpark()
        this.#cold?.release(connection)
        this.#router.dispatch(connection, request, 0, request.length)
      }
      this.#resumeReading(connection)
    }
    // A resumed request may have been a write. It needs another event-loop iteration, because this one's fsync has already started.
    this.#host.requestTurnEndIfNeeded()
  }

  #takeInput(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    connection.admitted.isInRun = false
    const problem = connection.splitter.take(bytes, start, end, (frame, from, to) =>
      this.#frame(connection, frame, from, to),
    )
    this.#front.endRun()
    if (problem !== undefined) this.#host.drop(connection, 'FRAME_LENGTH', problem)
    this.#finishInput(connection)
  }

  #frame(
    connection: ClientConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): boolean | 'later' {
    if (connection.isClosed) return false
    const { session } = connection
    if (session !== undefined && end - start < 8) {
      this.#host.drop(connection, 'FRAME_TOO_SHORT', shortFrame(end - start))
      return false
    }
    // A reply would promise that the session lives on. A write fails after the close, and later requests wait for it.
    if (
      session?.isExpired === true &&
      connection.outstandingCount === 0 &&
      !operationIn(bytes, start, end).isWrite
    ) {
      this.#host.drop(
        connection,
        'CLIENT_OVERDUE',
        'A request arrived after its session had expired',
      )
      return false
    }
    if (session !== undefined && !connection.admitted.isInRun) this.#touch(connection)
    if (session !== undefined && this.#lacksRoom(connection, bytes, start, end)) {
      this.#throttleUntilRoom(connection)
      return 'later'
    }
    const verdict = this.#front.admit(connection, bytes, start, end)
    if (verdict === 'waits') {
      connection.flow.throttle(connection.admitted.wait === 'rate' ? 'rate' : 'load')
      return 'later'
    }
    if (session === undefined) {
      this.#handshakes.connect(connection, bytes, start, end)
      return connection.flow.phase !== 'connecting'
    }
    if (verdict === 'refused') this.#router.refuseOverLimit(connection, bytes, start)
    else this.#router.route(connection, bytes, start, end)
    if (connection.isClosed || connection.flow.isBacklogged) return false
    if (connection.flow.phase !== 'parked') return true
    this.considerParked(connection)
    return false
  }

  #lacksRoom({ lane }: ClientConnection, bytes: Uint8Array, start: number, end: number): boolean {
    return lane?.isCongested === true && this.#estimates.costOf(bytes, start, end) >= heavyCostMin
  }

  #throttleUntilRoom(connection: ClientConnection): void {
    connection.flow.throttle()
    connection.lane!.awaitRoom(() => {
      this.#unthrottle(connection)
      this.waitEnded(connection)
    })
  }

  /** The session's pings were not read meanwhile. That of a closed connection may have reconnected since, with a longer timeout. */
  #unthrottle(connection: ClientConnection): void {
    const { flow, session } = connection
    flow.unthrottle()
    if (session !== undefined && !flow.isClosed && !flow.isHeld) this.#touch(connection)
  }

  #touch(connection: ClientConnection): void {
    this.#host.authority.touch(connection.session!)
    this.#front.leases.heard(connection)
  }

  /** Runs after a connection's input: flushes its replies and, if there were writes, requests the end of the iteration. */
  #finishInput(connection: ClientConnection): void {
    this.#front.flush(connection)
    this.#cold?.inputEnded(connection)
    this.#host.requestTurnEndIfNeeded()
  }

  #resumeReading(connection: ClientConnection): void {
    const { flow, splitter } = connection
    if (flow.isClosed) return
    // Frames that were buffered when reading stopped are handled before new input.
    if (flow.isReading && splitter.keptLength > 0) this.#takeInput(connection, noBytes, 0, 0)
    flow.updateSocket()
  }

  #isUnparkable(connection: ClientConnection): boolean {
    const { parkedRequest, isBacklogged, isHeld } = connection.flow
    if (parkedRequest === undefined || isBacklogged || isHeld) return false
    if (!this.#router.isWaitOver(connection)) return false
    if (!this.#lacksRoom(connection, parkedRequest, 0, parkedRequest.length)) return true
    connection.lane!.awaitRoom(this.considerParked.bind(this, connection))
    return false
  }
}

const noBytes = new Uint8Array(0)
