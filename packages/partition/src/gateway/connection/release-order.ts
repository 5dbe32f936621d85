/**
 * Merges the output of a connection's lanes. A client must hear of a change that it watches before it sees anything that followed that
 * change, in whichever group.
 *
 * 1. A lane's replies and events keep their order, except that events of an adopted unit overtake held replies about other units.
 * 2. A reply waits for a barrier on every other lane with watches, for the events that it brings, and for all pending handovers.
 * 3. The events of a unit that has arrived wait for its events from the groups that it was in before, and for the adoption of its
 *    watches. The events that those have missed are then merged with the others in the order of their changes.
 * 4. Handovers end in the order in which they began.
 *
 * This part only decides. The connection takes each item that no longer has to wait, and passes it on.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { readLong } from '@quorate/protocol/jute/bytes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { Queue } from '@quorate/replica/collections/queue'
import type { StatZxid } from '../../model/records.ts'
import type { Arrival, Handover } from '../../ports/groups.ts'
import {
  copyOf,
  errorOf,
  eventPathOf,
  eventTypeOf,
  isLaneError,
  zxidAt,
} from '../routing/frames.ts'
import type { Moment } from '../routing/request.ts'
import type { ClientSession } from './client-session.ts'
import { inCommitOrder, type UnitEvent } from './event-merge.ts'
import type { GroupLane } from './lanes.ts'
import type { RequestQueue } from './request-queue.ts'
import type { Task } from './tasks.ts'

/** Output of a lane that has not been passed on yet. */
export type Held =
  | { readonly kind: 'event'; readonly frame: Uint8Array }
  | { readonly kind: 'reply'; readonly frame: Uint8Array; readonly receivedAt: Moment }
  | { readonly kind: 'released'; readonly handover: Handover }
  | { readonly kind: 'arrived'; readonly arrival: Arrival; readonly receivedAt: Moment }
  | { readonly kind: 'dropped' }

interface HeldEvent extends UnitEvent {
  readonly held: Held
  readonly unit: string
}

export class ReleaseOrder {
  readonly #requests: RequestQueue
  readonly #session: ClientSession
  readonly #heldByLane = new WeakMap<GroupLane, Queue<Held>>()
  /** Their watches are in no group at present, so the events for them are still to come. */
  readonly #handovers = new Queue<Handover>()
  #heldCount = 0
  #heldBytes = 0
  #passedCount = 0
  /** When the next reply's barriers had been reached. Units that arrive later cannot hold it up. */
  #settledAt: Moment | undefined

  constructor(requests: RequestQueue, session: ClientSession) {
    this.#requests = requests
    this.#session = session
  }

  /** Whether the client has been passed everything that the lanes have delivered. */
  get isIdle(): boolean {
    return this.#heldCount === 0 && this.#handovers.length === 0
  }

  get heldBytes(): number {
    return this.#heldBytes
  }

  /** Rises whenever something that was held is passed on, or a handover ends. */
  get passedCount(): number {
    return this.#passedCount
  }

  get handoverCount(): number {
    return this.#handovers.length
  }

  get oldestHandover(): Handover | undefined {
    return this.#handovers.first
  }

  holdsOutputOf(lane: GroupLane): boolean {
    return this.#heldCount > 0 && this.#firstHeld(lane) !== undefined
  }

  mustHoldReply(lane: GroupLane): boolean {
    return !this.isIdle || this.#hasWatchesBeside(lane)
  }

  holdReply(lane: GroupLane, bytes: Uint8Array, start: number, end: number): void {
    const frame = copyOf(bytes, start, end)
    this.hold(lane, { kind: 'reply', frame, receivedAt: this.#session.lanes.now() })
  }

  holdEvent(lane: GroupLane, bytes: Uint8Array, start: number, end: number): void {
    this.hold(lane, { kind: 'event', frame: copyOf(bytes, start, end) })
  }

  hold(lane: GroupLane, held: Held): void {
    const { options, held: total } = this.#session.shared
    const totalBytesMax = options.memory?.outputBytes ?? options.queuedBytesTotalMax
    // Above the total limit, a connection may still hold one item.
    const bytesMax = total.bytes > totalBytesMax ? 0 : options.queuedBytesMax
    if (this.#heldBytes > bytesMax) {
      const reason = `${this.#heldBytes} bytes of replies and events are waiting for another group, and ${total.bytes} for all clients together`
      return this.#session.drop('GROUP_UNAVAILABLE', reason)
    }
    this.#queueOf(lane).push(held)
    this.#count(held, 1)
  }

  /**
   * A lane whose first held item may be passed on. A reply goes last, because the other items may bring events that precede it.
   * The barriers that the remaining items wait for are started.
   */
  nextLane(): GroupLane | undefined {
    if (this.#heldCount === 0) return undefined
    let replying: GroupLane | undefined
    for (const lane of this.#session.lanes.all) {
      const held = this.#firstHeld(lane)
      if (held === undefined) continue
      if (held.kind === 'reply') replying = lane
      else if (held.kind !== 'arrived' || this.#hasEventsBeforeArrival(lane, held)) return lane
    }
    const reply = replying && this.#firstHeld(replying)
    if (reply?.kind !== 'reply') return undefined
    const isFree =
      this.#showsNoData(reply.frame) || this.#hasEarlierEvents(replying, reply.receivedAt)
    return isFree ? replying : undefined
  }

  take(lane: GroupLane): Held {
    const held = this.#queueOf(lane).shift()
    assertInvariant(held !== undefined, 'only held output is taken', lane.group)
    this.#count(held, -1)
    this.#passedCount++
    if (held.kind === 'reply') this.#settledAt = undefined
    return held
  }

  /** Forgets what is held for a lane that has closed. */
  discard(lane: GroupLane): void {
    while (this.holdsOutputOf(lane)) this.take(lane)
    this.#settledAt = undefined
  }

  /** Waits until a reply that the gateway has just made may be released. */
  *awaitEarlierEvents(): Task {
    const madeAt = this.#session.lanes.now()
    yield* this.#session.tasks.until(
      () => this.nextLane() === undefined && this.#hasEarlierEvents(undefined, madeAt),
    )
    this.#settledAt = undefined
  }

  handoverBegan(handover: Handover): void {
    this.#handovers.push(handover)
  }

  handoverEnded(handover: Handover): void {
    assertInvariant(this.#handovers.first === handover, 'handovers end in order', handover.unit)
    this.#handovers.shift()
    this.#passedCount++
  }

  /** Whether a handover of the unit is pending, from a move up to the given position. */
  hasHandover(unit: string, upTo: StatZxid = Infinity): boolean {
    if (this.#handovers.length === 0) return false
    for (const each of this.#handovers)
      if (each.unit === unit && each.releasedAt <= upTo) return true
    return false
  }

  /** Like {@link hasHandover}, but a notice of the unit's release that is still held counts too. The unit's events precede that notice. */
  isLeaving(unit: string, upTo: StatZxid = Infinity): boolean {
    for (const lane of this.#session.lanes.all)
      for (const held of this.#heldByLane.get(lane) ?? []) {
        if (held.kind !== 'released') continue
        if (held.handover.unit === unit && held.handover.releasedAt <= upTo) return true
      }
    return this.hasHandover(unit, upTo)
  }

  /** The lane has adopted watches. The events that they missed may be the cause of what its held replies show. */
  adopted(lane: GroupLane): void {
    const queue = this.#queueOf(lane)
    const items = this.#withEventsInOrder([...queue])
    const firstReply = items.findIndex(({ kind }) => kind === 'reply')
    const requestedUnits = new Set(Array.from(this.#requests.inFlight, ({ unit }) => unit))
    const overtaking: Held[] = []
    const staying: Held[] = []
    for (const [at, held] of items.entries()) {
      const unit = this.#unitOf(held)
      const overtakes =
        firstReply < 0 || at < firstReply || (unit !== undefined && !requestedUnits.has(unit))
      ;(overtakes ? overtaking : staying).push(held)
      queue.shift()
    }
    for (const held of [...overtaking, ...staying]) queue.push(held)
  }

  /** Sorts each unit's events among their own places. A recursive watch above the unit may have brought later ones before the adoption. */
  #withEventsInOrder(items: readonly Held[]): readonly Held[] {
    const events = items.map((held) => this.#unitEventOf(held))
    const eventsByUnit = Map.groupBy(
      events.filter((event) => event !== undefined),
      ({ unit }) => unit,
    )
    for (const [unit, own] of eventsByUnit) eventsByUnit.set(unit, inCommitOrder(own).toReversed())
    return events.map((event, at) =>
      event === undefined ? items[at]! : eventsByUnit.get(event.unit)!.pop()!.held,
    )
  }

  /** Undefined unless it is an event that reports a transaction in a unit. */
  #unitEventOf(held: Held): HeldEvent | undefined {
    if (held.kind !== 'event') return undefined
    const { frame } = held
    const { patterns } = this.#session.shared
    const zxid = readLong(frame, zxidAt)
    const path = eventPathOf(frame, 0, frame.length)
    const unit = patterns.unitOf(path)
    if (zxid <= 0 || unit === undefined) return undefined
    return { held, unit, zxid, path, type: eventTypeOf(frame, 0) }
  }

  #showsNoData(reply: Uint8Array): boolean {
    const err = errorOf(reply)
    if (isLaneError(err) || err === ErrorCode.SessionMoved) return true
    return this.#requests.oldestInFlight?.isAboutSession === true
  }

  /** Whether the client has been passed all events that precede a reply. */
  #hasEarlierEvents(lane: GroupLane | undefined, receivedAt: Moment): boolean {
    const areSynced = this.#areWatchedLanesSynced(lane, receivedAt)
    if (!areSynced || this.#handovers.length > 0) {
      this.#settledAt = undefined
      return false
    }
    const settledAt = (this.#settledAt ??= this.#session.lanes.now())
    // An arrival that is held for another reason waits for a release that follows this reply, so its events follow the reply too.
    return this.#session.lanes.all.every((other) => {
      const held = this.#firstHeld(other)
      if (held?.kind !== 'arrived' || held.receivedAt > settledAt) return true
      return this.#areWatchedLanesSynced(other, held.receivedAt)
    })
  }

  /** Whether the client has been passed the unit's events from its earlier groups. */
  #hasEventsBeforeArrival(
    lane: GroupLane,
    { arrival, receivedAt }: { readonly arrival: Arrival; readonly receivedAt: Moment },
  ): boolean {
    if (!this.#areWatchedLanesSynced(lane, receivedAt)) return false
    return !this.isLeaving(arrival.unit, arrival.releasedAt)
  }

  /** Starts the barriers that are missing. */
  #areWatchedLanesSynced(except: GroupLane | undefined, since: Moment): boolean {
    const { lanes } = this.#session
    let areSynced = true
    for (const lane of lanes.all) {
      if (lane === except || lane.watches.isEmpty || lane.syncedAt > since) continue
      lanes.requestBarrier(lane)
      areSynced = false
    }
    return areSynced
  }

  #hasWatchesBeside(lane: GroupLane): boolean {
    for (const other of this.#session.lanes.all)
      if (other !== lane && !other.watches.isEmpty) return true
    return false
  }

  #firstHeld(lane: GroupLane): Held | undefined {
    return this.#heldByLane.get(lane)?.first
  }

  #queueOf(lane: GroupLane): Queue<Held> {
    let queue = this.#heldByLane.get(lane)
    if (queue === undefined) this.#heldByLane.set(lane, (queue = new Queue()))
    return queue
  }

  #count(held: Held, change: 1 | -1): void {
    const bytes = change * sizeOf(held)
    this.#heldCount += change
    this.#heldBytes += bytes
    this.#session.shared.held.bytes += bytes
  }

  #unitOf(held: Held): string | undefined {
    if (held.kind === 'released') return held.handover.unit
    if (held.kind === 'arrived') return held.arrival.unit
    if (held.kind !== 'event') return undefined
    const { patterns } = this.#session.shared
    return patterns.unitOf(eventPathOf(held.frame, 0, held.frame.length))
  }
}

const itemOverheadBytes = 128

function sizeOf(held: Held): number {
  return itemOverheadBytes + ('frame' in held ? held.frame.length : 0)
}
