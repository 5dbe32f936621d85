/** The options and systems that the parts of the `changes` benchmark share. */
import { serverMetrics } from '../../harness/four-letter-words.ts'
import { zkbench } from '../load/zkbench.ts'
import { sum } from '../runner/medians.ts'
import type { Figures } from '../runner/results.ts'
import type { WarmPlan } from '../runner/warm-comparison.ts'
import type { Cluster } from '../servers/cluster.ts'
import { quorate, type System } from '../servers/systems.ts'

export interface Plan extends WarmPlan {
  readonly scratch: string
  readonly size: number
  readonly rate: number
  readonly nodes: number
  readonly etcd: string
}

export const historyOn: System = quorate('History on')
export const historyOff: System = quorate('History off', {
  settings: ['quorate.history.maxSizeMb=0'],
})

/** What the average server holds, in MiB. */
export async function footprintOf(cluster: Cluster): Promise<Figures> {
  const { members } = cluster
  const metrics = await Promise.all(members.map(({ port }) => serverMetrics(port)))
  const averageMb = (name: string): number =>
    cluster.system === historyOff
      ? 0
      : sum(metrics.map((each) => Number(each.get(name)))) / members.length / 2 ** 20
  return {
    residentMb: (await zkbench(cluster, 'probe'))['rss_kb']! / members.length / 1_024,
    historyMemoryMb: averageMb('quorate_history_memory_bytes'),
    historyDiskMb: averageMb('quorate_history_disk_bytes'),
  }
}
