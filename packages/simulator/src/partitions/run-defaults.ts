/** The defaults of `quorate simulate --partitions`. */
import { allFaults } from '../faults/nemesis.ts'
import { storeFaults } from '../faults/store-faults.ts'
import type { SimulationOptions } from '../simulation.ts'
import type { StorageChoice } from '../store/storage-choice.ts'
import { groupFaults } from './group-faults.ts'

export function partitionRunDefaults(storage: StorageChoice): Partial<SimulationOptions> {
  return {
    durationMs: 3_000,
    clientCount: 7,
    loadPerSecond: 150,
    faultPauseMostMs: 1_000,
    livenessBoundMs: 30_000,
    faults: [...allFaults, ...groupFaults, ...(storage === 'memory' ? [] : storeFaults)],
  }
}
