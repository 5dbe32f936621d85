/**
 * Moves watches with their unit: the source hands them to the gateway, and the target adopts them.
 *
 * 1. A lane gets `released` after the unit's last event in the source, and `arrived` before its first event in the target.
 * 2. An adopted watch fires exactly as if it had been set at the activation.
 * 3. A recursive watch above units is adopted once for all of them. It then catches up on every unit below it that has arrived, because
 *    their own handovers will find it set.
 * 4. Without a journal of their events, watches are adopted only if the Stats of their nodes show that they have missed nothing.
 * 5. A recursive watch that a request sets above a unit covers only later events, so an adoption still sends the earlier ones. The lane gets
 *    `arrived` first, because the unit's other watches may still be on their way.
 */
import { Perms } from '@quorate/protocol/client/acl'
import { WatcherType } from '@quorate/protocol/client/watch-event'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { ClientConnection } from '@quorate/replica/connection/client-connection'
import type { GroupService } from '@quorate/replica/group/group-service'
import type { ReplicaOptions } from '@quorate/replica/replica-options'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import { isWithin } from '@quorate/tree/partition/subtree-order'
import type { Adoption } from '../channel/messages.ts'
import { type CopyRecord, isServed } from '../model/records.ts'
import type { Handover, WatchChange } from '../ports/groups.ts'
import { copyOf, copyPrefix } from '../rules/control-keys.ts'
import type { EventJournal, JournaledEvent, Stay } from './event-journal.ts'
import type { LaneTable } from './lane-table.ts'
import { recursiveWatchPaths } from './read-gate.ts'
import type { ServedLane } from './served-lane.ts'
import type { ServedUnits } from './served-units.ts'
import { areWatchesUnchanged, CheckBudget } from './unchanged-watches.ts'
import { addWatch, replay, type Watch, watcherTypeByKind } from './watch-replay.ts'

export interface HandoverParts {
  readonly service: GroupService
  readonly units: ServedUnits
  readonly lanes: LaneTable
  readonly journal: EventJournal
  readonly options: ReplicaOptions
}

type Departure = NonNullable<Stay['departure']>

export class Handovers {
  readonly #parts: HandoverParts
  readonly #budget = new CheckBudget()
  /** For each stay and lane, by the path of a recursive watch above the unit: the number of events before a request set that watch. */
  readonly #unseenCounts = new WeakMap<Stay, WeakMap<ServedLane, Map<string, number>>>()

  constructor(parts: HandoverParts) {
    this.#parts = parts
  }

  /** The transaction that changed the record has just been applied. */
  copyChanged(unit: string, before: CopyRecord | undefined, nowMs: number): void {
    const { units, lanes, journal } = this.#parts
    const wasServed = before === undefined ? units.isRoot : isServed(before.state)
    const { state, origin, destination } = copyOf(units.tree, unit) ?? {}
    if (wasServed && state === 'released' && destination !== undefined) {
      journal.departed(unit, destination)
      for (const lane of lanes.all()) this.#release(lane, unit, destination)
    } else if (!wasServed && state === 'active' && origin !== undefined) {
      const { group: from, releasedAt } = origin
      const arrival = { unit, arrivedAt: units.tree.position, from, releasedAt }
      journal.arrived(arrival, nowMs)
      for (const lane of lanes.all())
        if (this.#watchesAbove(lane.connection!, unit).length > 0)
          lane.notify({ type: 'arrived', id: lane.id, arrival })
    }
  }

  adopt(lane: ServedLane, handover: Handover, done: (adoption: Adoption) => void): void {
    const { units, service } = this.#parts
    const stay = this.#stayOf(handover)
    if (stay !== undefined) return done(this.#adopt(lane, handover, stay))
    // The seal precedes the release. So after a barrier, a copy that is not sealed has been activated.
    service.barrier(() => {
      if (lane.isEnded) return
      const found = this.#stayOf(handover)
      if (found !== undefined) done(this.#adopt(lane, handover, found))
      else if (copyOf(units.tree, handover.unit)?.state === 'sealed') done('retry')
      else done(this.#adoptUnchanged(lane, handover))
    })
  }

  /** See `Lane.mirror`. The gateway may still list a watch that fired without an event before its unit left. */
  mirror({ connection }: ServedLane, { set, removed }: WatchChange): void {
    const { units } = this.#parts
    const { tree, patterns } = units
    for (const { path, kind } of set) {
      const unit = patterns.unitOf(path)
      if (unit === undefined || units.has(unit))
        addWatch(tree.watches, [utf8Encode(path), kind], connection!)
    }
    for (const { path: text, kind } of removed) {
      const path = utf8Encode(text)
      tree.watches.remove(path, 0, path.length, connection!, watcherTypeByKind[kind])
    }
  }

  /** The replica is about to answer this read. @param reader stands at its record, and is not advanced */
  readAdmitted(lane: ServedLane, type: number, reader: JuteReader): void {
    const { units, journal } = this.#parts
    if (journal.stays.length === 0) return
    for (const text of recursiveWatchPaths(type, reader)) {
      if (!units.patterns.isAboveUnits(text)) continue
      const path = utf8Encode(text)
      const { watches } = units.tree
      if (watches.has(path, 0, path.length, lane.connection!, watcherTypeByKind.recursive)) continue
      for (const stay of journal.stays) {
        const { arrival, departure, events } = stay
        if (!isAtOrBelow(arrival.unit, text)) continue
        this.#unseenCountsOf(stay, lane).set(text, events?.count ?? 0)
        if (departure === undefined) lane.notify({ type: 'arrived', id: lane.id, arrival })
      }
    }
  }

  turnEnded(): void {
    this.#budget.renew()
  }

  #adoptUnchanged(lane: ServedLane, handover: Handover): Adoption {
    const { units } = this.#parts
    const { tree } = units
    const grant = this.#budget.take(tree, handover)
    if (grant !== 'granted') return grant
    if (!units.has(handover.unit) || !areWatchesUnchanged(tree, handover)) return 'lost'
    for (const { path, kind } of handover.watches)
      addWatch(tree.watches, [utf8Encode(path), kind], lane.connection!)
    return 'adopted'
  }

  #stayOf({ unit, releasedAt, isAfterLoss }: Handover): Stay | undefined {
    if (isAfterLoss === true) return undefined
    return this.#parts.journal.stays.find(
      ({ arrival }) => arrival.unit === unit && arrival.releasedAt === releasedAt,
    )
  }

  #release(lane: ServedLane, unit: string, departure: Departure): void {
    const connection = lane.connection!
    const { tree } = this.#parts.units
    if (tree.watches.watchCountOf(connection) === 0) return
    const top = utf8Encode(unit)
    const inside: Watch[] = []
    for (const watch of tree.watches.watchesOf(connection))
      if (isWithin(top, watch[0], 0, watch[0].length)) inside.push(watch)
    this.#handOver(lane, unit, departure, [...inside, ...this.#watchesAbove(connection, unit)])
    for (const [path] of inside)
      tree.watches.remove(path, 0, path.length, connection, WatcherType.any)
  }

  #handOver(lane: ServedLane, unit: string, departure: Departure, handed: readonly Watch[]): void {
    if (handed.length === 0) return
    const watches = handed.map(([path, kind]) => ({ path: this.#text(path), kind }))
    const handover = { unit, to: departure.group, releasedAt: departure.releasedAt, watches }
    lane.notify({ type: 'released', id: lane.id, handover })
  }

  #adopt(lane: ServedLane, handover: Handover, own: Stay): Adoption {
    const { units, journal } = this.#parts
    const { watches } = units.tree
    const connection = lane.connection!
    const inside: Watch[] = []
    const above: Watch[] = []
    for (const { path: text, kind } of handover.watches) {
      const path = utf8Encode(text)
      if (watches.has(path, 0, path.length, connection, watcherTypeByKind[kind])) continue
      if (units.patterns.unitOf(text) === undefined) above.push([path, kind])
      else inside.push([path, kind])
    }
    const tops = above.map(([path]) => this.#text(path))
    const plans = journal.stays
      .map((stay) => {
        const covering = above.filter((_, i) => isAtOrBelow(stay.arrival.unit, tops[i]!))
        return { stay, late: stay === own ? [...inside, ...covering] : covering }
      })
      .filter(({ late }) => late.length > 0)
    if (plans.some(({ stay }) => stay.events === undefined)) return 'lost'
    if (tops.some((top) => this.#hasForgottenUnit(top))) return 'lost'
    const kept = plans.flatMap(({ stay, late }) => {
      if (stay !== own) lane.notify({ type: 'arrived', id: lane.id, arrival: stay.arrival })
      return this.#catchUp(lane, stay, late)
    })
    for (const watch of [...kept, ...above]) addWatch(watches, watch, connection)
    return 'adopted'
  }

  /** Sends the missed events of a stay. Returns the watches that remain in this group. */
  #catchUp(lane: ServedLane, stay: Stay, late: readonly Watch[]): readonly Watch[] {
    const connection = lane.connection!
    const { unit } = stay.arrival
    const unseenCounts = this.#unseenCounts.get(stay)?.get(lane)
    const known = this.#watchesAbove(connection, unit).map((watch) => ({
      watch,
      unseenCount: unseenCounts?.get(this.#text(watch[0])) ?? 0,
    }))
    const { missed, remaining } = replay(stay.events!, { late, known })
    for (const event of missed) {
      const path = utf8Encode(event.path)
      if (this.#mayRead(connection, event)) connection.sendEvent(event, path, 0, path.length)
    }
    if (stay.departure === undefined) return remaining
    this.#handOver(lane, unit, stay.departure, remaining)
    return []
  }

  #unseenCountsOf(stay: Stay, lane: ServedLane): Map<string, number> {
    const byLane = this.#unseenCounts.get(stay) ?? new WeakMap<ServedLane, Map<string, number>>()
    const counts = byLane.get(lane) ?? new Map<string, number>()
    this.#unseenCounts.set(stay, byLane.set(lane, counts))
    return counts
  }

  /** Whether a unit below the path has arrived so long ago that its stay has been forgotten. */
  #hasForgottenUnit(path: string): boolean {
    const { units, journal } = this.#parts
    const recent = new Set(journal.stays.map(({ arrival }) => arrival.unit))
    for (const [key, copy] of units.tree.control.entries(copyPrefix)) {
      const unit = key.slice(copyPrefix.length)
      const { state, origin } = copy as CopyRecord
      if (isServed(state) && origin !== undefined && isAtOrBelow(unit, path) && !recent.has(unit))
        return true
    }
    return false
  }

  /** The connection's recursive watches on the ancestors of a unit. */
  #watchesAbove(connection: ClientConnection, unit: string): Watch[] {
    const { tree } = this.#parts.units
    const watches: Watch[] = []
    if (tree.watches.watchCountOf(connection) === 0) return watches
    for (let end = 0; end >= 0; end = unit.indexOf('/', end + 1)) {
      const path = utf8Encode(unit.slice(0, Math.max(1, end)))
      if (tree.watches.has(path, 0, path.length, connection, WatcherType.persistentRecursive))
        watches.push([path, 'recursive'])
    }
    return watches
  }

  #mayRead({ identities }: ClientConnection, { acl }: JournaledEvent): boolean {
    const { skipAcl, anySaslUserId } = this.#parts.options
    return skipAcl || isAllowed(acl, Perms.read, identities, anySaslUserId)
  }

  #text(path: Uint8Array): string {
    return utf8Decode(path, 0, path.length)
  }
}
