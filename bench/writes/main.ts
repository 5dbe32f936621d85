/** Compares write rates on slow disks and long links. bench/README.md describes the method. */
import { resolve } from 'node:path'
import { setTimeout as elapsed } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { rateOf, timedStart, workloadOf } from '../load/zkbench.ts'
import { median } from '../runner/medians.ts'
import { count, parseOptions, positive, someOf, zeroOrMore } from '../runner/options.ts'
import { record } from '../runner/record.ts'
import {
  compareWarm,
  type Contender,
  warmOptions,
  type Workload,
} from '../runner/warm-comparison.ts'
import { type Cluster, withClusters } from '../servers/cluster.ts'
import { javaOptions, quorate, zooKeeper } from '../servers/systems.ts'
import { renderWriteTable } from './write-report.ts'

const places = {
  standalone: { servers: 1 },
  local: { servers: 3 },
  'fsync-2': { servers: 3, fsyncMs: 2 },
  'fsync-20': { servers: 3, fsyncMs: 20 },
  'rtt-2': { servers: 3, rttMs: 2 },
  'rtt-10': { servers: 3, rttMs: 10 },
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
  warmUp: warmOptions.warmUp,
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

function besideLightWriter(cluster: Cluster, workload: Workload): Workload {
  return {
    name: workload.name,
    async run(seconds) {
      const done = new AbortController()
      const [{ rate, figures }, lightMs] = await Promise.all([
        workload.run(seconds).finally(() => done.abort()),
        writeLightly(cluster, done.signal),
      ])
      return { rate, figures: { ...figures, lightMs } }
    },
  }
}

async function start(place: string, cluster: Cluster): Promise<Contender> {
  await timedStart(cluster)
  const version = await cluster.version()
  const leader = await cluster.leader()
  const follower = cluster.members.find((member) => member !== leader) ?? cluster.first
  return cluster.contender(
    options.loads.map((name) => {
      const hosts = name === '1x1' ? { hosts: follower.address } : {}
      const load = { name: `${place}, ${name}`, ...writes, ...loads[name], ...hosts }
      const workload = workloadOf(cluster, load, (figures) => ({ version, ...rateOf(figures) }))
      return name.endsWith('+light') ? besideLightWriter(cluster, workload) : workload
    }),
  )
}

const folderOf = (place: string): string =>
  place.startsWith('rtt-') ? 'writes-distance' : 'writes'
for (const [folder, chosen] of Map.groupBy(
  options.only,
  options.output ? () => 'writes' : folderOf,
))
  await record(
    { ...options, save: options.other === '' },
    { folder, render: renderWriteTable },
    async (reporter) => {
      for (const place of chosen) {
        const setup = { ...options, ...places[place] }
        await withClusters(setup, [own, other], setup.servers, async (clusters) => {
          const contenders = await Promise.all(clusters.map((cluster) => start(place, cluster)))
          await compareWarm({ ...options, repetitions: options.pairs }, contenders, reporter)
        })
      }
    },
  )
