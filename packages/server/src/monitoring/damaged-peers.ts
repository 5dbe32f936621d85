/** While a member has no leader, finds the voters that cannot vote because they are damaged. Any server can then say why it waits. */
import type { Ensemble } from '../ensemble/ensemble.ts'
import { type DataProblem, parseDataLines } from './data-problems.ts'

/** An election normally ends well before the first question. */
const intervalMs = 3_000

interface Outage {
  dueAtMs: number
  readonly damagedIds: Set<number>
  /** Apache ZooKeeper logs an error for each question. */
  readonly unsupportedIds: Set<number>
}

export class DamagedPeers {
  readonly #ensemble: Ensemble
  #outage: Outage | undefined

  constructor(ensemble: Ensemble) {
    this.#ensemble = ensemble
  }

  get problems(): DataProblem[] {
    const ids = this.#outage?.damagedIds ?? []
    return Array.from(ids, (serverId) => ({ state: 'damaged', serverId, group: 0 }))
  }

  ticked(nowMs: number, hasLeader: boolean): void {
    if (hasLeader) return void (this.#outage = undefined)
    const dueAtMs = nowMs + intervalMs
    const outage = (this.#outage ??= { dueAtMs, damagedIds: new Set(), unsupportedIds: new Set() })
    if (nowMs < outage.dueAtMs) return
    outage.dueAtMs = dueAtMs
    const { memberships, config } = this.#ensemble
    for (const id of memberships.committed.quorums.voterIds)
      if (id !== config.serverId && !outage.unsupportedIds.has(id)) void this.#ask(id, outage)
  }

  async #ask(id: number, { damagedIds, unsupportedIds }: Outage): Promise<void> {
    const answer = await this.#ensemble.questions.ask(id, { type: 'srvr' }, intervalMs)
    if (answer === 'unsupported') unsupportedIds.add(id)
    const text = typeof answer === 'object' && 'text' in answer ? answer.text : undefined
    const problems = typeof text === 'string' ? parseDataLines(text) : []
    if (problems.some((it) => it.serverId === id && it.group === 0 && it.state === 'damaged'))
      damagedIds.add(id)
    else damagedIds.delete(id)
  }
}
