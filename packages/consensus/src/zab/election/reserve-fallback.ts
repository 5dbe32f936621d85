/**
 * Gives up on reserve candidates (see ReserveCandidate) that do not win. Voters that never logged the pending configuration cannot
 * vote for one. The active configuration then elects one of its own voters, which fetches the history that it lacks (ADR 0024).
 */
import type { ElectionOptions } from './election-ports.ts'

/** In shortest notification intervals: twice a reserve candidate's first turn. */
const patienceIntervals = 4

export class ReserveFallback {
  readonly #patienceMs: number
  #firstHeardAtMs: number | undefined
  #isActive = false

  constructor({ minNotificationIntervalMs }: ElectionOptions) {
    this.#patienceMs = patienceIntervals * minNotificationIntervalMs
  }

  /** Whether votes for reserve candidates are ignored, and a quorum of the active configuration decides alone. */
  get isActive(): boolean {
    return this.#isActive
  }

  reserveProposed(nowMs: number): void {
    this.#firstHeardAtMs ??= nowMs
  }

  /** @returns whether the fallback has become active with this call */
  activateIfDue(nowMs: number): boolean {
    if (this.#isActive || this.#firstHeardAtMs === undefined) return false
    this.#isActive = nowMs - this.#firstHeardAtMs >= this.#patienceMs
    return this.#isActive
  }
}
