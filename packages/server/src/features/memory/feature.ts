/** Memory: compares the process's memory with the budget, and sets the pressure by which the core refuses new load. */
import type { FeatureWith } from '../../core/feature.ts'
import type { ServerCore } from '../../core/server-core.ts'
import { MemoryMonitor } from './memory-monitor.ts'

export type MemoryView = Readonly<
  Pick<MemoryMonitor, 'budgetBytes' | 'usedBytes' | 'structureBytes' | 'pressure'>
>

export function memoryFeature(core: ServerCore): FeatureWith<MemoryView> {
  const { config, log, pressure, machine } = core
  const monitor = new MemoryMonitor({ config, log, pressure, gauge: machine.memory })
  return {
    view: monitor,
    // The monitor also frees the garbage of the load.
    opening: () => monitor.start(),
    stop: () => monitor.stop(),
    close: () => monitor.limitRead,
  }
}
