/** Compares Quorate with Apache ZooKeeper and etcd, or with another build. bench/README.md describes the method. */
import { resolve } from 'node:path'
import { setTimeout as elapsed } from 'node:timers/promises'
import { compareLoads } from '../load/standard-loads.ts'
import { leafPath, timedStart, zkbench } from '../load/zkbench.ts'
import { count, parseOptions, positive, someOf } from '../runner/options.ts'
import { record, recordParts } from '../runner/record.ts'
import { warmOptions, type Workload } from '../runner/warm-comparison.ts'
import { type Cluster, compare, type Measure } from '../servers/cluster.ts'
import { administeredQuorate, etcd, javaOptions, quorate, zooKeeper } from '../servers/systems.ts'
import { failover, leaderChanges } from './leader-changes.ts'
import { peerLoads, peerTables, renderBuildTables } from './peer-report.ts'

const options = parseOptions({
  only: someOf(['comparison', 'leader-changes']),
  other: '',
  systems: someOf(['quorate', 'zookeeper']),
  settings: '',
  skip: '^$',
  ...warmOptions,
  seconds: positive(2),
  nodes: count(1_000_000),
  ...javaOptions,
  etcd: 'etcd',
})

/** etcd has no sessions. */
function sessionWorkloads(cluster: Cluster): readonly Workload[] {
  const run: Workload['run'] = async (secs) => {
    const rate = (await zkbench(cluster, 'connect', { conns: 32, secs, warm: secs / 3 }))[
      'sessions_s'
    ]!
    return { rate, figures: { perSecond: rate } }
  }
  return cluster.system.name === 'etcd' ? [] : [{ name: 'sessions', run }]
}

const startUp: Measure = {
  clusterSize: 1,
  run: async (cluster, report) => report('start', { milliseconds: await timedStart(cluster) }),
}

const largeTree: Measure = {
  clusterSize: 1,
  runsOnce: true,
  async run(cluster, report) {
    const nodeCount = options.nodes
    await timedStart(cluster)
    await zkbench(cluster, 'fill', { count: nodeCount, size: 100, conns: 8, pipeline: 128 })
    for (let i = 0; i < options.repetitions; i++) {
      await cluster.first.kill()
      const restartMs = await timedStart(cluster, undefined, { path: leafPath(nodeCount - 1) })
      await elapsed(1_000)
      const memoryMb = (await zkbench(cluster, 'probe'))['rss_kb']! / 1_024
      report('large tree', { nodeCount, restartMs, memoryMb })
    }
  },
}

const others = [zooKeeper(options), etcd(options.etcd)]
const recording = { folderPrefix: 'peers', tables: peerTables }
if (options.other === '')
  await recordParts(options, recording, async (part, reporter) => {
    if (part === 'leader-changes')
      return compare(options, [administeredQuorate('Quorate'), ...others], leaderChanges, reporter)
    const systems = [quorate('Quorate'), ...others]
    await compareLoads(
      options,
      { systems, loads: peerLoads, furtherWorkloads: sessionWorkloads },
      reporter,
    )
    return compare(options, systems, [failover, startUp, largeTree], reporter)
  })
else
  await record(
    { ...options, save: false },
    { folder: 'peers-builds', render: renderBuildTables },
    (reporter) => {
      const settings = options.settings.split(',')
      const systems = [
        quorate('Quorate', { settings }),
        quorate('Other build', { settings, checkout: resolve(options.other) }),
        ...(options.systems.includes('zookeeper') ? [zooKeeper(options)] : []),
      ]
      const loads = peerLoads.filter(({ name }) => !new RegExp(options.skip).test(name))
      return compareLoads(options, { systems, loads }, reporter)
    },
  )
