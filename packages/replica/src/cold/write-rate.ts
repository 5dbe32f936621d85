/** Tells heavy writers from light ones, with a leaky bucket for each connection. */

/** A connection that writes no more than this in a second is light. */
const lightBytesPerSecond = 65_536
/** A change also costs a record in the cache and in the store. */
const costPerWriteBytes = 256
/** A connection is heavy once it is this far ahead of the light rate. */
const burstMs = 1_000
/** A heavy writer that has to wait is light again after this time at the latest. */
const waitMsMax = 2_000
/**
 * A waiting client gets no reply to its pings, and gives up after two thirds of its session timeout. It may have heard nothing for the
 * length of one wait already, and a wait can end half a tick late.
 */
const waitsPerSessionTimeout = 6

export class WriteRate {
  /** When the connection's writes so far would end at the light rate. */
  #paidAtMs = -Infinity

  isHeavy(nowMs: number): boolean {
    return this.#paidAtMs > nowMs + burstMs
  }

  add(requestBytes: number, nowMs: number, sessionTimeoutMs: number): void {
    const costMs = ((requestBytes + costPerWriteBytes) * 1_000) / lightBytesPerSecond
    const waitMs = Math.min(waitMsMax, sessionTimeoutMs / waitsPerSessionTimeout)
    this.#paidAtMs = Math.min(Math.max(this.#paidAtMs, nowMs) + costMs, nowMs + burstMs + waitMs)
  }
}
