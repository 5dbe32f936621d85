/**
 * Decides whether the input of one client connection is read. The phase follows the client protocol:
 *
 *     new ──▶ connecting ──▶ serving ◀──▶ parked
 *      └───────────────────────▲ └──▶ refused
 *
 * Two kinds of back pressure stop reading in any phase, independently of each other: the connection is throttled while its next
 * request waits for admission, and backlogged while the client does not read its replies. Between two terms, a connection is held.
 *
 * 1. The phase changes only as drawn above, and at most one request is parked (delayed, with all input after it).
 * 2. Each kind of back pressure is lifted before it is applied again, and is never applied to a closed connection.
 * 3. Closing is final. It leaves the phase as it is, because requests that are in flight still complete.
 */
import { assertInvariant } from '@quorate/protocol'
import { WriteRate } from '../cold/write-rate.ts'

export type InputPhase =
  /** The next frame is the connect request. */
  | 'new'
  /** The session is being created or revalidated. Input is buffered until the connect response is sent. */
  | 'connecting'
  /** Requests are routed as they arrive. */
  | 'serving'
  /** One request has to wait, and nothing after it is read. */
  | 'parked'
  /** Authentication failed. Later requests are discarded, and the connection is closed after the reply. */
  | 'refused'

export class FlowControl {
  /** Measured only with a stored tree. */
  readonly writeRate: WriteRate = new WriteRate()
  #phase: InputPhase = 'new'
  #parkedRequest: Uint8Array | undefined
  #isThrottled = false
  #isBacklogged = false
  #isHeld = false
  #isClosed = false
  #largeReplyCount = 0
  #largeReplyBytes = 0

  get phase(): InputPhase {
    return this.#phase
  }

  /** The request that waits in the phase `parked`. */
  get parkedRequest(): Uint8Array | undefined {
    return this.#parkedRequest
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

  /** The number of large replies to reads since the client last caught up with its output. */
  get largeReplyCount(): number {
    return this.#largeReplyCount
  }

  /** The total size of the replies that `largeReplyCount` counts. It does not count against `queuedBytesMax`. */
  get largeReplyBytes(): number {
    return this.#largeReplyBytes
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

  /**
   * Holds back a slow read, or a write that must not be visible to earlier reads that are still waiting.
   * @param request a copy of the frame, which the connection keeps
   */
  park(request: Uint8Array): void {
    this.#move('serving', 'parked', 'only a serving connection parks a request')
    this.#parkedRequest = request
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
  }

  throttle(): void {
    assertInvariant(
      !this.#isThrottled && !this.#isClosed,
      'only an open, unthrottled connection is throttled',
    )
    this.#isThrottled = true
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

  /** Bypasses the checks. Only the deprecated setters of `ClientConnection` use it. */
  overwrite(
    change: Partial<
      Pick<FlowControl, 'phase' | 'parkedRequest' | 'isThrottled' | 'isBacklogged' | 'isClosed'>
    >,
  ): void {
    this.#phase = change.phase ?? this.#phase
    if ('parkedRequest' in change) this.#parkedRequest = change.parkedRequest
    this.#isThrottled = change.isThrottled ?? this.#isThrottled
    this.#isBacklogged = change.isBacklogged ?? this.#isBacklogged
    this.#isClosed = change.isClosed ?? this.#isClosed
  }

  #move(from: InputPhase, to: InputPhase, invariant: string): void {
    assertInvariant(this.#phase === from, invariant, this.#phase)
    this.#phase = to
  }
}
