/** What retaining changes costs while no stream is open: write throughput, memory and disk. */
import { timedStart, workloadOf } from '../load/zkbench.ts'
import type { Reporter } from '../runner/record.ts'
import { compareWarm } from '../runner/warm-comparison.ts'
import { withClusters } from '../servers/cluster.ts'
import { clusterSizes, footprintCase, valueSizes, writeCase } from './changes-report.ts'
import { footprintOf, historyOff, historyOn, type Plan } from './plan.ts'

const writes = { conns: 20, pipeline: 64, reads: 0 }

export async function overhead(plan: Plan, reporter: Reporter): Promise<void> {
  for (const serverCount of clusterSizes)
    await withClusters(plan, [historyOn, historyOff], serverCount, async (clusters) => {
      for (const cluster of clusters) await timedStart(cluster)
      const loads = valueSizes.map((size) => ({
        ...writes,
        size,
        name: writeCase(serverCount, size),
      }))
      const contenders = clusters.map((cluster) =>
        cluster.contender(loads.map((load) => workloadOf(cluster, load))),
      )
      await compareWarm(plan, contenders, reporter)
      for (const cluster of clusters)
        reporter(cluster.system.name)(footprintCase(serverCount), await footprintOf(cluster))
    })
}
