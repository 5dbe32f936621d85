/**
 * The requests of one connection, from their arrival to their reply. They stay in the input buffer and refer to it by their offset in
 * the stream, so a request can be sent again without having been copied.
 *
 *     answered │ in flight │ waiting
 *          released      cursor     end
 *
 * 1. Requests are taken and answered in the order of their arrival.
 * 2. All requests in flight are on one lane.
 * 3. An exclusive or composite request is taken only while no other is in flight.
 * 4. The queue is rewound only while no request is in flight.
 * 5. A request passes admission once, however often it is sent.
 */
import { Xid } from '@quorate/protocol/client/op-code'
import { readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import { Queue } from '@quorate/replica/collections/queue'
import type { Verdict } from '@quorate/replica/admission/admission'
import { type FrameSplitter, shortFrame } from '@quorate/replica/front/frame-splitter'
import type { FrontConnection } from '@quorate/replica/front/front-connection'
import type { GroupId } from '../../model/records.ts'
import type { Handover } from '../../ports/groups.ts'
import { copyOf } from '../routing/frames.ts'
import type { MultiOperation } from '../routing/multi-operations.ts'
import { RequestClassifier } from '../routing/request-classifier.ts'
import type { Moment, Request } from '../routing/request.ts'
import type { SharedResources } from '../shared-resources.ts'
import type { ClientSession } from './client-session.ts'
import type { GroupLane } from './lanes.ts'

/** Per connection. At either limit, further requests wait. */
export const inFlightCountMax = 1_024
const inFlightBytesMax = 8 * 1_048_576

export class RequestQueue {
  readonly #session: ClientSession
  readonly #shared: SharedResources
  readonly #classifier: RequestClassifier
  readonly #connection: FrontConnection
  readonly #input: FrameSplitter
  #cursor = 0
  /** The end of the last request that has passed admission, and whether a limit has refused that one. */
  #admittedEnd = 0
  #isLastRefused = false
  /** The last event from another group when the last input arrived. */
  #foreignEventAt: Moment = 0
  /** The request at the cursor, once it has been classified. */
  #next: Request | undefined
  readonly #inFlight = new Queue<Request>()
  #lane: GroupLane | undefined
  #inFlightBytes = 0
  #readCount = 0
  /** The unit of the first request since none was in flight, and whether a later one had another. */
  #unit: string | undefined
  #spansUnits = false

  constructor(session: ClientSession) {
    this.#connection = session.connection
    this.#input = session.connection.splitter
    this.#session = session
    this.#shared = session.shared
    this.#classifier = new RequestClassifier(session)
  }

  /** The lane of the requests in flight. Undefined while there are none. */
  get lane(): GroupLane | undefined {
    return this.#lane
  }

  get inFlightCount(): number {
    return this.#inFlight.length
  }

  get oldestInFlight(): Request | undefined {
    return this.#inFlight.first
  }

  get inFlight(): Iterable<Request> {
    return this.#inFlight
  }

  /** Whether a request has been classified and is not answered yet. */
  get isBusy(): boolean {
    return this.#next !== undefined || this.#inFlight.length > 0
  }

  /** The input from the first waiting request on, if that request is complete. */
  get blockedBytes(): number {
    return this.#input.hasFrameAt(this.#cursor) ? this.#input.end - this.#cursor : 0
  }

  append(bytes: Uint8Array, start: number, end: number, foreignEventAt: Moment): void {
    this.#foreignEventAt = foreignEventAt
    this.#input.keep(bytes, start, end)
  }

  /** The connection's first frame, once it is complete and admitted. */
  takeConnectFrame(): Uint8Array | undefined {
    if (!this.#input.hasFrameAt(this.#cursor) || !this.#checkLength(1)) return undefined
    const at = this.#cursor + 4 - this.#input.base
    const length = this.#input.lengthAt(this.#cursor)
    if (this.#shared.front.admit(this.#connection, this.#input.bytes, at, at + length) === 'waits')
      return undefined
    this.#connection.flow.serve()
    const frame = copyOf(this.#input.bytes, at, at + length)
    this.#cursor += 4 + length
    this.#input.release(this.#cursor)
    return frame
  }

  /** The first waiting request, once it is complete. It stays in the queue. */
  peek(): Request | undefined {
    if (this.#next !== undefined) return this.#next
    if (!this.#input.hasFrameAt(this.#cursor) || !this.#checkLength(8)) return undefined
    const start = this.#cursor + 4
    const at = start - this.#input.base
    const request = this.#classifier.classify(
      this.#input.bytes,
      at,
      at + this.#input.lengthAt(this.#cursor),
      start,
    )
    request.receivedAtMs = this.#connection.receivedAtMs
    request.foreignEventAt = this.#foreignEventAt
    this.#next = request
    return request
  }

  /** Whether the request may be sent to the group before the earlier ones have been answered. */
  admits(request: Request, group: GroupId): boolean {
    if (this.#lane === undefined) return true
    if (!request.isPipelined || !this.#inFlight.first!.isPipelined) return false
    if (this.#changesGroup(group)) return false
    return !this.#couldShowInRetriedRead(request) && !this.#isFull()
  }

  /** Offers the first waiting request to admission, unless it has passed. */
  offer(request: Request, group: GroupId): Verdict {
    if (request.end > this.#admittedEnd) {
      const start = request.start - this.#input.base
      const end = request.end - this.#input.base
      const verdict = this.#shared.front.admit(
        this.#connection,
        this.#input.bytes,
        start,
        end,
        group,
      )
      if (verdict === 'waits') return verdict
      this.#admittedEnd = request.end
      this.#isLastRefused = verdict === 'refused'
    }
    request.receivedAtMs = Math.max(request.receivedAtMs, this.#connection.admitted.limitedUntilMs)
    return this.#isLastRefused && request.end === this.#admittedEnd ? 'refused' : 'admitted'
  }

  /** The error for the request that {@link offer} has refused. */
  get refusal(): number {
    return this.#connection.admitted.refusal
  }

  /** Takes the first waiting request, which the gateway answers itself. */
  take(request: Request): void {
    assertInvariant(request.start === this.#cursor + 4, 'requests are taken in order')
    assertInvariant(
      request.isPipelined || this.#lane === undefined,
      'an exclusive or composite request runs alone',
    )
    this.#cursor = request.end
    this.#next = undefined
  }

  /** Takes the first waiting request, and sends it. */
  send(request: Request, lane: GroupLane): void {
    this.take(request)
    if (this.#lane === undefined) {
      this.#lane = lane
      this.#unit = request.unit
      this.#spansUnits = false
    } else if (request.unit !== this.#unit) this.#spansUnits = true
    assertInvariant(this.#lane === lane, 'all requests in flight are on one lane', lane.group)
    request.sentAt = this.#session.lanes.now()
    if (request.kind !== 'read') request.submittedAtMs = this.#shared.front.nowMs
    this.#inFlight.push(request)
    this.#count(request, 1)
    const start = request.start - this.#input.base
    // The lane would mistake the reply for an event or for the reply to the gateway's own ping.
    const isXidReserved = request.xid === Xid.notification || request.xid === Xid.ping
    if (isXidReserved) writeInt32(this.#input.bytes, start, 0)
    lane.port.send(this.#input.bytes, start, request.end - this.#input.base)
    if (isXidReserved) writeInt32(this.#input.bytes, start, request.xid)
  }

  /** The lane has replied to the oldest request in flight. The caller either answers that request or rewinds the queue. */
  replied(lane: GroupLane): Request {
    assertInvariant(
      this.#lane === lane,
      'only the lane with requests in flight answers',
      lane.group,
    )
    const request = this.#shift()
    if (this.#shared.front.tracer !== undefined) request.group = lane.group
    return request
  }

  /** The client has been sent the reply, with this zxid. */
  answered(request: Request, zxid: Zxid): void {
    assertInvariant(
      request.start === this.#input.released + 4 && request.end <= this.#cursor,
      'only requests that have been taken are answered, and in order',
    )
    const frame = {
      bytes: this.#input.bytes,
      start: request.start - this.#input.base,
      end: request.end - this.#input.base,
    }
    this.#shared.front.answered(this.#connection, request, zxid, frame)
    this.#input.release(request.end)
  }

  /** Marks the requests whose replies may have overtaken the handover of their unit's watches. The unit can have come back meanwhile. */
  unitLeft(lane: GroupLane, { unit, watches }: Handover): void {
    if (this.#lane !== lane || !watches.some(({ path }) => isAtOrBelow(path, unit))) return
    for (const request of this.#inFlight) if (request.unit === unit) request.isUnitGone = true
  }

  /** The requests in flight will get no reply, because their lane has closed. */
  abandon(): void {
    while (this.#inFlight.length > 0) this.#shift()
  }

  /** Makes the unanswered requests wait again. */
  rewind(): void {
    assertInvariant(this.#lane === undefined, 'no request is in flight when the queue is rewound')
    this.#cursor = this.#input.released
    this.#next = undefined
  }

  /** Whether a complete, unanswered request has this type. */
  has(type: number): boolean {
    let isFound = false
    this.#input.peek((bytes, start, end) => {
      isFound = end - start >= 8 && readInt32(bytes, start + 4) === type
      return end - start >= 8 && !isFound
    })
    return isFound
  }

  /** A reader of the request's record. It is valid until the connection next receives input. */
  bodyOf({ bodyStart, end }: Request): JuteReader {
    return new JuteReader(
      this.#input.bytes,
      bodyStart - this.#input.base,
      end - this.#input.base,
      {},
    )
  }

  operationsOf(request: Request): MultiOperation[] {
    return this.#classifier.operations(this.bodyOf(request), request)
  }

  /** A copy of the request to send to a group, with an xid that no event or ping has. */
  frameOf({ start, end }: Request): Uint8Array {
    return copyOf(this.#input.bytes, start - this.#input.base, end - this.#input.base).fill(0, 0, 4)
  }

  /** Groups do not order each other's requests. */
  #changesGroup(group: GroupId): boolean {
    return group !== this.#lane?.group
  }

  /** A read of one unit may be refused after a later write to another unit has been accepted. Its retry would follow that write. */
  #couldShowInRetriedRead(request: Request): boolean {
    const spansUnits = this.#spansUnits || request.unit !== this.#unit
    return request.kind === 'write' && this.#readCount > 0 && spansUnits
  }

  #isFull(): boolean {
    return this.inFlightCount >= inFlightCountMax || this.#inFlightBytes > inFlightBytesMax
  }

  #shift(): Request {
    const request = this.#inFlight.shift()!
    this.#count(request, -1)
    if (this.#inFlight.length === 0) this.#lane = undefined
    return request
  }

  #count(request: Request, change: 1 | -1): void {
    const bytes = change * (request.end - request.start)
    if (request.kind === 'read') this.#readCount += change
    this.#inFlightBytes += bytes
    this.#shared.inFlight.count += change
    this.#shared.inFlight.bytes += bytes
  }

  /** An invalid frame closes the connection, after the earlier requests have been answered. */
  #checkLength(lengthMin: number): boolean {
    const length = this.#input.lengthAt(this.#cursor)
    const problem = this.#input.problemAt(this.#cursor)
    if (length >= lengthMin && problem === undefined) return true
    if (this.#inFlight.length > 0) return false
    if (problem === undefined) this.#session.drop('FRAME_TOO_SHORT', shortFrame(length))
    else this.#session.drop('FRAME_LENGTH', problem)
    return false
  }
}
