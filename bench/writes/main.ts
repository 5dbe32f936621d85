/** Compares write rates on slow disks and long links. bench/README.md describes the method. */
import { resolve } from 'node:path'
import { setTimeout as elapsed } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { cpuUsPerOperation, rateOf, timedStart, zkbench } from '../load/zkbench.ts'
import { median } from '../runner/medians.ts'
import { count, parseOptions, positive, someOf, zeroOrMore } from '../runner/options.ts'
import { record, type Reporter, rounds } from '../runner/record.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { javaOptions, quorate, zooKeeper } from '../servers/systems.ts'
import { renderWriteTable } from './write-report.ts'

const places = {
  standalone: { servers: 1 },
  local: { servers: 3 },
  'fsync-2': { servers: 3, fsyncMs: 2 },
  'fsync-20': { servers: 3, fsyncMs: 20 },
  'rtt-2': { servers: 3, rttMs: 2 },
  'rtt-100': { servers: 3, rttMs: 100 },
}
const loads = {
  '20x64': { conns: 20, pipeline: 64 },
  '20x64+light': { conns: 20, pipeline: 64 },
  '50x1': { conns: 50, pipeline: 1 },
  '1x1': { conns: 1, pipeline: 1 },
}

const options = parseOptions({
  other: '',
  only: someOf(Object.keys(places) as (keyof typeof places)[]),
  loads: someOf(Object.keys(loads) as (keyof typeof loads)[]),
  pairs: count(6),
  seconds: positive(2),
  warmUp: zeroOrMore(10),
  size: zeroOrMore(1_024),
  ...javaOptions,
})
const own = quorate('Quorate')
const other =
  options.other === ''
    ? zooKeeper(options)
    : quorate('Other build', { checkout: resolve(options.other) })
const writes = { size: options.size, reads: 0 }

/** @returns the median latency */
async function writeLightly(cluster: Cluster, done: AbortSignal): Promise<number> {
  await using zk = new ZooKeeper(cluster.first.address)
  const latenciesMs: number[] = []
  await zk.createIfAbsent('/light', '')
  while (!done.aborted) {
    const sentMs = performance.now()
    await zk.set('/light', 'value')
    latenciesMs.push(performance.now() - sentMs)
    await elapsed(50)
  }
  return median(latenciesMs)!
}

async function measure(
  place: string,
  clusters: readonly Cluster[],
  reporter: Reporter,
): Promise<void> {
  for (const cluster of clusters) await timedStart(cluster)
  // In turns, so that neither system has been idle for longer than the other.
  for (const [cluster] of rounds(4, clusters))
    await zkbench(cluster, 'load', {
      ...writes,
      ...loads['20x64'],
      warm: 0,
      secs: options.warmUp / 4,
    })
  for (const name of options.loads)
    for (const [cluster, pair] of rounds(options.pairs, clusters)) {
      const done = new AbortController()
      const load = { ...writes, ...loads[name], nosetup: 1, warm: 0.7, secs: options.seconds }
      const [figures, lightMs] = await Promise.all([
        zkbench(cluster, 'load', load).finally(() => done.abort()),
        name.endsWith('+light') ? writeLightly(cluster, done.signal) : undefined,
      ])
      reporter(cluster.system.name, pair)(`${place}, ${name}`, {
        version: await cluster.version(),
        ...rateOf(figures),
        cpuUsPerWrite: cpuUsPerOperation(figures),
        ...(lightMs !== undefined && { lightMs }),
      })
    }
}

await record(
  { ...options, save: options.other === '' },
  { folder: 'writes', render: renderWriteTable },
  async (reporter) => {
    for (const place of options.only) {
      const setup = { ...options, ...places[place] }
      await withCluster(setup, own, setup.servers, (first) =>
        withCluster(setup, other, setup.servers, (second) =>
          measure(place, [first, second], reporter),
        ),
      )
    }
  },
)
