/**
 * Holds the reasons for which one client connection waits, and alone pauses and resumes its socket. The phase follows the client protocol:
 *
 *     new ──▶ connecting ──▶ serving ◀──▶ parked
 *      └───────────────────────▲ └──▶ refused
 *
 * Two kinds of back pressure stop reading in any phase, independently of each other: the connection is throttled while its next
 * request has to stay in its input, and backlogged while the client does not read its replies. Between two terms, a connection is held.
 *
 * 1. The phase changes only as drawn above, and at most one request is parked (delayed, with all input after it).
 * 2. Each kind of back pressure is lifted before it is applied again, and is never applied to a closed connection.
 * 3. Closing is final. It leaves the phase as it is, because requests that are in flight still complete.
 * 4. A paused socket does not report a disconnect. So a handshake, a hold, a rate limit and a delayed login read on, up to `earlyBytesMax`.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { ClientLink } from '../driver-port.ts'

export type InputPhase =
  /** The next frame is the connect request. */
  | 'new'
  /** The session is being created or revalidated. Input is buffered until the connect response is sent. */
  | 'connecting'
  /** Requests are routed as they arrive. */
  | 'serving'
  /** One request has to wait, and nothing after it is routed. */
  | 'parked'
  /** Authentication failed. Later requests are discarded, and the connection is closed after the reply. */
  | 'refused'

/** What a parked request waits for: earlier `replies`, an `idle` connection, the `store`, `history`, an `index` of children, or a `login`. */
export type ParkReason = 'replies' | 'idle' | 'store' | 'history' | 'index' | 'login'

/** An administrator's `rate` limit, or the server's `load`. */
export type ThrottleReason = 'rate' | 'load'

interface Input {
  readonly link: Pick<ClientLink, 'pause' | 'resume'>
  readonly splitter: { readonly keptLength: number }
}

/** Enough for credentials and a few hundred watches, which clients send right after the connect request. */
const earlyBytesMax = 16_384

export class FlowControl {
  readonly #input: Input
  #phase: InputPhase = 'new'
  #parkedRequest: Uint8Array | undefined
  #parkReason: ParkReason = 'replies'
  #throttleReason: ThrottleReason = 'load'
  #isThrottled = false
  #isBacklogged = false
  #isHeld = false
  #isClosed = false
  #largeReplyCount = 0
  #largeReplyBytes = 0
  /** Undefined after a hold, because a lane delivers the input that it has kept meanwhile only when it is resumed again. */
  #isSocketRead: boolean | undefined = true

  constructor(input: Input) {
    this.#input = input
  }

  get phase(): InputPhase {
    return this.#phase
  }

  /** The request that waits in the phase `parked`. */
  get parkedRequest(): Uint8Array | undefined {
    return this.#parkedRequest
  }

  get parkReason(): ParkReason | undefined {
    return this.#phase === 'parked' ? this.#parkReason : undefined
  }

  get isThrottled(): boolean {
    return this.#isThrottled
  }

  get isBacklogged(): boolean {
    return this.#isBacklogged
  }

  /** Whether its input is buffered and its output withheld, because the server is waiting for a leader. */
  get isHeld(): boolean {
    return this.#isHeld
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Whether input that still arrives must be buffered, so that it cannot overtake the handshake or a delayed request. */
  get isBuffering(): boolean {
    return (
      this.#phase === 'connecting' || this.#phase === 'parked' || this.#isHeld || this.#isThrottled
    )
  }

  /** Whether neither the phase nor back pressure stops reading. */
  get isReading(): boolean {
    return !this.#isBacklogged && !this.isBuffering
  }

  /** Whether a lack of input shows that the client has died. It also does while a rate limit delays the client. */
  get expectsInput(): boolean {
    return this.#isThrottled ? !this.#isHeld && this.#mayReadSocket() : this.isReading
  }

  /** Whether the server leaves the client's pings unhandled for its own reasons, so that the session counts as active (ADR 54). */
  get isInputPaused(): boolean {
    return !this.#isClosed && !this.#isBacklogged && (this.#isThrottled || this.#phase === 'parked')
  }

  /** The number of large replies to reads since the client last caught up with its output. */
  get largeReplyCount(): number {
    return this.#largeReplyCount
  }

  /** The total size of the replies that `largeReplyCount` counts. It does not count against `queuedBytesMax`. */
  get largeReplyBytes(): number {
    return this.#largeReplyBytes
  }

  /** A backend calls this after it has handled all the input that it can, so the socket stays paused between two consecutive waits. */
  updateSocket(): void {
    const mayRead = this.#mayReadSocket()
    if (mayRead === this.#isSocketRead || (mayRead && this.#isHeld)) return
    this.#isSocketRead = mayRead
    if (mayRead) this.#input.link.resume()
    else this.#input.link.pause()
  }

  /** The connect request cannot be answered at once. */
  awaitSession(): void {
    this.#move('new', 'connecting', 'only a new connection waits for its session')
  }

  /** The connection has its session. */
  serve(): void {
    assertInvariant(
      this.#phase === 'new' || this.#phase === 'connecting',
      'a connection is given a session only once',
      this.#phase,
    )
    this.#phase = 'serving'
  }

  /** @param request a copy of the frame, which the connection keeps */
  park(request: Uint8Array, reason: ParkReason = 'replies'): void {
    this.#move('serving', 'parked', 'only a serving connection parks a request')
    this.#parkedRequest = request
    this.#parkReason = reason
  }

  /** @returns the request that `park` delayed, which the caller must route before any other input */
  unpark(): Uint8Array {
    this.#move('parked', 'serving', 'only a parked request is released')
    const request = this.#parkedRequest!
    this.#parkedRequest = undefined
    return request
  }

  refuse(): void {
    this.#move('serving', 'refused', 'only a serving connection fails authentication')
  }

  hold(): void {
    assertInvariant(!this.#isHeld && !this.#isClosed, 'only an open connection is held, and once')
    this.#isHeld = true
  }

  resume(): void {
    assertInvariant(this.#isHeld && !this.#isClosed, 'only a held, open connection resumes')
    this.#isHeld = false
    this.#isSocketRead = undefined
  }

  throttle(reason: ThrottleReason = 'load'): void {
    assertInvariant(
      !this.#isThrottled && !this.#isClosed,
      'only an open, unthrottled connection is throttled',
    )
    this.#isThrottled = true
    this.#throttleReason = reason
  }

  unthrottle(): void {
    assertInvariant(this.#isThrottled, 'only a throttled connection is unthrottled')
    this.#isThrottled = false
  }

  beginBacklog(): void {
    assertInvariant(
      !this.#isBacklogged && !this.#isClosed,
      'a backlog begins only on an open connection that has none',
    )
    this.#isBacklogged = true
    this.updateSocket()
  }

  /** The client has read all its output. */
  endBacklog(): void {
    assertInvariant(this.#isBacklogged, 'only a backlog that has begun ends')
    this.#isBacklogged = false
    this.forgetLargeReplies()
  }

  addLargeReply(lengthBytes: number): void {
    this.#largeReplyCount++
    this.#largeReplyBytes += lengthBytes
  }

  forgetLargeReplies(): void {
    this.#largeReplyCount = 0
    this.#largeReplyBytes = 0
  }

  /** Legal in every state, because the server and the client can both close the connection. */
  close(): void {
    this.#isClosed = true
  }

  #mayReadSocket(): boolean {
    if (this.isReading) return true
    if (this.#isBacklogged || this.#input.splitter.keptLength > earlyBytesMax) return false
    if (this.#isThrottled) return this.#throttleReason === 'rate'
    return this.#phase !== 'parked' || this.#parkReason === 'login'
  }

  #move(from: InputPhase, to: InputPhase, invariant: string): void {
    assertInvariant(this.#phase === from, invariant, this.#phase)
    this.#phase = to
  }
}
