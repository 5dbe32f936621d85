/**
 * Measures what the admin server costs: throughput while it is scraped and a console polls it, the time to the first client reply, and
 * idle memory. A standalone server is used, because its one event loop is the bottleneck.
 */
import { setTimeout as elapsed } from 'node:timers/promises'
import { freePort } from '../../harness/ports.ts'
import { timedStart, workloadOf, zkbench } from '../load/zkbench.ts'
import { count, parseOptions, positive } from '../runner/options.ts'
import { record, rounds } from '../runner/record.ts'
import {
  compareWarm,
  type Contender,
  warmOptions,
  type Workload,
} from '../runner/warm-comparison.ts'
import { type Cluster, withClusters } from '../servers/cluster.ts'
import { quorate } from '../servers/systems.ts'
import { renderAdminTable } from './admin-report.ts'
import { Poller } from './poller.ts'

type ReportValue = (cluster: Cluster, name: string, value: number, repetition?: number) => void

const options = parseOptions({ ...warmOptions, seconds: positive(2), starts: count(21) })
const loads = [
  { name: 'Reads, 20 × 64 (operations/s)', reads: 100 },
  { name: 'Writes, 20 × 64 (operations/s)', reads: 0 },
]
/** The log opens, and start-up garbage is collected, within this time. */
const settleMs = 1_500
const poller = new Poller(await freePort())
const on = quorate('on', { settings: poller.serverSettings })

async function measureStarts(clusters: readonly Cluster[], report: ReportValue): Promise<void> {
  for (const [cluster, repetition] of rounds(options.starts, clusters)) {
    report(cluster, 'Time to the first client reply (ms)', await timedStart(cluster), repetition)
    await cluster.first.kill()
  }
}

async function measureMemory(clusters: readonly Cluster[], report: ReportValue): Promise<void> {
  const measure = async (state: string): Promise<void> => {
    await elapsed(settleMs)
    for (const cluster of clusters) {
      const figures = await zkbench(cluster, 'probe')
      report(cluster, `Idle memory ${state} (MB)`, figures['rss_kb']! / 1_024)
    }
  }
  for (const cluster of clusters) await timedStart(cluster)
  await measure('before any HTTP request')
  await poller.get('/readyz')
  await poller.get('/metrics')
  await measure('after a probe and a scrape')
  await poller.pollOnce()
  await measure('after console requests')
}

function contenderOf(cluster: Cluster): Contender {
  const common = { conns: 20, pipeline: 64, size: 1_024 }
  const workloads = loads.map((load) =>
    workloadOf(cluster, { ...common, ...load }, (figures) => ({ value: figures['ops_s']! })),
  )
  return cluster.contender(cluster.system === on ? workloads.map(polled) : workloads)
}

function polled(workload: Workload): Workload {
  return { name: workload.name, run: (seconds) => poller.pollDuring(workload.run(seconds)) }
}

await record(options, { folder: 'admin', render: renderAdminTable }, (reporter) => {
  const report: ReportValue = ({ system }, name, value, repetition) =>
    reporter(system.name, repetition)(name, { value })
  return withClusters(options, [quorate('off'), on], 1, async (clusters) => {
    await measureStarts(clusters, report)
    await measureMemory(clusters, report)
    await compareWarm(options, clusters.map(contenderOf), reporter)
  })
})
