/** The parts that measure request rates. */
import { slowDiskWrapper } from '../../harness/slow-disk.ts'
import { workloadOf } from '../load/zkbench.ts'
import type { Figures } from '../runner/results.ts'
import { compareWarm, type Contender } from '../runner/warm-comparison.ts'
import type { Cluster } from '../servers/cluster.ts'
import { accessPatterns, throughputLoads } from './partition-report.ts'
import { type Part, type Setup, unitPaths, withEnsembles } from './plan.ts'

const slowDiskBytesPerSecond = 250_000

/** What the gateway costs a client that stays in one unit, in both placements of the groups, and one that changes group with every request. */
export const throughput: Part = async (plan, reporter) => {
  const { unpartitioned, staying, threaded, switching } = accessPatterns
  const units = unitPaths(2)
  const oneUnit = { roots: units[0]! }
  const bothUnits = { roots: units.join(','), alternate: 1 }
  const partitioned = (hasThreads: boolean): Setup => ({
    units,
    groups: 2,
    settings: [`quorate.partitions.threads=${hasThreads}`],
  })
  const setups = [{ units }, partitioned(false), partitioned(true)]
  await withEnsembles(plan, setups, ([plain, shared, withThreads]) => {
    const contenders = [
      contenderOf(unpartitioned, plain!, oneUnit),
      contenderOf(staying, shared!, oneUnit),
      contenderOf(switching, shared!, bothUnits),
      contenderOf(threaded, withThreads!, oneUnit),
    ]
    return compareWarm(plan, contenders, reporter)
  })
}

function contenderOf(name: string, cluster: Cluster, paths: Figures): Contender {
  const common = { size: 1_024, keys: 1_000, ...paths }
  const workloads = throughputLoads.map((load) => workloadOf(cluster, { ...common, ...load }))
  return cluster.contender(workloads, name)
}

/** Whether groups add write capacity where each group's log, not the CPU, is the limit. */
export const slowDisk: Part = async (plan, reporter) => {
  // A fixed delay would not limit a log, because group commit would only form larger batches.
  const wrapper = await slowDiskWrapper({ bytesPerSecond: slowDiskBytesPerSecond })
  const units = unitPaths(4)
  const load = { roots: units.join(','), size: 1_024, keys: 5, conns: 24, pipeline: 2, reads: 0 }
  const slow = {
    units,
    wrapper: () => wrapper,
    // A direct log writes its last block again for each fsync.
    settings: ['quorate.directLog=false'],
  }
  const setups = {
    Unpartitioned: slow,
    '1 group': { ...slow, groups: 1 },
    '4 groups': { ...slow, groups: 4 },
  }
  await withEnsembles(plan, Object.values(setups), (clusters) => {
    const contenders = clusters.map((cluster, i) =>
      cluster.contender([workloadOf(cluster, { ...load, name: 'writes' })], Object.keys(setups)[i]),
    )
    return compareWarm({ ...plan, seconds: 2 * plan.seconds }, contenders, reporter)
  })
}
