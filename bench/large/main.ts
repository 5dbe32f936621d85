/** The loads of large installations, on Quorate and Apache ZooKeeper. */
import { resolve } from 'node:path'
import { Medians } from '../runner/medians.ts'
import { count, parseOptions, positive, someOf } from '../runner/options.ts'
import { record, type Report, type Reporter } from '../runner/record.ts'
import { newestResults } from '../runner/results.ts'
import { warmOptions } from '../runner/warm-comparison.ts'
import { withCluster } from '../servers/cluster.ts'
import { javaOptions, quorate, zooKeeper } from '../servers/systems.ts'
import { renderLoads } from './large-report.ts'
import { rates } from './rates.ts'
import { scenarios } from './scenarios.ts'
import { Trial } from './trial.ts'

/** ZooKeeper has no users, so `logins` belongs to the benchmark `access`. */
const names = Object.keys({ ...rates, ...scenarios }).filter((name) => name !== 'logins')
const options = parseOptions({
  ...javaOptions,
  only: someOf(
    names,
    names.filter((name) => name !== 'soak'),
  ),
  systems: someOf(['Quorate', 'ZooKeeper', 'Other'], ['Quorate', 'ZooKeeper']),
  keepOthers: false,
  other: '',
  settings: '',
  warmUp: warmOptions.warmUp,
  scale: positive(1),
  limitSeconds: count(90),
  minutes: positive(30),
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

/** Copies the newest results of the loads and systems that this run leaves out, with their machine and date. */
function keepOthers(reporter: Reporter): void {
  const { environment, machine, measurements } = new Medians(
    newestResults(resolve(plan.results, 'large')),
  )
  const measuredOn = `${machine}, ${environment!.startedAt.slice(0, 10)}`
  for (const { server, case: name, figures } of measurements)
    if (!plan.only.includes(name.split(':')[0]!) || !plan.systems.some((it) => it === server))
      reporter(server)(name, { measuredOn, ...figures })
}

await record(options, { folder: 'large', render: renderLoads }, async (reporter) => {
  if (plan.keepOthers) keepOthers(reporter)
  for (const name of plan.only)
    for (const system of plan.systems) {
      if (system === 'ZooKeeper' && scenarios[name]?.needsQuorate) continue
      const report = reporter(system)
      try {
        if (name in scenarios) await runScenario(name, system, report)
        else if (system === 'Quorate') await rates[name]!(plan, report)
      } catch (error) {
        console.error(error)
        report(name, { outcome: 'failed', detail: String(error).split('\n')[0]! })
      }
    }
})
