/** The parts that measure request rates. */
import { unmixedLoads } from '../load/standard-loads.ts'
import { startAll, workloadOf } from '../load/zkbench.ts'
import { compareWarm, type Workload } from '../runner/warm-comparison.ts'
import { withClusters } from '../servers/cluster.ts'
import { etcd, quorate, zooKeeper } from '../servers/systems.ts'
import { inMemory, onRocksDb, type Part } from './plan.ts'
import { type Valkey, type WriteLoad, withValkey } from './valkey.ts'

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

const writeLoads: readonly WriteLoad[] = [100, 1_024].flatMap((size) => [
  { conns: 50, pipeline: 1, size, keys: 1_000 },
  { conns: 20, pipeline: 64, size, keys: 1_000 },
])

function nameOf({ size, conns, pipeline }: WriteLoad): string {
  return `${size.toLocaleString('en')} bytes, ${conns} × ${pipeline}`
}

/** Valkey's load generator takes a number of writes, which is estimated from the previous run. */
function valkeyWorkload(valkey: Valkey, load: WriteLoad): Workload {
  let rate = 10_000
  return {
    name: nameOf(load),
    async run(seconds) {
      rate = await valkey.write(load, Math.ceil(rate * seconds))
      return { rate, figures: { perSecond: rate } }
    },
  }
}

/** The durable write rate of the in-memory mode, ZooKeeper and Valkey. */
export const durable: Part = (plan, reporter) =>
  withValkey(plan, (valkey) =>
    withClusters(plan, [quorate('Quorate'), zooKeeper(plan)], 1, async (clusters) => {
      await startAll(clusters, reporter)
      reporter('Valkey')('version', { version: valkey.version })
      const contenders = clusters.map((cluster) =>
        cluster.contender(
          writeLoads.map((load) => workloadOf(cluster, { ...load, name: nameOf(load), reads: 0 })),
        ),
      )
      const workloads = writeLoads.map((load) => valkeyWorkload(valkey, load))
      await compareWarm(plan, [...contenders, { name: 'Valkey', workloads }], reporter)
    }),
  )
