/**
 * Runs a recovery drill. It has an ensemble of its own, with the default timeouts instead of the simulator's short ones, a small tree and
 * few clients. Minutes of virtual time are therefore cheap, and a drill can be replayed without the rest of its seed's run.
 */
import { engineDefaults } from '@quorate/consensus/engine/engine-options'
import { ClosedQuorum } from '../checkers/consensus/closed-quorum.ts'
import { ServiceRecovery } from '../checkers/consensus/service-recovery.ts'
import { Healing } from '../checkers/recipes/healing.ts'
import { NeedlessLosses } from '../checkers/sessions/needless-losses.ts'
import type { NetworkConditions } from '../network/conditions.ts'
import { Prng } from '../prng.ts'
import type { SimulationOptions, SimulationResult } from '../simulation.ts'
import { usPerMs } from '../world.ts'
import { type DrillBed, type DrillBedOptions, PlainDrillBed } from './drill-bed.ts'
import { DrillClients } from './drill-clients.ts'
import { type Drill, ledBy } from './drills.ts'

/** The default of `cnxTimeout`. */
const dialTimeoutUs = 5_000_000

export async function runDrill(
  drill: Drill,
  options: SimulationOptions & { readonly partitions?: boolean | undefined },
): Promise<SimulationResult> {
  const random = new Prng(`${drill.name} ${options.seed}`)
  const drawn = drawOptions(drill, options, random)
  const Bed =
    options.partitions === true
      ? (await import('../partitions/bed/partitioned-drill-bed.ts')).PartitionedDrillBed
      : PlainDrillBed
  const bed: DrillBed = new Bed(drawn)
  const { servers } = bed.root
  const clients = new DrillClients(bed)
  Object.assign(bed.network.conditions, { dialTimeoutUs }, drawLatency(drill, random))
  bed.checkers.add([new ServiceRecovery(), new NeedlessLosses(), new Healing()])
  bed.world.reported(`DRILL ${drill.name}`)
  const result = await bed.play(async () => {
    const creator = clients.connect(servers[0]!)
    await bed.createPaths(creator)
    creator.process.kill(false)
    await bed.settle()
    const voters = random.shuffled(servers.slice(0, drawn.voterCount))
    const leader = voters.find((it) => ledBy(bed, it).length > 0)!
    const followers = voters.filter((it) => it !== leader)
    await drill.run({ bed, clients, random, servers, leader, followers })
    if (!bed.hasReplacedCheckers) await bed.settle()
    bed.world.observe({ type: 'ended' })
  })
  return { ...result, violation: result.violation && { ...result.violation, drill: drill.name } }
}

function drawLatency({ roundTripsMs }: Drill, random: Prng): Partial<NetworkConditions> {
  const short = { latencyMostUs: random.pick([300, 2_000, 10_000]) }
  const roundTripMs = roundTripsMs === undefined ? 0 : random.pick(roundTripsMs)
  if (roundTripMs === 0) return short
  const latencyMostUs = (roundTripMs * usPerMs) / 2
  const leastPercent = random.pick([50, 90])
  return { latencyLeastUs: (latencyMostUs * leastPercent) / 100, latencyMostUs }
}

function drawOptions(drill: Drill, options: SimulationOptions, random: Prng): DrillBedOptions {
  const { seed, consensus, topology, trace, storage = 'memory' } = options
  const { leaderDiskLagMs, zxidCounterMax } = engineDefaults
  return {
    seed,
    consensus,
    storage,
    trace,
    voterCount: topology.voterCount ?? random.pick(drill.voterCounts),
    observerCount: topology.observerCount ?? random.pick([0, 0, 0, 1]),
    createGroupCheckers: () => [new ClosedQuorum()],
    settings: {
      hasDefaultTiming: true,
      hasGroups: false,
      containerCheckIntervalMs: 60_000,
      leaderDiskLagMs,
      zxidCounterMax,
      ...drill.settings,
    },
  }
}
