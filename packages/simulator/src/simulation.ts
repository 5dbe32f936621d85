/**
 * One run of servers, clients and faults, determined by one seed. Its phases are:
 *
 *     faults and load ── load without faults ── load ends, servers converge ── all servers lose power and recover ── end
 *
 * The run stops at the first violation that a checker reports.
 */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { AutopilotEnsemble } from './autopilot/autopilot-ensemble.ts'
import { AutopilotFleet } from './autopilot/autopilot-fleet.ts'
import { changeOverlaps } from './checkers/access/change-overlaps.ts'
import { Grants } from './checkers/access/grants.ts'
import { OwedEvents } from './checkers/access/owed-events.ts'
import type { Checker } from './checkers/checker.ts'
import { NeedlessLosses } from './checkers/sessions/needless-losses.ts'
import { Starvation } from './checkers/starvation.ts'
import { standardCheckers } from './checkers/standard-checkers.ts'
import {
  type ApplicationCounts,
  createApplications,
  noApplications,
} from './client/applications.ts'
import type { ClientProcess, ClientSettings } from './client/client-process.ts'
import { PastClient } from './client/past-client.ts'
import { RealClient } from './client/real-client.ts'
import { SimulatedClient } from './client/simulated-client.ts'
import type { LineSink } from './event-log.ts'
import { type Fault, faultTargets } from './faults/fault.ts'
import { allFaults, Nemesis } from './faults/nemesis.ts'
import { letClocksDrift } from './faults/process-faults.ts'
import { Host } from './host.ts'
import { ApacheDisguise } from './network/apache-disguise.ts'
import { ZabPacketTap } from './network/zab-packet-tap.ts'
import { PeerMessageTap } from './network/peer-message-tap.ts'
import { Prng } from './prng.ts'
import { Runner, type Steps } from './runner.ts'
import { Ensemble } from './server/ensemble.ts'
import { createEnsembleMember, memberTiming } from './server/ensemble-member-factory.ts'
import type { EnsembleOperator } from './server/ensemble-server.ts'
import { EnsembleFleet, type Fleet, standaloneFleet } from './server/fleet.ts'
import { StandaloneServer } from './server/standalone-server.ts'
import type { Addition } from './simulation-addition.ts'
import type { SimulationResult } from './simulation-result.ts'
import type { StorageChoice } from './store/storage-choice.ts'
import { drawTopology, type Topology, type TopologyOptions } from './topology.ts'
import { drawFeatures, featureBudget, featureNames } from './workload/features.ts'
import {
  administratorSettings,
  Floods,
  type FloodSize,
  heavyFlood,
  lightFlood,
  LimitChanges,
} from './workload/floods.ts'
import { guestName, readerName } from './workload/guarded.ts'
import { GuestRules } from './workload/guest-rules.ts'
import { LoadBursts } from './workload/load-bursts.ts'
import { createWorkload } from './workload/mixed-workload.ts'
import { OverdueClients } from './workload/overdue-clients.ts'
import { Reconfigurations } from './workload/reconfigurations.ts'
import { AccessChanges, Tenants, tenantSettings } from './workload/tenants.ts'
import type { Workload } from './workload/workload.ts'
import { usPerMs } from './world.ts'

export type { SimulationResult }

export interface SimulationOptions extends ApplicationCounts {
  readonly seed: number
  /** Unspecified fields are drawn from the seed. */
  readonly topology: TopologyOptions
  /** The engine of an ensemble. A standalone server has no choice of engine. */
  readonly consensus: ConsensusName
  /** Whether machines join, leave and die while autopilot keeps the topology's number of voters. */
  readonly autopilot?: boolean
  /** Where the servers keep their trees. The default is `memory`. */
  readonly storage?: StorageChoice
  /** The virtual duration of the fault phase. */
  readonly durationMs: number
  /** Ends the fault phase early after this many events. Later phases are not limited by it. */
  readonly stepsMax: number
  readonly clientCount: number
  /** How many of the clients use the real client library. If undefined, the number is drawn from the seed. */
  readonly realClientCount: number | undefined
  /** Extra clients that flood the servers while an administrator changes the limits. By default the seed decides. */
  readonly floodClientCount?: number | undefined
  /** Extra clients whose grants and passwords an administrator keeps changing. By default the seed decides. */
  readonly tenantClientCount?: number | undefined
  /** Operations per virtual second from all clients together, provided that replies are prompt. */
  readonly loadPerSecond: number
  /** Whether faults and transitions add bursts of requests. Extra clients then pause for longer. */
  readonly hasBursts?: boolean
  /** Whether servers take snapshots as often as they can, and always have neighbours and troubles under `disk.full`. */
  readonly isCrowded?: boolean
  /** The name of one workload, or undefined for all of them. */
  readonly workload: string | undefined
  readonly faults: readonly Fault[]
  /** Longest pause between two faults. */
  readonly faultPauseMostMs: number
  /** Virtual time after the last fault in which every client must get a write answered. */
  readonly livenessBoundMs: number
  /** From this long after the last fault, once every client has been served, only one continues the workload. By default all do. */
  readonly recoveryLoadMs?: number
  /** The phase without faults ends after this long, once every client has been served. The default is `livenessBoundMs`. */
  readonly calmMs?: number
  /** Whether each server draws internal thresholds and settings of its own whenever it starts. Default true. */
  readonly variesServers?: boolean
  readonly createMember: EnsembleOperator['createMember']
  readonly createCheckers: (options: SimulationOptions) => readonly Checker[]
  /** Creates the servers of a topology whose code is loaded on demand, as partitioning is. */
  readonly createFleet?: (runner: Runner) => Fleet
  /** Creates the backups of a run that has them. */
  readonly createAddition?: (runner: Runner, fleet: Fleet, hasFaults: boolean) => Addition
  /** Gets every line of the event log. */
  readonly trace: LineSink | undefined
}

export const simulationDefaults: Omit<SimulationOptions, 'seed'> = {
  topology: {},
  consensus: 'zab',
  durationMs: 20_000,
  stepsMax: Infinity,
  clientCount: 12,
  realClientCount: undefined,
  recipeClientCount: undefined,
  dataClientCount: undefined,
  memberClientCount: undefined,
  loadPerSecond: 150,
  workload: undefined,
  faults: allFaults,
  faultPauseMostMs: 800,
  livenessBoundMs: 10_000,
  variesServers: true,
  createMember: createEnsembleMember,
  createCheckers: standardCheckers,
  trace: undefined,
}

type Asked = Partial<SimulationOptions> & { readonly seed: number }

/** Runs a simulation that may include real clients, which need promises. */
export function simulateAsync(options: Asked): Promise<SimulationResult> {
  const budget = featureBudget(options, simulationDefaults)
  return new Simulation({ ...simulationDefaults, ...budget, ...options }).runAsync()
}

/** Runs a simulation synchronously, without real clients or features that the seed draws. */
export function simulate(
  options: Omit<Asked, 'realClientCount' | keyof ApplicationCounts>,
): SimulationResult {
  const withoutPromises = { realClientCount: 0, ...noApplications }
  const { floodClientCount = 0, tenantClientCount = 0 } = options
  const counts = { ...withoutPromises, floodClientCount, tenantClientCount }
  return new Simulation({ ...simulationDefaults, ...options, ...counts }).runSync()
}

/** The probabilities that a client sends its next request without a pause. Each run picks one. */
const burstChances = [0, 0.3, 0.6]

/** The interval at which lightly loaded clients try to get a reply after the faults. */
const promptUs = 100 * usPerMs

/** The time allowed for convergence. A wiped server takes the longest to rejoin. */
const settleBoundMs = 30_000

/** By default, a few seeds run without change streams, which covers that setting. */
function isJournalOff({ seed, streamClientCount }: SimulationOptions): boolean {
  return streamClientCount === undefined && new Prng(`journal ${seed}`).chance(1 / 8)
}

/** By default, every seventh seed has the writes of ClickHouse Keeper. The others cover the default setting. */
function hasKeeperApi({ seed, workload }: SimulationOptions): boolean {
  return workload === undefined ? seed % 7 === 0 : workload === 'keeper'
}

/** Two seeds in five have a separate `dataLogDir`. */
function hasLogDirectory({ seed, variesServers }: SimulationOptions): boolean {
  return variesServers === true && new Prng(`seed ${seed}`).fork('log directory').chance(0.4)
}

class Simulation extends Runner {
  readonly #options: SimulationOptions
  readonly #topology: Topology
  readonly #fleet: Fleet
  readonly #addition: Addition | undefined
  /** The clients that rest after `recoveryLoadMs`. */
  readonly #resting: readonly ClientProcess[]
  readonly #clients: readonly ClientProcess[]
  readonly #nemesis: Nemesis
  readonly #overdue: OverdueClients

  constructor(asked: SimulationOptions) {
    const options = { ...asked, ...drawFeatures(asked) }
    super({
      ...options,
      isJournalOff: isJournalOff(options),
      hasKeeperApi: hasKeeperApi(options),
      hasBurstClients: (options.burstClientCount ?? 0) > 0,
      hasLogDirectory: hasLogDirectory(options),
    })
    const { world, network } = this
    const { faults } = options
    const consensus = options.topology.isStandalone === true ? 'zab' : options.consensus
    this.#options = options
    for (const name of featureNames(options)) world.reported(`FEATURE ${name}`)
    this.#overdue = new OverdueClients(this.scheduler, options.livenessBoundMs)
    this.checkers.add([this.#overdue, ...options.createCheckers({ ...options, consensus })])
    this.#topology = drawTopology(world.random.fork('topology'), options.topology)
    this.#fleet = options.createFleet?.(this) ?? this.#createFleet(consensus)
    const localSessions = this.#fleet.ensemble?.settings.localSessions ?? 'none'
    this.checkers.add([new NeedlessLosses(localSessions !== 'none')])
    const others = [
      ...(this.#fleet.clients ?? []),
      ...this.#createClients(),
      ...this.#createFloods(asked.floodClientCount === undefined ? lightFlood : heavyFlood),
    ]
    const tenants = this.#createTenants()
    this.#addition = options.createAddition?.(this, this.#fleet, faults.length > 0)
    this.#clients = [...others, ...tenants, ...(this.#addition?.clients ?? [])]
    const restingEnd = featureNames(asked).length > 0 ? options.clientCount : others.length
    this.#resting = [...others.slice(1, restingEnd), ...tenants].filter(
      ({ host }) => !host.name.startsWith(readerName),
    )
    const clients = this.#clients
    const load = options.hasBursts === true ? new LoadBursts(world, clients) : undefined
    if (load !== undefined) this.checkers.add([load])
    const reconfigurations = this.#createReconfigurations()
    const targets = faultTargets(this.#fleet, { world, network, clients, load, reconfigurations })
    this.#nemesis = new Nemesis(targets, faults, options.faultPauseMostMs)
    this.onProbe = (probe, hostName) => this.#nemesis.steering.reached(probe, hostName)
    if (faults.some(({ name }) => name === 'clock.drift')) letClocksDrift(targets)
  }

  runSync(): SimulationResult {
    if (this.advance(this.#phases()))
      throw new Error('a simulation without real clients waits for a promise')
    return this.resultOf(this.#topology)
  }

  async runAsync(): Promise<SimulationResult> {
    await this.drive(this.#phases())
    if (this.violation === undefined) await this.#addition?.finish()
    return this.resultOf(this.#topology)
  }

  *#phases(): Steps {
    const { durationMs, stepsMax, livenessBoundMs } = this.#options
    const fleet = this.#fleet
    this.world.observe({ type: 'outage', durationMs: Infinity })
    for (const machine of fleet.machines) machine.start()
    for (const client of this.#clients) client.start()
    if (fleet.isPrepared !== undefined) yield* this.#runFor(settleBoundMs, fleet.isPrepared)
    this.#nemesis.start()
    this.#addition?.faultsBegin()
    yield* this.#runFor(durationMs, () => this.scheduler.step >= stepsMax)

    this.#nemesis.stop()
    fleet.faultsEnded?.()
    this.#addition?.faultsEnded()
    if (this.#addition?.endsAfterFaults === true) return
    this.world.observe({ type: 'faultsEnded', clients: this.#clients.map(({ host }) => host.name) })
    yield* this.#runWithoutFaults()
    if (this.#addition !== undefined) yield* this.#awaitTarget(this.#addition)

    this.isSettling = true
    for (const client of this.#clients) client.stop()
    yield* this.#runFor(livenessBoundMs, () => this.#clients.every(({ isIdle }) => isIdle))

    yield* this.#converge('after the last fault')
    fleet.reportBeforeRestart?.()
    this.world.observe({ type: 'outage', durationMs: Infinity })
    for (const machine of fleet.machines) machine.end(true)
    yield* this.#converge('after a power failure of all servers')
    fleet.settle?.()
    this.world.observe({ type: 'ended' })
  }

  *#runWithoutFaults(): Steps {
    const { livenessBoundMs, calmMs = livenessBoundMs, recoveryLoadMs = calmMs } = this.#options
    const startUs = this.scheduler.nowUs
    const endUs = startUs + livenessBoundMs * usPerMs
    const areAllServed = (): boolean => this.#overdue.areAllServed
    for (let atUs = startUs; this.#options.hasBursts === true && atUs < endUs; atUs += promptUs) {
      yield* this.runUntil(atUs, areAllServed)
      if (areAllServed() || this.violation !== undefined) break
      // With only its light load, a client might send no write within the bound.
      for (const client of this.#clients)
        if (!this.#overdue.isWaiting(client.host.name))
          client.isResting = this.#resting.includes(client)
        else if (client.isIdle) client.prompt?.()
    }
    yield* this.runUntil(endUs, areAllServed)
    if (this.#fleet.endsLoadEarly === true) return
    yield* this.runUntil(startUs + recoveryLoadMs * usPerMs, () => false)
    // The checkers of expiry need the rest of the time, but not the load, which would be half the cost of a run.
    for (const client of this.#resting) client.isResting = true
    yield* this.runUntil(startUs + calmMs * usPerMs, () => false)
  }

  *#awaitTarget(addition: Addition): Steps {
    for (const client of this.#resting) client.isResting = true
    yield* this.#runFor(addition.boundMs, () => addition.unmetTarget() === undefined)
    const unmet = addition.unmetTarget()
    if (unmet !== undefined) this.violate('liveness', `${unmet} within ${addition.boundMs} ms`)
  }

  /** Waits until the servers converge. Also runs before the final restart, which would mask a server that its peers have lost track of. */
  *#converge(when: string): Steps {
    yield* this.#runFor(settleBoundMs, () => this.#fleet.isSettled())
    if (this.#fleet.isSettled()) return
    const message = `the servers did not converge within ${settleBoundMs} ms ${when}`
    const unmet = this.#fleet.unmetTarget?.()
    const checker = this.#options.autopilot === true ? 'autopilot-target' : 'convergence'
    if (unmet === undefined) this.violate('convergence', message)
    else this.violate(checker, `${message}: ${unmet}`)
  }

  #runFor(durationMs: number, isOver: () => boolean): Steps {
    return this.runUntil(this.scheduler.nowUs + durationMs * usPerMs, isOver)
  }

  #createFleet(consensus: ConsensusName): Fleet {
    const { world, network, turns } = this
    const { createMember, autopilot } = this.#options
    const topology = this.#topology
    const options = {
      ...memberTiming,
      ...topology,
      consensus,
      createMember,
      parse: parseMembership,
    }
    network.tap =
      consensus === 'zab'
        ? new ZabPacketTap(world, this.#createDisguise())
        : new PeerMessageTap(world)
    if (autopilot === true)
      return new AutopilotFleet(world, new AutopilotEnsemble({ world, network, turns }, options))
    return topology.isStandalone
      ? standaloneFleet(new StandaloneServer('server1', { world, network }))
      : new EnsembleFleet(new Ensemble(world, network, options))
  }

  /** Autopilot, grants and Keeper's writes need Quorate on every server. */
  #createDisguise(): ApacheDisguise {
    const { autopilot, tenantClientCount = 0 } = this.#options
    const { voterCount, observerCount } = this.#topology
    const random = this.world.random.fork('apache learners')
    const isPossible =
      autopilot !== true && tenantClientCount === 0 && this.world.hasKeeperApi !== true
    if (!isPossible || !random.chance(1 / 3)) return new ApacheDisguise([])
    const servers = Array.from({ length: voterCount + observerCount }, (_, at) => `server${at + 1}`)
    const drawn = servers.filter(() => random.chance(0.6))
    this.scheduler.note('operator', 'lets % pass for Apache ZooKeeper', drawn.join())
    const disguise = new ApacheDisguise(drawn)
    this.checkers.add([disguise])
    return disguise
  }

  #createClients(): readonly ClientProcess[] {
    const { world, network, turns } = this
    const { clientCount, loadPerSecond, autopilot } = this.#options
    const minimalClients = new Set<string>()
    const isMinimalClient = (client: string): boolean => minimalClients.has(client)
    const workload =
      this.#fleet.workload ??
      createWorkload(world.random.fork('workload'), this.#options.workload, {
        reconfiguration: autopilot === true ? undefined : this.#fleet.ensemble?.reconfiguration,
        isOverdue: (client) => this.#overdue.has(client),
        isMinimalClient,
        isKeeperClient: world.hasKeeperApi === true ? isMinimalClient : undefined,
      })
    const random = world.random.fork('clients')
    const realCount = this.#realClientCount(world.random.fork('real clients'))
    const burstChance = random.pick(burstChances)
    const thinkMostMs = Math.ceil((2_000 * clientCount) / loadPerSecond / (1 - burstChance))
    const clients = Array.from({ length: clientCount }, (_, at): ClientProcess => {
      const host = new Host(`client${at + 1}`, this.scheduler)
      network.addHost(host)
      const settings = {
        servers: this.#fleet.clientHosts,
        sessionTimeoutMs: random.between(600, 3_000),
        acceptsReadOnly: random.chance(0.3),
        depthMax: random.between(1, 6),
        burstChance,
        thinkMostMs: Math.max(2, Math.floor(thinkMostMs * (0.5 + random.next()))),
      }
      const parts = { world, network, settings, workload }
      if (at >= clientCount - realCount) return new RealClient(host, { ...parts, turns })
      minimalClients.add(host.name)
      return new SimulatedClient(host, parts)
    })
    const { clientHosts: servers, streamPlan } = this.#fleet
    const surroundings = { world, network, turns, servers, streamPlan }
    return [...clients, ...createApplications(surroundings, this.#options)]
  }

  /** Faults may change the membership in the runs in which the default workload does. */
  #createReconfigurations(): Reconfigurations | undefined {
    const { ensemble, workload = this.#options.workload } = this.#fleet
    if (ensemble === undefined || workload !== undefined || this.#options.autopilot === true)
      return undefined
    const changes = new Reconfigurations(
      this.world.random.fork('changes'),
      ensemble.reconfiguration,
    )
    const observe: Checker['observe'] = (it): undefined => {
      if (it.type === 'replied' && it.operation?.type === 'reconfig')
        changes.answered(it.operation, it.err, it.answer)
    }
    this.checkers.add([{ name: 'reconfigurations', reads: ['replied'], observe }])
    return changes
  }

  #createFloods(size: FloodSize): readonly ClientProcess[] {
    const { world } = this
    const { floodClientCount = 0 } = this.#options
    if (floodClientCount === 0) return []
    this.checkers.add([new Starvation()])
    const floods = new Floods(world.random.fork('floods'), size, (client) =>
      this.#overdue.isWaiting(client),
    )
    const changes = new LimitChanges(world.random.fork('limits'), size)
    return [
      this.#createExtra('administrator', size.administratorSettings, changes),
      ...Array.from({ length: floodClientCount }, (_, at) =>
        this.#createExtra(`flood${at + 1}`, size.settings, floods),
      ),
    ]
  }

  #createTenants(): readonly ClientProcess[] {
    const { world } = this
    const { tenantClientCount = 0 } = this.#options
    if (tenantClientCount === 0) return []
    const count = (what: string): void => world.reported(`GRANTS ${what}`)
    const grants = new Grants(count)
    const checkers = [grants, changeOverlaps(count)]
    const isPartitioned = this.#fleet.rootCheckers !== undefined
    this.checkers.add([...checkers, new OwedEvents(grants, { isPartitioned })])
    this.#fleet.rootCheckers?.add(checkers)
    const readsPast = world.isJournalOff !== true && this.#options.streamClientCount !== 0
    const random = world.random.fork('access')
    const changes = readsPast
      ? new GuestRules(random, world, this.#fleet.findCut)
      : new AccessChanges(random)
    const tenants = new Tenants(world.random.fork('tenants'), changes)
    return [
      this.#createExtra('access-administrator', administratorSettings, changes),
      ...Array.from({ length: tenantClientCount }, (_, at) =>
        this.#createExtra(`tenant${at + 1}`, tenantSettings, tenants),
      ),
      ...(changes instanceof GuestRules ? this.#createPastClients(changes) : []),
    ]
  }

  #createPastClients(rules: GuestRules): readonly ClientProcess[] {
    const { world, network, turns } = this
    const settings = this.#settingsOf({ ...tenantSettings, thinkMostMs: 300 })
    const shared = { cursors: [], seen: [] }
    this.checkers.add([rules])
    return [shared, { ...shared, login: rules.login }].map((plan) => {
      const host = new Host(plan === shared ? 'owner' : guestName, this.scheduler)
      network.addHost(host)
      return new PastClient(host, { world, network, turns, settings }, plan)
    })
  }

  #createExtra(
    name: string,
    own: Omit<ClientSettings, 'servers'>,
    workload: Workload,
  ): ClientProcess {
    const { world, network } = this
    const host = new Host(name, this.scheduler)
    const settings = this.#settingsOf(own)
    network.addHost(host)
    return new SimulatedClient(host, { world, network, settings, workload })
  }

  #settingsOf(own: Omit<ClientSettings, 'servers'>): ClientSettings {
    const thinkMostMs = own.thinkMostMs + (this.#options.hasBursts === true ? 400 : 0)
    return { ...own, thinkMostMs, servers: this.#fleet.clientHosts }
  }

  /** By default, two or three of every twelve clients. */
  #realClientCount(random: Prng): number {
    const { clientCount, realClientCount } = this.#options
    const drawn = random.between(2, 3)
    return Math.min(clientCount, realClientCount ?? Math.ceil((drawn * clientCount) / 12))
  }
}
