/** The parts that measure request rates. */
import { unmixedLoads } from '../load/standard-loads.ts'
import {
  cpuUsPerOperation,
  rateOf,
  timedStart,
  zkbench,
  type ZkbenchFigures,
} from '../load/zkbench.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { etcd, quorate, zooKeeper } from '../servers/systems.ts'
import { inMemory, onRocksDb, type Part, type Plan } from './plan.ts'
import { type WriteLoad, withValkey } from './valkey.ts'

/** Reads and writes of a working set that fits the cache, on three servers. Both storage modes and etcd take turns. */
export const cached: Part = (plan, reporter) =>
  withCluster(plan, inMemory, 3, (memory) =>
    withCluster(plan, onRocksDb(plan.cacheMb), 3, (stored) =>
      withCluster(plan, etcd(plan.etcd), 3, async (other) => {
        const clusters = [memory, stored, other]
        const common = { keys: plan.keys, size: 100, serializable: 1, secs: plan.seconds }
        for (const cluster of clusters) {
          await timedStart(cluster)
          const version = await cluster.version()
          reporter(cluster.system.name)('version', { version, keyCount: plan.keys })
          // Creates the keys and warms up the servers.
          const secs = 4 * plan.seconds
          await zkbench(cluster, 'load', { ...common, conns: 20, pipeline: 16, reads: 50, secs })
        }
        for (let repetition = 1; repetition <= plan.repetitions; repetition++)
          for (const { name, ...load } of unmixedLoads)
            for (const cluster of clusters) {
              const options = { ...common, ...load, nosetup: 1, warm: 0.5 }
              const figures = await zkbench(cluster, 'load', options)
              reporter(cluster.system.name, repetition)(name, rateOf(figures))
            }
      }),
    ),
  )

const writeLoads: readonly WriteLoad[] = [100, 1_024].flatMap((size) => [
  { conns: 50, pipeline: 1, size, keys: 1_000 },
  { conns: 20, pipeline: 64, size, keys: 1_000 },
])

function write(plan: Plan, cluster: Cluster, load: WriteLoad): Promise<ZkbenchFigures> {
  return zkbench(cluster, 'load', { ...load, reads: 0, secs: plan.seconds, warm: 0.5 })
}

/**
 * The durable write rate of the in-memory mode, ZooKeeper and Valkey. They take turns, so that changes in the disk's speed affect all of
 * them.
 */
export const durable: Part = (plan, reporter) =>
  withValkey(plan, (valkey) =>
    withCluster(plan, quorate('Quorate'), 1, (ours) =>
      withCluster(plan, zooKeeper(plan), 1, async (apache) => {
        for (const cluster of [ours, apache]) {
          await timedStart(cluster)
          reporter(cluster.system.name)('version', { version: await cluster.version() })
          // The JVM needs this long to compile its code.
          for (const load of writeLoads) await write(plan, cluster, load)
        }
        reporter('Valkey')('version', { version: valkey.version })
        await valkey.write(writeLoads[1]!, 100_000)
        for (let repetition = 1; repetition <= plan.repetitions; repetition++)
          for (const load of writeLoads) {
            const name = `${load.size.toLocaleString('en')} bytes, ${load.conns} × ${load.pipeline}`
            const measure = async (cluster: Cluster): Promise<number> => {
              const figures = await write(plan, cluster, load)
              const cpu = { cpuUsPerOperation: cpuUsPerOperation(figures) }
              reporter(cluster.system.name, repetition)(name, { ...rateOf(figures), ...cpu })
              return figures['ops']!
            }
            await measure(apache)
            const perSecond = await valkey.write(load, await measure(ours))
            reporter('Valkey', repetition)(name, { perSecond })
          }
      }),
    ),
  )
