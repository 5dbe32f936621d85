/** The mixes of reads and writes that most benchmarks use. "50 × 1" means 50 connections with one request in flight on each. */
import type { Reporter } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { compareWarm, type WarmPlan, type Workload } from '../runner/warm-comparison.ts'
import { type Cluster, withClusters } from '../servers/cluster.ts'
import type { System } from '../servers/systems.ts'
import { cpuUsPerOperation, startAll, workloadOf, type ZkbenchFigures } from './zkbench.ts'

export interface Load {
  readonly name: string
  readonly conns: number
  readonly pipeline: number
  /** The share of reads, in percent. */
  readonly reads: number
}

/** A load that needs ZooKeeper's data model, which etcd lacks. */
export interface TreeLoad extends Load {
  /** Further options of zkbench. */
  readonly treeOptions?: Figures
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

const small = { conns: 50, pipeline: 1, reads: 0 }
const queue = { size: 100, keys: 1, roots: '/zkb/queue-keys' }

export const treeLoads: readonly TreeLoad[] = [
  { ...small, name: 'Sequential creates, 50 × 1', treeOptions: { ...queue, request: 'create' } },
  {
    ...small,
    name: 'Creates and deletes, 50 × 1',
    treeOptions: { ...queue, request: 'create-and-delete' },
  },
  {
    ...small,
    name: '45% gets, 45% lists, 50 × 1',
    reads: 90,
    treeOptions: { size: 100, keys: 100, roots: '/zkb/listed', lists: 45 },
  },
]

/** With `serializable`, etcd serves reads locally, without asking a quorum, as ZooKeeper does. */
const common = { size: 1_024, serializable: 1 }

export interface LoadComparison {
  readonly systems: readonly System[]
  readonly loads: readonly TreeLoad[]
  readonly furtherWorkloads?: (cluster: Cluster) => readonly Workload[]
}

/** Compares three servers of each system. The case `loaded` has the memory at the end of each round's last load that all systems support. */
export function compareLoads(
  plan: WarmPlan & { readonly scratch: string },
  { systems, loads: chosen, furtherWorkloads = () => [] }: LoadComparison,
  reporter: Reporter,
): Promise<void> {
  const lastOfAll = chosen.findLast(({ treeOptions }) => treeOptions === undefined)
  return withClusters(plan, systems, 3, async (clusters) => {
    await startAll(clusters, reporter)
    const contenders = clusters.map((cluster) =>
      cluster.contender([
        ...chosen
          .filter(({ treeOptions }) => treeOptions === undefined || cluster.system.name !== 'etcd')
          .map(({ treeOptions, ...load }, i) => {
            const keys = treeOptions ?? (i > 0 ? { nosetup: 1 } : {})
            return workloadOf(cluster, { ...common, ...load, ...keys }, figuresOf)
          }),
        ...furtherWorkloads(cluster),
      ]),
    )
    await compareWarm(
      plan,
      contenders,
      (server, repetition) =>
        (name, { memoryMb, ...figures }) => {
          const report = reporter(server, repetition)
          report(name, figures)
          if (name === lastOfAll?.name) report('loaded', { memoryMb: memoryMb! })
        },
    )
  })
}

export function figuresOf(figures: ZkbenchFigures): Figures {
  return {
    operationsPerSecond: figures['ops_s']!,
    p99Ms: figures['p99']! / 1_000,
    cpuUsPerOperation: cpuUsPerOperation(figures),
    generatorCpus: figures['client_util']!,
    otherCpus: figures['sys_other_util']!,
    memoryMb: figures['rss_kb']! / 1_024,
  }
}
