/**
 * A run with backups. Its first ensemble is that of the seed, with all its clients and checkers. That ensemble is then lost and restored,
 * and so is its successor. The restored ensembles are unpartitioned, and their only clients write marks, because the other checkers assume
 * a chain that begins with an empty tree.
 */
import { restoreEpochMargin } from '@quorate/log/backup/backup-state'
import { KeptBackups } from '../checkers/backups/kept-backups.ts'
import { RestoredStates } from '../checkers/backups/restored-states.ts'
import { RestoredTokens } from '../checkers/backups/restored-tokens.ts'
import { Liveness } from '../checkers/consensus/liveness.ts'
import { ServerFailures } from '../checkers/consensus/server-failures.ts'
import { noApplications } from '../client/applications.ts'
import type { Fault } from '../faults/fault.ts'
import { allFaults } from '../faults/nemesis.ts'
import { Prng } from '../prng.ts'
import {
  simulateAsync,
  simulationDefaults,
  type SimulationOptions,
  type SimulationResult,
} from '../simulation.ts'
import { BackedUpEnsemble, type BackupSite, type EnsemblePlan } from './backed-up-ensemble.ts'
import type { Restoration } from './backup-inspector.ts'
import { BackupStore } from './backup-store.ts'

type Simulate = (options: SimulationOptions) => Promise<SimulationResult>

const restoreCount = 2
const downtimeMs = 60_000
/** Gives each restored ensemble random streams of its own. */
const seedDistance = 2 ** 40

export async function simulateWithBackups(
  options: SimulationOptions,
  simulateFirst: Simulate,
): Promise<SimulationResult> {
  const random = new Prng(`backups of seed ${options.seed}`)
  const site: BackupSite = {
    store: new BackupStore(random.chance(0.5), random.fork('store')),
    hasLinks: random.chance(0.7),
    ensembleByChain: new Map(),
    checkers: [new RestoredStates(), new RestoredTokens(), new KeptBackups()],
  }
  // The checkers must know of every wrong clock, so the faults of the backups replace those of the nemesis.
  const faults = options.faults.filter(({ name }) => !name.startsWith('clock.'))
  const hasFaults = faults.length > 0
  const plan = {
    number: 0,
    offsetMs: 0,
    restoration: undefined,
    hasFaults,
    isDestroyedEarly: false,
  }
  let last = await runEnsemble(site, plan, { ...options, faults }, simulateFirst)
  let { result } = last
  let highestEpoch = 0
  for (let number = 1; number <= restoreCount; number++) {
    let { restoration } = last
    if (result.violation !== undefined || restoration === undefined) break
    // The manual asks for --epoch if a restored ensemble has left no backups.
    if (!restoration.archivedEnsembles.has(number - 1))
      restoration = {
        ...restoration,
        epoch: Math.max(restoration.epoch, highestEpoch + restoreEpochMargin),
      }
    highestEpoch = restoration.epoch
    const offsetMs = result.virtualMs + number * downtimeMs
    const next = { number, offsetMs, restoration, hasFaults, isDestroyedEarly: random.chance(0.6) }
    last = await runEnsemble(site, next, restoredOptions(options, number, faults), simulateAsync)
    result = combined(result, last.result)
  }
  return result
}

async function runEnsemble(
  site: BackupSite,
  plan: EnsemblePlan,
  options: SimulationOptions,
  simulate: Simulate,
): Promise<{ readonly result: SimulationResult; readonly restoration: Restoration | undefined }> {
  let ensemble: BackedUpEnsemble | undefined
  const result = await simulate({
    ...options,
    createAddition: (runner, fleet, hasFaults) =>
      (ensemble = new BackedUpEnsemble(runner, fleet, site, {
        ...plan,
        hasFaults: plan.hasFaults && hasFaults,
      })),
  })
  return { result, restoration: ensemble?.restoration }
}

function restoredOptions(
  { seed, consensus, storage = 'memory', topology, trace }: SimulationOptions,
  number: number,
  faults: readonly Fault[],
): SimulationOptions {
  return {
    ...simulationDefaults,
    ...noApplications,
    seed: seed + number * seedDistance,
    consensus,
    storage,
    trace,
    topology: { isStandalone: topology.isStandalone, spareCount: 0 },
    faults: faults.filter((fault) => allFaults.includes(fault)),
    durationMs: 3_000,
    calmMs: 0,
    clientCount: 0,
    floodClientCount: 0,
    tenantClientCount: 0,
    createCheckers: ({ livenessBoundMs }) => [new ServerFailures(), new Liveness(livenessBoundMs)],
  }
}

/** The counts of the first ensemble, with the time and the backups of the later one. */
function combined(first: SimulationResult, later: SimulationResult): SimulationResult {
  const reports = new Map(first.reports)
  for (const [code, count] of [...later.reports, ['BACKUPS restored ensembles', 1] as const])
    if (code.startsWith('BACKUP')) reports.set(code, (reports.get(code) ?? 0) + count)
  const virtualMs = first.virtualMs + later.virtualMs
  const hash = `${first.hash}+${later.hash}`
  return { ...first, reports, virtualMs, hash, violation: later.violation }
}
