/** Compares Quorate with Apache ZooKeeper and etcd. bench/README.md describes the method. */
import { setTimeout as elapsed } from 'node:timers/promises'
import { loads, measureLoads } from '../load/standard-loads.ts'
import { leafPath, timedStart, zkbench } from '../load/zkbench.ts'
import { count, parseOptions, positive, zeroOrMore } from '../runner/options.ts'
import { record } from '../runner/record.ts'
import { compare, type Measure } from '../servers/cluster.ts'
import { etcd, javaOptions, quorate, zooKeeper } from '../servers/systems.ts'
import { renderPeerTables } from './peer-report.ts'

const options = parseOptions({
  repetitions: count(3),
  seconds: positive(3),
  warmUp: zeroOrMore(15),
  nodes: count(1_000_000),
  ...javaOptions,
  etcd: 'etcd',
})

const throughput: Measure = {
  clusterSize: 3,
  async run(cluster, report) {
    await measureLoads(cluster, loads, options, report)
    if (cluster.system.name === 'etcd') return
    const sessions = await zkbench(cluster, 'connect', { conns: 32, secs: options.seconds })
    report('sessions', { perSecond: sessions['sessions_s']! })
  },
}

const failover: Measure = {
  clusterSize: 3,
  async run(cluster, report) {
    await timedStart(cluster)
    await zkbench(cluster, 'load', { conns: 20, pipeline: 4, reads: 0, secs: 2 })
    const { pid } = await cluster.awaitLeader()
    const figures = await zkbench(cluster, 'failover', { 'kill-pid': pid, 'kill-after': 2 })
    report('failover', { outageMs: figures['first_write_ms']! })
  },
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

const systems = [quorate('Quorate'), zooKeeper(options), etcd(options.etcd)]
await record(options, { folder: 'peers', render: renderPeerTables }, (reporter) =>
  compare(options, systems, [throughput, failover, startUp, largeTree], reporter),
)
