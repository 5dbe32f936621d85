/**
 * Decides when a read has to wait for a barrier. Each group's replica may lag by itself. Without barriers, two clients could each write
 * to one group, read the other, and both miss the other's write.
 *
 * 1. The first read after a change of group waits for a barrier that began after the change.
 * 2. An event from another group counts as a change of group for the requests that arrive after it. So does a page of changes.
 * 3. A page of the current group may have come from another replica than the lane's, so a read waits unless all of them have reached it.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { type GroupId, rootGroup, type StatZxid } from '../../model/records.ts'
import type { Moment, Request } from '../routing/request.ts'
import type { ClientSession } from './client-session.ts'
import type { GroupLane } from './lanes.ts'

export class ReadFreshness {
  readonly #session: ClientSession
  #group: GroupId = rootGroup
  #changedAt: Moment = 0
  #foreignEventAt: Moment = 0
  /** The newest change of the current group that a stream has shown, and when. */
  #streamedZxid: StatZxid = 0
  #streamedAt: Moment = 0

  constructor(session: ClientSession) {
    this.#session = session
  }

  /** The last event from another group than the current one. */
  get foreignEventAt(): Moment {
    return this.#foreignEventAt
  }

  /** The next request goes to this group. If that is a change, all earlier replies have been released. */
  use(group: GroupId): void {
    if (group === this.#group) return
    this.#group = group
    this.#streamedZxid = 0
    this.#session.shared.counters.switches++
    this.invalidate()
  }

  /** The client may have seen newer state than the current group's replica has. */
  invalidate(): void {
    this.#changedAt = this.#session.lanes.now()
  }

  eventReleased(lane: GroupLane): void {
    if (lane.group !== this.#group) this.#foreignEventAt = this.#session.lanes.now()
  }

  changesReleased(group: GroupId, zxid: StatZxid): void {
    if (group !== this.#group) this.#foreignEventAt = this.#session.lanes.now()
    else if (zxid > this.#streamedZxid) {
      this.#streamedZxid = zxid
      this.#streamedAt = this.#session.lanes.now()
    }
  }

  needsBarrier(lane: GroupLane, request: Request): boolean {
    // A write on a lane that closes has an unknown outcome, so a new lane first proves that its group is available.
    if (lane.syncedAt === 0) return true
    if (request.kind !== 'read' || request.type === OpCode.linearizableRead) return false
    if (lane.syncedAt < this.#streamedAt && this.#isBehindStream()) return true
    return lane.syncedAt < this.#changedAt || lane.syncedAt < request.foreignEventAt
  }

  #isBehindStream(): boolean {
    return this.#session.shared.groups.position(this.#group) < this.#streamedZxid
  }
}
