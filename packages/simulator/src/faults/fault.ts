/** The interface of an injectable fault. */
import type { ClientProcess } from '../client/client-process.ts'
import type { Network } from '../network/network.ts'
import type { Prng } from '../prng.ts'
import type { Ensemble } from '../server/ensemble.ts'
import type { Fleet } from '../server/fleet.ts'
import type { Machine } from '../server/machine.ts'
import type { Reconfigurations } from '../workload/reconfigurations.ts'
import type { World } from '../world.ts'

/** What faults act on. */
export interface FaultTargets {
  readonly world: World
  readonly network: Network
  readonly servers: readonly Machine[]
  /** Undefined for a standalone server. */
  readonly ensemble: Ensemble | undefined
  readonly clients: readonly ClientProcess[]
  /** Adds requests during a period that starts in `inMs`. Undefined if the load is steady. */
  readonly load?: { burst(inMs: number, forMs: number): void } | undefined
  /** The servers that lead a group of a partitioned ensemble, once for each group. */
  readonly groupLeaders?: Fleet['groupLeaders'] | undefined
  /** Given if a fault may ask clients to change the membership. */
  readonly reconfigurations?: Reconfigurations | undefined
}

/** The servers are looked up for each fault, because machines may come and go. */
export function faultTargets(
  fleet: Fleet,
  others: Pick<FaultTargets, 'world' | 'network' | 'clients' | 'load' | 'reconfigurations'>,
): FaultTargets {
  return {
    ...others,
    ensemble: fleet.ensemble,
    groupLeaders: fleet.groupLeaders,
    get servers() {
      return fleet.machines
    },
  }
}

export interface Fault {
  /** The fault's name in the trace. */
  readonly name: string
  /** The fault's frequency relative to the others. */
  readonly weight: number
  /** The minimum duration in virtual ms, for a fault that needs time to take effect. By default there is no minimum. */
  readonly durationLeastMs?: number
  /** The maximum duration in virtual ms, or 0 for an instantaneous fault. */
  readonly durationMostMs: number
  /** Whether the fault takes out servers or the leader. Such a fault usually waits until the ensemble serves again after the last one. */
  readonly isHarsh?: boolean
  /** Whether the fault sets up a multi-step scenario that most other faults would disrupt. Usually no other fault starts during it. */
  readonly isDelicate?: boolean
  /**
   * Starts the fault. The code that sees it take effect counts it in `world.faults`; starting it does not count as a hit.
   * @returns a function that ends the fault, or undefined if there is nothing to end
   */
  begin(targets: FaultTargets, random: Prng): (() => void) | undefined
  /** Whether to start this fault in place of the one that is due, because it needs a rare state. No other fault starts during it. */
  preempts?(targets: FaultTargets, random: Prng): boolean
  /** A mild form of the fault that matters only together with others. It is called whenever a fault of any kind is due. */
  accompany?(targets: FaultTargets, random: Prng): void
}
