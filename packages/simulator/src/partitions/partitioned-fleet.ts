/**
 * The topology of `quorate simulate --partitions`. Beside the run's real clients and recipes, it has scripted clients that work in
 * bursts on a few subtrees, and an operator who moves those subtrees between groups.
 *
 * 1. When the faults end, so do the bursts. Each scripted client completes a write, and closes its session or leaves it to expire.
 * 2. The fleet is settled when every move and close has finished, and only the sessions of the real clients remain.
 */
import type { CheckerSet } from '../checkers/checker-set.ts'
import { Liveness } from '../checkers/consensus/liveness.ts'
import type { ClientProcess } from '../client/client-process.ts'
import type { StreamPlan } from '../client/stream-client.ts'
import { Prng } from '../prng.ts'
import type { Runner } from '../runner.ts'
import type { Ensemble } from '../server/ensemble.ts'
import type { Fleet } from '../server/fleet.ts'
import type { Machine } from '../server/machine.ts'
import { simulateAsync, type SimulationOptions, type SimulationResult } from '../simulation.ts'
import { featureNames } from '../workload/features.ts'
import { guardedRoot } from '../workload/guarded.ts'
import { KeeperWrites } from '../workload/keeper-writes.ts'
import { createWorkload, MixedWorkload } from '../workload/mixed-workload.ts'
import type { Workload } from '../workload/workload.ts'
import { usPerMs } from '../world.ts'
import { bedDefaults, type BedOptions, topologyOf } from './bed/bed-options.ts'
import type { ScriptedClient } from './bed/scripted-client.ts'
import { PartitionOperator } from './partition-operator.ts'
import { PartitionedEnsemble } from './partitioned-ensemble.ts'
import {
  ancestors,
  areas,
  create,
  initialPaths,
  lastingUnits,
  passingUnits,
} from './workload/areas.ts'
import { Bursts } from './workload/bursts.ts'
import { type ClientProfile, UnitTraffic } from './workload/unit-traffic.ts'

const profiles: readonly ClientProfile[] = [
  'writer',
  'watcher',
  'reader',
  'writer',
  'mixed',
  'single-area',
  'mixed',
]
/** About as many operations per second as a scripted client completes without pausing. */
const burstLoadPerClient = 70
const realLoadPerClient = 25
/** The standard workloads of the real clients, with their weights. */
const workloadWeights = { registers: 6, pairs: 2, queue: 1, members: 1, watches: 2, sessions: 1 }
/** One seed in five has recipes of one kind. */
const seedsPerRecipeRun = 5
/** Large nodes that together exceed 256 KiB, the size of one page in a subtree transfer. */
const bulk = { nodeCount: 5, nodeBytes: 70_000, chance: 0.15 }
const settledCheckUs = 10 * usPerMs

export interface PartitionRunOptions extends SimulationOptions {
  readonly groups?: number | 'auto' | undefined
}

const seedsPerBurstRun = 20

export function simulatePartitions(options: PartitionRunOptions): Promise<SimulationResult> {
  const { seed, realClientCount = 2, livenessBoundMs } = options
  const drawn = drawOptions(options)
  const recipesIf = (kind: number): number =>
    seed % (3 * seedsPerRecipeRun) === kind * seedsPerRecipeRun ? 3 : 0
  return simulateAsync({
    ...options,
    topology: topologyOf(drawn),
    faults: drawn.isQuiet ? [] : options.faults,
    clientCount: realClientCount,
    realClientCount,
    loadPerSecond: realClientCount * realLoadPerClient,
    memberClientCount: options.memberClientCount ?? recipesIf(0),
    recipeClientCount: options.recipeClientCount ?? recipesIf(1),
    dataClientCount: options.dataClientCount ?? recipesIf(2),
    burstClientCount: options.burstClientCount ?? (seed % seedsPerBurstRun === 7 ? 1 : 0),
    floodClientCount: options.floodClientCount ?? 0,
    tenantClientCount: options.tenantClientCount ?? drawTenantCount(options),
    createCheckers: () => [new Liveness(livenessBoundMs)],
    createFleet: (runner) => new PartitionedFleet(runner, drawn, options),
  })
}

/** A tenant brings the clients that forget values and read the past. A run that asks for a feature, or for no streams, draws none. */
function drawTenantCount(options: PartitionRunOptions): number {
  const isOpen = featureNames(options).length === 0 && options.streamClientCount !== 0
  return isOpen && new Prng(`seed ${options.seed}`).fork('grants').chance(0.25) ? 1 : 0
}

function drawOptions(options: PartitionRunOptions): BedOptions {
  const { seed, consensus, topology, faults } = options
  const random = new Prng(`partitioned topology ${seed}`)
  const drawn = {
    isStandalone: random.chance(0.05),
    voterCount: random.pick([3, 3, 3, 3, 3, 3, 4, 5]),
    observerCount: random.chance(0.1) ? 1 : 0,
    groups: random.pick([2, 2, 2, 2, 2, 3, 3, 4, 'auto', 'auto'] as const),
    isQuiet: random.chance(0.15) || faults.length === 0,
  }
  const isSizeGiven = (topology.voterCount ?? topology.observerCount) !== undefined
  return {
    ...bedDefaults,
    consensus,
    isStandalone: topology.isStandalone ?? (drawn.isStandalone && !isSizeGiven),
    voterCount: topology.voterCount ?? drawn.voterCount,
    observerCount: topology.observerCount ?? drawn.observerCount,
    groups: options.groups ?? drawn.groups,
    isQuiet: drawn.isQuiet,
    partitions: {
      replicas: random.pick([1, 3, 3, 3, 3, 3]),
      checkpointIntervalMs: random.pick([100, 300, 1_000]),
      groupsMax: 4,
      groupWritesPerSecond: random.pick([10, 30]),
      balanceIntervalMs: random.pick([200, 500]),
    },
    spareCount: topology.spareCount ?? (!drawn.isQuiet && random.chance(0.3) ? 1 : 0),
  }
}

class PartitionedFleet implements Fleet {
  readonly endsLoadEarly = true
  readonly streamPlan: StreamPlan = {
    paths: ['/', '/units', guardedRoot, guardedRoot, ...ancestors, ...areas, ...passingUnits],
    lifeMsMax: 600,
  }
  readonly machines: readonly Machine[]
  readonly ensemble: Ensemble | undefined
  readonly clientHosts: readonly string[]
  readonly clients: readonly ClientProcess[]
  readonly workload: Workload
  readonly rootCheckers: CheckerSet
  readonly #runner: Runner
  readonly #groups: PartitionedEnsemble
  readonly #options: BedOptions
  readonly #random: Prng
  readonly #bursts: Bursts
  #phase: 'preparing' | 'loading' | 'finished' = 'preparing'
  #unsettledUntilUs = 0

  constructor(
    runner: Runner,
    options: BedOptions,
    { clientCount, loadPerSecond }: SimulationOptions,
  ) {
    const random = runner.world.random.fork('run')
    const groups = new PartitionedEnsemble(runner, options)
    this.#runner = runner
    this.#groups = groups
    this.#options = options
    this.#random = random
    this.#bursts = new Bursts(runner, random.fork('bursts'))
    this.machines = groups.machines
    this.rootCheckers = groups.checkers.root
    this.ensemble = options.isStandalone ? undefined : groups.root
    this.clientHosts = groups.machines.map(({ host }) => host.name)
    this.workload = new MixedWorkload(
      random.fork('mix'),
      Object.entries(workloadWeights).map(([name, weight]) => [
        createWorkload(random.fork(name), name),
        weight,
      ]),
    )
    const admin = groups.createClient({ sessionTimeoutMs: 2_000 })
    const workers = Array.from({ length: clientCount }, () =>
      groups.createClient({
        sessionTimeoutMs: options.isQuiet ? 4_000 : random.between(800, 3_000),
        splitsSetWatches: random.chance(0.3),
      }),
    )
    this.clients = [admin, ...workers].map(({ process }) => process)
    const busyShare = Math.min(1, loadPerSecond / (clientCount * burstLoadPerClient))
    runner.spawn(this.#load(admin, workers, busyShare))
  }

  readonly isPrepared = (): boolean => this.#phase !== 'preparing'

  readonly groupLeaders = (): readonly Machine[] =>
    this.#groups.groupIds.flatMap((group) => this.#groups.leaderOf(group) ?? [])

  readonly findCut: NonNullable<Fleet['findCut']> = (random, found) =>
    random.pick(this.#groups.machines).findCut(found)

  faultsEnded(): void {
    this.#bursts.stop()
  }

  /** Called after every event, so the full check is rate-limited. */
  isSettled(): boolean {
    const { nowUs } = this.#runner.scheduler
    if (nowUs < this.#unsettledUntilUs) return false
    if (this.unmetTarget() === undefined) return true
    this.#unsettledUntilUs = nowUs + settledCheckUs
    return false
  }

  unmetTarget(): string | undefined {
    if (this.#phase !== 'finished') return 'a scripted client has not finished'
    const { chronicle, checkers } = this.#groups
    const live = [...checkers.singleLog.sessionByClient]
      .filter(([client]) => this.clients.every(({ host }) => host.name !== client))
      .map(([, session]) => session)
    return chronicle.leftoverSession(live) ?? this.#groups.unfinishedWork()
  }

  reportBeforeRestart(): void {
    this.settle()
  }

  settle(): void {
    if (this.#runner.violation !== undefined) return
    this.#groups.settle()
    this.#groups.checkers.singleLog.settle()
  }

  async #load(
    admin: ScriptedClient,
    workers: readonly ScriptedClient[],
    busyShare: number,
  ): Promise<void> {
    const { isQuiet } = this.#options
    const bursts = this.#bursts
    const isCreated = this.#createNodes(admin)
    // Most runs create the initial nodes before faults start. In the rest, faults also hit the creation of the groups.
    if (isQuiet || this.#random.chance(0.8)) await isCreated
    this.#phase = 'loading'
    const operator = new PartitionOperator(this.#groups, isQuiet ? [] : workers)
    const tops =
      this.#runner.world.hasKeeperApi === true
        ? [...passingUnits, ...areas.map((area) => `${area}/tree`)]
        : []
    const keeperWrites = new Map(
      tops.map((top) => [top, new KeeperWrites(this.#random.fork(top), top)]),
    )
    this.#runner.spawn(bursts.run(busyShare))
    await Promise.all([
      operator.run(bursts),
      isCreated.then(() => this.#reconfigure(operator, admin)),
      ...workers.map((client, at) => {
        const random = this.#random.fork(`client ${at}`)
        return new UnitTraffic(client, profiles[at % profiles.length]!, random, keeperWrites).run(
          bursts,
        )
      }),
    ])
    await Promise.all([admin, ...workers].map((client) => this.#finish(client)))
    this.#phase = 'finished'
  }

  async #createNodes(admin: ScriptedClient): Promise<void> {
    await admin.ensure(initialPaths)
    if (!this.#random.chance(bulk.chance)) return
    const unit = this.#random.pick(lastingUnits)
    // Put the large nodes under two parents, so that the frequently written nodes fall in different transfer pages.
    for (let at = 0; at < bulk.nodeCount; at++) {
      const path = `${unit}/${at % 2 === 0 ? 'x' : 'y'}/bulk-${at}`
      await admin.insist(create(path, undefined, String(at).repeat(bulk.nodeBytes)))
    }
    this.#runner.world.reported('PARTITIONS units above one page')
  }

  async #reconfigure(operator: PartitionOperator, admin: ScriptedClient): Promise<void> {
    if (this.ensemble === undefined || this.#options.spareCount === 0) return
    while ((await this.#bursts.next()) !== undefined) {
      await operator.reconfigure(admin)
      await this.#runner.sleep(this.#random.between(50, 600))
    }
  }

  /** The reply to the write proves that the client has received every earlier event. */
  async #finish(client: ScriptedClient): Promise<void> {
    const path = `${this.#random.pick(areas)}/x`
    await client.insist({ type: 'setData', path, data: 'last', version: -1 })
    if (this.#options.isQuiet || this.#random.chance(0.8))
      await client.ask({ type: 'closeSession' })
    client.process.kill(false)
  }
}
