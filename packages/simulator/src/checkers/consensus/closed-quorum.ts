import { electorateOf, isQuorum } from '../../history/electorate.ts'
import type { Observation } from '../../history/observation.ts'
import { usPerMs } from '../../world.ts'
import type { Checker } from '../checker.ts'

/** Time for the end of a connection to reach the leader, and for the end of the leader's term to reach its learners. */
const noticeMs = 150

/**
 * A process that exits closes its connections, so its peers need no timeout to notice. As soon as the remaining voters are not a quorum:
 *
 * 1. No server leads.
 * 2. No server opens a read-write session.
 *
 * This holds only in runs whose links work whenever a process exits, and whose servers do not pause.
 */
export class ClosedQuorum implements Checker {
  readonly name = 'closed-quorum'
  readonly reads: Checker['reads'] = [
    'membershipChanged',
    'serverEnded',
    'loaded',
    'termStarted',
    'termEnded',
    'ticked',
    'connected',
  ]
  readonly #exited = new Set<string>()
  readonly #leaders = new Set<string>()
  #membership = ''
  #lostAtUs = Infinity

  observe(observation: Observation, atUs: number): string | undefined {
    if (!('server' in observation)) return undefined
    const { type, server } = observation
    if (type === 'termStarted' && observation.role === 'leading') this.#leaders.add(server)
    const lostMs = Math.floor((atUs - this.#lostAtUs) / usPerMs)
    if (lostMs > noticeMs) {
      const when = `${lostMs} ms after the exit of ${[...this.#exited].join(', ')} left no quorum`
      if (this.#leaders.has(server)) return `${server} still leads ${when}`
      if (type === 'connected' && observation.isReadOnly !== true)
        return `${server} opens a read-write session ${when}`
    }
    if (type === 'membershipChanged') this.#membership = observation.text
    if (type === 'termEnded' || type === 'serverEnded') this.#leaders.delete(server)
    if (type === 'serverEnded' && !observation.losesPower) this.#exited.add(server)
    else if (type !== 'loaded' || !this.#exited.delete(server)) return undefined
    const hasQuorum = isQuorum(electorateOf(this.#membership), (name) => !this.#exited.has(name))
    this.#lostAtUs = hasQuorum ? Infinity : Math.min(this.#lostAtUs, atUs)
    return undefined
  }
}
