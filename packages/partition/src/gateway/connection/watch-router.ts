/**
 * Keeps a connection's watches in the groups that serve their paths. When a unit moves, the source group removes its watches and hands
 * them over. The target adopts them, and sends the events that they have missed in between.
 *
 * 1. Handovers are carried out one at a time, in the order of their notices.
 * 2. A recursive watch above units is set in the root group first and then in every data group. A group that is added later receives
 *    it by the handover of its first unit.
 * 3. No handover starts while watches are being set in several groups or removed from them, because it is not yet known which groups need one.
 * 4. The watches of a lost lane are handed over too, from the lost replica to another one of the same group. That never overlaps
 *    with setting a recursive watch above units, whose events would overtake the missed ones.
 */
import { setWatches2Request, watchTypeRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { WatcherType } from '@quorate/protocol/client/watch-event'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import { isGroupKnown, ownerOf } from '../../model/owners.ts'
import { type GroupId, rootGroup, type StatZxid } from '../../model/records.ts'
import type { HandedWatch, Handover } from '../../ports/groups.ts'
import { askOwner, tryAsk } from '../fan-out/group-requests.ts'
import { emptyReply, errorOf, requestFrame } from '../routing/frames.ts'
import {
  recursiveAboveUnits,
  type Watch,
  watchBit,
  type WatchesByUnit,
} from '../watches/lane-watches.ts'
import { type RestoredWatches, restoreWatches } from '../watches/watch-restoration.ts'
import type { ClientSession } from './client-session.ts'
import type { GroupLane } from './lanes.ts'
import type { ReleaseOrder } from './release-order.ts'
import type { Task } from './tasks.ts'

/** A connection with more is closed. */
const handoverCountMax = 10_000

export class WatchRouter {
  readonly #order: ReleaseOrder
  readonly #session: ClientSession
  /** The paths of the recursive watches above units. Each is set in all groups that have units. */
  readonly #recursivePaths = new Set<string>()
  /** What the request that is setting watches in groups has to set. No handover starts meanwhile. */
  #setting: 'nothing' | 'recursive watches' | 'other watches' = 'nothing'
  #adoptionCount = 0
  /** Why the last lane was lost. */
  #lossReason = ''

  constructor(order: ReleaseOrder, session: ClientSession) {
    this.#order = order
    this.#session = session
  }

  /** Whether a recursive watch above units is being set. See invariant 4. */
  get isSettingRecursive(): boolean {
    return this.#setting === 'recursive watches'
  }

  beginHandover(source: GroupLane, handover: Handover): void {
    if (this.#order.handoverCount >= handoverCountMax)
      return this.#session.drop(
        'GROUP_UNAVAILABLE',
        `${handoverCountMax} units are waiting for their watches`,
      )
    for (const handed of handover.watches) {
      const watch = watchOf(handover, handed)
      if (watch.unit !== undefined) source.watches.remove(watch)
    }
    this.#order.handoverBegan(handover)
    if (this.#order.handoverCount === 1) this.#session.tasks.run(this.#carryOutAll())
  }

  /** @param position up to which the client has been passed the events of the lane, which has been lost */
  recover(lost: GroupLane, byUnit: WatchesByUnit, position: StatZxid, reason: string): void {
    this.#lossReason = reason
    for (const [unit, watches] of byUnit)
      this.beginHandover(lost, {
        unit,
        to: lost.group,
        releasedAt: position,
        watches,
        isAfterLoss: true,
      })
  }

  /** Whether some of the connection's watches on the unit have not reached this group yet. */
  isAwaited(unit: string, group: GroupId): boolean {
    const { lanes } = this.#session
    for (const { group: other, watches } of lanes.all)
      if (other !== group && !watches.isEmpty && watches.hasUnit(unit)) return true
    if (this.#recursivePaths.size > 0)
      for (const path of this.#recursivePaths)
        if (isAtOrBelow(unit, path) && !this.#hasRecursive(group, path)) return true
    return this.#order.hasHandover(unit)
  }

  /** Fetches the notices of the unit's moves so far, and waits for their handovers. */
  *awaitHandover(unit: string): Task {
    const { lanes, tasks, shared } = this.#session
    const isFinished = (): boolean => !this.#order.isLeaving(unit)
    if (!isFinished()) {
      yield* tasks.until(isFinished)
      return
    }
    const adoptionCount = this.#adoptionCount
    yield* lanes.catchUp(rootGroup)
    const owner = ownerOf(shared.placement, unit)
    const isReleased = shared.placement.units.get(unit)?.move?.phase !== 'committed'
    const sources = lanes.all.filter(({ group, watches }) => group !== owner && !watches.isEmpty)
    const areReached = yield* tasks.all(sources.map(({ group }) => lanes.barrier(group)))
    yield* tasks.until(isFinished)
    // What the sources have not handed over by now had fired without an event.
    if (isReleased && areReached.every(Boolean) && adoptionCount === this.#adoptionCount)
      for (const { watches } of sources) watches.removeUnit(unit)
  }

  /** @param request the client's addWatch */
  *addRecursive(watch: Watch, request: Uint8Array): Task<Uint8Array> {
    yield* this.#suspendHandovers({ setsRecursive: true })
    const reply = yield* askOwner(this.#session, undefined, request)
    if (errorOf(reply) === ErrorCode.Ok) {
      this.#session.lanes.find(rootGroup)?.watches.add(watch)
      yield* this.#spread([watch.path])
    }
    this.#resumeHandovers()
    return reply
  }

  /** @param request the client's removeWatches, which may also remove other kinds of watches on the path */
  *removeRecursive(watch: Watch, request: Uint8Array): Task<Uint8Array> {
    const { lanes, tasks } = this.#session
    // An adoption that has begun would set the watch again.
    yield* tasks.until(() => this.#order.handoverCount === 0)
    yield* this.#suspendHandovers({ setsRecursive: false })
    const reply = yield* askOwner(this.#session, undefined, request)
    this.#resumeHandovers()
    if (errorOf(reply) !== ErrorCode.Ok) return reply
    this.#recursivePaths.delete(watch.path)
    const removal = requestFrame(OpCode.removeWatches, watchTypeRequest, {
      path: watch.path,
      type: WatcherType.persistentRecursive,
    })
    const holders = lanes.all.filter((lane) => lane.watches.has(watch))
    yield* tasks.all(
      holders.filter(({ group }) => group !== rootGroup).map((lane) => lane.ask(removal)),
    )
    for (const lane of holders) lane.watches.remove(watch)
    return reply
  }

  /** Answers setWatches or setWatches2. */
  *restore(type: number, restored: RestoredWatches): Task<Uint8Array> {
    const { patterns } = this.#session.shared
    const aboveUnits = restored.watches.filter(
      ({ kinds, path }) => kinds === watchBit.recursive && patterns.isAboveUnits(path || '/'),
    )
    yield* this.#suspendHandovers({ setsRecursive: aboveUnits.length > 0 })
    yield* restoreWatches(this.#session, type, restored)
    yield* this.#spread(aboveUnits.map(({ path }) => path))
    this.#resumeHandovers()
    return emptyReply()
  }

  *#suspendHandovers({ setsRecursive }: { readonly setsRecursive: boolean }): Task {
    if (setsRecursive) yield* this.#session.tasks.until(() => this.#order.handoverCount === 0)
    assertInvariant(this.#setting === 'nothing', 'one request at a time sets watches in groups')
    this.#setting = setsRecursive ? 'recursive watches' : 'other watches'
  }

  #resumeHandovers(): void {
    this.#setting = 'nothing'
  }

  /** Sets watches that the root group already has in all data groups. */
  *#spread(allPaths: readonly string[]): Task {
    assertInvariant(this.#setting !== 'nothing', 'no handover starts while watches are being set')
    const { lanes, tasks, shared } = this.#session
    // A new group must receive an older watch by handover, with the events that it has missed.
    const paths = allPaths.filter((path) => !this.#recursivePaths.has(path))
    if (paths.length === 0) return
    const reached = new Set<GroupId>()
    for (let round = 0; ; round++) {
      yield* lanes.catchUp(rootGroup)
      const missing = shared.placement.groups.filter(({ id }) => !reached.has(id))
      if (missing.length === 0) break
      if (round > 0) yield* tasks.backOff(round)
      const areSet = yield* tasks.all(missing.map(({ id }) => this.#setIn(id, paths)))
      for (const [at, { id }] of missing.entries()) if (areSet[at]!) reached.add(id)
    }
    for (const path of paths) this.#recursivePaths.add(path)
  }

  *#setIn(group: GroupId, paths: readonly string[]): Task<boolean> {
    const request = requestFrame(OpCode.setWatches2, setWatches2Request, {
      relativeZxid: 0,
      dataWatches: [],
      existWatches: [],
      childWatches: [],
      persistentWatches: [],
      persistentRecursiveWatches: paths,
    })
    const reply = yield* tryAsk(this.#session, group, request, paths.map(recursiveAboveUnits))
    return reply !== undefined && errorOf(reply) === ErrorCode.Ok
  }

  *#carryOutAll(): Task {
    const order = this.#order
    for (let next = order.oldestHandover; next !== undefined; next = order.oldestHandover) {
      yield* this.#session.tasks.until(() => this.#setting === 'nothing')
      yield* this.#carryOut(next)
      order.handoverEnded(next)
    }
  }

  *#carryOut(handover: Handover): Task {
    const { unit, to } = handover
    // The client may have removed a recursive watch since the source listed it.
    const watches = handover.watches.filter(
      ({ path }) => isAtOrBelow(path, unit) || this.#recursivePaths.has(path),
    )
    if (watches.every(({ path }) => this.#hasRecursive(to, path))) return
    this.#adoptionCount++
    this.#session.shared.counters.handovers++
    const lane = yield* this.#availableLane(to)
    if (lane !== undefined && (yield* this.#adopt(lane, { ...handover, watches })))
      this.#order.adopted(lane)
    else if (handover.isAfterLoss === true)
      this.#session.release(
        this.#lossReason,
        `Watches on ${JSON.stringify(unit)} may have missed events while group ${to} was unavailable`,
      )
    else
      this.#session.drop(
        'WATCH_HANDOVER_FAILED',
        `Group ${to} no longer has the events that watches on ${JSON.stringify(unit)} have missed during its move`,
      )
  }

  /** Undefined if the group has been removed. */
  *#availableLane(group: GroupId): Task<GroupLane | undefined> {
    const { lanes, tasks, shared } = this.#session
    for (let failureCount = 0; ; failureCount++) {
      yield* tasks.until(() => this.#session.isServed)
      const lane = lanes.open(group)
      if (lane.syncedAt === 0) yield* lanes.barrier(group)
      if (lane.isOpen && lane.syncedAt > 0) return lane
      yield* lanes.catchUp(rootGroup)
      if (!isGroupKnown(shared.placement, group)) return undefined
      yield* tasks.backOff(failureCount)
    }
  }

  *#adopt(lane: GroupLane, handover: Handover): Task<boolean> {
    // The missed events precede the outcome, and may fire these watches.
    for (const handed of handover.watches) lane.watches.add(watchOf(handover, handed))
    lane.isAdopting = true
    for (let failureCount = 0; lane.isOpen; failureCount++) {
      const outcome = yield* this.#session.tasks.wait<'adopted' | 'retry' | 'lost'>((done) =>
        lane.port.adopt(handover, done),
      )
      lane.isAdopting = outcome === 'retry'
      if (outcome !== 'retry') return outcome === 'adopted'
      yield* this.#session.tasks.backOff(failureCount)
    }
    return false
  }

  #hasRecursive(group: GroupId, path: string): boolean {
    return this.#session.lanes.find(group)?.watches.has(recursiveAboveUnits(path)) === true
  }
}

function watchOf({ unit }: Handover, { path, kind }: HandedWatch): Watch {
  return { unit: isAtOrBelow(path, unit) ? unit : undefined, path, kinds: watchBit[kind] }
}
