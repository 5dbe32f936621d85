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
import { assertInvariant, JuteReader, readInt32, writeInt32, Xid } from '@quorate/protocol'
import { Queue } from '@quorate/replica'
import { type AdmittedClient, invalidLength, type Verdict } from '@quorate/replica/internal'
import { isAtOrBelow } from '../../model/owners.ts'
import type { GroupId } from '../../model/records.ts'
import type { Handover } from '../../ports/groups.ts'
import { copyOf, eventPathAt } from '../routing/frames.ts'
import type { MultiOperation } from '../routing/multi-operations.ts'
import { RequestClassifier } from '../routing/request-classifier.ts'
import type { Moment, Request } from '../routing/request.ts'
import type { SharedResources } from '../shared-resources.ts'
import type { ClientSession } from './client-session.ts'
import type { GroupLane } from './lanes.ts'

/** Per connection. At either limit, further requests wait. */
export const inFlightCountMax = 1_024
const inFlightBytesMax = 8 * 1_048_576
const noBytes = new Uint8Array(0)

export class RequestQueue {
  readonly #session: ClientSession
  readonly #shared: SharedResources
  readonly #classifier: RequestClassifier
  readonly #client: AdmittedClient
  #bytes: Uint8Array = noBytes
  /** The offset of `#bytes[0]`. */
  #base = 0
  #released = 0
  #cursor = 0
  #end = 0
  /** The end of the last request that has passed admission, and whether a limit has refused that one. */
  #admittedEnd = 0
  #isLastRefused = false
  #receivedAtMs: number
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

  constructor(session: ClientSession, client: AdmittedClient) {
    this.#client = client
    this.#session = session
    this.#shared = session.shared
    this.#classifier = new RequestClassifier(session)
    this.#receivedAtMs = session.shared.environment.clock.nowMs
  }

  get receivedAtMs(): number {
    return this.#receivedAtMs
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
    return this.#hasFrame() ? this.#end - this.#cursor : 0
  }

  /** The input that has not been answered. */
  get keptLength(): number {
    return this.#end - this.#released
  }

  append(bytes: Uint8Array, start: number, end: number, foreignEventAt: Moment): void {
    const { clock, platform } = this.#shared.environment
    const length = end - start
    this.#receivedAtMs = clock.nowMs
    this.#foreignEventAt = foreignEventAt
    if (this.#end - this.#base + length > this.#bytes.length) this.#makeRoom(length)
    platform.copy(bytes, start, end, this.#bytes, this.#end - this.#base)
    this.#end += length
  }

  /** The connection's first frame, once it is complete and admitted. */
  takeConnectFrame(): Uint8Array | undefined {
    if (!this.#hasFrame() || !this.#checkLength(1)) return undefined
    const at = this.#cursor + 4 - this.#base
    const length = this.#nextLength()
    const span = { bytes: this.#bytes, start: at, end: at + length }
    if (!this.#shared.admission.admitHandshake(this.#client, span)) return undefined
    const frame = copyOf(this.#bytes, at, at + length)
    this.#cursor += 4 + length
    this.#release(this.#cursor)
    return frame
  }

  /** The first waiting request, once it is complete. It stays in the queue. */
  peek(): Request | undefined {
    if (this.#next !== undefined) return this.#next
    if (!this.#hasFrame() || !this.#checkLength(8)) return undefined
    const start = this.#cursor + 4
    const at = start - this.#base
    const request = this.#classifier.classify(this.#bytes, at, at + this.#nextLength(), start)
    request.receivedAtMs = this.#receivedAtMs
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
      const [start, end] = [request.start - this.#base, request.end - this.#base]
      const verdict = this.#shared.admission.admit(this.#client, this.#bytes, start, end, group)
      if (verdict === 'waits') return verdict
      this.#admittedEnd = request.end
      this.#isLastRefused = verdict === 'refused'
    }
    request.receivedAtMs = Math.max(request.receivedAtMs, this.#client.limitedUntilMs)
    return this.#isLastRefused && request.end === this.#admittedEnd ? 'refused' : 'admitted'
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
    this.#inFlight.push(request)
    this.#count(request, 1)
    const start = request.start - this.#base
    // The lane would mistake the reply for an event or for the reply to the gateway's own ping.
    const isXidReserved = request.xid === Xid.notification || request.xid === Xid.ping
    if (isXidReserved) writeInt32(this.#bytes, start, 0)
    lane.port.send(this.#bytes, start, request.end - this.#base)
    if (isXidReserved) writeInt32(this.#bytes, start, request.xid)
  }

  /** The lane has replied to the oldest request in flight. The caller either answers that request or rewinds the queue. */
  replied(lane: GroupLane): Request {
    assertInvariant(
      this.#lane === lane,
      'only the lane with requests in flight answers',
      lane.group,
    )
    return this.#shift()
  }

  /** The client has been sent the reply, which has this length. */
  answered(request: Request, replyBytes: number): void {
    assertInvariant(
      request.start === this.#released + 4 && request.end <= this.#cursor,
      'only requests that have been taken are answered, and in order',
    )
    const frame = {
      bytes: this.#bytes,
      start: request.start - this.#base,
      end: request.end - this.#base,
    }
    this.#shared.admission.replied(this.#client, request.type, 4 + replyBytes, frame)
    this.#release(request.end)
  }

  /** Marks the requests whose replies may have overtaken the handover of their unit's watches. The unit can have come back meanwhile. */
  unitLeft(lane: GroupLane, { unit, watches }: Handover): void {
    if (this.#lane !== lane || !watches.some(({ path }) => isAtOrBelow(path, unit))) return
    for (const request of this.#inFlight) if (request.unit === unit) request.isUnitGone = true
  }

  /** The client has been sent the event `bytes[start, end)`. */
  notified(bytes: Uint8Array, start: number, end: number): void {
    this.#shared.admission.notified(this.#client, bytes, start + eventPathAt, end, 4 + end - start)
  }

  /** The requests in flight will get no reply, because their lane has closed. */
  abandon(): void {
    while (this.#inFlight.length > 0) this.#shift()
  }

  /** Makes the unanswered requests wait again. */
  rewind(): void {
    assertInvariant(this.#lane === undefined, 'no request is in flight when the queue is rewound')
    this.#cursor = this.#released
    this.#next = undefined
  }

  /** Whether a complete, unanswered request has this type. */
  has(type: number): boolean {
    const end = this.#end - this.#base
    for (let at = this.#released - this.#base; at + 12 <= end;) {
      const length = readInt32(this.#bytes, at)
      if (length < 8 || length > end - at - 4) return false
      if (readInt32(this.#bytes, at + 8) === type) return true
      at += 4 + length
    }
    return false
  }

  /** A reader of the request's record. It is valid until the connection next receives input. */
  bodyOf({ bodyStart, end }: Request): JuteReader {
    const { platform } = this.#shared.environment
    return new JuteReader(this.#bytes, bodyStart - this.#base, end - this.#base, { platform })
  }

  operationsOf(request: Request): MultiOperation[] {
    return this.#classifier.operations(this.bodyOf(request), request)
  }

  /** A copy of the request to send to a group, with an xid that no event or ping has. */
  frameOf({ start, end }: Request): Uint8Array {
    return copyOf(this.#bytes, start - this.#base, end - this.#base).fill(0, 0, 4)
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

  /** The length that the frame at the cursor declares. It requires four waiting bytes. */
  #nextLength(): number {
    return readInt32(this.#bytes, this.#cursor - this.#base)
  }

  /** A frame of an invalid length counts as complete, so that it is refused at once. */
  #hasFrame(): boolean {
    const waitingBytes = this.#end - this.#cursor
    if (waitingBytes < 4) return false
    return this.#nextLength() <= waitingBytes - 4 || this.#lengthProblem() !== undefined
  }

  #lengthProblem(): string | undefined {
    const length = this.#nextLength()
    const { juteMaxBuffer } = this.#shared.options
    if (length > 0 && length <= juteMaxBuffer) return undefined
    if (length <= 0 || !this.#session.isKeeperClient || this.#session.isClosed)
      return invalidLength(length, juteMaxBuffer)
    const [start, end] = [this.#cursor - this.#base, this.#end - this.#base]
    return this.#shared.batchReads.problemOf(this, { bytes: this.#bytes, start, end })
  }

  /** An invalid frame closes the connection, after the earlier requests have been answered. */
  #checkLength(lengthMin: number): boolean {
    const length = this.#nextLength()
    const problem = this.#lengthProblem()
    if (length >= lengthMin && problem === undefined) return true
    if (this.#inFlight.length > 0) return false
    if (problem === undefined)
      this.#session.drop(
        'FRAME_TOO_SHORT',
        `A frame of ${length} bytes is shorter than the 8-byte request header`,
      )
    else this.#session.drop('FRAME_LENGTH', problem)
    return false
  }

  #release(offset: number): void {
    this.#released = offset
    if (offset < this.#end) return
    this.#shared.buffers.give(this.#bytes)
    this.#bytes = noBytes
    this.#base = offset
  }

  #makeRoom(length: number): void {
    const { buffers } = this.#shared
    const { keptLength } = this
    const start = this.#released - this.#base
    // The spare half bounds the copying per byte of input. More would take a client with 64 KiB in flight out of the pool's sizes.
    const lengthMin = keptLength + (keptLength >>> 1) + length
    this.#base = this.#released
    if (lengthMin <= this.#bytes.length && 4 * lengthMin > this.#bytes.length)
      return void this.#bytes.copyWithin(0, start, start + keptLength)
    const next = buffers.take(lengthMin)
    if (keptLength > 0) next.set(this.#bytes.subarray(start, start + keptLength))
    if (this.#bytes !== noBytes) buffers.give(this.#bytes)
    this.#bytes = next
  }
}
