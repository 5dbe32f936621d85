/**
 * Compares the server of this checkout with that of another built checkout. It needs two cores.
 *
 * - Both servers get the same load at the same time, each on its own core. They swap cores ten times a second, so that other activity on
 *   the machine affects both alike.
 * - Two processes of the same build differ by a few percent because of their memory layout, so there are many launches.
 * - The server that starts first is a few percent faster, so each sample is a pair of launches, one in each order.
 */
import { resolve } from 'node:path'
import { setTimeout as elapsed } from 'node:timers/promises'
import { startOtlpReceiver } from '../../harness/otlp-receiver.ts'
import { freePort } from '../../harness/ports.ts'
import { runChecked } from '../../harness/run-program.ts'
import { probe, quorateBench } from '../load/quorate-bench.ts'
import { median, sum } from '../runner/medians.ts'
import { count, parseOptions, positive, zeroOrMore } from '../runner/options.ts'
import type { Figures } from '../runner/results.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { quorate, snapshotEvery, type System } from '../servers/systems.ts'
import { Poller } from './poller.ts'

/** This build's operations per second, and its CPU time per operation, divided by those of the other build. */
type Ratios = Readonly<Record<'throughput' | 'cpu', number>>

const options = parseOptions({
  other: '',
  polled: false,
  traced: false,
  partitioned: false,
  pairs: count(16),
  seconds: positive(8),
  connections: count(20),
  depth: count(64),
  reads: zeroOrMore(0),
  size: zeroOrMore(1_024),
})
if (options.other === '') throw new Error('--other must name the directory of the other build.')

const swapIntervalMs = 100
/** The export thread loads its code during the warm-up, on the core that the compiler needs. */
const warmUpSeconds = options.traced ? 10 : 4
const poller = options.polled ? new Poller(await freePort()) : undefined
/** The load's nodes stay in the root group, so the comparison is of the gateway. */
const gateway = options.partitioned ? ['quorate.partitions=/units/*'] : []
const settings = [...snapshotEvery(1_000_000), ...gateway]
await using collector = options.traced ? await startOtlpReceiver() : undefined
const tracing = collector === undefined ? [] : [`quorate.traces.endpoint=${collector.url}`]
const thisBuild = quorate('this', {
  settings: [...settings, ...tracing, ...(poller?.serverSettings ?? [])],
})
const otherBuild = quorate('other', { settings, checkout: resolve(options.other) })

async function pin(pid: number, core: number): Promise<void> {
  try {
    await runChecked(['taskset', '-a', '-c', '-p', `${core}`, `${pid}`])
  } catch (error) {
    // A thread has just exited. If the whole server has, its load fails.
    if (!String(error).includes('No such process')) throw error
  }
}

async function swapCores(clusters: readonly Cluster[], done: AbortSignal): Promise<void> {
  for (let swaps = 0; !done.aborted; swaps++) {
    await Promise.all(clusters.map(({ first }, i) => pin(first.pid, (swaps + i) % 2)))
    await elapsed(swapIntervalMs)
  }
}

function loadAll(clusters: readonly Cluster[], seconds: number): Promise<Figures[]> {
  const { connections, depth, reads, size } = options
  const load = { connections, depth, reads, size, seconds }
  const running = Promise.all(clusters.map((cluster) => quorateBench(cluster, 'load', load)))
  return poller?.pollDuring(running) ?? running
}

async function measure(clusters: readonly Cluster[]): Promise<Ratios> {
  for (const { first: server } of clusters) {
    await server.start()
    await probe(server)
  }
  const done = new AbortController()
  const loading = loadAll(clusters, warmUpSeconds)
    .then(() => loadAll(clusters, options.seconds))
    .finally(() => done.abort())
  const [figures] = await Promise.all([loading, swapCores(clusters, done.signal)])
  const [own, other] = clusters[0]!.system === thisBuild ? figures : figures.toReversed()
  const ratio = (name: string): number => Number(own![name]) / Number(other![name])
  return { throughput: ratio('operationsPerSecond'), cpu: ratio('serverCpuSecondsPer1000') }
}

function launch(earlier: System, later: System): Promise<Ratios> {
  return withCluster(options, earlier, 1, (first) =>
    withCluster(options, later, 1, (second) => measure([first, second])),
  )
}

function summary(samples: readonly Ratios[], name: keyof Ratios): Figures {
  const ratios = samples.map((sample) => sample[name])
  const mean = sum(ratios) / ratios.length
  const variance = sum(ratios.map((ratio) => (ratio - mean) ** 2)) / (ratios.length - 1)
  return {
    median: Number(median(ratios)!.toFixed(4)),
    mean: Number(mean.toFixed(4)),
    standardError: Number(Math.sqrt(variance / ratios.length).toFixed(4)),
  }
}

const pairs: Ratios[] = []
while (pairs.length < options.pairs) {
  const a = await launch(thisBuild, otherBuild)
  const b = await launch(otherBuild, thisBuild)
  pairs.push({ throughput: Math.sqrt(a.throughput * b.throughput), cpu: Math.sqrt(a.cpu * b.cpu) })
  console.log(JSON.stringify({ pair: pairs.length, ...pairs.at(-1) }))
}
if (collector?.spans.length === 0) throw new Error('The server has exported no spans.')
const result = { throughput: summary(pairs, 'throughput'), cpu: summary(pairs, 'cpu') }
console.log(JSON.stringify(result))
