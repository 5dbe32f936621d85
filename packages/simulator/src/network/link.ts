/**
 * The one-way path from one host to another, shared by all connections between the two. Faults change its properties, which apply to the
 * traffic on it.
 */
import type { FaultKind } from '../faults/fault-counts.ts'

export class Link {
  readonly from: string
  readonly to: string
  /** The fault that blocks the link, if any. Bytes sent meanwhile arrive when the link heals. */
  blockedBy: FaultKind | undefined
  /** Bytes that get through per virtual ms. */
  bytesPerMs: number = Infinity
  /** The link drops every longer packet. If this is negative, it also drops connection requests and resets. */
  packetBytesMax: number = Infinity
  /** The maximum extra delay, drawn for each message, so that messages on one connection can overtake those on another. */
  unevenMostUs = 0
  /** The chance that the target's kernel refuses a connection. */
  refuseChance = 0
  /** The chance that one dial arrives as two connections. */
  duplicateChance = 0
  /** The next connection opens as usual, but delivers nothing for this long. */
  nextHandshakeDelayUs = 0
  #busyUntilUs = 0
  #lastArrivalUs = 0
  #lastConnection = 0
  #waiting: (() => void)[] = []
  readonly #queued: (() => void)[] = []

  constructor(from: string, to: string) {
    this.from = from
    this.to = to
  }

  get isBlocked(): boolean {
    return this.blockedBy !== undefined
  }

  get isNarrow(): boolean {
    return this.bytesPerMs !== Infinity
  }

  drops(length: number): boolean {
    return length > this.packetBytesMax
  }

  /** Calls `goOn` when the link is unblocked. */
  whenFree(goOn: () => void): void {
    this.#waiting.push(goOn)
  }

  /** Unblocks the link. Removes and returns the waiting callbacks, oldest first. */
  unblock(): readonly (() => void)[] {
    this.blockedBy = undefined
    const waiting = this.#waiting
    this.#waiting = []
    return waiting
  }

  /** Calls `hurry` when the bandwidth is no longer limited. */
  whenWidened(hurry: () => void): void {
    this.#queued.push(hurry)
  }

  /** Lifts the limit on bandwidth, also for the bytes that are queued already. */
  widen(): void {
    this.bytesPerMs = Infinity
    this.#busyUntilUs = 0
    for (const hurry of this.#queued.splice(0)) hurry()
  }

  /** The time until all queued bytes are transmitted. Only {@link widen} shortens it. */
  backlogUs(nowUs: number): number {
    return Math.max(0, this.#busyUntilUs - nowUs)
  }

  /** The time to transmit these bytes on a bandwidth-limited link, including the wait for earlier bytes. */
  queueUs(nowUs: number, length: number): number {
    if (!this.isNarrow) return 0
    const startUs = nowUs + this.backlogUs(nowUs)
    this.#busyUntilUs = startUs + Math.ceil((length * 1_000) / this.bytesPerMs)
    return this.#busyUntilUs - nowUs
  }

  /** Whether a message that arrives at `arrivalUs` overtakes an earlier message on another connection. */
  overtakes(connection: number, arrivalUs: number): boolean {
    const isOvertaking = arrivalUs < this.#lastArrivalUs && connection !== this.#lastConnection
    if (arrivalUs >= this.#lastArrivalUs) {
      this.#lastArrivalUs = arrivalUs
      this.#lastConnection = connection
    }
    return isOvertaking
  }
}
