/**
 * Wakes the waiting streams of all connections of a gateway. However many streams wait, each group has at most one call in flight.
 *
 * 1. A listener is called after every change in its group that may concern its subject, and whenever the group is available again.
 * 2. The feed's position includes each change for which the calls have begun. So a read that a listener starts can tell whether it has reached that change.
 */
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import type { ChangeLimits } from '@quorate/replica/change-streams/serving/change-source'
import { WaitLimits } from '@quorate/replica/change-streams/serving/wait-limits'
import type { GroupPosition } from '../../model/change-queries.ts'
import type { Outcome } from '../../model/commands.ts'
import type { GroupId } from '../../model/records.ts'
import type { GroupAccess } from '../../ports/group-access.ts'
import type { Subject } from './subject.ts'

/** A stream has no listener between its requests, so a feed outlives its last one by this much. */
const lingerMs = 5_000
const retryMs = 50

/** @param before the feed's position before the change */
type Listener = (before: GroupPosition | undefined) => void

interface Feed {
  /** By unit, with the empty string for the paths outside the units. */
  readonly listenersByUnit: Map<string, Set<Listener>>
  /** Those of the subjects above units, by path. */
  readonly listenersByPath: Map<string, Set<Listener>>
  usedAtMs: number
  isDown: boolean
  isUnsupported: boolean
  position?: GroupPosition
}

export class ChangeFeeds {
  /** The pending requests of all connections. Only `ChangeStreams` changes it. */
  streamCount = 0
  /** A client that may not wait asks without waiting. Such a request is pending too, so it has limits of its own. */
  readonly limits: { readonly waiting: WaitLimits; readonly others: WaitLimits }
  readonly #access: GroupAccess
  readonly #feedsByGroup = new Map<GroupId, Feed>()
  #idCount = 0

  constructor(access: GroupAccess, limits: ChangeLimits) {
    this.#access = access
    this.limits = { waiting: new WaitLimits(limits), others: new WaitLimits(limits) }
  }

  /** Whether the last call to the group has failed. Streams then do not wait for their own calls to fail. */
  isDown(group: GroupId): boolean {
    return this.#feedsByGroup.get(group)?.isDown === true
  }

  /** Whether the group's replica has no journal. It would log each query as an invalid command, so only the feed asks, and rarely. */
  isUnsupported(group: GroupId): boolean {
    return this.#feedsByGroup.get(group)?.isUnsupported === true
  }

  positionOf(group: GroupId): GroupPosition | undefined {
    return this.#feedsByGroup.get(group)?.position
  }

  /** @returns a function that ends the calls */
  listen(group: GroupId, { path, unit, isAboveUnits }: Subject, listener: Listener): () => void {
    const feed = this.#feedsByGroup.get(group) ?? this.#start(group)
    const byKey = isAboveUnits ? feed.listenersByPath : feed.listenersByUnit
    const key = isAboveUnits ? path : (unit ?? '')
    const listeners = byKey.get(key) ?? new Set()
    byKey.set(key, listeners.add(listener))
    return () => {
      if (listeners.delete(listener) && listeners.size === 0) byKey.delete(key)
      feed.usedAtMs = this.#access.environment.clock.nowMs
    }
  }

  stop(): void {
    this.#feedsByGroup.clear()
  }

  #start(group: GroupId): Feed {
    const feed = {
      listenersByUnit: new Map(),
      listenersByPath: new Map(),
      usedAtMs: this.#access.environment.clock.nowMs,
      isDown: false,
      isUnsupported: false,
    }
    this.#feedsByGroup.set(group, feed)
    this.#poll(group, feed, this.#newId())
    return feed
  }

  #poll(group: GroupId, feed: Feed, id: string): void {
    const { groups, environment } = this.#access
    const { clock } = environment
    const answered = (outcome: Outcome<'awaitChanges'>): void => {
      if (this.#feedsByGroup.get(group) !== feed) return
      feed.isUnsupported = !outcome.ok && outcome.refusal === 'invalid'
      feed.isDown = !outcome.ok && !feed.isUnsupported
      if (outcome.ok) advance(feed, outcome.value.position, outcome.value.units)
      const isUsed = feed.listenersByUnit.size + feed.listenersByPath.size > 0
      if (!isUsed && clock.nowMs - feed.usedAtMs >= lingerMs) this.#feedsByGroup.delete(group)
      else if (outcome.ok) this.#poll(group, feed, id)
      // An answer may have been lost, so the next call has a new ID.
      else clock.after(feed.isUnsupported ? lingerMs : retryMs, () => again())
    }
    const again = (): void => {
      if (this.#feedsByGroup.get(group) === feed) this.#poll(group, feed, this.#newId())
    }
    groups.call(group, 'awaitChanges', { id }, answered, { isUnordered: true })
  }

  #newId(): string {
    const { environment } = this.#access
    return `${environment.serverId}.${environment.wallMs()}.${++this.#idCount}`
  }
}

function advance(feed: Feed, position: GroupPosition, units?: readonly string[]): void {
  const { listenersByUnit, listenersByPath, position: before } = feed
  feed.position = position
  const sets = units?.map((unit) => listenersByUnit.get(unit) ?? []) ?? [
    ...listenersByUnit.values(),
  ]
  for (const [path, listeners] of listenersByPath)
    if (units?.some((unit) => unit === '' || isAtOrBelow(unit, path)) !== false)
      sets.push(listeners)
  for (const listener of sets.flatMap((listeners) => [...listeners])) listener(before)
}
