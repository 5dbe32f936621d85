/**
 * The events of the units that have recently arrived, for the watches that are still on their way from the previous group.
 *
 * A stay is the time that one unit spends in this group.
 *
 * 1. A stay holds either all events of its unit from the activation until now or until its release, or none.
 * 2. Stays are forgotten after a fixed time. Above a fixed total size, the largest one loses its events.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import type { EventType } from '@quorate/protocol/client/watch-event'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Watcher } from '@quorate/tree/watches/watch-table'
import type { GroupId, StatZxid } from '../model/records.ts'
import { UnitFinder } from '../model/unit-finder.ts'
import type { Arrival } from '../ports/groups.ts'
import type { ServedUnits } from './served-units.ts'

export interface JournalLimits {
  readonly keptMs: number
  readonly bytesMax: number
}

export const journalDefaults: JournalLimits = { keptMs: 60_000, bytesMax: 64 * 1_048_576 }
/** What an event counts besides its path. It is more than its memory, which also bounds the work of a replay. */
const eventBytes = 128

export interface JournaledEvent {
  readonly type: EventType
  readonly path: string
  readonly zxid: Zxid
  readonly acl: readonly Acl[]
}

/**
 * The events of one stay. Objects would outlive the young generation, and the collector would copy and trace each of them.
 *
 *     event = int type · long zxid · int aclIndex · string path
 */
class EventList implements Iterable<JournaledEvent> {
  readonly #out = new JuteWriter(0)
  readonly #acls: (readonly Acl[])[] = []
  count = 0

  /** @returns the writer for the event's path */
  begin(type: EventType, zxid: Zxid, acl: readonly Acl[]): JuteWriter {
    if (this.#acls.at(-1) !== acl) this.#acls.push(acl)
    this.count++
    this.#out.writeInt(type)
    this.#out.writeLong(zxid)
    this.#out.writeInt(this.#acls.length - 1)
    return this.#out
  }

  *[Symbol.iterator](): Iterator<JournaledEvent> {
    for (const reader = new JuteReader(this.#out.written()); reader.remaining > 0;)
      yield {
        type: reader.readInt() as EventType,
        zxid: reader.readLong(),
        acl: this.#acls[reader.readInt()]!,
        path: reader.readString()!,
      }
  }
}

export interface Stay {
  readonly arrival: Arrival
  readonly arrivedAtMs: number
  /** Undefined if there were too many. */
  events: EventList | undefined
  bytes: number
  departure?: { readonly group: GroupId; readonly releasedAt: StatZxid }
}

export class EventJournal implements Watcher {
  readonly #units: ServedUnits
  readonly #finder: UnitFinder
  readonly #limits: JournalLimits
  /** Oldest first. */
  #stays: Stay[] = []
  /** The stays that are recording. */
  readonly #currentByUnit = new Map<string, Stay>()
  #bytes = 0

  constructor(units: ServedUnits, limits: JournalLimits) {
    this.#units = units
    this.#finder = new UnitFinder(units.patterns)
    this.#limits = limits
  }

  get stays(): readonly Stay[] {
    return this.#stays
  }

  arrived(arrival: Arrival, nowMs: number): void {
    assertInvariant(!this.#currentByUnit.has(arrival.unit), 'a unit leaves before it arrives again')
    const stay = { arrival, arrivedAtMs: nowMs, events: new EventList(), bytes: 0 }
    this.#stays.push(stay)
    this.#currentByUnit.set(arrival.unit, stay)
    this.#observe()
  }

  departed(unit: string, departure: NonNullable<Stay['departure']>): void {
    const stay = this.#currentByUnit.get(unit)
    if (stay === undefined) return
    stay.departure = departure
    this.#currentByUnit.delete(unit)
    this.#observe()
  }

  /** With Infinity, it forgets everything. */
  expire(nowMs: number): void {
    const isKept = (stay: Stay): boolean => nowMs - stay.arrivedAtMs < this.#limits.keptMs
    for (const stay of this.#stays) if (!isKept(stay)) this.#discardEvents(stay)
    this.#stays = this.#stays.filter(isKept)
    assertInvariant(this.#stays.length > 0 || this.#bytes === 0, 'an empty journal has no size')
  }

  notify(
    type: EventType,
    bytes: Uint8Array,
    start: number,
    end: number,
    zxid: Zxid,
    aclId: number,
  ): void {
    const unit = this.#finder.unitOf(bytes, start, end)
    const stay = unit === undefined ? undefined : this.#currentByUnit.get(unit)
    if (stay?.events === undefined) return
    stay.events.begin(type, zxid, this.#units.tree.aclById(aclId)).writeSpan(bytes, start, end)
    stay.bytes += eventBytes + end - start
    this.#bytes += eventBytes + end - start
    if (this.#bytes > this.#limits.bytesMax)
      this.#discardEvents(this.#stays.reduce((a, b) => (b.bytes > a.bytes ? b : a)))
  }

  #discardEvents(stay: Stay): void {
    this.#bytes -= stay.bytes
    stay.bytes = 0
    stay.events = undefined
    const { unit } = stay.arrival
    if (this.#currentByUnit.get(unit) === stay) this.#currentByUnit.delete(unit)
    this.#observe()
  }

  #observe(): void {
    this.#units.tree.watches.observer = this.#currentByUnit.size > 0 ? this : undefined
  }
}
