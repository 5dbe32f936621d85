/**
 * Lists the ephemeral nodes of all groups for `dump`. Each group is asked for the sessions that are attached to it.
 *
 * 1. A unit that moves during a round may be missed. Rounds are repeated until each unit has stayed in one group for a whole round, and
 *    their results are merged.
 * 2. The listing ends at its deadline or at its size limit, and then says what it lacks.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { CallName, Calls } from '@quorate/partition/model/commands'
import { type GroupId, rootGroup } from '@quorate/partition/model/records'
import type { UnitPatterns } from '@quorate/partition/model/unit-patterns'
import type { Groups } from '@quorate/partition/ports/groups'
import type { Placement } from '@quorate/partition/ports/placement'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { SessionsView } from '@quorate/replica/monitoring/inspection'
import type { EphemeralListing } from '../four-letter-words/inspected-server.ts'

export interface ListingSources {
  readonly placement: Pick<Placement, 'groups' | 'units' | 'session'>
  readonly patterns: UnitPatterns
  readonly groups: Pick<Groups, 'call' | 'barrier'>
  /** Runs an event of the root group's driver. */
  readonly enter: (event: () => void) => void
  /** The root group's sessions and ephemeral nodes. Undefined while it does not serve. */
  readonly root: () => SessionsView | undefined
}

export interface ListingLimits {
  readonly timeoutMs: number
  /** Of all paths together, in characters. */
  readonly lengthMax: number
}

/** The length exceeds that of any answer, so the answer shows that it is truncated. */
const defaultLimits: ListingLimits = { timeoutMs: 3_000, lengthMax: 64 * 1_048_576 + 1 }
/** For each group. */
const callsInFlightMax = 16
const roundPauseMs = 50

export function listEphemerals(
  sources: ListingSources,
  limits: ListingLimits = defaultLimits,
): Promise<EphemeralListing> {
  return new Listing(sources, limits).run()
}

class Listing {
  readonly #sources: ListingSources
  readonly #limits: ListingLimits
  readonly #pathsBySessionId = new Map<SessionId, Set<string>>()
  readonly #unanswered = new Set<GroupId>()
  /** Each abandons a call in flight. */
  readonly #abandoners = new Set<() => void>()
  #length = 0
  #isLate = false

  constructor(sources: ListingSources, limits: ListingLimits) {
    this.#sources = sources
    this.#limits = limits
  }

  async run(): Promise<EphemeralListing> {
    const timer = setTimeout(() => {
      this.#isLate = true
      for (const abandon of this.#abandoners) abandon()
    }, this.#limits.timeoutMs)
    let moving = await this.#round()
    while (moving.size > 0 && !this.#isFull) {
      await sleep(roundPauseMs)
      if (this.#isLate || this.#unanswered.size > 0) break
      const again = await this.#round()
      moving = new Set([...moving].filter((unit) => again.has(unit)))
    }
    clearTimeout(timer)
    const groups = [...this.#unanswered].toSorted((a, b) => a - b)
    return {
      pathsBySessionId: new Map(
        Array.from(this.#pathsBySessionId, ([id, paths]) => [id, [...paths]]),
      ),
      omissions: [
        ...groups.map((group) => `group ${group} did not answer`),
        ...(moving.size === 0 ? [] : [`${moving.size} of the units were moving`]),
      ],
    }
  }

  get #isFull(): boolean {
    return this.#length >= this.#limits.lengthMax
  }

  /** @returns the units that it may have missed because of a move */
  async #round(): Promise<Set<string>> {
    const { placement } = this.#sources
    if (!(await this.#barrier(rootGroup))) this.#unanswered.add(rootGroup)
    const before = new Map(placement.units)
    const sessionsByGroup = this.#listRoot()
    const arriving = await Promise.all(
      placement.groups.map(async ({ id }) => {
        const units = await this.#listGroup(id, sessionsByGroup.get(id) ?? [])
        if (units === undefined) this.#unanswered.add(id)
        return units?.filter((unit) => before.get(unit)?.group === id) ?? []
      }),
    )
    if (!this.#isLate && !(await this.#barrier(rootGroup))) this.#unanswered.add(rootGroup)
    const moved = [...placement.units]
      .filter(([unit, { changedAt }]) => before.get(unit)?.changedAt !== changedAt)
      .map(([unit]) => unit)
    return new Set([...arriving.flat(), ...moved])
  }

  /** @returns the sessions that may own nodes in each data group */
  #listRoot(): ReadonlyMap<GroupId, readonly SessionId[]> {
    const { placement, patterns, enter, root } = this.#sources
    const sessionsByGroup = new Map(placement.groups.map(({ id }) => [id, [] as SessionId[]]))
    const isOwned = (path: string): boolean =>
      (placement.units.get(patterns.unitOf(path) ?? '')?.group ?? rootGroup) === rootGroup
    enter(() => {
      const view = root()
      if (view === undefined) {
        this.#unanswered.add(rootGroup)
        return
      }
      for (const [id, paths] of view.ephemeralPathsBySessionId) this.#add(id, paths.filter(isOwned))
      for (const id of view.timeoutMsBySessionId.keys())
        for (const group of placement.session(id)?.groups ?? [])
          sessionsByGroup.get(group)?.push(id)
    })
    return sessionsByGroup
  }

  /** @returns the units that the group holds but does not serve yet, or undefined if it did not answer */
  async #listGroup(
    group: GroupId,
    sessions: readonly SessionId[],
  ): Promise<readonly string[] | undefined> {
    if (sessions.length === 0) return []
    if (!(await this.#barrier(group))) return undefined
    const incoming = await this.#call(group, 'incomingCopies', {})
    if (incoming === undefined) return undefined
    const pending = sessions.values()
    const askInTurn = async (): Promise<boolean> => {
      for (const id of pending) {
        if (this.#isFull) break
        const answer = await this.#call(group, 'ephemeralsOf', { session: formatSessionId(id) })
        if (answer === undefined) return false
        this.#add(id, answer.paths)
      }
      return true
    }
    const areAnswered = await Promise.all(Array.from({ length: callsInFlightMax }, askInTurn))
    return areAnswered.includes(false) ? undefined : incoming.copies.map(({ unit }) => unit)
  }

  #add(id: SessionId, paths: readonly string[]): void {
    const known = this.#pathsBySessionId.get(id) ?? new Set()
    for (const path of paths) {
      if (this.#isFull) break
      if (!known.has(path)) this.#length += path.length
      known.add(path)
    }
    if (known.size > 0) this.#pathsBySessionId.set(id, known)
  }

  async #barrier(group: GroupId): Promise<boolean> {
    const isReached = await this.#inTime<boolean>((done) =>
      this.#sources.groups.barrier(group, done),
    )
    return isReached === true
  }

  #call<Name extends CallName>(
    group: GroupId,
    name: Name,
    args: Calls[Name]['args'],
  ): Promise<Calls[Name]['result'] | undefined> {
    return this.#inTime((done) =>
      this.#sources.groups.call(group, name, args, (outcome) =>
        done(outcome.ok ? outcome.value : undefined),
      ),
    )
  }

  /** Resolves with undefined at the deadline. */
  #inTime<T>(start: (done: (value: T | undefined) => void) => void): Promise<T | undefined> {
    return new Promise((resolve) => {
      const settle = (value?: T): void => {
        this.#abandoners.delete(settle)
        resolve(value)
      }
      if (this.#isLate) return settle()
      this.#abandoners.add(settle)
      this.#sources.enter(() => start(settle))
    })
  }
}
