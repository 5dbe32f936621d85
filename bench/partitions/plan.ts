/** What the parts of the partitioning benchmark share. */
import { timedStart } from '../load/zkbench.ts'
import type { Reporter } from '../runner/record.ts'
import type { WarmPlan } from '../runner/warm-comparison.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { quorate, type System, type SystemOptions } from '../servers/systems.ts'
import { PartitionOperator } from './partition-operator.ts'

/** The options, which bench/README.md describes. */
export interface Plan extends WarmPlan {
  readonly nodes: number
  readonly scratch: string
}

export type Part = (plan: Plan, reporter: Reporter) => Promise<void>

export interface Setup extends SystemOptions {
  /** The number of data groups. Without it, the ensemble is not partitioned. */
  readonly groups?: number
  /** They are created empty. They are placed in the groups in turn. */
  readonly units: readonly string[]
}

/** The load generator keeps its nodes under this one. */
const parent = '/zkb'

export function unitPaths(count: number): readonly string[] {
  return Array.from({ length: count }, (_, i) => `${parent}/unit${i}`)
}

/** Calls `use` with three new servers on which the units exist and the groups have settled. */
export function withEnsemble(
  plan: Pick<Plan, 'scratch'>,
  setup: Setup,
  use: (cluster: Cluster, operator: PartitionOperator) => Promise<void>,
): Promise<void> {
  const { groups, units } = setup
  return withCluster(plan, systemOf(setup), 3, async (cluster) => {
    await timedStart(cluster)
    await using operator = new PartitionOperator(cluster.connectString)
    for (const path of [parent, ...units])
      if ((await operator.zk.exists(path)) === null) await operator.zk.create(path)
    if (groups !== undefined) await settle(operator, groups, units)
    await use(cluster, operator)
  })
}

/** As `withEnsemble`, with one ensemble for each setup. */
export function withEnsembles(
  plan: Pick<Plan, 'scratch'>,
  [setup, ...others]: readonly Setup[],
  use: (clusters: readonly Cluster[]) => Promise<void>,
): Promise<void> {
  if (setup === undefined) return use([])
  return withEnsemble(plan, setup, (first) =>
    withEnsembles(plan, others, (rest) => use([first, ...rest])),
  )
}

function systemOf(setup: Setup): System {
  const { groups, settings = [] } = setup
  const partitioning = [
    `quorate.partitions=${parent}/*`,
    `quorate.partitions.groups=${groups}`,
    'quorate.partitions.balanceIntervalMs=1000',
  ]
  const all = [...(groups === undefined ? [] : partitioning), ...settings]
  return quorate('Quorate', { ...setup, settings: all })
}

/** Also waits until the leaders are spread, because a change of leader would disconnect the load. */
async function settle(
  operator: PartitionOperator,
  groupCount: number,
  units: readonly string[],
): Promise<void> {
  await operator.untilSettled(({ groups }) => groups[0]!.unitCount === 0)
  for (const [i, unit] of units.entries()) await operator.place(unit, 1 + (i % groupCount))
  await operator.untilSettled(({ groups }) => {
    const counts = groups[0]!.servers.map(
      (server) => groups.filter(({ leaderId }) => leaderId === server).length,
    )
    return Math.max(...counts) - Math.min(...counts) < 2
  })
}
