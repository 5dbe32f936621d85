import type { Observation } from '../../history/observation.ts'
import { usPerMs } from '../../world.ts'
import type { Checker } from '../checker.ts'

/** An hour, less the drift of a clock. */
const choiceLastsMs = 0.99 * 3_600_000

/**
 * `quorate.leaderZone` neither flaps nor overrules an administrator. The bounds allow for clocks that drift.
 *
 * 1. A simulated leader hands over only after 2 ticks of its term, and each further attempt of one process with one successor waits at
 *    least three times as long.
 * 2. A leader that an administrator has chosen does not hand over for an hour of that term.
 */
export class LeaderMoves implements Checker {
  readonly name = 'leader-moves'
  readonly reads: Checker['reads'] = ['termStarted', 'serverEnded', 'leaderChosen', 'leaderMoved']
  readonly #startedUsByServer = new Map<string, number>()
  readonly #chosenUsByServer = new Map<string, number>()
  readonly #successorsByServer = new Map<string, readonly number[]>()

  observe(it: Observation, atUs: number): string | undefined {
    if (it.type === 'termStarted') {
      this.#startedUsByServer.set(it.server, atUs)
      this.#chosenUsByServer.delete(it.server)
    }
    if (it.type === 'serverEnded') this.#successorsByServer.delete(it.server)
    if (it.type === 'leaderChosen') this.#chosenUsByServer.set(it.server, atUs)
    if (it.type !== 'leaderMoved') return undefined
    const keptMs = (atUs - (this.#chosenUsByServer.get(it.server) ?? -Infinity)) / usPerMs
    if (keptMs < choiceLastsMs)
      return `${it.server} hands over ${keptMs} ms after an administrator chose it`
    const earlier = this.#successorsByServer.get(it.server) ?? []
    this.#successorsByServer.set(it.server, [...earlier, it.to])
    const ledMs = (atUs - this.#startedUsByServer.get(it.server)!) / usPerMs
    const dueMs = 1.8 * it.tickTimeMs * 3 ** earlier.filter((id) => id === it.to).length
    return ledMs < dueMs ? `${it.server} hands over after ${ledMs} of ${dueMs} ms` : undefined
  }
}
