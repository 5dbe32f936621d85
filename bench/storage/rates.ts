/** The parts that measure the request rate of a standalone server. */
import { unmixedLoads } from '../load/standard-loads.ts'
import { cpuUsPerOperation, rateOf, timedStart, zkbench } from '../load/zkbench.ts'
import { withCluster } from '../servers/cluster.ts'
import { etcd, quorate } from '../servers/systems.ts'
import { inMemory, onRocksDb, type Part } from './plan.ts'
import { type WriteLoad, withValkey } from './valkey.ts'

/** Reads and writes of a working set that fits the cache, for both storage modes and etcd. */
export const cached: Part = async (plan, reporter) => {
  const common = { keys: plan.keys, size: 100, serializable: 1, secs: plan.seconds }
  for (const system of [inMemory, onRocksDb(plan.cacheMb), etcd(plan.etcd)])
    await withCluster(plan, system, 1, async (cluster) => {
      await timedStart(cluster)
      reporter(system.name)('version', { version: await cluster.version(), keyCount: plan.keys })
      // Creates the keys and warms up the server.
      await zkbench(cluster, 'load', { ...common, conns: 20, pipeline: 16, reads: 50 })
      for (let repetition = 1; repetition <= plan.repetitions; repetition++)
        for (const { name, ...load } of unmixedLoads) {
          const options = { ...common, ...load, nosetup: 1, warm: 0.5 }
          reporter(system.name, repetition)(name, rateOf(await zkbench(cluster, 'load', options)))
        }
    })
}

const writeLoads: readonly WriteLoad[] = [100, 1_024].flatMap((size) => [
  { conns: 50, pipeline: 1, size, keys: 1_000 },
  { conns: 20, pipeline: 64, size, keys: 1_000 },
])

/** The durable write rate of the in-memory mode and of Valkey. The two take turns, so that changes in the disk's speed affect both. */
export const durable: Part = (plan, reporter) =>
  withValkey(plan, (valkey) =>
    withCluster(plan, quorate('Quorate'), 1, async (cluster) => {
      await timedStart(cluster)
      reporter('Quorate')('version', { version: await cluster.version() })
      reporter('Valkey')('version', { version: valkey.version })
      const write = (load: WriteLoad) =>
        zkbench(cluster, 'load', { ...load, reads: 0, secs: plan.seconds, warm: 0.5 })
      await write(writeLoads[1]!)
      await valkey.write(writeLoads[1]!, 100_000)
      for (let repetition = 1; repetition <= plan.repetitions; repetition++)
        for (const load of writeLoads) {
          const name = `${load.size.toLocaleString('en')} bytes, ${load.conns} × ${load.pipeline}`
          const figures = await write(load)
          const cpu = { cpuUsPerOperation: cpuUsPerOperation(figures) }
          reporter('Quorate', repetition)(name, { ...rateOf(figures), ...cpu })
          const perSecond = await valkey.write(load, figures['ops']!)
          reporter('Valkey', repetition)(name, { perSecond })
        }
    }),
  )
