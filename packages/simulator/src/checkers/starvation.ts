import type { Observation } from '../history/observation.ts'
import { usPerMs } from '../world.ts'
import type { Checker } from './checker.ts'

/** The time after the last fault in which servers elect a leader and clients reconnect. */
const recoveryMs = 5_000
/** The slowest limit of the workload admits two requests a second. */
const boundMs = 1_500

interface Waiting {
  count: number
  /** When the oldest unanswered request became the next to be answered. */
  sinceUs: number
}

/** Once the faults are over, every connection with unanswered requests keeps getting replies, whatever the others send. */
export class Starvation implements Checker {
  readonly name = 'starvation'
  readonly reads: Checker['reads'] = [
    'invoked',
    'replied',
    'disconnected',
    'faultsEnded',
    'serverEnded',
  ]
  readonly #waitingByConnection = new Map<number, Waiting>()
  #calmAtUs = Infinity

  observe(observation: Observation, atUs: number): string | undefined {
    // A run ends with a power failure of all servers.
    const isRestart = observation.type === 'serverEnded' && this.#calmAtUs < Infinity
    if (observation.type === 'faultsEnded' || isRestart)
      this.#calmAtUs = atUs + recoveryMs * usPerMs
    if (!('connection' in observation && 'client' in observation)) return undefined
    const { type, connection, client } = observation
    const waiting = this.#waitingByConnection.get(connection) ?? { count: 0, sinceUs: atUs }
    const waitedMs = (atUs - Math.max(waiting.sinceUs, this.#calmAtUs)) / usPerMs
    if (type === 'invoked') waiting.count++
    else {
      waiting.count = type === 'replied' ? waiting.count - 1 : 0
      waiting.sinceUs = atUs
    }
    if (waiting.count > 0) this.#waitingByConnection.set(connection, waiting)
    else this.#waitingByConnection.delete(connection)
    if (waitedMs <= boundMs) return undefined
    return `${client} got no reply on n${connection} for ${Math.round(waitedMs)} ms without any fault`
  }
}
