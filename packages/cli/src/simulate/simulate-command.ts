/** `quorate simulate`: runs a deterministic simulation of an ensemble, once for each seed. */
import { parseArgs } from 'node:util'
import {
  consensusNames,
  faultNames,
  faultsByName,
  storageChoices,
  workloadNames,
} from '@quorate/simulator'
import { printSeeds, type SeedRuns } from '@quorate/simulator/node'
import { withProgress } from '../terminal/polled-progress.ts'
import { ignoreClosedOutput } from '../terminal/closed-output.ts'

const usage = `usage: quorate simulate --seed N [--seeds K] [options]
       quorate simulate --seeds A..B [options]

Simulates an ensemble with its disks, network and clients in virtual time, injects
faults, and checks the results. The seed determines the whole run, so it produces
the same event log, and the same printed hash, on every machine.

options                                                            default
  --seed N             the seed, or the first of several
  --seeds K            run K seeds, starting at --seed
  --seeds A..B         run all seeds from A to B
  --minutes M          start no new seed after M minutes           no limit
  --consensus E        the engine: zab, raft or paxos              zab
  --storage S          where servers keep the tree: memory,        memory
                       stored (a key-value store with a tiny
                       cache), or mixed (switched at restarts)
  --voters V           number of voting servers                    set by the seed
  --observers O        number of observers                         set by the seed
  --standalone         simulate a standalone server
  --autopilot          let servers join, leave and die while
                       autopilot keeps --voters voters; the
                       defaults are then 2 clients and --load 6
  --partitions         partition the tree, and move its units
                       between groups all the time; the defaults
                       are then 7 scripted clients, 2 real ones
                       and --duration-ms 3000
  --groups G           number of data groups, or "auto"            set by the seed
  --crash-steps        with --partitions: each seed crashes one
                       party at one step of a move or a session's
                       close; 126 seeds cover all combinations
  --faults a,b,...     inject only these faults, or "none"         all
  --workload W         run only this workload                      all
  --clients N          number of client sessions                   12
  --real-clients N     how many of them use the client library     2 or 3 of 12
  --recipe-clients N   extra clients that use locks and elections  in 1 of 36 seeds
  --data-clients N     extra clients that use queues, counters     in 1 of 36 seeds
                       and caches
  --member-clients N   extra clients that use groups, service      in 1 of 36 seeds
                       discovery and barriers
  --load N             operations per virtual second               150
  --duration-ms N      virtual time during which faults occur      20000
  --steps N            maximum number of events during that time   no limit
  --jobs J             number of processes that run seeds          1
  --shrink N           maximum runs to minimize a failing seed     60
  --trace              print every event

Exit codes: 0 no violation, 1 a violation was found, 2 invalid arguments.
`

const options = {
  seed: { type: 'string' },
  seeds: { type: 'string' },
  minutes: { type: 'string' },
  consensus: { type: 'string' },
  storage: { type: 'string' },
  voters: { type: 'string' },
  observers: { type: 'string' },
  standalone: { type: 'boolean', default: false },
  autopilot: { type: 'boolean', default: false },
  partitions: { type: 'boolean', default: false },
  'crash-steps': { type: 'boolean', default: false },
  groups: { type: 'string' },
  faults: { type: 'string' },
  workload: { type: 'string' },
  clients: { type: 'string' },
  'real-clients': { type: 'string' },
  'recipe-clients': { type: 'string' },
  'data-clients': { type: 'string' },
  'member-clients': { type: 'string' },
  load: { type: 'string' },
  'duration-ms': { type: 'string' },
  steps: { type: 'string' },
  jobs: { type: 'string' },
  shrink: { type: 'string' },
  trace: { type: 'boolean', default: false },
} as const

const shrinkRunsDefault = 60

/** @returns the exit code */
export async function run(args: readonly string[]): Promise<number> {
  if (args.includes('--help') || args.includes('-h')) {
    process.stdout.write(`${usage}\nfaults: ${faultNames.join(', ')}\n`)
    process.stdout.write(`workloads: ${workloadNames.join(', ')}\n`)
    return 0
  }
  let runs: SeedRuns
  try {
    runs = parseSimulateArguments(args)
  } catch (error) {
    process.stderr.write(`quorate simulate: ${(error as Error).message}\n`)
    return 2
  }
  ignoreClosedOutput()
  const showsProgress = process.stderr.isTTY && !runs.isTraced
  const failedCount = await (showsProgress ? printSeedsWithProgress(runs) : printSeeds(runs))
  return failedCount === 0 ? 0 : 1
}

function printSeedsWithProgress(runs: SeedRuns): Promise<number> {
  const total = Number.isFinite(runs.lastSeed) ? runs.lastSeed - runs.firstSeed + 1 : undefined
  let done = 0
  return withProgress(
    'Simulating',
    () => ({ done, total, unit: 'seeds' }),
    (progress) => printSeeds(runs, { seedFinished: () => done++, clear: () => progress.clear() }),
  )
}

/** @throws Error that says which argument is wrong, and what is allowed */
export function parseSimulateArguments(args: readonly string[]): SeedRuns {
  const { values } = parseArgs({ args: [...args], options })
  const minutes = optionalWhole('--minutes', values.minutes)
  const voterCount = optionalWhole('--voters', values.voters)
  const observerCount = optionalWhole('--observers', values.observers)
  if (values.standalone && (voterCount ?? observerCount) !== undefined)
    throw new Error('--standalone cannot be combined with --voters or --observers.')
  if (values.standalone && values.consensus !== undefined)
    throw new Error('--standalone cannot be combined with --consensus.')
  if (values.autopilot && values.standalone)
    throw new Error('--standalone cannot be combined with --autopilot.')
  if (values.autopilot && values.workload === 'reconfiguration')
    throw new Error('--workload reconfiguration cannot be combined with --autopilot.')
  if (values.autopilot && voterCount === 0)
    throw new Error('Invalid --voters "0": expected at least 1.')
  return {
    ...seedsOf(values.seed, values.seeds, minutes),
    minutes,
    request: {
      topology: values.standalone ? { isStandalone: true } : { voterCount, observerCount },
      consensus: choiceOf('--consensus', values.consensus, consensusNames),
      ...(values.storage !== undefined && {
        storage: choiceOf('--storage', values.storage, storageChoices),
      }),
      ...(values.autopilot && { autopilot: true }),
      ...partitionsOf(values),
      durationMs: optionalWhole('--duration-ms', values['duration-ms']),
      stepsMax: optionalWhole('--steps', values.steps),
      clientCount: optionalPositive('--clients', values.clients),
      realClientCount: optionalWhole('--real-clients', values['real-clients']),
      recipeClientCount: optionalWhole('--recipe-clients', values['recipe-clients']),
      dataClientCount: optionalWhole('--data-clients', values['data-clients']),
      memberClientCount: optionalWhole('--member-clients', values['member-clients']),
      loadPerSecond: optionalPositive('--load', values.load),
      faultNames: faultNamesOf(values.faults),
      workload: choiceOf('--workload', values.workload, workloadNames),
    },
    isTraced: values.trace,
    jobs: optionalPositive('--jobs', values.jobs) ?? 1,
    shrinkRunsMax: optionalWhole('--shrink', values.shrink) ?? shrinkRunsDefault,
  }
}

const unpartitionedOptions = ['autopilot', 'workload'] as const

function partitionsOf(
  values: {
    readonly partitions: boolean
    readonly 'crash-steps': boolean
    readonly groups?: string
    readonly voters?: string
  } & {
    readonly [name in (typeof unpartitionedOptions)[number]]?: string | boolean
  },
): Pick<SeedRuns['request'], 'partitions' | 'groups' | 'crashesSteps'> {
  const { partitions, groups, 'crash-steps': crashesSteps } = values
  if (!partitions && crashesSteps) throw new Error('--crash-steps needs --partitions.')
  if (!partitions && groups !== undefined) throw new Error('--groups needs --partitions.')
  if (!partitions) return {}
  const other = unpartitionedOptions.find((name) => (values[name] ?? false) !== false)
  if (other !== undefined) throw new Error(`--partitions cannot be combined with --${other}.`)
  optionalPositive('--voters', values.voters)
  return {
    partitions,
    crashesSteps,
    groups: groups === 'auto' ? groups : optionalPositive('--groups', groups),
  }
}

function seedsOf(
  seed: string | undefined,
  seeds: string | undefined,
  minutes: number | undefined,
): { readonly firstSeed: number; readonly lastSeed: number } {
  const isRange = seeds?.includes('..') === true
  if (seed === undefined ? !isRange : isRange)
    throw new Error('Specify --seed N, --seed N --seeds K, or --seeds A..B.')
  if (isRange) {
    const [first, last] = seeds.split('..')
    const [firstSeed, lastSeed] = [whole('--seeds', first), whole('--seeds', last)]
    if (lastSeed < firstSeed)
      throw new Error(
        `Invalid --seeds "${seeds}": the first seed must not be greater than the last.`,
      )
    return { firstSeed, lastSeed }
  }
  const firstSeed = whole('--seed', seed)
  if (seeds !== undefined) {
    const count = whole('--seeds', seeds)
    if (count === 0) throw new Error('Invalid --seeds "0": expected at least 1.')
    return { firstSeed, lastSeed: firstSeed + count - 1 }
  }
  return { firstSeed, lastSeed: minutes === undefined ? firstSeed : Infinity }
}

function faultNamesOf(text: string | undefined): readonly string[] | undefined {
  if (text === undefined) return undefined
  if (text === 'none') return []
  return faultsByName(text.split(',')).map(({ name }) => name)
}

function choiceOf<T extends string>(
  name: string,
  text: string | undefined,
  choices: readonly T[],
): T | undefined {
  const choice = choices.find((it) => it === text)
  if (text !== undefined && choice === undefined)
    throw new Error(`Invalid ${name} "${text}": expected one of ${choices.join(', ')}.`)
  return choice
}

function optionalWhole(name: string, text: string | undefined): number | undefined {
  return text === undefined ? undefined : whole(name, text)
}

function optionalPositive(name: string, text: string | undefined): number | undefined {
  const value = optionalWhole(name, text)
  if (value === 0) throw new Error(`Invalid ${name} "0": expected at least 1.`)
  return value
}

function whole(name: string, text: string | undefined): number {
  const value = Number(text)
  if (text === undefined || !/^\d+$/.test(text) || !Number.isSafeInteger(value))
    throw new Error(`Invalid ${name} "${text ?? ''}": expected a whole number.`)
  return value
}
