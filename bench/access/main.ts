/** The cost of enforcing 1,000 grants, and the pauses while 10,000 clients log in and are revoked. */
import { Crowd, times } from '../large/crowd.ts'
import { compareRates } from '../large/rates.ts'
import { Trial } from '../large/trial.ts'
import { timedStart } from '../load/zkbench.ts'
import { count, parseOptions, positive, someOf } from '../runner/options.ts'
import { record, type Report } from '../runner/record.ts'
import { warmOptions } from '../runner/warm-comparison.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { administeredQuorate } from '../servers/systems.ts'
import { enforcedRules, prepare, rootOf } from './access-load.ts'

const options = parseOptions({
  only: someOf(['rates', 'logins']),
  repetitions: count(4),
  warmUp: warmOptions.warmUp,
  scale: positive(1),
  limitSeconds: count(90),
  save: false,
})
const plan = { ...options, minutes: 0 }
const system = administeredQuorate('Quorate')
const roots = times(20, rootOf)
const keys = { roots: roots.join(), keys: 50 }
const loads = {
  reads: { ...keys, reads: 100 },
  writes: { ...keys, reads: 0 },
  // A connection remembers its last subtree, so only this load looks up a grant for every request.
  'scattered reads': { ...keys, reads: 100, alternate: 1 },
}

/** @param clusters in the order in which they start */
async function measureRates(
  clusters: readonly Cluster[],
  enforcing: Cluster,
  report: Report,
): Promise<void> {
  for (const cluster of clusters) {
    await timedStart(cluster)
    const crowd = new Crowd({ ...plan, ports: [cluster.first.port] })
    await prepare(crowd, cluster === enforcing ? enforcedRules(['/zkb', ...roots]) : undefined)
    crowd.writer.abandon()
  }
  const pair = [enforcing, clusters.find((it) => it !== enforcing)!] as const
  await compareRates(plan, pair, loads, report)
}

await record(options, { folder: 'access' }, async (reporter) => {
  for (let repetition = 1; repetition <= options.repetitions; repetition++) {
    const report = reporter(system.name, repetition)
    // The servers that start first are a few percent faster, so the two take turns.
    if (options.only.includes('rates'))
      await withCluster(options, system, 3, (first) =>
        withCluster(options, system, 3, (second) =>
          measureRates([first, second], repetition % 2 === 0 ? first : second, report),
        ),
      )
    if (options.only.includes('logins'))
      await withCluster(options, system, 3, async (cluster) => {
        using trial = new Trial(cluster, { ...plan, name: 'logins' })
        await trial.run(report)
      })
  }
})
