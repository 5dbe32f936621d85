/**
 * The lanes of one connection, and their barriers. A lane carries the connection's requests to one group.
 *
 * 1. A connection has at most one lane per group, and one standby lane whose output it does not see.
 * 2. A lane has at most one request of the gateway's own in flight.
 * 3. A lane's `syncedAt` only rises.
 */
import { burstWritesMax } from '@quorate/protocol/client/bursts'
import { replyHeaderLength } from '@quorate/protocol/client/connect-records'
import { Xid } from '@quorate/protocol/client/op-code'
import { readInt32, readLong } from '@quorate/protocol/jute/bytes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Identity } from '@quorate/tree/acl/identity'
import type { GroupId, StatZxid } from '../../model/records.ts'
import type {
  Arrival,
  Handover,
  Lane,
  LaneClient,
  LaneListener,
  LaneLoss,
  LaneSession,
  WatchChange,
} from '../../ports/groups.ts'
import { copyOf, zxidAt } from '../routing/frames.ts'
import type { Moment } from '../routing/request.ts'
import type { SharedResources } from '../shared-resources.ts'
import { LaneWatches, type LaneWatchParts } from '../watches/lane-watches.ts'
import type { Task, Tasks } from './tasks.ts'

/** Receives the output of a connection's lanes. No method is called from within a call to a lane. */
export interface LaneEvents {
  /** See `LaneListener.runBegan`. */
  runBegan(bytes: Uint8Array): void
  runEnded(): void
  replied(lane: GroupLane, bytes: Uint8Array, start: number, end: number): void
  notified(lane: GroupLane, bytes: Uint8Array, start: number, end: number): void
  unitReleased(lane: GroupLane, handover: Handover): void
  unitArrived(lane: GroupLane, arrival: Arrival): void
  identified(identities: readonly Identity[]): void
  laneClosed(lane: GroupLane, cause: 'unavailable' | 'dropped', loss: LaneLoss | undefined): void
}

/** A standby lane with more events is closed. */
const standbyBytesMax = 4 * 1_048_576

export class Lanes {
  readonly #shared: SharedResources
  readonly #tasks: Tasks
  readonly #events: LaneEvents
  readonly #describeClient: () => LaneClient
  readonly #watchParts: LaneWatchParts
  #all: readonly GroupLane[] = []
  #standby: GroupLane | undefined
  #moment: Moment = 0
  #isPaused = false

  constructor(
    connection: LaneWatchParts['connection'],
    shared: SharedResources,
    tasks: Tasks,
    events: LaneEvents,
    describeClient: () => LaneClient,
  ) {
    this.#shared = shared
    this.#watchParts = {
      connection,
      table: shared.watchTable,
    }
    this.#tasks = tasks
    this.#events = events
    this.#describeClient = describeClient
  }

  /** The array is replaced on each change, so lanes may be opened and removed during an iteration. */
  get all(): readonly GroupLane[] {
    return this.#all
  }

  get haveRoomForBursts(): boolean {
    return this.#all.every((lane) => lane.hasRoomForBursts)
  }

  /** A moment later than all earlier ones. */
  now(): Moment {
    return ++this.#moment
  }

  find(group: GroupId): GroupLane | undefined {
    for (const lane of this.#all) if (lane.group === group) return lane
    return undefined
  }

  /** The group's lane, which is opened if there is none. */
  open(group: GroupId): GroupLane {
    return this.find(group) ?? this.#add(this.#newLane(group))
  }

  remove(lane: GroupLane): void {
    lane.close()
    lane.watches.close()
    this.#all = this.#all.filter((each) => each !== lane)
  }

  /** Opens the lane that is to replace the group's present one; see `returnLane`. */
  openStandby(group: GroupId): GroupLane {
    assertInvariant(this.#standby?.isOpen !== true, 'one lane at a time is replaced', group)
    this.#standby = this.#newLane(group)
    this.#standby.standBy()
    return this.#standby
  }

  closeStandby(): void {
    this.#standby?.close()
  }

  /** Replaces a lane that has delivered all events up to the position. @returns the later events that the standby lane has received */
  takeOver(old: GroupLane, position: StatZxid): readonly Uint8Array[] {
    const next = this.#standby!
    this.#standby = undefined
    const events = next.succeed(old, position)
    this.remove(old)
    this.#add(next).identify(this.#describeClient().session)
    return events
  }

  /** Stops or resumes the replies of all groups. */
  setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused) return
    this.#isPaused = isPaused
    for (const { port, isOpen } of this.#all) {
      if (isOpen && isPaused) port.pause()
      else if (isOpen) port.resume()
    }
  }

  /** @returns whether the group's replica has caught up with everything that was committed before the call */
  *barrier(group: GroupId): Task<boolean> {
    const { groups, counters } = this.#shared
    const lane = this.find(group)
    const startedAt = this.now()
    counters.barriers++
    lane?.barrierStarted()
    const isReached = yield* this.#tasks.wait<boolean>((done) => groups.barrier(group, done))
    lane?.barrierEnded()
    if (isReached) lane?.synced(startedAt)
    return isReached
  }

  /** Repeats the barrier until it is reached. */
  *catchUp(group: GroupId): Task {
    for (let failureCount = 0; !(yield* this.barrier(group)); failureCount++)
      yield* this.#tasks.backOff(failureCount)
  }

  /** Starts a barrier unless the lane has one in flight. */
  requestBarrier(lane: GroupLane): void {
    if (!lane.hasBarrier && lane.isOpen) this.#tasks.run(this.barrier(lane.group))
  }

  #newLane(group: GroupId): GroupLane {
    return new GroupLane(
      group,
      new LaneWatches(this.#watchParts),
      this.#tasks,
      this.#events,
      (listener) => this.#shared.groups.openLane(group, this.#describeClient(), listener),
    )
  }

  #add(lane: GroupLane): GroupLane {
    if (this.#isPaused) lane.port.pause()
    this.#all = [...this.#all, lane]
    return lane
  }
}

export class GroupLane implements LaneListener {
  readonly group: GroupId
  readonly port: Lane
  watches: LaneWatches
  /** Whether `watches` has entries that the group is still adopting. */
  isAdopting = false
  /** False from when the group has lowered the lane's `writesMax` until it raises it again. */
  hasRoomForBursts = true
  readonly #tasks: Tasks
  readonly #events: LaneEvents
  #syncedAt: Moment = 0
  #barrierCount = 0
  #isOpen = true
  /** The events so far, while this is a standby lane. */
  #standby: { readonly events: Uint8Array[]; bytes: number } | undefined
  /** The lane that this one has replaced delivered the events up to here. The first barrier passes that position. */
  #deliveredUpTo: StatZxid = 0
  #interrupt: (() => void) | undefined
  #answered: ((reply: Uint8Array | undefined) => void) | undefined

  constructor(
    group: GroupId,
    watches: LaneWatches,
    tasks: Tasks,
    events: LaneEvents,
    open: (listener: LaneListener) => Lane,
  ) {
    this.group = group
    this.watches = watches
    this.#tasks = tasks
    this.#events = events
    this.port = open(this)
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  /** The lane's replica has applied everything that was committed before this moment. 0 if nothing is known yet. */
  get syncedAt(): Moment {
    return this.#syncedAt
  }

  /** See `Lane.isDetour`. */
  get isDetour(): boolean {
    return this.#isOpen && this.port.isDetour
  }

  get hasBarrier(): boolean {
    return this.#barrierCount > 0
  }

  get isAsking(): boolean {
    return this.#answered !== undefined
  }

  synced(moment: Moment): void {
    this.#deliveredUpTo = 0
    if (moment > this.#syncedAt) this.#syncedAt = moment
  }

  barrierStarted(): void {
    this.#barrierCount++
  }

  barrierEnded(): void {
    assertInvariant(this.#barrierCount > 0, 'each barrier ends once', this.group)
    this.#barrierCount--
  }

  /** Passes the session's identities and generation on to the group. */
  identify(session: LaneSession | undefined): void {
    if (session !== undefined && this.#isOpen) this.port.identify(session)
  }

  /**
   * Sends a request of the gateway's own, while the client has none in flight. Its reply is not held.
   * @returns undefined if the lane closes first
   */
  *ask(request: Uint8Array): Task<Uint8Array | undefined> {
    assertInvariant(this.#answered === undefined, 'a lane has one internal request at a time')
    if (!this.#isOpen) return undefined
    return yield* this.#tasks.wait<Uint8Array | undefined>((done) => {
      this.#answered = done
      this.port.send(request, 0, request.length)
    })
  }

  /** See `Lane.reach`. Undefined if the lane closes first. */
  reach(): Task<StatZxid | undefined> {
    return this.#whileOpen<StatZxid | undefined>((done) => this.port.reach(done))
  }

  mirror(change: WatchChange): Task {
    return this.#whileOpen<void>((done) => this.port.mirror(change, done))
  }

  standBy(): void {
    this.#standby = { events: [], bytes: 0 }
  }

  /** See {@link Lanes.takeOver}. */
  succeed(old: GroupLane, position: StatZxid): readonly Uint8Array[] {
    const { events } = this.#standby!
    this.#standby = undefined
    this.#deliveredUpTo = position
    const none = this.watches
    this.watches = old.watches
    old.watches = none
    return events.filter((event) => readLong(event, zxidAt) > position)
  }

  close(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.#standby?.events.splice(0)
    this.port.close()
  }

  runBegan(bytes: Uint8Array): void {
    this.#events.runBegan(bytes)
  }

  runEnded(): void {
    this.#events.runEnded()
  }

  frame(bytes: Uint8Array, start: number, end: number): void {
    const xid = readInt32(bytes, start)
    if (xid === Xid.ping) return
    if (xid === Xid.notification) this.#notified(bytes, start, end)
    else if (xid === Xid.window)
      this.hasRoomForBursts = readInt32(bytes, start + replyHeaderLength) >= burstWritesMax
    else if (this.#answered === undefined) this.#events.replied(this, bytes, start, end)
    else this.#answer(copyOf(bytes, start, end))
  }

  identified(identities: readonly Identity[]): void {
    if (this.#standby === undefined) this.#events.identified(identities)
  }

  released(handover: Handover): void {
    if (this.#standby === undefined) this.#events.unitReleased(this, handover)
    else this.#giveUp()
  }

  arrived(arrival: Arrival): void {
    if (this.#standby === undefined) this.#events.unitArrived(this, arrival)
    else this.#giveUp()
  }

  closed(cause: 'unavailable' | 'dropped', loss?: LaneLoss): void {
    this.#isOpen = false
    const isBehind = loss !== undefined && loss.position > 0 && loss.position < this.#deliveredUpTo
    const known = isBehind ? { ...loss, position: this.#deliveredUpTo } : loss
    if (this.#standby === undefined) this.#events.laneClosed(this, cause, known)
    this.#answer(undefined)
    this.#interrupt?.()
  }

  #notified(bytes: Uint8Array, start: number, end: number): void {
    const standby = this.#standby
    if (standby !== undefined) {
      standby.events.push(copyOf(bytes, start, end))
      standby.bytes += end - start
      if (standby.bytes > standbyBytesMax) this.#giveUp()
    } else if (this.#deliveredUpTo === 0 || readLong(bytes, start + zxidAt) > this.#deliveredUpTo)
      this.#events.notified(this, bytes, start, end)
  }

  #giveUp(): void {
    this.close()
    this.#interrupt?.()
  }

  *#whileOpen<Result>(start: (done: (result: Result) => void) => void): Task<Result | undefined> {
    if (!this.#isOpen) return undefined
    return yield* this.#tasks.wait<Result | undefined>((done) => {
      const finish = (result?: Result): void => {
        if (this.#interrupt !== finish) return
        this.#interrupt = undefined
        done(result)
      }
      this.#interrupt = finish
      start(finish)
    })
  }

  #answer(reply: Uint8Array | undefined): void {
    const answered = this.#answered
    this.#answered = undefined
    answered?.(reply)
  }
}
