/** A run as requested on the command line. It is plain data, so it can be passed to a child process. */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { autopilotRunDefaults } from './autopilot/autopilot-settings.ts'
import { runDrill } from './drills/drill-run.ts'
import { type Drill, drills } from './drills/drills.ts'
import type { LineSink } from './event-log.ts'
import type { Fault } from './faults/fault.ts'
import { allFaults } from './faults/nemesis.ts'
import { storeFaults } from './faults/store-faults.ts'
import { groupFaults } from './partitions/group-faults.ts'
import { partitionRunDefaults } from './partitions/run-defaults.ts'
import { Prng } from './prng.ts'
import {
  simulateAsync,
  simulationDefaults,
  type SimulationOptions,
  type SimulationResult,
} from './simulation.ts'
import type { StorageChoice } from './store/storage-choice.ts'
import type { TopologyOptions } from './topology.ts'
import { featureBudget, featureNames } from './workload/features.ts'

/** Undefined fields take their values from {@link defaultsOf}. */
export interface RunRequest {
  readonly seed: number
  readonly topology: TopologyOptions
  readonly consensus?: ConsensusName | undefined
  readonly autopilot?: boolean | undefined
  /** Whether the tree is partitioned. Such a run has workloads and faults of its own. */
  readonly partitions?: boolean | undefined
  /** The data groups of a partitioned run. By default the seed decides. */
  readonly groups?: number | 'auto' | undefined
  /** Whether a partitioned run is a script that crashes one party at one step of a move or a close. */
  readonly crashesSteps?: boolean | undefined
  /** Whether the servers take backups, and the ensemble is lost and restored. By default the seed decides. */
  readonly backups?: boolean | undefined
  readonly storage?: StorageChoice | undefined
  readonly durationMs?: number | undefined
  /** The maximum number of events in the fault phase. */
  readonly stepsMax?: number | undefined
  readonly clientCount?: number | undefined
  readonly realClientCount?: number | undefined
  readonly recipeClientCount?: number | undefined
  readonly dataClientCount?: number | undefined
  readonly memberClientCount?: number | undefined
  readonly burstClientCount?: number | undefined
  readonly streamClientCount?: number | undefined
  readonly floodClientCount?: number | undefined
  readonly tenantClientCount?: number | undefined
  readonly loadPerSecond?: number | undefined
  /** The names of the faults to inject. All others are disabled. */
  readonly faultNames?: readonly string[] | undefined
  readonly workload?: string | undefined
}

const knownFaults: readonly Fault[] = [...allFaults, ...storeFaults, ...groupFaults]

export const faultNames: readonly string[] = [...knownFaults, ...drills].map(({ name }) => name)

/** @throws Error that lists the valid names, if a name is unknown */
export function faultsByName(names: readonly string[]): readonly Fault[] {
  for (const name of names)
    if (!faultNames.includes(name))
      throw new Error(`unknown fault "${name}"; choose from ${faultNames.join(', ')}`)
  return knownFaults.filter(({ name }) => names.includes(name))
}

export function defaultsOf(request: RunRequest): Omit<SimulationOptions, 'seed'> {
  const { autopilot, storage = 'memory' } = request
  return {
    ...simulationDefaults,
    ...featureBudget(request, simulationDefaults),
    ...((request.faultNames ?? request.workload) === undefined && { recoveryLoadMs: 2_000 }),
    ...(hasBursts(request) && burstDefaults(request)),
    ...(autopilot === true && autopilotRunDefaults),
    ...(storage !== 'memory' && { faults: [...allFaults, ...storeFaults] }),
    ...(request.partitions === true && partitionRunDefaults(storage)),
  }
}

/** One seed in so many is long and steadily loaded. It costs as much as three others. */
const steadyPeriod = 16

/** The load between bursts. Each seed picks one. */
const steadyLoads = [
  { clientCount: 4, loadPerSecond: 10 },
  { clientCount: 6, loadPerSecond: 15 },
  { clientCount: 8, loadPerSecond: 40 },
  { clientCount: 12, loadPerSecond: 150 },
]

/** The rule for removing files decides only where snapshots pile up, which frequent elections and repairs prevent. */
const crowdedDefaults = {
  isCrowded: true,
  clientCount: 4,
  loadPerSecond: 80,
  faultPauseMostMs: 300,
  faults: faultsByName(['disk.full', 'network.rejoin', 'network.reset']),
}

/** A run that specifies its clients or their load, or has no faults, gets a steady load. */
function hasBursts(request: RunRequest): boolean {
  const { seed, loadPerSecond, clientCount, workload, realClientCount = 0 } = request
  if (request.autopilot === true || request.partitions === true) return false
  if ((loadPerSecond ?? clientCount ?? workload) !== undefined || realClientCount > 0) return false
  if (featureNames(request).length > 0 || request.faultNames?.length === 0) return false
  return seed % steadyPeriod !== 1
}

function burstDefaults({ seed, durationMs }: RunRequest): Partial<SimulationOptions> {
  const isCrowded = seed % 6 === 3
  return {
    hasBursts: true,
    ...new Prng(`load of seed ${seed}`).pick(steadyLoads),
    faultPauseMostMs: 500,
    // A budget of events makes seeds cost about the same, whatever their servers and clients.
    stepsMax: durationMs === undefined ? (isCrowded ? 30_000 : 16_000) : Infinity,
    recoveryLoadMs: 0,
    // The checkers of expiry, starvation and retention need up to 6.5 s without faults. Waiting for them adds half to the cost.
    calmMs: seed % 3 === 2 ? 7_000 : 0,
    ...(isCrowded && crowdedDefaults),
  }
}

/** Runs the random faults and then the recovery drills. The result is that of the part that failed, or else that of the first part. */
export async function runRequest(request: RunRequest, trace?: LineSink): Promise<SimulationResult> {
  const { faultNames: names, ...asked } = request
  const options: SimulationOptions = {
    ...defaultsOf(request),
    ...Object.fromEntries(Object.entries(asked).filter(([, value]) => value !== undefined)),
    ...(names === undefined ? {} : { faults: faultsByName(names) }),
    seed: request.seed,
    trace,
  }
  const due = drillsOf(request)
  const hasOnlyDrills = due.length > 0 && options.faults.length === 0
  let result = await (hasOnlyDrills ? runDrill(due.shift()!, options) : runFaults(request, options))
  for (const drill of due) {
    if (result.violation !== undefined) break
    const drilled = await runDrill(drill, options)
    const reports = new Map(result.reports).set(`DRILL ${drill.name}`, 1)
    for (const [code, count] of drilled.reports)
      if (code.startsWith('PROBE ')) reports.set(code, (reports.get(code) ?? 0) + count)
    result = drilled.violation === undefined ? { ...result, reports } : drilled
  }
  return result
}

async function runFaults(
  request: RunRequest,
  options: SimulationOptions,
): Promise<SimulationResult> {
  if (request.partitions === true && request.crashesSteps === true)
    return (await import('./partitions/step-crash-run.ts')).simulateStepCrash(options)
  const simulate =
    request.partitions === true
      ? (await import('./partitions/partitioned-fleet.ts')).simulatePartitions
      : simulateAsync
  if (!hasBackups(request)) return simulate(options)
  return (await import('./backups/backup-run.ts')).simulateWithBackups(options, simulate)
}

const backupChance = 0.15

/** Like the features of clients, backups are drawn only for a run that asks for no other feature. */
function hasBackups(request: RunRequest): boolean {
  const { seed, backups, autopilot, workload } = request
  if (autopilot === true) return false
  const isOpen = workload === undefined && featureNames(request).length === 0
  return backups ?? (isOpen && new Prng(`has backups ${seed}`).chance(backupChance))
}

/** The named drills, or by default those of the seed. A drill needs a fixed ensemble that tolerates a failure. */
function drillsOf(request: RunRequest): Drill[] {
  const { seed, topology, faultNames: names } = request
  if (topology.isStandalone === true || (topology.voterCount ?? 3) < 3) return []
  if (request.autopilot === true || request.crashesSteps === true) return []
  // A partitioned drill costs three times as much, so only every third round of seeds has them.
  const rounds = request.partitions === true ? 3 : 1
  const inTurn = drills.filter(({ period }) => period === undefined)
  const isDue = (drill: Drill): boolean =>
    drill.period === undefined
      ? drill === inTurn[seed % (inTurn.length * rounds)]
      : seed % (drill.period * rounds) === 0
  return drills.filter((drill) => names?.includes(drill.name) ?? isDue(drill))
}

/** The arguments of `quorate simulate` that ask for this run. */
export function argumentsOf(request: RunRequest): readonly string[] {
  const { topology, faultNames: names } = request
  return [
    `--seed ${request.seed}`,
    ...(topology.isStandalone === true ? ['--standalone'] : []),
    ...(request.autopilot === true ? ['--autopilot'] : []),
    ...(request.partitions === true ? ['--partitions'] : []),
    ...(request.crashesSteps === true ? ['--crash-steps'] : []),
    ...option('groups', request.groups),
    ...(request.backups === undefined ? [] : [`--backups ${request.backups ? 'on' : 'off'}`]),
    ...option('consensus', request.consensus),
    ...option('storage', request.storage),
    ...option('voters', topology.voterCount),
    ...option('observers', topology.observerCount),
    ...option('duration-ms', request.durationMs),
    ...option('steps', request.stepsMax),
    ...option('clients', request.clientCount),
    ...option('real-clients', request.realClientCount),
    ...option('recipe-clients', request.recipeClientCount),
    ...option('data-clients', request.dataClientCount),
    ...option('member-clients', request.memberClientCount),
    ...option('burst-clients', request.burstClientCount),
    ...option('stream-clients', request.streamClientCount),
    ...option('flood-clients', request.floodClientCount),
    ...option('tenant-clients', request.tenantClientCount),
    ...option('load', request.loadPerSecond),
    ...option('workload', request.workload),
    ...(names === undefined ? [] : [`--faults ${names.length === 0 ? 'none' : names.join(',')}`]),
  ]
}

function option(name: string, value: string | number | undefined): readonly string[] {
  return value === undefined ? [] : [`--${name} ${value}`]
}
