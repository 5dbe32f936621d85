/** Real members of an ensemble on the simulator's hosts, network and disks. There are no faults but those that a test injects. */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { zabDefaults } from '@quorate/consensus/zab/zab-ports'
import { rethrow } from '@quorate/log/disk/steps'
import type { ConnectRequest } from '@quorate/protocol/client/connect-records'
import { ServerReplica } from '../../src/composition/server-replica.ts'
import type { ReplicaReport } from '../../src/driver-port.ts'
import type { StoreOptions } from '../../src/persistence/stored/store-options.ts'
import { replicaDefaults, type ReplicaOptions } from '../../src/replica-options.ts'
import {
  MemoryStoreDirectory,
  type MemoryStoreOptions,
} from '@quorate/tree/stored/ports/memory-store-directory'
import { calmDisk, SimulatedDisk } from '../../../simulator/src/disk/simulated-disk.ts'
import { EventLog } from '../../../simulator/src/event-log.ts'
import { FaultCounts } from '../../../simulator/src/faults/fault-counts.ts'
import { viewTree } from '../../../simulator/src/history/tree-view.ts'
import { Host } from '../../../simulator/src/host.ts'
import { lend } from '../../../simulator/src/network/lend.ts'
import { Network } from '../../../simulator/src/network/network.ts'
import { Prng } from '../../../simulator/src/prng.ts'
import { Scheduler } from '../../../simulator/src/scheduler.ts'
import { asMember, replicaPartsOf } from '../../../simulator/src/server/ensemble-member-factory.ts'
import type { EnsembleMemberOptions } from '../../../simulator/src/server/ensemble-member-options.ts'
import { KnownTxns } from '../../../simulator/src/server/known-txns.ts'
import {
  type Member,
  SimulatedMemberDriver,
} from '../../../simulator/src/server/simulated-member-driver.ts'
import { SimulatedMemberships } from '../../../simulator/src/server/simulated-memberships.ts'
import { usPerMs, type World } from '../../../simulator/src/world.ts'
import { stateOf } from '../persistence/disk-ledger-fixture.ts'
import { type ClientWorld, create, TestClient } from '../replica-fixture.ts'

export interface MemberWorldOptions {
  readonly isReadOnlyModeEnabled?: boolean
  readonly snapCount?: number
  readonly replica?: Partial<ReplicaOptions>
  /** Overrides `replica` for one server. */
  readonly replicaOf?: (serverId: number) => Partial<ReplicaOptions>
  readonly observerIds?: readonly number[]
  readonly consensus?: ConsensusName
  readonly engine?: Partial<EnsembleMemberOptions['zab']>
  readonly journal?: EnsembleMemberOptions['ledger']['journal']
  /** The servers that keep their tree in a store, with a cache of a few nodes. */
  readonly storedIds?: readonly number[]
  /** Lets any client change the membership. */
  readonly reconfigEnabled?: boolean
  /** Where a member keeps its tree. Default: in memory. */
  readonly storeOf?: (serverId: number) => StoreOptions
  readonly leaderZoneOf?: (serverId: number) => EnsembleMemberOptions['leaderZone']
  /** Further lines of the membership. */
  readonly extraLines?: readonly string[]
  /** Default: 200. */
  readonly tickTimeMs?: number
}

function createReplica(
  driver: SimulatedMemberDriver,
  options: EnsembleMemberOptions,
): ServerReplica & Member {
  return asMember(new ServerReplica(replicaPartsOf(driver, options)))
}

const nameOf = (serverId: number): string => `h${serverId}`
const ignore = (): void => {}

export class MemberWorld implements World {
  readonly scheduler: Scheduler = new Scheduler(new EventLog())
  readonly random: Prng = new Prng('members')
  readonly faults: FaultCounts = new FaultCounts()
  readonly network: Network = new Network(this)
  readonly observe = ignore
  readonly reported = ignore
  readonly membershipText: string
  readonly machines: readonly MemberMachine[]

  constructor(count: number, options: MemberWorldOptions = {}) {
    Object.assign(this.network.conditions, { latencyMostUs: 200, splitChance: 0 })
    const ids = Array.from({ length: count }, (_, i) => i + 1)
    const roleOf = (id: number) => (options.observerIds?.includes(id) ? 'observer' : 'participant')
    const lines = ids.map((id) => `server.${id}=${nameOf(id)}:2:3:${roleOf(id)}`)
    this.membershipText = [...lines, ...(options.extraLines ?? []), 'version=0'].join('\n')
    this.machines = ids.map((id) => new MemberMachine(this, id, options))
    for (const machine of this.machines) machine.start()
  }

  get nowMs(): number {
    return this.scheduler.nowUs / usPerMs
  }

  run(durationMs: number): void {
    const state = { isOver: false }
    this.scheduler.after(durationMs * usPerMs, 'test', 'resumes', () => (state.isOver = true))
    while (!state.isOver) this.scheduler.runNext()
  }

  runUntil(isSo: () => boolean): void {
    for (let i = 0; i < 10_000; i++) {
      if (isSo()) return
      this.run(10)
    }
    throw new Error('the condition did not become true within 100 s')
  }

  /** Delays all that `from` sends to `to`, until the returned function is called. */
  block(from: MemberMachine, to: MemberMachine): () => void {
    const link = [nameOf(from.serverId), nameOf(to.serverId), 'network.partition'] as const
    this.network.block(...link)
    return () => this.network.unblock(...link)
  }

  /** Cuts the machine off from all others, until the returned function is called. */
  isolate(machine: MemberMachine): () => void {
    const others = this.machines.filter((it) => it !== machine)
    const heals = others.flatMap((it) => [this.block(it, machine), this.block(machine, it)])
    return () => heals.forEach((heal) => heal())
  }

  /** Runs until the machines serve under the same one of them, and returns that. */
  establish(machines = this.machines.filter(({ isUp }) => isUp)): MemberMachine {
    const leads = ({ serverId }: MemberMachine): boolean =>
      machines.every(
        ({ member }) => member.isServing && member.engineStatus()?.leaderId === serverId,
      )
    this.runUntil(() => machines.some(leads))
    return machines.find(leads)!
  }
}

/** One server. Its clients bypass the network, so that a test can read their replies directly. */
export class MemberMachine implements ClientWorld {
  readonly world: MemberWorld
  readonly serverId: number
  disk: SimulatedDisk
  readonly closed: TestClient[] = []
  readonly reports: ReplicaReport[] = []
  readonly stores: MemoryStoreDirectory = new MemoryStoreDirectory({
    defer: (step) => this.host.after(usPerMs, 'input', 'completes a store operation', step),
    fault: (operation) => this.storeFault?.(operation),
  })
  storeFault: MemoryStoreOptions['fault']
  isUp = false
  /** Whether the next start finds the disk full. */
  isDiskless = false
  /** Whether the next start announces to its peers that it can enforce grants. */
  canEnforce = true
  snapshotCount = 0
  member!: ServerReplica
  memberships!: SimulatedMemberships
  readonly host: Host
  readonly #options: MemberWorldOptions

  constructor(world: MemberWorld, serverId: number, options: MemberWorldOptions) {
    this.world = world
    this.serverId = serverId
    this.#options = options
    this.host = new Host(nameOf(serverId), world.scheduler)
    this.host.powerOn()
    world.network.addHost(this.host)
    this.disk = new SimulatedDisk(this.host, world, { ...calmDisk, syncMostUs: 200 })
  }

  start(): void {
    const { world, disk } = this
    this.isUp = true
    const configuration = { initialText: world.membershipText, parse: parseMembership }
    this.memberships = new SimulatedMemberships(disk, configuration, ignore)
    const driver = new SimulatedMemberDriver({
      world,
      network: world.network,
      host: this.host,
      disk,
      memberships: this.memberships,
      knownTxns: new KnownTxns(),
      tickTimeMs: this.#options.tickTimeMs ?? 200,
      settings: {
        snapshotsHaveOutcomes: true,
        snapshotSliceBytes: 1 << 20,
        snapshotPauseUs: 0,
        streams: { journal: {}, limits: {} },
      },
      viewTree,
      nameOf,
      listener: {
        reported: ignore,
        failed: rethrow,
        synced: ignore,
        tailTruncated: ignore,
        loaded: ignore,
        termStarted: ignore,
        termEnded: ignore,
        snapshotStarted: ignore,
        snapshotEnded: () => this.snapshotCount++,
      },
      createMember: (port) => (this.member = createReplica(port, this.#memberOptions())),
    })
    if (!this.canEnforce) Object.assign(this.member['terms'], { enforcesGrants: undefined })
    driver.report = (report) => this.reports.push(report)
    const turnEnded = this.member.turnEnded.bind(this.member)
    this.member.turnEnded = () => {
      for (const { connection } of this.closed.splice(0)) this.member.disconnected(connection)
      turnEnded()
    }
    driver.start(() => driver.listen())
  }

  /** Ends the process and, by default, loses what was not fsynced. The peers see their connections reset. */
  crash({ losesPower = true } = {}): void {
    this.isUp = false
    this.closed.length = 0
    this.world.network.processEnded(this.host, false)
    this.host.endProcess(false)
    if (losesPower) this.disk.losePower()
    else this.disk.endProcess()
    this.stores.crash()
  }

  replaceDisk(): void {
    this.disk = new SimulatedDisk(this.host, this.world, { ...calmDisk, syncMostUs: 200 })
  }

  connectedClient(options: Partial<ConnectRequest> = {}): TestClient {
    const client = new TestClient(this, '127.0.0.1')
    const connection = this.member.clientConnected(client)
    if (connection === undefined) throw new Error('nobody serves')
    client.connection = connection
    client.connect(options)
    return client
  }

  receive(client: TestClient, bytes: Uint8Array): void {
    lend(bytes, (lent) => this.member.serveInput(client.connection, lent, 0, lent.length))
    this.world.run(5)
  }

  drained(client: TestClient): void {
    this.member.drained(client.connection)
  }

  #memberOptions(): EnsembleMemberOptions {
    const { serverId, isDiskless } = this
    const { reconfigEnabled = false, consensus = 'zab', storedIds = [] } = this.#options
    const store = storedIds.includes(serverId)
      ? { directory: this.stores, cacheBytes: 4_096 }
      : this.#options.storeOf?.(serverId)
    const common = { serverId, tickTimeMs: this.#options.tickTimeMs ?? 200, reconfigEnabled }
    return {
      replica: {
        ...replicaDefaults,
        ...common,
        minSessionTimeoutMs: 400,
        random: () => 0.5,
        snapCount: this.#options.snapCount ?? replicaDefaults.snapCount,
        skipAcl: reconfigEnabled,
        ...this.#options.replica,
        ...this.#options.replicaOf?.(serverId),
      },
      consensus,
      zab: { ...zabDefaults, ...common, finalizeWaitMs: 20, isDiskless, ...this.#options.engine },
      electionHandshakeTimeoutMs: 500,
      saysAllAddresses: false,
      leaderZone: this.#options.leaderZoneOf?.(serverId),
      isReadOnlyModeEnabled: this.#options.isReadOnlyModeEnabled ?? false,
      ledger: {
        treeOptions: { extendedTypesEnabled: true },
        logOptions: { preallocateBytes: 8_192 },
        store,
        journal: this.#options.journal,
      },
    }
  }
}

export function write(machine: MemberMachine, prefix: string, count: number): void {
  const client = machine.connectedClient({ timeOut: 20_000 })
  for (let i = 0; i < count; i++) {
    const before = machine.member.lastZxid
    void create(client, `${prefix}${i}`)
    machine.world.runUntil(() => machine.member.lastZxid > before)
  }
}

export function awaitAgreement(world: MemberWorld): void {
  const up = world.machines.filter(({ isUp }) => isUp)
  world.runUntil(() => new Set(up.map(({ member }) => stateOf(member.tree))).size === 1)
}

export function hasReported({ reports }: MemberMachine, code: string): boolean {
  return reports.some((report) => report.code === code)
}
