/**
 * The way from this server to one group, or to one replica of it. New work goes to the current channel, which is opened on demand.
 *
 * 1. After a failed search the next one is delayed, which paces the callers' retries.
 * 2. A remote channel is replaced once the local replica serves. It stays open until the gateway has moved its lanes, and
 *    barriers and the position cover it.
 * 3. A channel becomes current only when its replica has applied everything that an earlier barrier or ordered call has shown. New ordered
 *    calls wait meanwhile, for a limited time, because otherwise a busy channel would never be replaced.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { CallName, Outcome } from '../model/commands.ts'
import type { StatZxid } from '../model/records.ts'
import type { Lane, LaneClient, LaneListener } from '../ports/groups.ts'
import { Channel } from './channel.ts'
import type { LinkOptions } from './replica-link.ts'
import type { SearchPlan } from './replica-search.ts'

const backoffMsMin = 10
const backoffMsMax = 200
const drainPollMs = 10

export class Route {
  /** Set by all work. The owner clears it to find idle routes. */
  wasUsed = true
  readonly #options: LinkOptions
  readonly #plan: Omit<SearchPlan, 'delayMs'>
  #current: Channel | undefined
  /** The channel to the local replica that is to replace the current one. */
  #successor: Channel | undefined
  /** The channels that barriers cover besides the current one: those that were replaced, and a successor that is ready. */
  readonly #others = new Set<Channel>()
  #failureCount = 0
  /** The server that last stopped answering. It is tried last, because it would probably cost a second timeout. */
  #silentServerId: number | undefined
  /** The ordered calls that wait for the successor. Undefined unless it is being promoted. */
  #waitingCalls: (() => void)[] | undefined

  constructor(options: LinkOptions, plan: Omit<SearchPlan, 'delayMs'>) {
    this.#options = options
    this.#plan = plan
  }

  get position(): StatZxid {
    let position = this.#current?.isReady === true ? this.#current.position : Infinity
    if (this.#others.size > 0)
      for (const other of this.#others) position = Math.min(position, other.position)
    return position === Infinity ? 0 : position
  }

  /** Whether closing it would fail nothing. */
  get isEmpty(): boolean {
    return this.#current?.isEmpty !== false && this.#others.size === 0
  }

  call(bytes: Uint8Array, done: (outcome: Outcome<CallName>) => void, isUnordered: boolean): void {
    if (isUnordered || this.#waitingCalls === undefined)
      this.#channel().call(bytes, done, isUnordered)
    else this.#waitingCalls.push(() => this.call(bytes, done, false))
  }

  openLane(client: LaneClient, listener: LaneListener): Lane {
    return this.#channel().openLane(client, listener)
  }

  /** A channel that fails has closed its lanes, so one that is reached is enough. */
  barrier(done: (isReached: boolean) => void): void {
    const current = this.#channel()
    if (this.#others.size === 0) return current.barrier(done)
    const channels = [current, ...this.#others]
    let left = channels.length
    let isAnyReached = false
    for (const channel of channels)
      channel.barrier((isReached) => {
        isAnyReached ||= isReached
        if (--left === 0) done(isAnyReached)
      })
  }

  /** Closes the replaced channels that have no work left, and tries to replace a remote one. */
  review(): void {
    for (const other of this.#others)
      if (other !== this.#successor && !other.hasLanes && !other.hasCalls)
        other.ended('The channel has been replaced')
    const { serverId } = this.#options.environment
    if (this.#current?.isRemote !== true || this.#successor !== undefined) return
    if (!this.#plan.candidates().includes(serverId)) return
    const successor = this.#open({ ...this.#plan, delayMs: 0, candidates: () => [serverId] })
    this.#successor = successor
    successor.barrier((isReached) => isReached && this.#promote(successor))
  }

  close(reason: string): void {
    for (const channel of [this.#successor, this.#current, ...this.#others]) channel?.ended(reason)
  }

  #promote(successor: Channel): void {
    const { environment, timeoutMs } = this.#options
    const replaced = this.#current
    if (replaced?.isRemote !== true) return successor.ended('It is no longer needed')
    this.#others.add(successor)
    this.#waitingCalls = []
    let hasDrained = false
    const poll = (leftMs: number): void => {
      if (this.#successor !== successor) return
      if (leftMs <= 0) return successor.ended('It came too early')
      environment.clock.after(drainPollMs, () => poll(leftMs - drainPollMs))
      if (hasDrained || replaced.hasCalls) return
      hasDrained = true
      successor.barrier((isReached) => isReached && this.#replace(replaced))
    }
    poll(timeoutMs)
  }

  #replace(replaced: Channel): void {
    const successor = this.#successor
    assertInvariant(
      successor?.isReady === true,
      'a channel becomes current only when it has caught up',
    )
    this.#others.delete(successor)
    this.#others.add(replaced)
    replaced.current = () => this.#current
    this.#current = successor
    this.#endPromotion()
  }

  #endPromotion(): void {
    const calls = this.#waitingCalls ?? []
    this.#successor = this.#waitingCalls = undefined
    for (const call of calls) call()
  }

  #channel(): Channel {
    this.wasUsed = true
    if (this.#current !== undefined) return this.#current
    const backoffMs = Math.min(backoffMsMin * 2 ** (this.#failureCount - 1), backoffMsMax)
    const rankOf = (id: number): number => Number(id === this.#silentServerId)
    const candidates = (): number[] =>
      this.#plan.candidates().toSorted((a, b) => rankOf(a) - rankOf(b))
    this.#current = this.#open({
      ...this.#plan,
      candidates,
      delayMs: this.#failureCount === 0 ? 0 : backoffMs,
    })
    return this.#current
  }

  #open(plan: SearchPlan): Channel {
    const channel: Channel = new Channel(this.#options, plan, () => {
      this.#others.delete(channel)
      if (this.#successor === channel) this.#endPromotion()
      if (this.#current !== channel) return
      this.#current = undefined
      this.#silentServerId = channel.silentServerId ?? this.#silentServerId
      this.#failureCount = channel.isReady ? 0 : this.#failureCount + 1
      if (this.#waitingCalls !== undefined) this.#successor!.ended('It is no longer needed')
    })
    return channel
  }
}
