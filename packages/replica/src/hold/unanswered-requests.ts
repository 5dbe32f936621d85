/** Keeps a copy of each ordered request until it is answered, so that it can be submitted again under the next leader. */
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { Queue } from '../collections/queue.ts'
import { thresholdDefaults, type Thresholds } from '../front/thresholds.ts'
import type { OrderedRequest } from '../requests/write.ts'

export interface UnansweredRequest {
  readonly request: OrderedRequest
  /** The request's record, without its header. */
  readonly body: Uint8Array
}

/** An empty list gives up a larger buffer. */
const idleBytesMax = 4 * 1_048_576

export class UnansweredRequests {
  /** In the order of submission, over all connections. A request is removed when it and all earlier ones are answered. */
  readonly #requests = new Queue<OrderedRequest>()
  /** Their bodies from `#start` on, each after its length. */
  #bodies = new JuteWriter()
  #start = 0
  readonly #reclaimedBytesMin: number

  constructor({ reclaimedBytesMin }: Thresholds = thresholdDefaults) {
    this.#reclaimedBytesMin = reclaimedBytesMin
  }

  /** Copies the body `bytes[start, end)`. */
  add(request: OrderedRequest, bytes: Uint8Array, start: number, end: number): void {
    this.trim()
    this.#requests.push(request)
    this.#bodies.writeSpan(bytes, start, end)
  }

  /** Removes the oldest requests that are answered. */
  trim(): void {
    const requests = this.#requests
    const bodies = this.#bodies
    while (requests.length > 0 && !isUnanswered(requests.first!)) this.#removeFirst()
    if (this.#start < this.#reclaimedBytesMin || 2 * this.#start < bodies.position) return
    bodies.bytes.copyWithin(0, this.#start, bodies.position)
    bodies.position -= this.#start
    this.#start = 0
    if (bodies.position === 0 && bodies.bytes.length > idleBytesMax) this.#bodies = new JuteWriter()
  }

  /** Empties the list. @returns the unanswered requests of open connections, oldest first */
  take(): UnansweredRequest[] {
    const entries: UnansweredRequest[] = []
    while (this.#requests.length > 0) {
      const start = this.#start + 4
      const request = this.#removeFirst()
      if (isUnanswered(request))
        entries.push({ request, body: this.#bodies.bytes.slice(start, this.#start) })
    }
    assertInvariant(this.#start === this.#bodies.position, 'each kept body belongs to a request')
    this.trim()
    return entries
  }

  #removeFirst(): OrderedRequest {
    this.#start += 4 + readInt32(this.#bodies.bytes, this.#start)
    return this.#requests.shift()!
  }
}

function isUnanswered({ connection, ordinal }: OrderedRequest): boolean {
  return ordinal > connection.requests.answeredCount && !connection.isClosed
}
