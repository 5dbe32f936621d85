/** Pipelined request rates of two ensembles that run at the same time and get the load in turns. */
import { resolve } from 'node:path'
import { timedStart, workloadOf } from '../load/zkbench.ts'
import { unitPaths, withEnsemble } from '../partitions/plan.ts'
import type { Report } from '../runner/record.ts'
import { type Figures, warmUpCase } from '../runner/results.ts'
import { compareWarm } from '../runner/warm-comparison.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { quorate } from '../servers/systems.ts'

export interface RatePlan {
  readonly scratch: string
  readonly other: string
  readonly settings: readonly string[]
  readonly warmUp: number
}

const pairCount = 6

/** Reports the rates of each pair of turns, and their ratio. */
export async function compareRates(
  { warmUp }: Pick<RatePlan, 'warmUp'>,
  [own, base]: readonly [Cluster, Cluster],
  loadByName: Readonly<Record<string, Figures>>,
  report: Report,
): Promise<void> {
  const common = { conns: 20, pipeline: 64, size: 1_024, keys: 1_000 }
  const loads = Object.entries(loadByName).map(([name, load]) => ({ ...common, ...load, name }))
  const contenders = Object.entries({ own, base }).map(([side, cluster]) =>
    cluster.contender(
      loads.map((load) => workloadOf(cluster, load)),
      side,
    ),
  )
  const rateBySide = new Map<string, number>()
  const plan = { warmUp, repetitions: pairCount, seconds: 1 }
  await compareWarm(plan, contenders, (side) => (name, figures) => {
    if (name === warmUpCase) return report(name, figures)
    rateBySide.set(side, Number(figures['perSecond']))
    if (rateBySide.size < contenders.length) return
    const perSecond = rateBySide.get('own')!
    const basePerSecond = rateBySide.get('base')!
    report(name, { perSecond, basePerSecond, ratio: perSecond / basePerSecond })
    rateBySide.clear()
  })
}

export const rates: Readonly<Record<string, (plan: RatePlan, report: Report) => Promise<void>>> = {
  async reads(plan, report) {
    if (plan.other === '') return
    await withCluster(plan, quorate('Quorate', plan), 3, (own) =>
      withCluster(plan, quorate('Other', { checkout: resolve(plan.other) }), 3, async (base) => {
        for (const cluster of [own, base]) await timedStart(cluster)
        await compareRates(plan, [own, base], { reads: { reads: 100 } }, report)
      }),
    )
  },
  unit(plan, report) {
    const setup = { units: unitPaths(2), settings: plan.settings }
    const roots = setup.units[0]!
    return withEnsemble(plan, { ...setup, groups: 2 }, (own) =>
      withEnsemble(plan, setup, async (base) => {
        const loads = { 'unit: reads': { roots, reads: 100 }, 'unit: writes': { roots, reads: 0 } }
        await compareRates(plan, [own, base], loads, report)
      }),
    )
  },
}
