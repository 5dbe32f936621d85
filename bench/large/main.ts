/** The loads of large installations, on Quorate and Apache ZooKeeper. */
import { resolve } from 'node:path'
import { count, parseOptions, positive, someOf } from '../runner/options.ts'
import { record, type Report } from '../runner/record.ts'
import { withCluster } from '../servers/cluster.ts'
import { javaOptions, quorate, zooKeeper } from '../servers/systems.ts'
import { renderLoads } from './large-report.ts'
import { scenarios } from './scenarios.ts'
import { Trial } from './trial.ts'

const options = parseOptions({
  ...javaOptions,
  only: someOf(Object.keys(scenarios)),
  systems: someOf(['Quorate', 'ZooKeeper', 'Other'], ['Quorate', 'ZooKeeper']),
  other: '',
  settings: '',
  scale: positive(1),
  limitSeconds: count(90),
})
if (options.systems.includes('Other') && options.other === '')
  throw new Error('--other must name the directory of the other build.')
const plan = { ...options, settings: options.settings.split(',').filter((line) => line !== '') }

function runScenario(name: string, systemName: string, report: Report): Promise<void> {
  const { serverCount = 3, javaHeapMb = 1_000, nodeHeapMb, settings: own = [] } = scenarios[name]!
  const settings = [...own, ...plan.settings]
  const wrapper = () =>
    nodeHeapMb === undefined ? [] : ['env', `NODE_OPTIONS=--max-old-space-size=${nodeHeapMb}`]
  const build = systemName === 'Other' ? { checkout: resolve(plan.other) } : {}
  const system =
    systemName === 'ZooKeeper'
      ? zooKeeper(plan, { settings, heapMb: javaHeapMb })
      : quorate(systemName, { settings, wrapper, ...build })
  return withCluster(plan, system, serverCount, async (cluster) => {
    using trial = new Trial(cluster, { ...plan, name })
    await trial.run(report)
  })
}

await record(options, { folder: 'large', render: renderLoads }, async (reporter) => {
  for (const name of plan.only)
    for (const system of plan.systems) {
      if (system === 'ZooKeeper' && scenarios[name]?.needsQuorate) continue
      const report = reporter(system)
      try {
        await runScenario(name, system, report)
      } catch (error) {
        console.error(error)
        report(name, { outcome: 'failed', detail: String(error).split('\n')[0]! })
      }
    }
})
