/** `quorate simulate`: runs a deterministic simulation of an ensemble, once for each seed. */
import { consensusNames } from '@quorate/consensus/engine/engine'
import { faultNames, faultsByName } from '@quorate/simulator/run-request'
import { storageChoices } from '@quorate/simulator/store/storage-choice'
import { workloadNames } from '@quorate/simulator/workload/mixed-workload'
import { printSeeds } from '@quorate/simulator/node/print-seeds'
import type { SeedRuns } from '@quorate/simulator/node/seed-runs'
import { type Command, defineCommand } from '../arguments/command.ts'
import { durationOr } from '../arguments/duration.ts'
import { defineSyntax, type Given, type Syntax } from '../arguments/syntax.ts'
import { whole, wholeNumber } from '../arguments/values.ts'
import { withProgress } from '../terminal/polled-progress.ts'
import { ignoreClosedOutput } from '../terminal/closed-output.ts'

const anyNumber = { min: 0, max: Number.MAX_SAFE_INTEGER }
const count = whole(anyNumber)
const positive = whole({ ...anyNumber, min: 1 })

export const simulateSyntax: Syntax<SeedRuns> = defineSyntax({
  name: 'simulate',
  usage: ['--seed N [--seeds K] [options]', '--seeds A..B [options]'],
  description: `Simulates an ensemble with its disks, network and clients in virtual time, injects
faults, and checks the results. A seed produces the same run on every machine.`,
  options: {
    seed: { value: 'N', read: count, help: 'the seed, or the first of several' },
    seeds: { value: 'K|A..B', help: 'run K seeds, starting at --seed, or all seeds from A to B' },
    minutes: {
      value: 'DURATION',
      read: durationOr(count, { minMs: 0 }, 60_000),
      help: 'start no new seed after this time; a bare number means minutes',
    },
    consensus: {
      value: 'ENGINE',
      choices: consensusNames,
      help: 'zab, raft or paxos (default zab)',
    },
    storage: {
      value: 'MODE',
      choices: storageChoices,
      help: 'where servers keep the tree: memory (the default), stored (a key-value store with a tiny cache), or mixed (servers switch modes when they restart)',
    },
    voters: {
      value: 'N',
      read: count,
      help: 'number of voting servers (default: set by the seed)',
    },
    observers: { value: 'N', read: count, help: 'number of observers (default: set by the seed)' },
    standalone: { help: 'simulate a standalone server' },
    autopilot: {
      help: 'let servers join, leave and die while autopilot maintains the number of voters; lowers the default --clients and --load',
    },
    partitions: {
      help: 'partition the tree, and keep moving subtrees between groups; changes the default clients and --duration-ms',
    },
    backups: {
      value: 'on|off',
      choices: ['on', 'off'],
      help: 'take scheduled backups, then lose and restore the ensemble twice (default: set by the seed)',
    },
    groups: {
      value: 'N',
      read: groupsOf,
      help: 'number of data groups, or auto (default: set by the seed)',
    },
    'crash-steps': {
      help: 'with --partitions: each seed crashes one process at one step of moving a unit or closing a session; 126 seeds cover all combinations',
    },
    faults: {
      value: 'NAMES',
      read: faultNamesOf,
      help: 'inject only these comma-separated faults, such as process.kill, or none; an unknown name prints the list',
    },
    workload: {
      value: 'NAME',
      choices: workloadNames,
      help: `run only this workload: ${workloadNames.join(', ')}`,
    },
    clients: {
      value: 'N',
      read: positive,
      help: 'number of client sessions (default: 4 to 12, set by the seed)',
    },
    'real-clients': {
      value: 'N',
      read: count,
      help: 'how many of the --clients use the client library (default: 2 or 3 in every 12)',
    },
    'recipe-clients': {
      value: 'N',
      read: count,
      help: 'extra clients that use locks and elections (default: set by the seed)',
    },
    'data-clients': {
      value: 'N',
      read: count,
      help: 'extra clients that use queues, counters and caches',
    },
    'member-clients': {
      value: 'N',
      read: count,
      help: 'extra clients that use groups, service discovery and barriers',
    },
    'flood-clients': {
      value: 'N',
      read: count,
      help: 'extra clients that flood the servers while their rate limits change (default: set by the seed)',
    },
    'tenant-clients': {
      value: 'N',
      read: count,
      help: 'extra clients whose grants and passwords keep changing (default: set by the seed)',
    },
    'burst-clients': {
      value: 'N',
      read: count,
      help: 'extra clients that make hundreds of writes at once',
    },
    'stream-clients': {
      value: 'N',
      read: count,
      help: 'extra clients that read change streams (default: 1 in most seeds)',
    },
    load: {
      value: 'N',
      read: positive,
      help: 'operations per virtual second (default: up to 150, and bursts around faults)',
    },
    'duration-ms': {
      value: 'DURATION',
      read: durationOr(count, { minMs: 0 }),
      help: 'virtual time during which faults occur; a bare number means milliseconds (default: up to 20s)',
    },
    steps: {
      value: 'N',
      read: count,
      help: 'maximum number of simulated events during --duration-ms',
    },
    jobs: { value: 'N', read: positive, default: '1', help: 'number of processes that run seeds' },
    shrink: {
      value: 'N',
      read: count,
      default: '60',
      help: 'maximum runs to minimize a failing seed',
    },
    trace: { help: 'print every event' },
  },
  examples: ['--seeds 1..200 --jobs 4 --consensus raft', '--seed 7 --trace'],
  exitCodes: { 0: 'no violation', 1: 'a violation was found' },
  parse(values, _, { given }): SeedRuns {
    const { minutes, voters, observers, storage, autopilot, partitions, groups } = values
    checkCombination(given)
    if (autopilot && values.workload === 'reconfiguration')
      throw new Error('--workload reconfiguration cannot be combined with --autopilot.')
    if ((autopilot || partitions) && voters === 0)
      throw new Error('Invalid --voters "0": expected at least 1.')
    return {
      ...seedsOf(values.seed, values.seeds, minutes),
      minutes,
      request: {
        topology: values.standalone
          ? { isStandalone: true }
          : { voterCount: voters, observerCount: observers },
        consensus: values.consensus,
        ...(storage !== undefined && { storage }),
        ...(autopilot && { autopilot }),
        ...(values.backups !== undefined && { backups: values.backups === 'on' }),
        ...(partitions && { partitions, crashesSteps: values['crash-steps'], groups }),
        durationMs: values['duration-ms'],
        stepsMax: values.steps,
        clientCount: values.clients,
        realClientCount: values['real-clients'],
        recipeClientCount: values['recipe-clients'],
        dataClientCount: values['data-clients'],
        memberClientCount: values['member-clients'],
        burstClientCount: values['burst-clients'],
        streamClientCount: values['stream-clients'],
        floodClientCount: values['flood-clients'],
        tenantClientCount: values['tenant-clients'],
        loadPerSecond: values.load,
        faultNames: values.faults,
        workload: values.workload,
      },
      isTraced: values.trace,
      jobs: values.jobs,
      shrinkRunsMax: values.shrink,
    }
  },
})

export const run: Command = defineCommand(simulateSyntax, async (runs) => {
  ignoreClosedOutput()
  const showsProgress = process.stderr.isTTY && !runs.isTraced
  const failedCount = await (showsProgress ? printSeedsWithProgress(runs) : printSeeds(runs))
  return failedCount === 0 ? 0 : 1
})

function printSeedsWithProgress(runs: SeedRuns): Promise<number> {
  const total = Number.isFinite(runs.lastSeed) ? runs.lastSeed - runs.firstSeed + 1 : undefined
  let done = 0
  return withProgress(
    'Simulating',
    () => ({ done, total, unit: 'seeds' }),
    (progress) => printSeeds(runs, { seedFinished: () => done++, clear: () => progress.clear() }),
  )
}

function checkCombination(given: Given): void {
  const conflicts = {
    standalone: ['voters', 'observers', 'consensus', 'autopilot'],
    partitions: ['autopilot', 'workload'],
    backups: ['autopilot', 'crash-steps'],
  }
  for (const [name, others] of Object.entries(conflicts))
    for (const other of others)
      if (given.has(name) && given.has(other))
        throw new Error(`--${name} cannot be combined with --${other}.`)
  for (const name of ['crash-steps', 'groups'])
    if (given.has(name) && !given.has('partitions'))
      throw new Error(`--${name} needs --partitions.`)
}

function seedsOf(
  seed: number | undefined,
  seeds: string | undefined,
  minutes: number | undefined,
): { readonly firstSeed: number; readonly lastSeed: number } {
  const [first = '', last] = seeds?.split('..') ?? []
  if ((seed === undefined) === (last === undefined))
    throw new Error('Specify --seed N, --seed N --seeds K, or --seeds A..B.')
  if (seed === undefined) {
    const firstSeed = count(first, '--seeds')
    return { firstSeed, lastSeed: wholeNumber('--seeds', last!, { ...anyNumber, min: firstSeed }) }
  }
  if (seeds !== undefined)
    return { firstSeed: seed, lastSeed: seed + positive(seeds, '--seeds') - 1 }
  return { firstSeed: seed, lastSeed: minutes === undefined ? seed : Infinity }
}

function groupsOf(text: string, flag: string): number | 'auto' {
  return text === 'auto' ? text : positive(text, flag)
}

function faultNamesOf(text: string): readonly string[] {
  const names = text === 'none' ? [] : text.split(',')
  // It checks all names, but returns no drills.
  faultsByName(names)
  return faultNames.filter((name) => names.includes(name))
}
