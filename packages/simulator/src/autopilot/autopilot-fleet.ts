/** The servers of a run with autopilot. They are settled only when the ensemble has reached its target. */
import { serverIdMax } from '@quorate/cluster/registry/id-allocation'
import { EnsembleFleet } from '../server/fleet.ts'
import type { Machine } from '../server/machine.ts'
import type { World } from '../world.ts'
import type { AutopilotEnsemble } from './autopilot-ensemble.ts'
import { Churn } from './churn.ts'

export class AutopilotFleet extends EnsembleFleet {
  readonly endsLoadEarly = true
  readonly #ensemble: AutopilotEnsemble
  readonly #churn: Churn

  constructor(world: World, ensemble: AutopilotEnsemble) {
    super(ensemble)
    this.#ensemble = ensemble
    this.#churn = new Churn(world, ensemble)
    this.#churn.start()
  }

  /** Faults skip the machines that are switched off. */
  override get machines(): readonly Machine[] {
    const { running, machines } = this.#ensemble
    return running.length > 0 ? running : machines
  }

  faultsEnded(): void {
    // A shortage of IDs is a fault too: the sessions of clients keep the IDs of removed servers occupied.
    this.#ensemble.idMax = serverIdMax
    this.#churn.stop()
    this.#ensemble.foreign?.stop()
  }

  override isSettled(): boolean {
    return super.isSettled() && this.#ensemble.isAtTarget
  }

  unmetTarget(): string | undefined {
    return this.#ensemble.unmetTarget()
  }
}
