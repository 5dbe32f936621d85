/** The mixes of reads and writes that most benchmarks use. "50 × 1" means 50 connections with one request in flight on each. */
import type { Report } from '../runner/record.ts'
import type { Cluster } from '../servers/cluster.ts'
import { cpuUsPerOperation, timedStart, zkbench, type ZkbenchFigures } from './zkbench.ts'

export interface Load {
  readonly name: string
  readonly conns: number
  readonly pipeline: number
  /** The share of reads, in percent. */
  readonly reads: number
}

export const loads: readonly Load[] = [
  { name: 'Reads, 50 × 1', conns: 50, pipeline: 1, reads: 100 },
  { name: 'Reads, 20 × 64', conns: 20, pipeline: 64, reads: 100 },
  { name: '90% reads, 50 × 1', conns: 50, pipeline: 1, reads: 90 },
  { name: '90% reads, 20 × 64', conns: 20, pipeline: 64, reads: 90 },
  { name: 'Writes, 50 × 1', conns: 50, pipeline: 1, reads: 0 },
  { name: 'Writes, 20 × 64', conns: 20, pipeline: 64, reads: 0 },
]

export const unmixedLoads: readonly Load[] = loads.filter(({ reads }) => reads !== 90)

/** With `serializable`, etcd serves reads locally, without asking a quorum, as ZooKeeper does. */
const common = { size: 1_024, serializable: 1 }

/** Starts the cluster, warms it up, and reports each load and the memory after the last. */
export async function measureLoads(
  cluster: Cluster,
  chosen: readonly Load[],
  { seconds, warmUp }: { readonly seconds: number; readonly warmUp: number },
  report: Report,
): Promise<void> {
  await timedStart(cluster)
  report('version', { version: await cluster.version() })
  await zkbench(cluster, 'load', { ...common, conns: 20, pipeline: 16, reads: 50, secs: warmUp })
  let last: ZkbenchFigures = {}
  for (const { name, ...load } of chosen) {
    last = await zkbench(cluster, 'load', { ...common, ...load, secs: seconds, warm: 0.7 })
    report(name, {
      operationsPerSecond: last['ops_s']!,
      p99Ms: last['p99']! / 1_000,
      cpuUsPerOperation: cpuUsPerOperation(last),
      generatorCpus: last['client_cpu_s']! / seconds,
      otherCpus: last['sys_other_util']!,
    })
  }
  report('loaded', { memoryMb: last['rss_kb']! / 1_024 })
}
