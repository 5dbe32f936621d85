/** Compares three Quorate servers with three Apache ZooKeeper servers in detail, all on one machine. */
import { setTimeout as elapsed } from 'node:timers/promises'
import { probe, quorateBench } from '../load/quorate-bench.ts'
import { parseOptions, someOf } from '../runner/options.ts'
import type { Report } from '../runner/record.ts'
import type { Workload } from '../runner/warm-comparison.ts'
import type { Cluster, Measure } from '../servers/cluster.ts'
import { renderEnsembles } from './apache-report.ts'
import {
  compareWithApache,
  comparisonOptions,
  largeValueBytes,
  lastPath,
  loads,
  reportLoadedMemory,
  sessionWorkload,
  timedWorkload,
} from './comparison.ts'

const options = parseOptions({
  ...comparisonOptions,
  parts: someOf(['loads', 'kill', 'freeze', 'join']),
})
const { seconds, keys } = options
const joinTimeoutSeconds = 300

async function start({ members }: Cluster): Promise<void> {
  for (const server of members) await server.start()
  for (const server of members) await probe(server)
}

/** Memory, loads and sessions. */
async function prepareLoads(cluster: Cluster, report: Report): Promise<readonly Workload[]> {
  await start(cluster)
  await elapsed(3_000)
  report('idle', { ...(await quorateBench(cluster, 'probe')), version: await cluster.version() })
  return [...loads.map((load) => timedWorkload(cluster, load)), sessionWorkload(cluster)]
}

/** Gives new servers some work before a fault. */
async function exercise(cluster: Cluster): Promise<void> {
  await quorateBench(cluster, 'load', { connections: 20, depth: 16, reads: 50, seconds })
}

/** The time without acknowledged writes after the leader gets the signal. */
function failover(name: string, signal: NodeJS.Signals): Measure['run'] {
  return async (cluster, report) => {
    await start(cluster)
    await exercise(cluster)
    const leader = await cluster.awaitLeader()
    const outage = quorateBench(cluster, 'outage', { connections: 12, seconds: 20 })
    await elapsed(6_000)
    leader.program.signal(signal)
    report(name, await outage)
  }
}

/** A follower with an empty disk joins an ensemble with a large tree, while clients write. */
async function measureJoin(cluster: Cluster, report: Report): Promise<void> {
  const [joining, ...others] = cluster.members
  for (const server of others) await server.start()
  await cluster.awaitLeader()
  await exercise(cluster)
  const fill = { connections: 8, depth: 128, keys, size: largeValueBytes }
  report('fill 8 × 128', await quorateBench(cluster, 'fill', fill))
  const write = (duration: number, end?: AbortSignal) =>
    quorateBench(cluster, 'load', { connections: 20, reads: 0, seconds: duration }, end)
  report('join: writes before', await write(4 * seconds))
  // The load ends with the join, because a quiet period after it would hide its cost.
  const joined = new AbortController()
  const writing = write(joinTimeoutSeconds, joined.signal)
  await elapsed(2_000)
  const startedAtMs = Date.now()
  await joining!.start()
  const probing = probe(joining!, { path: lastPath(keys), timeout: joinTimeoutSeconds })
  const [writes, servedAtMs] = await Promise.all([writing, probing.finally(() => joined.abort())])
  report('join: writes meanwhile', writes)
  report('join', { milliseconds: servedAtMs - startedAtMs })
}

const parts = {
  loads: { prepare: prepareLoads, finish: reportLoadedMemory },
  kill: { run: failover('kill -9 of the leader', 'SIGKILL') },
  freeze: { run: failover('SIGSTOP of the leader', 'SIGSTOP') },
  join: { run: measureJoin },
}
const measures = options.parts.map((name) => ({ clusterSize: 3, ...parts[name] }))
await compareWithApache(options, { folder: 'ensembles', render: renderEnsembles }, measures)
