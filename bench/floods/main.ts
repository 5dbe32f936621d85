/** Measures a quiet client beside each kind of flood. bench/README.md describes the method. */
import { startAll, timedStart, zkbench } from '../load/zkbench.ts'
import { parseOptions, positive, someOf } from '../runner/options.ts'
import { record, type Reporter } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { compareWarm, warmOptions, type Workload } from '../runner/warm-comparison.ts'
import { type Cluster, withClusters } from '../servers/cluster.ts'
import { etcd, javaOptions, quorate, zooKeeper } from '../servers/systems.ts'
import { type FloodKind, floodKinds, floods } from './flood-kinds.ts'
import { renderFairness } from './flood-report.ts'

const options = parseOptions({
  systems: someOf(['Quorate', 'ZooKeeper', 'etcd']),
  kinds: someOf(floodKinds),
  follower: false,
  seconds: positive(4),
  ...warmOptions,
  ...javaOptions,
  etcd: 'etcd',
})

/** As many as `zkbench flood` uses. */
const keyCount = 16
const childCount = 10_000
/** The time that zkbench has to connect before the flood starts. */
const setUpMs = 300

/** In the unmeasured first seconds, the flood fills the queues. */
function schedule(secs: number): Figures {
  return { since: Date.now() + setUpMs, warm: secs / 2, secs }
}

/** The address of the quiet client's server, and that of a follower other than it. */
async function addresses(cluster: Cluster): Promise<{ own: string; other: string }> {
  const leader = await cluster.awaitLeader()
  const [first, second] = cluster.members.filter((server) => server !== leader)
  return { own: (options.follower ? second! : leader).address, other: first!.address }
}

async function besideFlood(cluster: Cluster, kind: FloodKind, seconds: number): Promise<Figures> {
  // Another flood may have left larger values.
  if (kind === 'reads')
    await zkbench(cluster, 'load', { keys: keyCount, size: 100, reads: 0, warm: 0, secs: 0.3 })
  const { own, other } = await addresses(cluster)
  const times = schedule(seconds)
  const hosts = kind === 'remote-writes' ? other : own
  const [flood, quiet] = await Promise.all([
    zkbench(cluster, 'flood', { ...times, ...floods[kind], hosts }),
    zkbench(cluster, 'quiet', { ...times, hosts: own }),
  ])
  return {
    alonePerSecond: flood['alone_s']!,
    sharedPerSecond: flood['shared_s']!,
    writeMedianMs: quiet['w_p50']! / 1_000,
    writeP99Ms: quiet['w_p99']! / 1_000,
    readMedianMs: quiet['r_p50']! / 1_000,
    readP99Ms: quiet['r_p99']! / 1_000,
    floodFailures: flood['failed']!,
    floodDisconnects: flood['disconnects']!,
    quietFailures: quiet['failed']!,
    quietDisconnects: quiet['disconnects']!,
  }
}

function floodWorkload(cluster: Cluster, kind: FloodKind): Workload {
  return {
    name: kind,
    async run(seconds) {
      const figures = await besideFlood(cluster, kind, seconds).catch((error: unknown): Figures => {
        console.error(error)
        return { abortedRuns: 1 }
      })
      const exited = cluster.members.filter(({ isRunning }) => !isRunning)
      for (const server of exited) console.error(`${server.name} has exited:\n${server.logTail()}`)
      if (exited.length > 0) await timedStart(cluster, exited)
      const rate = Number(figures['sharedPerSecond'] ?? 0)
      return { rate, figures: { ...figures, exitedServers: exited.length } }
    },
  }
}

async function fairness(clusters: readonly Cluster[], reporter: Reporter): Promise<void> {
  await startAll(clusters, reporter)
  if (options.kinds.includes('listings'))
    for (const cluster of clusters)
      await zkbench(cluster, 'fill', { count: childCount, fanout: childCount, size: 0 })
  const contenders = clusters.map((cluster) =>
    cluster.contender(options.kinds.map((kind) => floodWorkload(cluster, kind))),
  )
  await compareWarm(options, contenders, reporter)
}

const systems = {
  Quorate: quorate('Quorate'),
  ZooKeeper: zooKeeper(options),
  // By default, etcd keeps 100,000 log entries in memory, however large their values are.
  etcd: etcd(options.etcd, { settings: ['--snapshot-count=10000'] }),
}
const chosen = options.systems.map((name) => systems[name])
await record(options, { folder: 'floods-fairness', render: renderFairness }, (reporter) =>
  withClusters(options, chosen, 3, (clusters) => fairness(clusters, reporter)),
)
