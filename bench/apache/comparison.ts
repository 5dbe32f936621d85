/** What the detailed comparisons with Apache ZooKeeper share. They use `quorate bench` as the load generator. */
import { quorateBench } from '../load/quorate-bench.ts'
import { loads as standardLoads } from '../load/standard-loads.ts'
import { count, type Option, positive, someOf, type Values } from '../runner/options.ts'
import { record, type Recording } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { type Cluster, compare, type Measure } from '../servers/cluster.ts'
import { quorate, snapshotEvery, zooKeeper } from '../servers/systems.ts'
import { serverNames } from './apache-report.ts'

type ComparisonOptions = Readonly<
  Record<'repetitions' | 'seconds' | 'keys' | 'snapCount', Option<number>> &
    Record<'java' | 'apacheClasspath', string> & { servers: Option<readonly string[]> }
>

export const comparisonOptions: ComparisonOptions = {
  repetitions: count(3),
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

export function compareWithApache(
  options: Values<ComparisonOptions>,
  recording: Recording,
  measures: readonly Measure[],
): Promise<void> {
  const settings = snapshotEvery(options.snapCount)
  const systems = [
    { ...zooKeeper(options, { settings }), name: 'apache' },
    quorate('quorate', { settings }),
  ].filter(({ name }) => options.servers.includes(name))
  return record(options, recording, (reporter) => compare(options, systems, measures, reporter))
}

/** Lets the JIT compilers optimize the hot code before anything is measured. */
export async function warmUp(cluster: Cluster, seconds: number): Promise<void> {
  await quorateBench(cluster, 'load', { connections: 20, depth: 16, reads: 50, seconds })
}

/** The last node that `quorate bench fill` creates. */
export function lastPath(keys: number): string {
  const parent = String(Math.ceil(keys / 1_000) - 1).padStart(4, '0')
  return `/bench-${largeValueBytes}/d${parent}/n${String((keys - 1) % 1_000).padStart(3, '0')}`
}
