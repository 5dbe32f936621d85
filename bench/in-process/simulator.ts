/**
 * The speed of the simulator per second of CPU time: for default seeds, and for three loaded voters under every checker. The time includes
 * the drills, and the counts do not.
 *
 * The first seeds are a warm-up, because most of their time is compilation. Seeds differ by a factor of five, as some servers take a
 * snapshot whenever they can, so many are needed.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Checker } from '@quorate/simulator/checkers/checker'
import { standardCheckers } from '@quorate/simulator/checkers/standard-checkers'
import { runRequest, type RunRequest } from '@quorate/simulator/run-request'
import type { SimulationOptions } from '@quorate/simulator/simulation'
import { count, parseOptions, positive } from '../runner/options.ts'
import { cpuUsSince } from '../runner/process-usage.ts'
import { record } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'

const options = parseOptions({
  seeds: count(40),
  warmUp: count(30),
  seconds: positive(30),
  scenario: '',
  save: false,
})
const warmUpCount = 10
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
  'default seeds': { topology: {} },
  'no faults': { ...threeVoters, faultNames: [] },
  // Just above what counts as a loaded run.
  'no faults, least load': { ...threeVoters, faultNames: [], loadPerSecond: 98 },
  'all faults': threeVoters,
}

/** Collects the reconfigurations that any server has applied. */
function reconfigurationsInto(zxids: Set<number>): Checker {
  return {
    name: 'reconfigurations',
    reads: ['applied'],
    observe(it) {
      if (it.type === 'applied' && !it.isReplay && it.txn.header.type === OpCode.reconfig)
        zxids.add(it.zxid)
      return undefined
    },
  }
}

async function measure(name: string, warmUps: number): Promise<Figures> {
  let cpuSeconds = 0
  let virtualSeconds = 0
  let events = 0
  let operations = 0
  let elections = 0
  let repairs = 0
  let reconfigurations = 0
  for (let run = 1 - warmUps; run <= options.seeds; run++) {
    const seed = run > 0 ? run : lastWarmUpSeed + run
    const before = process.cpuUsage()
    const zxids = new Set<number>()
    const createCheckers = (it: SimulationOptions): Checker[] => [
      ...standardCheckers(it),
      reconfigurationsInto(zxids),
    ]
    const request = { ...scenarios[name]!, seed, createCheckers }
    const result = await runRequest(request)
    if (result.violation !== undefined)
      console.log(`${name}: seed ${seed} fails: ${result.violation.message}`)
    if (run <= 0) continue
    cpuSeconds += cpuUsSince(before) / 1e6
    virtualSeconds += result.virtualMs / 1_000
    events += result.steps
    operations += result.replyCount
    elections += result.leaderCount
    repairs += result.reports.get('DATA_REPAIRED') ?? 0
    reconfigurations += zxids.size
  }
  return {
    electionsPerCpuSecond: elections / cpuSeconds,
    repairsPerCpuSecond: repairs / cpuSeconds,
    reconfigurationsPerCpuSecond: reconfigurations / cpuSeconds,
    cpuSecondsPerSeed: cpuSeconds / options.seeds,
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
    reporter('simulator')(name, await measure(name, i === 0 ? options.warmUp : warmUpCount))
})
