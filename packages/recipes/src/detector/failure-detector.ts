/**
 * Detects failed members of a group before their sessions expire. A member is suspected if its {@link Heartbeat} is late compared with its
 * earlier intervals. A member whose node is gone has failed or left.
 *
 * 1. A suspicion is a guess, and the next heartbeat clears it. Act on it only in ways that are harmless if it is wrong.
 * 2. While this process is disconnected or paused, no member becomes suspected, and that period of silence does not count.
 * 3. The detector syncs with the ensemble before it suspects a member, so heartbeats delayed by this process or its server arrive first.
 *    While the ensemble does not answer, no member could have written a heartbeat either.
 * 4. A leader change pauses all members' heartbeats without disconnecting this process, so the silence before it does not count.
 */
import type { Alarm, CallOptions, Clock } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { lenientText } from '@quorate/client/codecs/value-codec'
import { cache, type Cache } from '../cache/cache.ts'
import type { ChangeFeed } from '../cache/change-feed.ts'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { nameOf } from '../foundation/container.ts'
import { Feed } from '../foundation/feed.ts'
import { optionsClock } from '../foundation/options-clock.ts'
import { throwIfFailed } from '../foundation/outcome.ts'
import { Arrivals } from './arrivals.ts'

/** A member is `suspected` while its heartbeat is unusually late, and `alive` otherwise. */
export type MemberStatus = 'alive' | 'suspected'

/** Options of {@link failureDetector}. */
export interface FailureDetectorOptions {
  /**
   * The φ at which a member is suspected. Default 8, which is reached after about 18 mean heartbeat
   * intervals of silence.
   */
  readonly threshold?: number
}

const thresholdDefault = 8
/** A timer that fires this late indicates that this process was paused. */
const stallMs = 500
/** The timer fires at least this often, because a pause that ends before the timer is due goes unnoticed. */
const checkIntervalMs = 250
/** A zxid is the leader's epoch times this, plus a counter. */
const zxidsPerEpoch = 2 ** 32

/**
 * Watches the heartbeats of the group at `path`.
 * @throws RangeError if `threshold` is not greater than 0
 */
export function failureDetector(
  zk: AnyZooKeeper,
  path: string,
  { threshold = thresholdDefault }: FailureDetectorOptions = {},
): FailureDetector {
  if (!(threshold > 0))
    throw new RangeError(`Invalid threshold ${threshold}. Use a number greater than 0.`)
  const members = cache(zk, path, { scope: 'children', codec: lenientText })
  return new FailureDetector(bytesClient(zk), members, threshold)
}

interface Member {
  readonly arrivals: Arrivals
  status: MemberStatus
  /** Whether it was late before a sync, and no heartbeat has been announced since. */
  isLate: boolean
}

/**
 * A φ accrual failure detector, which suspects a member with a late heartbeat before its session
 * expires. A suspicion can be wrong, and the next heartbeat clears it. Create one with {@link
 * failureDetector}.
 */
export class FailureDetector implements AsyncDisposable {
  readonly path: string
  readonly #zk: BytesClient
  readonly #clock: Clock
  readonly #cache: Cache<string>
  readonly #threshold: number
  readonly #membersById = new Map<string, Member>()
  readonly #feed = new Feed<ReadonlyMap<string, MemberStatus>>(new Map())
  readonly #stopListening: () => void
  #alarm: Alarm | undefined
  #alarmAtMs = Infinity
  #epoch = 0
  #isAsking = false
  #isOver = false
  /** The error that ended the detector. */
  #error: unknown

  constructor(zk: BytesClient, members: Cache<string>, threshold: number) {
    this.path = members.path
    this.#zk = zk
    this.#clock = optionsClock(zk.world.clock)
    this.#cache = members
    this.#threshold = threshold
    this.#stopListening = zk.on('state', () => this.#sessionChanged())
    void this.#follow()
  }

  /** Resolves when the members have been loaded. */
  async ready(options: CallOptions = {}): Promise<void> {
    await this.#cache.ready(options)
  }

  /** The error that keeps this view from being updated, if any. See {@link Cache.problem}. */
  get problem(): unknown {
    return this.#cache.problem
  }

  /** The status of each current member, by id. */
  get members(): ReadonlyMap<string, MemberStatus> {
    throwIfFailed(this.#error)
    return this.#feed.value
  }

  /** Returns a member's current suspicion level φ, or undefined for an unknown member. */
  phi(id: string): number | undefined {
    throwIfFailed(this.#error)
    return this.#membersById.get(id)?.arrivals.phi(this.#clock.nowMs())
  }

  /** Yields the current members, and again whenever one joins, leaves or changes status. */
  changes(): AsyncGenerator<ReadonlyMap<string, MemberStatus>, undefined, undefined> {
    return this.#feed.values()
  }

  /** Stops watching the group. */
  async close(): Promise<void> {
    this.#stop()
    this.#feed.end()
    await this.#cache.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  #stop(): void {
    this.#isOver = true
    this.#alarm?.cancel()
    this.#stopListening()
  }

  async #follow(): Promise<void> {
    try {
      const changes = this.#cache.changes({ initial: true }) as ChangeFeed<string>
      for await (const { type, path } of changes) {
        if (path !== this.path) this.#onChange(type, nameOf(path))
        // An evaluation visits every member, so changes that arrive together share one.
        if (changes.isEmpty || this.#wasPaused) this.#evaluate()
      }
      this.#feed.end()
    } catch (error) {
      this.#error = error
      this.#feed.end(error)
    }
    this.#stop()
  }

  #onChange(type: 'added' | 'changed' | 'removed' | 'invalid', id: string): void {
    this.#excuseLeaderChange()
    const nowMs = this.#clock.nowMs()
    const known = this.#membersById.get(id)
    if (type === 'removed') this.#membersById.delete(id)
    else if (known === undefined)
      this.#membersById.set(id, { arrivals: new Arrivals(nowMs), status: 'alive', isLate: false })
    else {
      known.arrivals.heard(nowMs)
      known.isLate = false
    }
  }

  /** Called when the session's state changes. Heartbeats missed while disconnected do not count against any member. */
  #sessionChanged(): void {
    this.#resetSilence()
    this.#evaluate()
  }

  #excuseLeaderChange(): void {
    const epoch = Math.floor(this.#zk.lastZxid / zxidsPerEpoch)
    if (epoch !== this.#epoch) this.#resetSilence()
    this.#epoch = epoch
  }

  #resetSilence(): void {
    for (const { arrivals } of this.#membersById.values()) arrivals.excuse(this.#clock.nowMs())
  }

  /** @param isSynced whether a sync has just delivered all heartbeats. Only then may a member become suspected. */
  #evaluate(isSynced = false): void {
    const nowMs = this.#clock.nowMs()
    if (this.#wasPaused) this.#resetSilence()
    this.#excuseLeaderChange()
    const seesGroup = this.#zk.state === 'connected'
    for (const member of this.#membersById.values()) {
      if (!seesGroup) break
      if (member.arrivals.phi(nowMs) < this.#threshold) member.status = 'alive'
      else if (isSynced && member.isLate) member.status = 'suspected'
    }
    this.#publish()
    this.#schedule(nowMs)
  }

  #publish(): void {
    const before = this.#feed.value
    let isSame = this.#membersById.size === before.size
    for (const [id, { status }] of this.#membersById) isSame &&= before.get(id) === status
    if (!isSame)
      this.#feed.publish(new Map([...this.#membersById].map(([id, { status }]) => [id, status])))
  }

  /** Sets the timer for when the next member would become suspected. */
  #schedule(nowMs: number): void {
    // A sync with the ensemble is in flight, and this method is called again when it completes.
    if (this.#isAsking) return
    this.#alarm?.cancel()
    this.#alarm = undefined
    this.#alarmAtMs = Infinity
    let firstAtMs = Infinity
    for (const { status, arrivals } of this.#membersById.values())
      if (status === 'alive')
        firstAtMs = Math.min(firstAtMs, arrivals.reachesAtMs(this.#threshold) ?? Infinity)
    const dueAtMs = Math.max(nowMs, firstAtMs)
    if (dueAtMs === Infinity || this.#zk.state !== 'connected') return
    this.#alarmAtMs = Math.min(dueAtMs, nowMs + checkIntervalMs)
    this.#alarm = this.#clock.wakeAfter(this.#alarmAtMs - nowMs, () => {
      if (this.#alarmAtMs < dueAtMs || this.#wasPaused) this.#evaluate()
      else void this.#ask()
    })
  }

  get #wasPaused(): boolean {
    return this.#clock.nowMs() > this.#alarmAtMs + stallMs
  }

  async #ask(isRepeated = false): Promise<void> {
    this.#isAsking = true
    this.#alarmAtMs = Infinity
    const askedAtMs = this.#clock.nowMs()
    this.#watchLateMembers(askedAtMs)
    try {
      await this.#cache.sync()
      // A sync that waited out an election may be answered before the heartbeats that waited with it.
      if (!isRepeated && !this.#isOver && this.#clock.nowMs() - askedAtMs > checkIntervalMs) {
        this.#alarm = this.#clock.wakeAfter(stallMs, () => void this.#ask(true))
        return
      }
      // Let the cache's pending changes be handled first.
      this.#clock.afterTurn(() => this.#asked(true))
    } catch {
      // Try again after a pause. A reconnection also triggers another check.
      this.#alarm = this.#clock.wakeAfter(stallMs, () => this.#asked(false))
    }
  }

  /** The cache can trail the client's replies, but a watch event cannot. It announces a heartbeat that follows the sync. */
  #watchLateMembers(nowMs: number): void {
    for (const [id, member] of this.#membersById) {
      const dueAtMs = member.arrivals.reachesAtMs(this.#threshold) ?? Infinity
      if (member.isLate || dueAtMs > nowMs) continue
      member.isLate = true
      const watch = (): void => void (member.isLate = false)
      // If the watch is refused, the sync alone decides.
      this.#zk.get(childPath(this.path, id), { watch }).catch(() => {})
    }
  }

  #asked(isAnswered: boolean): void {
    this.#isAsking = false
    if (!this.#isOver) this.#evaluate(isAnswered)
  }
}
