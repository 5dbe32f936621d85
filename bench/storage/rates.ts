/** The part that measures request rates. */
import { unmixedLoads } from '../load/standard-loads.ts'
import { startAll, workloadOf } from '../load/zkbench.ts'
import { compareWarm } from '../runner/warm-comparison.ts'
import { withClusters } from '../servers/cluster.ts'
import { etcd } from '../servers/systems.ts'
import { inMemory, onRocksDb, type Part } from './plan.ts'

/** Reads and writes of a working set that fits the cache, on three servers. Both storage modes and etcd take turns. */
export const cached: Part = (plan, reporter) =>
  withClusters(plan, [inMemory, onRocksDb(plan.cacheMb), etcd(plan.etcd)], 3, async (clusters) => {
    await startAll(clusters, reporter)
    reporter('RocksDB')('version', { keyCount: plan.keys })
    const common = { keys: plan.keys, size: 100, serializable: 1 }
    const contenders = clusters.map((cluster) =>
      cluster.contender(unmixedLoads.map((load) => workloadOf(cluster, { ...common, ...load }))),
    )
    await compareWarm(plan, contenders, reporter)
  })
