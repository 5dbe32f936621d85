/**
 * The lanes of one connection, and their barriers. A lane carries the connection's requests to one group.
 *
 * 1. A connection has at most one lane per group.
 * 2. A lane has at most one request of the gateway's own in flight.
 * 3. A lane's `syncedAt` only rises.
 */
import { assertInvariant, readInt32, Xid } from '@quorate/protocol'
import type { Identity } from '@quorate/tree'
import type { GroupId } from '../../model/records.ts'
import type {
  Arrival,
  Handover,
  Lane,
  LaneClient,
  LaneListener,
  LaneLoss,
  LaneSession,
} from '../../ports/groups.ts'
import { copyOf } from '../routing/frames.ts'
import type { Moment } from '../routing/request.ts'
import type { SharedResources } from '../shared-resources.ts'
import { LaneWatches } from '../watches/lane-watches.ts'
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

export class Lanes {
  readonly #shared: SharedResources
  readonly #tasks: Tasks
  readonly #events: LaneEvents
  readonly #describeClient: () => LaneClient
  #all: readonly GroupLane[] = []
  #moment: Moment = 0
  #isPaused = false

  constructor(
    shared: SharedResources,
    tasks: Tasks,
    events: LaneEvents,
    describeClient: () => LaneClient,
  ) {
    this.#shared = shared
    this.#tasks = tasks
    this.#events = events
    this.#describeClient = describeClient
  }

  /** The array is replaced on each change, so lanes may be opened and removed during an iteration. */
  get all(): readonly GroupLane[] {
    return this.#all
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
    return this.find(group) ?? this.#add(group)
  }

  remove(lane: GroupLane): void {
    lane.close()
    this.#all = this.#all.filter((each) => each !== lane)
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

  #add(group: GroupId): GroupLane {
    const lane = new GroupLane(group, this.#tasks, this.#events, (listener) =>
      this.#shared.groups.openLane(group, this.#describeClient(), listener),
    )
    if (this.#isPaused) lane.port.pause()
    this.#all = [...this.#all, lane]
    return lane
  }
}

export class GroupLane implements LaneListener {
  readonly group: GroupId
  readonly port: Lane
  readonly watches: LaneWatches = new LaneWatches()
  /** Whether `watches` has entries that the group is still adopting. */
  isAdopting = false
  readonly #tasks: Tasks
  readonly #events: LaneEvents
  #syncedAt: Moment = 0
  #barrierCount = 0
  #isOpen = true
  #answered: ((reply: Uint8Array | undefined) => void) | undefined

  constructor(
    group: GroupId,
    tasks: Tasks,
    events: LaneEvents,
    open: (listener: LaneListener) => Lane,
  ) {
    this.group = group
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

  get hasBarrier(): boolean {
    return this.#barrierCount > 0
  }

  get isAsking(): boolean {
    return this.#answered !== undefined
  }

  synced(moment: Moment): void {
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

  close(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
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
    if (xid === Xid.notification) this.#events.notified(this, bytes, start, end)
    else if (this.#answered === undefined) this.#events.replied(this, bytes, start, end)
    else this.#answer(copyOf(bytes, start, end))
  }

  identified(identities: readonly Identity[]): void {
    this.#events.identified(identities)
  }

  released(handover: Handover): void {
    this.#events.unitReleased(this, handover)
  }

  arrived(arrival: Arrival): void {
    this.#events.unitArrived(this, arrival)
  }

  closed(cause: 'unavailable' | 'dropped', loss?: LaneLoss): void {
    this.#isOpen = false
    this.#events.laneClosed(this, cause, loss)
    this.#answer(undefined)
  }

  #answer(reply: Uint8Array | undefined): void {
    const answered = this.#answered
    this.#answered = undefined
    answered?.(reply)
  }
}
