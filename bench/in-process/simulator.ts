/**
 * The speed of the simulator, in virtual seconds per second of CPU time, for three loaded voters under every checker.
 *
 * The first seeds are a warm-up, because most of their time is compilation. Seeds differ by a factor of five, as some servers take a
 * snapshot whenever they can, so many are needed.
 */
import { runRequest, type RunRequest } from '@quorate/simulator'
import { count, parseOptions, positive } from '../runner/options.ts'
import { cpuUsSince } from '../runner/process-usage.ts'
import { record } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'

const options = parseOptions({ seeds: count(40), seconds: positive(30), scenario: '', save: false })
const warmUpCount = 10
const firstWarmUpCount = 30
/** The warm-up seeds end here, well above the measured ones. */
const lastWarmUpSeed = 1_000
const threeVoters = {
  topology: { voterCount: 3, observerCount: 0, spareCount: 0 },
  durationMs: options.seconds * 1_000,
  clientCount: 12,
  // `loadPerSecond` does not apply to these clients.
  recipeClientCount: 0,
  dataClientCount: 0,
  memberClientCount: 0,
}
const scenarios: Readonly<Record<string, Omit<RunRequest, 'seed'>>> = {
  'no faults': { ...threeVoters, faultNames: [] },
  // Just above what counts as a loaded run.
  'no faults, least load': { ...threeVoters, faultNames: [], loadPerSecond: 98 },
  'all faults': threeVoters,
}

async function measure(name: string, warmUps: number): Promise<Figures> {
  let [cpuSeconds, virtualSeconds, events, operations] = [0, 0, 0, 0]
  for (let run = 1 - warmUps; run <= options.seeds; run++) {
    const seed = run > 0 ? run : lastWarmUpSeed + run
    const before = process.cpuUsage()
    const result = await runRequest({ ...scenarios[name]!, seed })
    if (result.violation !== undefined)
      console.log(`${name}: seed ${seed} fails: ${result.violation.message}`)
    if (run <= 0) continue
    cpuSeconds += cpuUsSince(before) / 1e6
    virtualSeconds += result.virtualMs / 1_000
    events += result.steps
    operations += result.replyCount
  }
  return {
    virtualSecondsPerCpuSecond: virtualSeconds / cpuSeconds,
    operationsPerVirtualSecond: operations / virtualSeconds,
    operationsPerCpuSecond: operations / cpuSeconds,
    eventsPerOperation: events / operations,
    microsecondsPerEvent: (1e6 * cpuSeconds) / events,
    cpuSeconds,
  }
}

const names = Object.keys(scenarios).filter((name) => name === (options.scenario || name))
if (names.length === 0)
  throw new Error(`--scenario must be one of "${Object.keys(scenarios).join('", "')}".`)
await record(options, { folder: 'simulator' }, async (reporter) => {
  for (const [i, name] of names.entries())
    reporter('simulator')(name, await measure(name, i === 0 ? firstWarmUpCount : warmUpCount))
})
