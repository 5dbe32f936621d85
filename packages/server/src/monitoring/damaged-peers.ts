/**
 * Asks absent members for the state of their data. A member without a leader finds the voters that cannot vote because they are damaged,
 * so that any server can say why it waits. A leader finds the members that stay out because they have another history.
 */
import type { EngineStatus } from '@quorate/consensus/engine/engine'
import type { Ensemble } from '../ensemble/ensemble.ts'
import { type DataProblem, parseDataLines } from './data-problems.ts'

/** An election normally ends well before the first question. */
const intervalMs = 3_000

/** A period without a leader, or in which this server leads. */
interface Period {
  readonly isLeader: boolean
  dueAtMs: number
  readonly problemById: Map<number, DataProblem>
  /** Apache ZooKeeper logs an error for each question. */
  readonly unsupportedIds: Set<number>
}

export class DamagedPeers {
  readonly #ensemble: Pick<Ensemble, 'memberships' | 'config' | 'questions'>
  #period: Period | undefined

  constructor(ensemble: Pick<Ensemble, 'memberships' | 'config' | 'questions'>) {
    this.#ensemble = ensemble
  }

  get problems(): DataProblem[] {
    return [...(this.#period?.problemById.values() ?? [])]
  }

  /** @param learners is called only while this server leads */
  ticked(
    nowMs: number,
    role: 'leader' | 'learner' | 'none',
    learners: () => EngineStatus['learners'],
  ): void {
    if (role === 'learner') return void (this.#period = undefined)
    const isLeader = role === 'leader'
    const dueAtMs = nowMs + intervalMs
    if (this.#period?.isLeader !== isLeader)
      this.#period = { isLeader, dueAtMs, problemById: new Map(), unsupportedIds: new Set() }
    const period = this.#period
    if (nowMs < period.dueAtMs && period.problemById.size === 0) return
    const absentIds = this.#absentIds(isLeader ? learners() : undefined)
    for (const id of period.problemById.keys())
      if (!absentIds.includes(id)) period.problemById.delete(id)
    if (nowMs < period.dueAtMs) return
    period.dueAtMs = dueAtMs
    for (const id of absentIds) if (!period.unsupportedIds.has(id)) void this.#ask(id, period)
  }

  /** A member that refuses its leader connects for a moment, but never catches up. */
  #absentIds(learners: EngineStatus['learners'] | undefined): readonly number[] {
    const { memberships, config } = this.#ensemble
    const { quorums, memberById } = memberships.committed
    const isPresent = (id: number): boolean =>
      id === config.serverId || learners?.some((it) => it.serverId === id && it.isCaughtUp) === true
    return [...(learners ? memberById.keys() : quorums.voterIds)].filter((id) => !isPresent(id))
  }

  async #ask(id: number, { isLeader, problemById, unsupportedIds }: Period): Promise<void> {
    const answer = await this.#ensemble.questions.ask(id, { type: 'srvr' }, intervalMs)
    if (answer === 'unsupported') unsupportedIds.add(id)
    const text = typeof answer === 'object' && 'text' in answer ? answer.text : undefined
    // A member keeps its history while it is stopped.
    if (isLeader && typeof text !== 'string') return
    const state = isLeader ? 'diverged' : 'damaged'
    const problem = parseDataLines(typeof text === 'string' ? text : '').find(
      (it) => it.serverId === id && it.group === 0 && it.state === state,
    )
    if (problem === undefined) problemById.delete(id)
    else problemById.set(id, problem)
  }
}
