/**
 * Notices whether any client that sends little has been active lately. Short queues cost throughput, because they make batches small, so
 * they are kept very short only while such a client gains from it.
 *
 * Clients are hashed into a fixed table. A collision can only hide a light client, which then sees the longer queues.
 */
import type { AdmittedClient } from './admitted-client.ts'

const periodMs = 250
/** A light client's cost in one period: about 400 small writes a second. */
const lightCostMax = 1_000
const rememberedMs = 3_000
/** How much longer queues may be while no light client is active. */
const slackFactor = 8
/** For a store that is behind, a light client writes at most this much, with a record for each change, and gets `burstMs` ahead. */
const lightBytesPerSecond = 65_536
const recordBytes = 256
const burstMs = 1_000
const waitMsMax = 2_000
/** A client gives up after two thirds of its timeout without a reply. It may wait twice in a row, each time half a tick too long. */
const waitsPerTimeout = 6

export class LightClients {
  /** The factor by which queues may be longer now. */
  slack = 1
  /** Whether a light client has lately been active beside a heavy one. */
  isActive = false
  readonly #costs = new Float64Array(1_024)
  readonly #lastCosts = new Float64Array(1_024)
  #costMax = 0
  #periodEndMs = -Infinity
  #seenAtMs = -Infinity
  #hasHeavy = false
  /** The slots that looked light in the last period. A heavy client does so too in the periods in which it begins and ends. */
  readonly #candidates: number[] = []

  /** @param key any integer that identifies the client or its session */
  add(key: number, cost: number): void {
    this.#costs[slotOf(key)]! += cost
  }

  /** Whether this client has sent little in this period and the last, compared with the heaviest. */
  has(key: number): boolean {
    const slot = slotOf(key)
    return this.#hasHeavy && Math.max(this.#costs[slot]!, this.#lastCosts[slot]!) < this.#costMax
  }

  advance(nowMs: number): void {
    if (nowMs < this.#periodEndMs) return
    const hadHeavy = this.#hasHeavy
    let heaviest = 0
    for (let slot = 0; slot < this.#costs.length; slot++)
      if (this.#costs[slot]! > heaviest) heaviest = this.#costs[slot]!
    this.#hasHeavy = heaviest >= lightCostMax
    // Clients that are all being held back send little too, but none sends much less than the others.
    const costMax = (this.#costMax = Math.min(lightCostMax, heaviest / 8))
    if (this.#candidates.splice(0).some((slot) => this.#costs[slot]! < lightCostMax))
      this.#seenAtMs = this.#periodEndMs - periodMs
    if (hadHeavy)
      for (let slot = 0; slot < this.#costs.length; slot++) {
        const cost = this.#costs[slot]!
        if (cost > 0 && cost < costMax && this.#lastCosts[slot]! < lightCostMax)
          this.#candidates.push(slot)
      }
    this.isActive = this.#candidates.length > 0 || nowMs - this.#seenAtMs <= rememberedMs
    this.slack = hadHeavy && this.#hasHeavy && !this.isActive ? slackFactor : 1
    this.#periodEndMs = nowMs + periodMs
    this.#lastCosts.set(this.#costs)
    this.#costs.fill(0)
  }
}

/** A leaky bucket. Its rate is absolute, because many equal writers can overload a store. */
export function chargeStoredWrite(client: AdmittedClient, bytes: number, nowMs: number): void {
  const costMs = ((bytes + recordBytes) * 1_000) / lightBytesPerSecond
  const latestMs = nowMs + Math.min(waitMsMax, client.peer.sessionTimeoutMs / waitsPerTimeout)
  client.heavyUntilMs = Math.min(Math.max(client.heavyUntilMs, nowMs - burstMs) + costMs, latestMs)
  client.isWriteCharged = true
}

function slotOf(key: number): number {
  return Math.imul(key, 0x9e37_79b1) >>> 22
}
