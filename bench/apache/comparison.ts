/** What the detailed comparisons with Apache ZooKeeper share. They use `quorate bench` as the load generator. */
import { quorateBench } from '../load/quorate-bench.ts'
import { loads as standardLoads } from '../load/standard-loads.ts'
import { count, type Option, positive, someOf, type Values } from '../runner/options.ts'
import { record, type Recording, type Report } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import {
  compareWarm,
  type Contender,
  warmOptions,
  type Workload,
} from '../runner/warm-comparison.ts'
import { type Cluster, compare, type Measure, withClusters } from '../servers/cluster.ts'
import { quorate, snapshotEvery, zooKeeper } from '../servers/systems.ts'
import { serverNames } from './apache-report.ts'

type ComparisonOptions = Readonly<
  Record<'warmUp' | 'repetitions' | 'seconds' | 'keys' | 'snapCount', Option<number>> &
    Record<'java' | 'apacheClasspath', string> & { servers: Option<readonly string[]> }
>

export const comparisonOptions: ComparisonOptions = {
  ...warmOptions,
  seconds: positive(4),
  keys: count(1_000_000),
  snapCount: count(100_000),
  servers: someOf(serverNames),
  java: 'java',
  apacheClasspath: '/etc/zookeeper/conf_example:/usr/share/java/zookeeper.jar',
}

/** The standard loads as options of `quorate bench load`, with their names. */
export const loads: readonly (readonly [string, Figures])[] = standardLoads.map(
  ({ name, conns, pipeline, reads }) => [name, { connections: conns, depth: pipeline, reads }],
)

export const largeValueBytes = 100

/** Rates, which are measured on one warm cluster of each system. */
export interface Rates {
  readonly clusterSize: number
  /** Starts the cluster. */
  prepare(cluster: Cluster, report: Report): Promise<readonly Workload[]>
  finish?(cluster: Cluster, report: Report): Promise<void>
}

/** A mode of `quorate bench` that runs for a given time. */
export function timedWorkload(
  cluster: Cluster,
  [name, load]: readonly [string, Figures],
  mode: string = 'load',
  bench: (cluster: Cluster, mode: string, load: Figures) => Promise<Figures> = quorateBench,
): Workload {
  return {
    name,
    async run(seconds) {
      const figures = await bench(cluster, mode, { ...load, seconds })
      return { rate: Number(figures['operationsPerSecond']), figures }
    },
  }
}

export function sessionWorkload(cluster: Cluster): Workload {
  return timedWorkload(cluster, ['sessions, 32 at a time', { connections: 32 }], 'sessions')
}

export function compareWithApache(
  options: Values<ComparisonOptions>,
  recording: Recording,
  parts: readonly (Measure | Rates)[],
): Promise<void> {
  const settings = snapshotEvery(options.snapCount)
  const systems = [
    { ...zooKeeper(options, { settings }), name: 'apache' },
    quorate('quorate', { settings }),
  ].filter(({ name }) => options.servers.includes(name))
  return record(options, recording, async (reporter) => {
    for (const part of parts)
      if ('run' in part) await compare(options, systems, [part], reporter)
      else
        await withClusters(options, systems, part.clusterSize, async (clusters) => {
          const contenders: Contender[] = []
          for (const cluster of clusters) {
            const workloads = await part.prepare(cluster, reporter(cluster.system.name))
            contenders.push(cluster.contender(workloads))
          }
          await compareWarm(options, contenders, reporter)
          for (const cluster of clusters)
            await part.finish?.(cluster, reporter(cluster.system.name))
        })
  })
}

export async function reportLoadedMemory(cluster: Cluster, report: Report): Promise<void> {
  report('loaded', await quorateBench(cluster, 'probe'))
}

/** The last node that `quorate bench fill` creates. */
export function lastPath(keys: number): string {
  const parent = String(Math.ceil(keys / 1_000) - 1).padStart(4, '0')
  return `/bench-${largeValueBytes}/d${parent}/n${String((keys - 1) % 1_000).padStart(3, '0')}`
}
