/** Measures a quiet client beside each kind of flood, and the accuracy of rate limits. bench/README.md describes the method. */
import { ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol'
import { formatLimits, limitsPath } from '@quorate/replica/internal'
import { startAll, timedStart, zkbench } from '../load/zkbench.ts'
import { parseOptions, positive, someOf } from '../runner/options.ts'
import { recordParts, type Reporter } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { compareWarm, warmOptions, type Workload } from '../runner/warm-comparison.ts'
import { type Cluster, compare, type Measure, withClusters } from '../servers/cluster.ts'
import { etcd, javaOptions, quorate, zooKeeper } from '../servers/systems.ts'
import { type FloodKind, floodKinds, floods, writeBytes } from './flood-kinds.ts'
import { floodTables } from './flood-report.ts'

const options = parseOptions({
  only: someOf(['fairness', 'limits']),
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
const login = 'super:bench'

/** @param warm the unmeasured seconds in which the flood fills the queues, or uses up a limit's burst */
function schedule(secs: number, warm: number = secs / 2): Figures {
  return { since: Date.now() + setUpMs, warm, secs }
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

/** @param unitsPerRequest how much of the limit one request of this flood uses */
function accuracy(
  kind: FloodKind,
  measure: 'requestsPerSecond' | 'bytesPerSecond',
  { limit, unitsPerRequest }: { readonly limit: number; readonly unitsPerRequest: number },
): Measure {
  return {
    clusterSize: 3,
    async run(cluster, report) {
      await timedStart(cluster)
      const { own } = await addresses(cluster)
      await using zk = new ZooKeeper(own)
      await zk.addAuth('digest', login)
      const text = formatLimits([
        { kind: 'path', subject: '/zkb', [measure]: limit, isReportOnly: false },
      ])
      await zk.create(limitsPath, text, { createParents: true })
      const flood = await zkbench(cluster, 'flood', {
        ...schedule(options.seconds, 5),
        ...floods[kind],
        hosts: own,
      })
      const measured = (unitsPerRequest * (flood['alone_s']! + flood['shared_s']!)) / 2
      report(measure, { limit, measured, failures: flood['failed']! + flood['disconnects']! })
    },
  }
}

/** The path, headers and stat of a write and its reply. */
const writeOverheadBytes = 124
const accuracies = [
  accuracy('reads', 'requestsPerSecond', { limit: 2_000, unitsPerRequest: 1 }),
  accuracy('writes', 'bytesPerSecond', {
    limit: 2_000_000,
    unitsPerRequest: writeBytes + writeOverheadBytes,
  }),
]

const settings = [`DigestAuthenticationProvider.superDigest=${digestId(login)}`]
const systems = {
  Quorate: quorate('Quorate', { settings }),
  ZooKeeper: zooKeeper(options),
  // By default, etcd keeps 100,000 log entries in memory, however large their values are.
  etcd: etcd(options.etcd, { settings: ['--snapshot-count=10000'] }),
}
const chosen = options.systems.map((name) => systems[name])
await recordParts(options, { folderPrefix: 'floods', tables: floodTables }, (part, reporter) =>
  part === 'fairness'
    ? withClusters(options, chosen, 3, (clusters) => fairness(clusters, reporter))
    : compare(options, [systems.Quorate], accuracies, reporter),
)
