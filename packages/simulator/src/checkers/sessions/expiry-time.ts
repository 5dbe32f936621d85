import type { Observation } from '../../history/observation.ts'

/** The longest time that a session needs to expire. No session timeout exceeds three seconds. */
const expiryUsMax = 4_000_000

/**
 * Tracks whether the sessions of dead clients have had time to expire since the last fault. They have not if leaders changed too quickly,
 * because each new leader restarts all session timeouts.
 */
export class ExpiryTime {
  static readonly reads: readonly Observation['type'][] = [
    'faultsEnded',
    'termStarted',
    'recovered',
    'termEnded',
    'serverEnded',
  ]
  /** The latest leader, or the standalone server. */
  #leader: string | undefined
  /** Infinity once that server has stopped serving. */
  #leaderSinceUs = 0
  /** The longest time for which one leader has served since the last fault. */
  #longestTermUs = 0

  observe(observation: Observation, nowUs: number): void {
    const { type } = observation
    if (type === 'faultsEnded') this.#longestTermUs = 0
    else this.#longestTermUs = Math.max(this.#longestTermUs, nowUs - this.#leaderSinceUs)
    if (type === 'faultsEnded') this.#leaderSinceUs = Math.max(this.#leaderSinceUs, nowUs)
    else if (type === 'recovered' || (type === 'termStarted' && observation.role === 'leading')) {
      this.#leader = observation.server
      this.#leaderSinceUs = nowUs
    } else if (
      (type === 'termEnded' || type === 'serverEnded') &&
      observation.server === this.#leader
    )
      this.#leaderSinceUs = Infinity
  }

  get isOver(): boolean {
    return this.#longestTermUs >= expiryUsMax
  }
}
