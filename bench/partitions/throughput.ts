/** The parts that measure request rates. */
import { slowDiskWrapper } from '../../harness/slow-disk.ts'
import { cpuUsPerOperation, rateOf, zkbench } from '../load/zkbench.ts'
import type { Report } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import type { Cluster } from '../servers/cluster.ts'
import { accessPatterns, throughputLoads } from './partition-report.ts'
import { type Part, type Setup, unitPaths, withEnsemble } from './plan.ts'

const warmUpSeconds = 3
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
  const measure = async (cluster: Cluster, paths: Figures, report: Report): Promise<void> => {
    const run = (load: Figures) =>
      zkbench(cluster, 'load', { size: 1_024, keys: 1_000, ...paths, ...load })
    // Creates the keys and warms up the servers. Each load has paths of its own to compile, on cores that the three servers share.
    await run({ conns: 50, pipeline: 4, reads: 50, secs: warmUpSeconds })
    for (const { name: _, ...load } of throughputLoads)
      if (load.conns > 1) await run({ ...load, secs: plan.seconds, warm: 0, nosetup: 1 })
    for (const { name, ...load } of throughputLoads) {
      const figures = await run({ ...load, secs: plan.seconds, warm: 0.3, nosetup: 1 })
      report(name, { ...rateOf(figures), cpuUs: cpuUsPerOperation(figures) })
    }
  }
  for (let repetition = 1; repetition <= plan.repetitions; repetition++) {
    await withEnsemble(plan, { units }, (cluster) =>
      measure(cluster, oneUnit, reporter(unpartitioned, repetition)),
    )
    await withEnsemble(plan, partitioned(false), async (cluster) => {
      await measure(cluster, oneUnit, reporter(staying, repetition))
      await measure(cluster, bothUnits, reporter(switching, repetition))
    })
    await withEnsemble(plan, partitioned(true), (cluster) =>
      measure(cluster, oneUnit, reporter(threaded, repetition)),
    )
  }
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
  for (const [name, setup] of [
    ['Unpartitioned', slow],
    ['1 group', { ...slow, groups: 1 }],
    ['4 groups', { ...slow, groups: 4 }],
  ] as const)
    await withEnsemble(plan, setup, async (cluster) => {
      for (let repetition = 1; repetition <= plan.repetitions; repetition++) {
        const figures = await zkbench(cluster, 'load', { ...load, secs: 2 * plan.seconds, warm: 1 })
        const serverCpus = figures['srv_util']!
        reporter(name, repetition)('writes', { ...rateOf(figures), serverCpus })
      }
    })
}
