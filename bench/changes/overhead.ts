/** What retaining changes costs while no stream is open: write throughput, memory and disk. */
import { cpuUsPerOperation, rateOf, timedStart, zkbench } from '../load/zkbench.ts'
import { type Reporter, rounds } from '../runner/record.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { clusterSizes, footprintCase, valueSizes, writeCase } from './changes-report.ts'
import { footprintOf, historyOff, historyOn, type Plan } from './plan.ts'

const roundsPerLaunch = 2
const writes = { conns: 20, pipeline: 64, reads: 0 }

/** Each repetition launches new processes, in the other order, because two processes of one build differ by a few percent. */
export async function overhead(plan: Plan, reporter: Reporter): Promise<void> {
  for (const [size, repetition] of rounds(plan.repetitions, clusterSizes))
    await withCluster(plan, historyOn, size, (on) =>
      withCluster(plan, historyOff, size, (off) =>
        measure(plan, repetition % 2 === 1 ? [on, off] : [off, on], (server) =>
          reporter(server, repetition),
        ),
      ),
    )
}

async function measure(plan: Plan, clusters: Cluster[], reporter: Reporter): Promise<void> {
  const serverCount = clusters[0]!.members.length
  for (const cluster of clusters) {
    await timedStart(cluster)
    const secs = plan.warmUp / valueSizes.length
    for (const size of valueSizes)
      await zkbench(cluster, 'load', { ...writes, size, warm: 0, secs })
  }
  // The unmeasured start of each load lets the other servers finish their background work.
  const timing = { warm: plan.seconds / 8, secs: plan.seconds / 2 }
  for (const size of valueSizes)
    for (const [cluster] of rounds(roundsPerLaunch, clusters)) {
      const figures = await zkbench(cluster, 'load', { ...writes, ...timing, size })
      reporter(cluster.system.name)(writeCase(serverCount, size), {
        ...rateOf(figures),
        cpuUsPerWrite: cpuUsPerOperation(figures),
      })
    }
  for (const cluster of clusters)
    reporter(cluster.system.name)(footprintCase(serverCount), await footprintOf(cluster))
}
