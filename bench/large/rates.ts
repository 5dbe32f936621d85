/** Pipelined request rates of two ensembles that run at the same time and get the load in turns. */
import { resolve } from 'node:path'
import { timedStart, zkbench } from '../load/zkbench.ts'
import { unitPaths, withEnsemble } from '../partitions/plan.ts'
import type { Report } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { quorate } from '../servers/systems.ts'

export interface RatePlan {
  readonly scratch: string
  readonly other: string
  readonly settings: readonly string[]
  readonly scale: number
  readonly limitSeconds: number
}

const pairCount = 6

/** Reports the rates of each pair of turns, and their ratio. */
export async function compareRates(
  { scale, limitSeconds }: Pick<RatePlan, 'scale' | 'limitSeconds'>,
  [own, base]: readonly [Cluster, Cluster],
  load: Figures,
  report: (figures: Figures) => void,
): Promise<void> {
  const signal = AbortSignal.timeout(1_000 * limitSeconds)
  const common = { conns: 20, pipeline: 64, size: 1_024, keys: 1_000, warm: 0.2, ...load }
  const rate = async (cluster: Cluster, more: Figures = { secs: 1, nosetup: 1 }) =>
    (await zkbench(cluster, 'load', { ...common, ...more }, signal))['ops_s']!
  for (const cluster of [own, base]) await rate(cluster, { secs: Math.ceil(5 * scale) })
  for (let pair = 0; pair < pairCount; pair++) {
    const early = pair % 2 === 0 ? undefined : await rate(base)
    const [perSecond, basePerSecond] = [await rate(own), early ?? (await rate(base))]
    report({ perSecond, basePerSecond, ratio: perSecond / basePerSecond })
  }
}

export const rates: Readonly<Record<string, (plan: RatePlan, report: Report) => Promise<void>>> = {
  async reads(plan, report) {
    if (plan.other === '') return
    await withCluster(plan, quorate('Quorate', plan), 3, (own) =>
      withCluster(plan, quorate('Other', { checkout: resolve(plan.other) }), 3, async (base) => {
        for (const cluster of [own, base]) await timedStart(cluster)
        await compareRates(plan, [own, base], { reads: 100 }, (it) => report('reads', it))
      }),
    )
  },
  unit(plan, report) {
    const setup = { units: unitPaths(2), settings: plan.settings }
    const roots = setup.units[0]!
    return withEnsemble(plan, { ...setup, groups: 2 }, (own) =>
      withEnsemble(plan, setup, async (base) => {
        for (const [name, reads] of Object.entries({ 'unit: reads': 100, 'unit: writes': 0 }))
          await compareRates(plan, [own, base], { roots, reads }, (it) => report(name, it))
      }),
    )
  },
}
