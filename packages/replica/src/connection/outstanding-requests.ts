/**
 * The unanswered requests of one client connection. Ordered requests (writes, syncs, linearizable reads and outcome queries) are
 * numbered from 1. Any other request that arrives while one of those is in flight is deferred until it has been answered.
 *
 * 1. No more requests are answered than were submitted.
 * 2. Only the latest request can be withdrawn, and only while it is unanswered.
 * 3. `barrierCount` and the byte counts cover only the requests that are still unanswered.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { ReplyAccount } from '../front/reply-account.ts'

/** A request that waits for earlier writes on its connection. */
export interface DeferredRequest {
  /** How many ordered requests of the connection must have been answered first. */
  readonly afterWrites: number
  readonly bytes: Uint8Array
  readonly receivedAtMs: number
  /** The estimated size of the reply. */
  readonly answerBytes: number
  /** The error with which admission has refused it. Only its header is kept. */
  readonly refusal?: number
  /** The result of an auth packet, which takes effect on arrival but is answered in order. */
  readonly authErr?: number
  /** The result of a SASL token, which takes effect on arrival but is answered in order. */
  readonly saslReply?: SaslReply
}

/** The reply to one SASL token. Unless `err` is Ok, the connection is closed after it. */
export interface SaslReply {
  readonly err: number
  readonly token: Uint8Array | null
  /** Why the client was refused. It is logged, but not sent to the client. */
  readonly failure?: string
}

/** A number of requests and their total size. */
export interface RequestLoad {
  readonly count: number
  readonly bytes: number
}

const noLoad: RequestLoad = { count: 0, bytes: 0 }

export class OutstandingRequests {
  #submittedCount = 0
  #answeredCount = 0
  #barrierCount = 0
  readonly #deferred: DeferredRequest[] = []
  #deferredBytes = 0
  #blocked = noLoad
  readonly #account: ReplyAccount

  constructor(account: ReplyAccount) {
    this.#account = account
  }

  /** All unanswered requests, ordered and deferred. */
  get count(): number {
    return this.#submittedCount - this.#answeredCount + this.#deferred.length
  }

  get submittedCount(): number {
    return this.#submittedCount
  }

  get answeredCount(): number {
    return this.#answeredCount
  }

  /** Whether an ordered request is unanswered. */
  get hasInFlight(): boolean {
    return this.#submittedCount !== this.#answeredCount
  }

  /** Unanswered syncs, linearizable reads and outcome queries. They can take longer than later writes, or be repeated in the next term. */
  get barrierCount(): number {
    return this.#barrierCount
  }

  /** In order of arrival. */
  get deferred(): readonly DeferredRequest[] {
    return this.#deferred
  }

  get deferredBytes(): number {
    return this.#deferredBytes
  }

  /** The estimated size of the replies to deferred requests and to linearizable reads in flight. */
  get answerBytes(): number {
    return this.#account.reservedBytes
  }

  /** The result of the last {@link recountBlocked}. */
  get blocked(): RequestLoad {
    return this.#blocked
  }

  /** Adds an ordered request with this OpCode. @returns its ordinal */
  submit(type: number): number {
    if (isBarrier(type)) this.#barrierCount++
    return ++this.#submittedCount
  }

  /** Takes back a request that turned out to be malformed. */
  withdraw(type: number, ordinal: number): void {
    assertInvariant(
      ordinal === this.#submittedCount && this.hasInFlight,
      'only the latest unanswered request is withdrawn',
      ordinal,
      this.#submittedCount,
    )
    this.#leave(type)
    this.#submittedCount--
  }

  /** An ordered request with this OpCode was answered, or dropped because the connection is closed. */
  answered(type: number): void {
    assertInvariant(this.hasInFlight, 'no more requests are answered than were submitted')
    this.#leave(type)
    this.#answeredCount++
  }

  defer(request: DeferredRequest): void {
    this.#deferred.push(request)
    this.#deferredBytes += request.bytes.length
    this.#account.reserve(request.answerBytes)
  }

  /** Removes the oldest `count` deferred requests. */
  removeDeferred(count: number): void {
    for (const { bytes, answerBytes } of this.#deferred.splice(0, count)) {
      this.#deferredBytes -= bytes.length
      this.#account.release(answerBytes)
    }
  }

  /** Counts the deferred requests that wait for a write or sync: all of them, or none if they only wait for the client to read replies. */
  recountBlocked(): RequestLoad {
    this.#blocked = this.hasInFlight
      ? { count: this.#deferred.length, bytes: this.#deferredBytes }
      : noLoad
    return this.#blocked
  }

  #leave(type: number): void {
    if (!isBarrier(type)) return
    assertInvariant(this.#barrierCount > 0, 'a barrier that ends was submitted as one')
    this.#barrierCount--
  }
}

function isBarrier(type: number): boolean {
  return type === OpCode.sync || type === OpCode.linearizableRead || type === OpCode.outcomes
}
