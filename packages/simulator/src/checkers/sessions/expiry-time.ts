import type { Observation } from '../../history/observation.ts'

/** No session has a longer timeout than three seconds. */
const expiryMostUs = 4_000_000

/**
 * Whether sessions of clients that are gone have expired since the last fault. They have not when leaders followed one another too soon:
 * each gives all sessions their full time again.
 */
export class ExpiryTime {
  static readonly reads: readonly ['faultsEnded', 'termStarted'] = ['faultsEnded', 'termStarted']
  #leaderSinceUs = 0
  /** Of the leaders since the last fault. */
  #longestTermUs = 0

  observe(observation: Observation, nowUs: number): void {
    const { type } = observation
    if (type === 'faultsEnded') this.#longestTermUs = 0
    else this.#longestTermUs = Math.max(this.#longestTermUs, nowUs - this.#leaderSinceUs)
    if (type === 'faultsEnded' || (type === 'termStarted' && observation.role === 'leading'))
      this.#leaderSinceUs = nowUs
  }

  get isOver(): boolean {
    return this.#longestTermUs >= expiryMostUs
  }
}
