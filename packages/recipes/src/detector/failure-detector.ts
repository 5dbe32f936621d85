/**
 * Who of a group is alive, sooner than by the end of sessions: a member whose {@link Heartbeat} is late, compared with how
 * regular it was before, is suspected; one whose node is gone has failed or left.
 *
 * 1. A suspicion is a guess. It is taken back with the next sign of life; act on it only in ways that do no harm when it
 *    is wrong.
 * 2. While this process cannot see the group, because it is cut off or stood still itself, nobody becomes suspect, and
 *    no silence of that time counts.
 * 3. Before anybody becomes suspect the ensemble is asked: signs that are on their way to this process, which a late one of its own
 *    or a server's hides, are heard first. While the ensemble does not answer, nobody could give any.
 */
import type { Alarm, CallOptions, Clock } from '@quorate/client/core'
import { cache, type Cache } from '../cache/cache.ts'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { nameOf } from '../foundation/container.ts'
import { Feed } from '../foundation/feed.ts'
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
/** An alarm that rings so much too late says that this process stood still. */
const stallMs = 500
/** It rings at least so often: a stall that ends before it is due would not be seen. */
const lookIntervalMs = 250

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
  return new FailureDetector(bytesClient(zk), cache(zk, path, { scope: 'children' }), threshold)
}

interface Member {
  readonly arrivals: Arrivals
  status: MemberStatus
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
  #isAsking = false
  #isOver = false

  constructor(zk: BytesClient, members: Cache<string>, threshold: number) {
    this.path = members.path
    this.#zk = zk
    this.#clock = zk.world.clock
    this.#cache = members
    this.#threshold = threshold
    this.#stopListening = zk.on('state', () => this.#lookAgain())
    void this.#follow()
  }

  /** Resolves when the members have been loaded. */
  async ready(options: CallOptions = {}): Promise<void> {
    await this.#cache.ready(options)
  }

  /** The status of each current member, by id. */
  get members(): ReadonlyMap<string, MemberStatus> {
    return this.#feed.value
  }

  /** Returns a member's current suspicion level φ, or undefined for an unknown member. */
  phi(id: string): number | undefined {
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
      for await (const { type, path } of this.#cache.changes({ initial: true }))
        if (path !== this.path) this.#told(type, nameOf(path))
      this.#feed.end()
    } catch (error) {
      this.#feed.end(error)
    }
    this.#stop()
  }

  #told(type: 'added' | 'changed' | 'removed' | 'invalid', id: string): void {
    const nowMs = this.#clock.nowMs()
    const known = this.#membersById.get(id)
    if (type === 'removed') this.#membersById.delete(id)
    else if (known === undefined)
      this.#membersById.set(id, { arrivals: new Arrivals(nowMs), status: 'alive' })
    else known.arrivals.heard(nowMs)
    this.#judge()
  }

  /** The connection was lost, or is there again: what was not heard meanwhile is nobody's fault. */
  #lookAgain(): void {
    this.#excuseAll()
    this.#judge()
  }

  #excuseAll(): void {
    for (const { arrivals } of this.#membersById.values()) arrivals.excuse(this.#clock.nowMs())
  }

  /** @param isAsked whether all signs are heard that were given: only then may anybody become suspect */
  #judge(isAsked = false): void {
    const nowMs = this.#clock.nowMs()
    if (this.#hasStoodStill) this.#excuseAll()
    const seesGroup = this.#zk.state === 'connected'
    for (const member of this.#membersById.values()) {
      const isLate = member.arrivals.phi(nowMs) >= this.#threshold
      if (isLate && seesGroup && isAsked) member.status = 'suspected'
      else if (!isLate && seesGroup) member.status = 'alive'
    }
    this.#publish()
    this.#schedule(nowMs)
  }

  #publish(): void {
    const before = this.#feed.value
    const now = new Map([...this.#membersById].map(([id, { status }]) => [id, status]))
    const isSame = now.size === before.size && [...now].every(([id, to]) => before.get(id) === to)
    if (!isSame) this.#feed.publish(now)
  }

  /** For the moment at which the next member would become suspect. */
  #schedule(nowMs: number): void {
    // The answer leads here again.
    if (this.#isAsking) return
    this.#alarm?.cancel()
    this.#alarm = undefined
    this.#alarmAtMs = Infinity
    const times = [...this.#membersById.values()]
      .filter(({ status }) => status === 'alive')
      .map(({ arrivals }) => arrivals.reachesAtMs(this.#threshold) ?? Infinity)
    const dueAtMs = Math.max(nowMs, Math.min(...times))
    if (dueAtMs === Infinity || this.#zk.state !== 'connected') return
    this.#alarmAtMs = Math.min(dueAtMs, nowMs + lookIntervalMs)
    this.#alarm = this.#clock.wakeAfter(this.#alarmAtMs - nowMs, () => {
      if (this.#alarmAtMs < dueAtMs || this.#hasStoodStill) this.#judge()
      else void this.#ask()
    })
  }

  get #hasStoodStill(): boolean {
    return this.#clock.nowMs() > this.#alarmAtMs + stallMs
  }

  async #ask(): Promise<void> {
    this.#isAsking = true
    this.#alarmAtMs = Infinity
    try {
      await this.#cache.sync()
      // What the cache has told of is handled behind the answer.
      this.#clock.afterTurn(() => this.#asked(true))
    } catch {
      // The connection that comes next, if any does, is another reason to look.
      this.#alarm = this.#clock.wakeAfter(stallMs, () => this.#asked(false))
    }
  }

  #asked(isAnswered: boolean): void {
    this.#isAsking = false
    if (!this.#isOver) this.#judge(isAnswered)
  }
}
