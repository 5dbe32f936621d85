/** Compares write rates on slow disks and long links. bench/README.md describes the method. */
import { resolve } from 'node:path'
import { setTimeout as elapsed } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { slowDiskWrapper, VariableDelay } from '../../harness/slow-disk.ts'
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
import { renderAllWrites } from './write-report.ts'

const places = {
  standalone: { servers: 1 },
  'standalone-20': { servers: 1, fsyncMs: 20 },
  local: { servers: 3 },
  'fsync-2': { servers: 3, fsyncMs: 2 },
  'fsync-5': { servers: 3, fsyncMs: 5 },
  'fsync-10': { servers: 3, fsyncMs: 10 },
  'fsync-20': { servers: 3, fsyncMs: 20 },
  'rtt-2': { servers: 3, rttMs: 2 },
  'rtt-10': { servers: 3, rttMs: 10 },
  'rtt-100': { servers: 3, rttMs: 100 },
}
const loads = {
  '20x64': { conns: 20, pipeline: 64 },
  '20x64+light': { conns: 20, pipeline: 64 },
  '50x1': { conns: 50, pipeline: 1 },
  '9x1': { conns: 9, pipeline: 1 },
  '1x1': { conns: 1, pipeline: 1 },
  '250/s': { conns: 50, rate: 250 },
}
type Place = keyof typeof places
type Load = keyof typeof loads

const options = parseOptions({
  other: '',
  systems: someOf(['quorate', 'zookeeper']),
  settings: '',
  only: someOf(Object.keys(places) as Place[]),
  loads: someOf(Object.keys(loads) as Load[]),
  skip: '^$',
  pairs: count(6),
  seconds: positive(2),
  warmUp: warmOptions.warmUp,
  size: zeroOrMore(1_024),
  ...javaOptions,
})
const fsyncDelay = new VariableDelay()
const slowDisk = await slowDiskWrapper({ fsyncMs: fsyncDelay })
const wrapper = (): readonly string[] => slowDisk
const own = { wrapper, settings: options.settings.split(',') }
const systems = [
  quorate('Quorate', own),
  ...(options.systems.includes('zookeeper') ? [zooKeeper(options, { wrapper })] : []),
  ...(options.other ? [quorate('Other build', { ...own, checkout: resolve(options.other) })] : []),
]
const setupOf = (place: Place): typeof options & { servers: number } => ({
  ...options,
  ...places[place],
})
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

async function start(chosen: readonly Place[], cluster: Cluster): Promise<Contender> {
  await timedStart(cluster)
  const version = await cluster.version()
  const leader = await cluster.leader()
  const follower = cluster.members.find((member) => member !== leader) ?? cluster.first
  const workloadAt = (place: string, name: Load, fsyncMs: number, nosetup = 1): Workload => {
    const hosts = name === '1x1' ? { hosts: follower.address } : {}
    const load = {
      name: `${place}, ${name}`,
      ...writes,
      ...loads[name],
      ...hosts,
      ...(nosetup && { nosetup }),
    }
    const plain = workloadOf(cluster, load, (figures) => {
      const p50Ms = figures['p50']! / 1_000
      const p99Ms = figures['p99']! / 1_000
      return {
        version,
        ...rateOf(figures),
        p50Ms,
        p99Ms,
        ...(fsyncMs && { p50Fsyncs: p50Ms / fsyncMs }),
      }
    })
    const workload = name.endsWith('+light') ? besideLightWriter(cluster, plain) : plain
    return {
      name: load.name,
      run(seconds) {
        fsyncDelay.set(fsyncMs)
        return workload.run(seconds)
      },
    }
  }
  const workloads = chosen.flatMap((place) =>
    options.loads.map((name) => workloadAt(place, name, setupOf(place).fsyncMs ?? 0)),
  )
  const warmUps = (['20x64', '50x1', '1x1'] as const).map((name, i) =>
    workloadAt('warm-up', name, 0, Math.sign(i)),
  )
  return {
    ...cluster.contender(workloads.filter(({ name }) => !new RegExp(options.skip).test(name))),
    warmUps,
  }
}

/** Places that differ only in their disks share their servers, and one warm-up. */
const serversOf = (place: Place): string => `${setupOf(place).servers} ${setupOf(place).rttMs}`
await record(
  { ...options, save: false },
  { folder: 'writes', render: renderAllWrites },
  async (reporter) => {
    for (const sharing of Map.groupBy(options.only, serversOf).values()) {
      const setup = { ...setupOf(sharing[0]!), fsyncMs: 0 }
      await withClusters(setup, systems, setup.servers, async (clusters) => {
        const contenders = await Promise.all(clusters.map((cluster) => start(sharing, cluster)))
        await compareWarm({ ...options, repetitions: options.pairs }, contenders, reporter)
      })
    }
  },
)
