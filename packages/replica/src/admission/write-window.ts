/**
 * Bounds the cost of the writes that this server has in flight to one log while a light client is active, so that it does not wait behind
 * a long queue. At other times the window is open.
 *
 * The size follows the latency, as the window of FAST TCP does (Wei et al., 2006): it covers what the network and the disks take without
 * load, plus one efficient batch. Every server sees the same queue in its latency, so servers need not coordinate.
 *
 * 1. One write at a time is timed. It measures the unloaded latency if hardly any other was in flight at any time with it.
 * 2. Under load, the window drains now and then for such a measurement. Servers do that at the same wall-clock time.
 * 3. The window starts open, and opens again when the disks or the network have become slower.
 * 4. Writes that make no progress are forgotten, so that a client that does not read its replies cannot block the window.
 */
import { FairQueue, type Share } from './fair-queue.ts'

export interface WindowClock {
  readonly nowMs: number
  readonly wallMs: number
}

/** A client's writes in the window. */
export interface WriteShare extends Share {
  window: WriteWindow | undefined
  /** The window's generation when `count` and `load` were last valid. */
  generation: number
  count: number
  load: number
  /** Its writes from earlier generations, which are answered first. */
  forgottenCount: number
}

/** The work that may queue, in the units of `writeCost`. Smaller batches would cost throughput. */
const queuedCost = 5_000
/** Any restriction costs some throughput, so an open window closes only if that divides the queue by this much. */
const closingGainMin = 2
/** With group commit, a write also waits for the fsync before its own. */
const groupCommitFactor = 2
const probeLoadMax = 500
const probeIntervalMsMin = 1_024
/** A measurement leaves the log idle for about one unloaded latency, so measurements are at least this many apart. */
const latenciesPerProbe = 64
/** A timed write that takes longer is replaced, because its client may not be reading. */
const timedMsMax = 2_000
const stallMsMin = 250

export class WriteWindow {
  readonly queue: FairQueue = new FairQueue()
  /** The number of writes that have entered. */
  addedCount = 0
  readonly #clock: WindowClock
  readonly #light: { readonly isActive: boolean }
  #size = Infinity
  #load = 0
  #peakLoad = 0
  #generation = 0
  #latencyMs = 0
  #unloadedMs = Infinity
  #earlierUnloadedMs = Infinity
  /** The client of the timed write, and how many of its writes are answered up to that one. */
  #timed: WriteShare | undefined
  #timedCount = 0
  #timedAtMs = 0
  /** The timed write measures the unloaded latency if the load stays below this. */
  #probeLoad = 0
  #probedAtWallMs = 0
  #isDraining = false

  constructor(clock: WindowClock, light: { readonly isActive: boolean }) {
    this.#light = light
    this.#clock = clock
  }

  readonly hasRoom = (): boolean => this.#load < (this.#isDraining ? probeLoadMax : this.#size)

  /** Call {@link forgetAll} if clients wait, and no write has entered for this long. */
  get stallMs(): number {
    return Math.max(stallMsMin, 2 * this.#latencyMs)
  }

  /** Adds a write if the client may go ahead. Otherwise the client waits in {@link queue}. */
  take(share: WriteShare, cost: number): boolean {
    if (share.window !== this) {
      share.window?.leave(share)
      share.window = this
      share.generation = this.#generation
      share.tag = this.queue.newcomerTag
    }
    if (!this.queue.take(share, cost, this.hasRoom())) return false
    this.#update(share)
    share.count++
    share.load += cost
    if (this.#timed === undefined || this.#clock.nowMs - this.#timedAtMs > timedMsMax) {
      this.#timed = share
      this.#timedCount = share.count
      this.#timedAtMs = this.#clock.nowMs
      this.#peakLoad = this.#load
      this.#probeLoad = this.#load < probeLoadMax ? probeLoadMax + cost : 0
    }
    this.addedCount++
    this.#load += cost
    if (this.#load > this.#peakLoad) this.#peakLoad = this.#load
    return true
  }

  /** The client's oldest write has been answered. Its cost is taken to be the average of the client's. */
  answered(share: WriteShare): void {
    this.#update(share)
    if (share.forgottenCount > 0) return void share.forgottenCount--
    if (share.count === 0) return
    const cost = Math.floor(share.load / share.count--)
    share.load -= cost
    this.#load -= cost
    if (share === this.#timed && --this.#timedCount === 0) this.#resize()
  }

  /** The client's writes no longer count. */
  leave(share: WriteShare): void {
    this.#update(share)
    this.#load -= share.load
    share.count = share.load = share.forgottenCount = 0
    if (share === this.#timed) this.#timed = undefined
  }

  forgetAll(): void {
    this.#generation++
    this.#size = Infinity
    this.#load = 0
    this.#timed = undefined
    this.#isDraining = false
  }

  #update(share: WriteShare): void {
    if (share.generation === this.#generation) return
    share.generation = this.#generation
    share.forgottenCount += share.count
    share.count = share.load = 0
  }

  #resize(): void {
    const { nowMs, wallMs } = this.#clock
    const latencyMs = (this.#latencyMs = nowMs - this.#timedAtMs)
    const peakLoad = this.#peakLoad
    this.#timed = undefined
    if (peakLoad < this.#probeLoad || (this.#isDraining && this.#probeLoad > 0)) {
      if (latencyMs > 2 * this.#unloadedMs + 10) this.#size = Infinity
      this.#earlierUnloadedMs = this.#unloadedMs
      this.#unloadedMs = latencyMs
      this.#probedAtWallMs = wallMs
      this.#isDraining = false
    }
    this.#unloadedMs = Math.min(this.#unloadedMs, latencyMs)
    const ratio = (groupCommitFactor * this.#unloadedMs) / Math.max(latencyMs, 0.1)
    const size = queuedCost + Math.min(peakLoad, this.#size) * ratio
    const gainMin = this.#size === Infinity ? closingGainMin : 1
    if (!this.#light.isActive) this.#size = Infinity
    else if (peakLoad >= gainMin * queuedCost) {
      if (size > this.#size || gainMin * size < peakLoad) this.#size = size
      this.#isDraining ||= this.#isProbeDue(wallMs)
    }
  }

  /** Intervals are powers of two, so that servers with different measurements still drain together. */
  #isProbeDue(wallMs: number): boolean {
    // One slow measurement may be an outlier, so it does not postpone the next.
    const unloadedMs = Math.min(this.#unloadedMs, this.#earlierUnloadedMs)
    const leastMs = Math.max(probeIntervalMsMin, latenciesPerProbe * unloadedMs)
    const intervalMs = 2 ** Math.ceil(Math.log2(leastMs))
    const last = this.#probedAtWallMs
    return (
      Math.abs(wallMs - last) > intervalMs / 2 && wallMs % intervalMs <= 2 * this.#latencyMs + 1
    )
  }
}
