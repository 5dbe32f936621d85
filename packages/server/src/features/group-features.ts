/** The parts of the features that run beside each replica of a data group, on its thread. */
import { isMainThread } from 'node:worker_threads'
import type { GroupFeatures, GroupParts } from '../partitions/group-server.ts'
import { MemoryMonitor } from './memory/memory-monitor.ts'
import { groupTracer } from './tracing/feature.ts'

export async function openGroupFeatures(group: GroupParts): Promise<GroupFeatures> {
  const { setup, log, pressure } = group
  const memory = new MemoryMonitor({ config: setup.config, log, pressure, isGroup: true })
  return {
    tracer: await groupTracer(group),
    opening() {
      // The server's own monitor watches the main thread's heap.
      if (!isMainThread) memory.start()
    },
    ticked: () => memory.updateBudget(),
    stop: () => memory.stop(),
  }
}
