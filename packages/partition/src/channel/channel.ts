/**
 * The gateway's end of a channel. It gathers lanes, calls and barriers from its creation, sends them once a replica has accepted it, and
 * fails them all when it ends.
 *
 * 1. It writes at most once per event-loop iteration.
 * 2. When it ends, its lanes are closed before its barriers and calls fail.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { CallName, Outcome } from '../model/commands.ts'
import type { StatZxid } from '../model/records.ts'
import type { Environment } from '../ports/environment.ts'
import type { Lane, LaneClient, LaneListener } from '../ports/groups.ts'
import { decodeOutcome, refused } from './call-codec.ts'
import { ChannelLane, type LaneCarrier } from './channel-lane.ts'
import { MessageWriter } from './message-stream.ts'
import type { Message } from './messages.ts'
import type { LinkListener, LinkOptions } from './replica-link.ts'
import { ReplicaSearch, type SearchPlan } from './replica-search.ts'

/** A channel that gathers more than this while it connects is given up. */
const gatheredBytesMax = 256 * 1_048_576
const idMax = 0x7fff_ffff

export class Channel implements LinkListener, LaneCarrier {
  position: StatZxid = 0
  isReady = false
  /** The channel that takes the new work since this one was replaced. */
  current: (() => Channel | undefined) | undefined
  readonly #environment: Environment
  readonly #plan: SearchPlan
  readonly #search: ReplicaSearch
  readonly #writer: MessageWriter
  readonly #ended: () => void
  readonly #lanesById = new Map<number, ChannelLane>()
  readonly #callsById = new Map<number, (outcome: Outcome<CallName>) => void>()
  readonly #unorderedIds = new Set<number>()
  readonly #barriersById = new Map<number, ((isReached: boolean) => void)[]>()
  /** The barrier that the next flush sends, or 0. */
  #unsentBarrier = 0
  #lastId = 0
  #isFlushScheduled = false
  #isEnded = false

  /** @param ended is called before any lane, barrier or call learns of the end */
  constructor(options: LinkOptions, plan: SearchPlan, ended: () => void) {
    this.#environment = options.environment
    this.#plan = plan
    this.#ended = ended
    this.#writer = new MessageWriter()
    this.#search = new ReplicaSearch(options, plan, this)
  }

  get silentServerId(): number | undefined {
    return this.#search.link?.silentServerId
  }

  get isRemote(): boolean {
    return this.isReady && this.#search.link?.isLocal === false
  }

  /** See `Lane.isDetour`. */
  get isDetour(): boolean {
    const current = this.current?.()
    return current?.isReady === true && !current.isRemote
  }

  get hasLanes(): boolean {
    return this.#lanesById.size > 0
  }

  /** Unordered calls do not count. */
  get hasCalls(): boolean {
    return this.#callsById.size > this.#unorderedIds.size
  }

  /** Whether closing it would fail nothing. */
  get isEmpty(): boolean {
    return this.#lanesById.size + this.#callsById.size + this.#barriersById.size === 0
  }

  call(bytes: Uint8Array, done: (outcome: Outcome<CallName>) => void, isUnordered: boolean): void {
    const id = this.#nextId()
    this.#callsById.set(id, done)
    if (isUnordered) this.#unorderedIds.add(id)
    this.send({ type: 'call', id, bytes, start: 0, end: bytes.length })
  }

  barrier(done: (isReached: boolean) => void): void {
    if (this.#unsentBarrier === 0) {
      this.#unsentBarrier = this.#nextId()
      this.#barriersById.set(this.#unsentBarrier, [])
    }
    this.#barriersById.get(this.#unsentBarrier)!.push(done)
    this.#scheduleFlush()
  }

  openLane(client: LaneClient, listener: LaneListener): Lane {
    const id = this.#nextId()
    const lane = new ChannelLane(id, this, listener)
    this.#lanesById.set(id, lane)
    this.send({ type: 'open', id, client })
    return lane
  }

  send(message: Message): void {
    if (!this.#writer.write(message))
      this.#environment.defer(() => this.ended(`A ${message.type} message is too long`))
    this.#scheduleFlush()
  }

  sendInput(lane: number, bytes: Uint8Array, start: number, end: number): void {
    this.#writer.writeInput(lane, bytes, start, end)
    this.#scheduleFlush()
  }

  forget(lane: number): void {
    this.#lanesById.delete(lane)
  }

  ready(): void {
    assertInvariant(!this.isReady && !this.#isEnded, 'a channel becomes ready once, before it ends')
    this.isReady = true
    this.#flush()
  }

  received(message: Message): void {
    const { id } = message
    if (message.type === 'position') this.position = message.position
    else if (message.type === 'outcome') {
      const body = message.bytes.subarray(message.start, message.end)
      const outcome = decodeOutcome(body)
      this.#unorderedIds.delete(id)
      take(this.#callsById, id)?.(outcome)
    } else if (message.type === 'reached')
      for (const done of take(this.#barriersById, id) ?? []) done(true)
    else if (message.type === 'lost') {
      const { reason, wasIdle } = message
      this.#lanesById.get(id)?.ended('unavailable', { position: this.position, reason, wasIdle })
    } else this.#lanesById.get(id)?.received(message)
  }

  ended(reason: string): void {
    if (this.#isEnded) return
    this.#isEnded = true
    this.#search.close()
    this.#ended()
    for (const lane of this.#lanesById.values())
      lane.ended('unavailable', { position: this.position })
    assertInvariant(!this.hasLanes, "a channel's lanes are closed before its barriers fail")
    for (const waiting of this.#barriersById.values()) for (const done of waiting) done(false)
    const outcome = refused('unavailable', `Group ${this.#plan.group} is unavailable: ${reason}`)
    for (const done of this.#callsById.values()) done(outcome)
  }

  #nextId(): number {
    assertInvariant(!this.#isEnded, 'a channel that has ended is given no work')
    do this.#lastId = (this.#lastId % idMax) + 1
    while (this.#lanesById.has(this.#lastId))
    return this.#lastId
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    this.#environment.defer(this.#flush)
  }

  readonly #flush = (): void => {
    this.#isFlushScheduled = false
    if (this.#isEnded) return
    if (this.isReady) {
      if (this.#unsentBarrier !== 0)
        this.#writer.write({ type: 'barrier', id: this.#unsentBarrier })
      this.#unsentBarrier = 0
      this.#search.link!.flush(this.#writer)
    } else if (this.#writer.gatheredBytes > gatheredBytesMax)
      this.ended('Too many requests are waiting for the connection')
  }
}

function take<Value>(map: Map<number, Value>, id: number): Value | undefined {
  const value = map.get(id)
  map.delete(id)
  return value
}
