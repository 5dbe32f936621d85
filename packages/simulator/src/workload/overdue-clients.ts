/** Finds the clients that the liveness checker is still waiting for after half of its bound, so that they can be made to send a request. */
import type { Checker } from '../checkers/checker.ts'
import { Liveness } from '../checkers/consensus/liveness.ts'
import type { Observation } from '../history/observation.ts'
import type { Scheduler } from '../scheduler.ts'

export class OverdueClients implements Checker {
  readonly name = 'overdue-clients'
  readonly reads: Checker['reads'] = ['replied', 'faultsEnded']
  readonly #scheduler: Scheduler
  readonly #liveness: Liveness

  constructor(scheduler: Scheduler, livenessBoundMs: number) {
    this.#scheduler = scheduler
    this.#liveness = new Liveness(livenessBoundMs / 2)
  }

  observe(observation: Observation, atUs: number): undefined {
    this.#liveness.observe(observation, atUs)
  }

  /** Whether every client has had a reply to a request that needs a quorum since the last fault. */
  get areAllServed(): boolean {
    return this.#liveness.isSatisfied
  }

  isWaiting(client: string): boolean {
    return this.#liveness.isOverdue(client, Infinity)
  }

  has(client: string): boolean {
    return this.#liveness.isOverdue(client, this.#scheduler.nowUs)
  }
}
