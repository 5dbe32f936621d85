/**
 * Reads the pages of one request of a stream from the groups, one group after another.
 *
 * 1. The cursor never passes a unit's arrival in one group before its departure from the previous one. So each unit's changes are read
 *    once and in order, and at most one group serves the unit at the cursor's positions.
 * 2. A transaction that a page ends in is continued before any other group is read.
 * 3. All groups share one listed path. A unit is listed once the root group has named it as next, with the root group's position
 *    unchanged, so every name that the listing has passed over is either absent at that position or delivered as a later change.
 * 4. A page is caught up only if each group has been read to its end after a barrier that follows the connection's earlier replies.
 */
import { changePage, ChangePageFlag, ChangeStatus } from '@quorate/protocol/client/change-records'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import {
  type ChangeQueries,
  endOfUnit,
  groupBeginning,
  type GroupPosition,
  type ListedUnit,
  type ListingArgs,
  type Placed,
} from '../../model/change-queries.ts'
import { isGroupRemoved, isInUse, ownerOf } from '../../model/owners.ts'
import { type GroupId, rootGroup, type StatZxid } from '../../model/records.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { Task } from '../connection/tasks.ts'
import type { StreamCursor, WithLayout } from './cursors.ts'
import { type Answer, type GroupJournals, unsupported } from './group-journals.ts'
import { JoinedPage } from './joined-page.ts'
import type { Subject } from './subject.ts'

export interface ReaderParts {
  readonly session: ClientSession
  readonly journals: GroupJournals
  /** Returns whether the group's replica has everything that the connection had seen when the request arrived. */
  sync(group: GroupId): Task<boolean>
  /** The group is about to be read. The caller reports its later changes with `changed`. */
  reading(group: GroupId): void
}

/** The outcome of one pass over the groups. */
export class Pass {
  readonly page: JoinedPage
  /** A ChangeStatus that ends the stream, or `unsupported`. The page is then void. */
  refusal: number | undefined
  /** The ChangePageFlag bits that explain the refusal. */
  refusalFlags = 0
  /** Whether another pass would get further at once. */
  isBehind = false
  /** Whether a group could not be read, or has to wait for another. */
  isStalled = false
  hasReadGroup = false

  constructor(page: JoinedPage) {
    this.page = page
  }

  /** @param status a ChangeStatus, or `unsupported` */
  note(status: number): void {
    if (status === ChangeStatus.ok) return
    if (status === ChangeStatus.later || status === ChangeStatus.tooManyStreams)
      this.isStalled = true
    else this.refusal ??= status
  }
}

/** How many units one pass lists. */
const listedUnitsMax = 256
/** How many passes one attempt to start may take. */
const startPassesMax = 8

/** The numbers that its steps return are statuses, as for {@link Pass.note}. */
export class StreamReader {
  readonly subject: Subject
  /** See `ListingArgs`. A cursor must not name this path, so a request that lacks it passes the hidden nodes again. */
  hiddenUntil: string | undefined
  readonly #parts: ReaderParts
  readonly #lists: boolean
  /** The groups that have been read to their end, and those of them that have not changed since. */
  readonly #reached = new Set<GroupId>()
  readonly #current = new Set<GroupId>()
  /** The position of each group's feed when the group was last asked. */
  readonly #feedZxidByGroup = new Map<GroupId, StatZxid>()
  /** No change before these positions concerns the stream, so the next read starts there. */
  readonly #skipsByGroup = new Map<GroupId, GroupPosition>()
  #cursor: StreamCursor | undefined
  #layoutId: number

  constructor(parts: ReaderParts, subject: Subject, start: WithLayout<StreamCursor> | boolean) {
    this.#parts = parts
    this.subject = subject
    this.#lists = start === true
    this.#cursor = typeof start === 'object' ? start : undefined
    this.#layoutId = typeof start === 'object' ? start.layoutId : 0
  }

  /** Undefined until a stream without a cursor has started. */
  get cursor(): WithLayout<StreamCursor> | undefined {
    return this.#cursor && { ...this.#cursor, layoutId: this.#layoutId }
  }

  /**
   * The group has to be read again.
   * @param quietUntil the position up to which the group's feed has reported no further change for this stream
   */
  changed(group: GroupId, quietUntil: GroupPosition | undefined): void {
    if (!this.#current.delete(group) || !this.#reached.has(group)) return
    const { zxid } = this.#cursor!.positions.get(group)!
    // The feed may come from a replica that is ahead of the one that was read.
    const hasReadReported = this.#feedZxidByGroup.get(group)! <= zxid
    if (hasReadReported && quietUntil !== undefined && quietUntil.zxid > zxid)
      this.#skipsByGroup.set(group, quietUntil)
  }

  /** All groups have to be read again. */
  refresh(): void {
    const { changeFeeds } = this.#parts.session.shared
    for (const group of this.#current) this.changed(group, changeFeeds.positionOf(group))
  }

  *read(): Task<Pass> {
    const pass = this.#newPass()
    if (this.#cursor === undefined) pass.note(yield* this.#start())
    else {
      const groups = [...this.#cursor.positions.keys()]
      const status = yield* this.#parts.journals.checkLayout(this.#layoutId, groups)
      if (status !== ChangeStatus.ok) {
        pass.note(status)
        return pass
      }
      yield* this.#readGroups(pass)
    }
    if (this.#cursor === undefined) return pass
    yield* this.#list(pass)
    if (this.#cursor.listed === undefined && this.#hasReachedAll()) {
      pass.page.flags |= ChangePageFlag.caughtUp
      this.#forgetRemovedGroups()
    }
    return pass
  }

  #newPass(): Pass {
    return new Pass(new JoinedPage(this.#parts.session.shared.options))
  }

  *#start(): Task<number> {
    const { session, journals } = this.#parts
    const { placement } = session.shared
    const { path, unit, isAboveUnits } = this.subject
    if (placement.layout === undefined) return ChangeStatus.later
    this.#layoutId = placement.layout.id ?? 0
    const positions = new Map<GroupId, GroupPosition>()
    for (const group of isAboveUnits ? this.#allGroups() : [ownerOf(placement, unit)]) {
      if (!isAboveUnits && !(yield* this.#parts.sync(group))) return ChangeStatus.later
      const result = yield* journals.ask(group, 'changePosition', { path })
      if (typeof result === 'number')
        return result === ChangeStatus.expired ? ChangeStatus.later : result
      positions.set(group, result.position)
    }
    this.#cursor = { positions, listed: '' }
    if (!isAboveUnits) for (const group of positions.keys()) this.#reached.add(group)
    else {
      const status = yield* this.#settle()
      if (status !== ChangeStatus.ok) return status
    }
    if (!this.#lists) this.#cursor = { ...this.#cursor, listed: undefined }
    return ChangeStatus.ok
  }

  /**
   * The positions were not taken at one instant, so they may include an arrival and not its departure. That departure has been committed
   * by now. Reading all groups to their end while nothing is listed passes it, and delivers nothing.
   */
  *#settle(): Task<number> {
    const { tasks, lanes } = this.#parts.session
    const barriers = yield* tasks.all(this.#allGroups().map((group) => lanes.barrier(group)))
    let refusal: number | undefined
    for (let count = 0; count < startPassesMax && !barriers.includes(false); count++) {
      const own = this.#newPass()
      yield* this.#readGroups(own)
      if (this.#hasReachedAll()) return ChangeStatus.ok
      refusal = own.refusal
      if (refusal !== undefined) break
    }
    this.#reached.clear()
    this.#current.clear()
    this.#cursor = undefined
    return refusal === unsupported ? refusal : ChangeStatus.later
  }

  *#readGroups(pass: Pass): Task {
    const { tasks, shared } = this.#parts.session
    const [only] = this.#cursor!.positions.keys()
    if (!this.subject.isAboveUnits && isGroupRemoved(shared.placement, only!)) {
      pass.note(yield* this.#leaveRemovedGroup(pass, only!))
      return
    }
    const synced = new Set<GroupId>()
    // The root group's barrier may bring further groups.
    for (let asked: GroupId[] = []; ;) {
      const groups = this.#groups().filter((it) => !asked.includes(it) && !this.#current.has(it))
      if (groups.length === 0) break
      asked = [...asked, ...groups]
      for (const group of groups) this.#parts.reading(group)
      const results = yield* tasks.all(groups.map((group) => this.#parts.sync(group)))
      for (const [at, group] of groups.entries())
        if (results[at]!) synced.add(group)
        else pass.note(ChangeStatus.later)
    }
    // A random first group keeps one group's backlog from starving the others.
    const cut = Math.floor(shared.environment.random() * synced.size)
    const rotated = [...[...synced].slice(cut), ...[...synced].slice(0, cut)]
    const unfinished = this.#unfinishedGroup()
    for (const group of new Set([unfinished ?? [], rotated].flat())) {
      if (!synced.has(group) || pass.refusal !== undefined) return
      pass.isBehind ||= pass.page.isFull
      if (pass.page.isFull) return
      yield* this.#readGroup(pass, group, 'none')
      if (this.#unfinishedGroup() !== undefined) return
    }
  }

  *#list(pass: Pass): Task {
    const { placement } = this.#parts.session.shared
    const mayGoOn = (): boolean =>
      pass.refusal === undefined && !pass.page.isFull && this.#unfinishedGroup() === undefined
    const units: ListedUnit[] = []
    for (let count = 0; this.#cursor!.listed !== undefined; count++) {
      if (count === listedUnitsMax || !mayGoOn()) break
      if (units.length === 0) {
        const end = (yield* this.#readGroup(pass, this.#groups()[0]!, 'served'))?.partEnd
        if (end === 'complete') {
          this.#cursor = { ...this.#cursor!, listed: undefined }
          pass.page.flags |= ChangePageFlag.endsListing
          return
        }
        // No server has made a cursor that is in a group while its unit is elsewhere.
        if (end === 'unserved') pass.note(ChangeStatus.invalid)
        if (typeof end !== 'object' || !mayGoOn()) break
        units.push(...end)
      }
      const next = units.shift()!
      const owner = ownerOf(placement, next.unit)
      const result = owner === rootGroup ? undefined : yield* this.#readGroup(pass, owner, next)
      if (result === undefined || result.partEnd === 'unserved') pass.note(ChangeStatus.later)
      if (result?.partEnd !== 'complete') break
      this.hiddenUntil = endOfUnit(next.unit)
    }
    if (this.#cursor!.listed !== undefined && !pass.isStalled) pass.isBehind = true
  }

  *#readGroup(
    pass: Pass,
    group: GroupId,
    part: ListingArgs['part'],
  ): Task<ChangeQueries['readChanges']['result'] | undefined> {
    const { placement, changeFeeds } = this.#parts.session.shared
    const { path, scope, isAboveUnits } = this.subject
    const cursor = this.#cursor!
    const { positions, listed } = cursor
    const passed = Array.from(positions, ([id, { zxid }]) => [id, zxid] as const)
    const removed = [...positions.keys()].filter((id) => isGroupRemoved(placement, id))
    const wasSynced = part === 'none' || this.#reached.has(group)
    this.#parts.reading(group)
    this.#reached.delete(group)
    this.#current.add(group)
    this.#feedZxidByGroup.set(group, changeFeeds.positionOf(group)?.zxid ?? Infinity)
    const skip = this.#skipsByGroup.get(group)
    this.#skipsByGroup.delete(group)
    const result = yield* this.#parts.journals.read(group, 'readChanges', {
      path,
      scope,
      from: skip ?? positions.get(group) ?? groupBeginning,
      listing: listed === undefined ? null : { listed, hiddenUntil: this.hiddenUntil, part },
      passed: isAboveUnits ? Object.fromEntries(passed) : null,
      removed,
    })
    if (typeof result === 'number' || !result.isCaughtUp || !wasSynced) this.#current.delete(group)
    else this.#reached.add(group)
    if (typeof result === 'number') {
      // The next pass decides whether the stream can do without a group that has just been removed.
      pass.note(isGroupRemoved(placement, group) ? ChangeStatus.later : result)
      return undefined
    }
    const { payload, stop } = result
    const page = changePage.decode(new JuteReader(payload, 0, payload.length))
    if (page.status !== ChangeStatus.ok) {
      pass.note(page.status)
      pass.refusalFlags = page.flags
      return undefined
    }
    this.#cursor = pass.page.add(group, cursor, page, payload.length)
    this.hiddenUntil = result.hiddenUntil
    pass.hasReadGroup = true
    if (stop !== undefined) pass.note(yield* this.#stoppedAt(pass, group, stop, removed))
    else if (!this.#reached.has(group)) pass.isBehind = true
    return result
  }

  /** @param removed the groups that had been removed when the group was asked */
  *#stoppedAt(
    pass: Pass,
    group: GroupId,
    marker: Placed,
    removed: readonly GroupId[],
  ): Task<number> {
    const { session, journals } = this.#parts
    if (marker.type === 'recovery') return ChangeStatus.foreign
    if (marker.type === 'arrival') {
      const { from } = marker
      const isUnread = !this.#cursor!.positions.has(from)
      const isGone =
        removed.includes(from) || (isUnread && isGroupRemoved(session.shared.placement, from))
      this.#current.delete(from)
      return isGone ? ChangeStatus.expired : ChangeStatus.later
    }
    // The changes so far need not wait for the unit's next group.
    if (pass.page.hasNews) return ChangeStatus.ok
    const after = marker.position.zxid - 1
    const arrival = yield* journals.findArrival(marker.to, {
      unit: marker.unit,
      from: group,
      after,
    })
    if (typeof arrival === 'number') return arrival
    if (arrival.releasedAt !== marker.position.zxid) return ChangeStatus.expired
    return this.#turnTo(pass, marker.to, arrival)
  }

  /** The stream continues where its unit went, if it had read all of the unit's changes in the group. */
  *#leaveRemovedGroup(pass: Pass, from: GroupId): Task<number> {
    const { session, journals } = this.#parts
    const after = this.#cursor!.positions.get(from)!.zxid
    const query = { unit: this.subject.unit ?? '', from, after }
    const groups = this.#allGroups()
    const found: Answer<Placed>[] = yield* session.tasks.all(
      groups.map((group) => journals.findArrival(group, query)),
    )
    for (const [at, it] of found.entries())
      if (typeof it === 'object' && it.type === 'arrival' && it.changedAt <= after)
        return this.#turnTo(pass, groups[at]!, it)
    return found.includes(ChangeStatus.later) ? ChangeStatus.later : ChangeStatus.expired
  }

  #turnTo(pass: Pass, group: GroupId, { position }: Placed): number {
    this.#cursor = { ...this.#cursor!, positions: new Map([[group, position]]) }
    this.#reached.clear()
    this.#current.clear()
    pass.isBehind = true
    return ChangeStatus.ok
  }

  /** Once the others are caught up, no arrival from a removed group is left to be passed. */
  #forgetRemovedGroups(): void {
    const { placement } = this.#parts.session.shared
    const kept = [...this.#cursor!.positions].filter(([id]) => !isGroupRemoved(placement, id))
    if (this.subject.isAboveUnits) this.#cursor = { ...this.#cursor!, positions: new Map(kept) }
  }

  #hasReachedAll(): boolean {
    return this.#groups().every((group) => this.#reached.has(group))
  }

  #unfinishedGroup(): GroupId | undefined {
    const { placement } = this.#parts.session.shared
    for (const [group, { index }] of this.#cursor!.positions)
      if (index > 0 && !isGroupRemoved(placement, group)) return group
    return undefined
  }

  /** The groups that the stream reads. The first is the one that leads a listing. */
  #groups(): GroupId[] {
    return this.subject.isAboveUnits ? this.#allGroups() : [...this.#cursor!.positions.keys()]
  }

  /** A group that is still being founded has no changes, and may not answer for a while. */
  #allGroups(): GroupId[] {
    const { placement } = this.#parts.session.shared
    const founded = placement.groups.filter(
      ({ id, founders }) => founders.length === 0 || isInUse(placement, id),
    )
    return [rootGroup, ...founded.map(({ id }) => id)]
  }
}
