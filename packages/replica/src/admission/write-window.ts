/**
 * Bounds the cost of the writes that this server has in flight to one log, so that the leader's queue stays short. A deeper queue adds
 * latency for every client, and no throughput.
 *
 * The size follows the latency, as the window of FAST TCP does (Wei et al., 2006): it covers what the network and the disks take without
 * load, plus a little queued work. Every server sees the same queue in its latency, so servers need not coordinate.
 *
 * 1. One write at a time is timed. It measures the unloaded latency if hardly any other was in flight at any time with it.
 * 2. While the window limits writers, it drains every few seconds for such a measurement. Servers do that at the same wall-clock time.
 * 3. Writes that make no progress are forgotten, so that a client that does not read its replies cannot block the window.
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

/** The work that may queue, in the units of `writeCost`. */
const queuedCost = 2_000
/** With group commit, a write also waits for part of the fsync before its own. */
const groupCommitFactor = 1.5
const probeLoadMax = 500
const probeIntervalMs = 2_000
/** A measurement leaves the log idle for about one unloaded latency, so measurements are at least this many apart. */
const latenciesPerProbe = 50
/** A timed write that takes longer is replaced, because its client may not be reading. */
const timedMsMax = 1_000
const sizeMax = 256 * queuedCost

export class WriteWindow {
  readonly queue: FairQueue = new FairQueue()
  /** The number of writes that have entered. */
  addedCount = 0
  readonly #clock: WindowClock
  readonly #queues: { readonly slack: number }
  #size = 12 * queuedCost
  #load = 0
  #peakLoad = 0
  #generation = 0
  #latencyMs = 0
  #unloadedMs = 0
  /** The client of the timed write, and how many of its writes are answered up to that one. */
  #timed: WriteShare | undefined
  #timedCount = 0
  #timedAtMs = 0
  /** The timed write measures the unloaded latency if the load stays below this. */
  #probeLoad = 0
  #probedAtWallMs = 0
  #isDraining = false

  /** @param queues `slack` multiplies the work that may queue */
  constructor(clock: WindowClock, queues: { readonly slack: number }) {
    this.#queues = queues
    this.#clock = clock
  }

  readonly hasRoom = (): boolean => this.#load < (this.#isDraining ? probeLoadMax : this.#size)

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
    const sampleMs = nowMs - this.#timedAtMs
    const peakLoad = this.#peakLoad
    this.#timed = undefined
    if (peakLoad < this.#probeLoad || (this.#isDraining && this.#probeLoad > 0)) {
      const before = this.#unloadedMs
      // One stall says little about the usual latency.
      this.#unloadedMs = before + (Math.min(sampleMs, 3 * before + 5) - before) / 4
      this.#probedAtWallMs = wallMs
      const wasDraining = this.#isDraining
      this.#isDraining = false
      if (wasDraining) return
    }
    this.#latencyMs += (sampleMs - this.#latencyMs) / 4
    const ratio = (groupCommitFactor * this.#unloadedMs) / Math.max(this.#latencyMs, 0.1)
    const size = Math.min(
      queuedCost * this.#queues.slack + Math.min(peakLoad, this.#size) * Math.min(ratio, 2),
      sizeMax,
    )
    if (size > this.#size || peakLoad > queuedCost) this.#size = size
    this.#isDraining ||= !this.queue.isEmpty && this.#isProbeDue(wallMs)
  }

  #isProbeDue(wallMs: number): boolean {
    const last = this.#probedAtWallMs
    if (Math.abs(wallMs - last) < latenciesPerProbe * this.#unloadedMs) return false
    return Math.floor(wallMs / probeIntervalMs) !== Math.floor(last / probeIntervalMs)
  }
}
