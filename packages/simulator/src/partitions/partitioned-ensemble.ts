/**
 * The servers of a partitioned run. Each group is an ordinary `Ensemble` with its own checkers, and all groups share the machines of
 * the root group.
 *
 * 1. A machine loses its disk, and returns, only when the operator of every group that it stores allows it.
 */
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { closeSession } from '@quorate/partition/control/close-session'
import type { StepObserver } from '@quorate/partition/control/steps'
import type { GroupId } from '@quorate/partition/model/records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ClientSettings } from '../client/client-process.ts'
import { PeerMessageTap } from '../network/peer-message-tap.ts'
import type { Runner } from '../runner.ts'
import { Ensemble, type EnsembleOptions } from '../server/ensemble.ts'
import { createEnsembleMember, timingOf } from '../server/ensemble-member-factory.ts'
import type { EnsembleServer } from '../server/ensemble-server.ts'
import { usPerMs, type World } from '../world.ts'
import {
  type BedOptions,
  fixedSettingsOf,
  partitionSettingsOf,
  topologyOf,
} from './bed/bed-options.ts'
import { PeerTraffic } from './bed/peer-traffic.ts'
import { ScriptedClient } from './bed/scripted-client.ts'
import { PartitionCheckers } from './checkers/partition-checkers.ts'
import type { CombinedChronicle } from './model/combined-chronicle.ts'
import { PartitionServer } from './servers/partition-server.ts'
import { DataGroupServer, type ReplicaServer } from './servers/replica-server.ts'

interface Group {
  readonly ensemble: Ensemble
  readonly tap: PeerMessageTap | undefined
}

const clientDefaults: Omit<ClientSettings, 'servers'> = {
  sessionTimeoutMs: 4_000,
  acceptsReadOnly: false,
  depthMax: 1,
  burstChance: 0,
  thinkMostMs: 100,
  usesExtensions: true,
}

export class PartitionedEnsemble {
  readonly runner: Runner
  readonly checkers: PartitionCheckers
  /** What the groups have committed so far. */
  readonly chronicle: CombinedChronicle
  readonly root: Ensemble
  readonly machines: readonly PartitionServer[]
  readonly traffic: PeerTraffic = new PeerTraffic((group) => this.#groups.get(group)?.tap)
  /** Callbacks that run on any server before each step of moving a subtree or closing a session. */
  readonly stepObservers: Set<StepObserver> = new Set()
  readonly #options: BedOptions
  readonly #ensembleOptions: EnsembleOptions
  readonly #groups = new Map<GroupId, Group>()
  #clientCount = 0

  constructor(runner: Runner, options: BedOptions) {
    const { world, network } = runner
    const consensus = options.isStandalone ? 'zab' : options.consensus
    this.runner = runner
    this.#options = options
    this.#ensembleOptions = {
      ...timingOf(options.settings),
      ...topologyOf(options),
      consensus,
      parse: parseMembership,
      createMember: createEnsembleMember,
      fixedSettings: fixedSettingsOf(options, world.random.fork('fixed settings')),
    }
    this.checkers = new PartitionCheckers(runner, { ...options, consensus })
    this.chronicle = this.checkers.chronicle
    runner.hasPromises = true
    network.tap = this.traffic
    world.scheduler.note('operator', 'partitions with %', JSON.stringify(options.partitions))
    this.root = this.#createRoot()
    this.machines = this.root.servers as readonly PartitionServer[]
    for (const { disk } of this.machines) Object.assign(disk.conditions, options.disk)
  }

  /** The IDs of all groups that the root group has recorded, starting with the root group itself. */
  get groupIds(): readonly GroupId[] {
    return [0, ...this.chronicle.groupRecords.keys()]
  }

  /** Creates a client whose process has not started yet. */
  createClient(settings: Partial<ClientSettings>): ScriptedClient {
    const servers = this.machines.map(({ host }) => host.name)
    const name = `script${++this.#clientCount}`
    return new ScriptedClient(name, this.runner, { ...clientDefaults, servers, ...settings })
  }

  /** The server that leads the group. This may be a deposed leader that has not stepped down yet. */
  leaderOf(group: GroupId): PartitionServer | undefined {
    const leader = this.#groups.get(group)?.ensemble.leader
    return leader && this.machines[leader.serverId - 1]
  }

  /** Delays the messages between the server's replica of the group and its leader. It has no effect on the leader itself. */
  lag(
    { serverId }: PartitionServer,
    group: GroupId,
    durationMs: number,
    direction: 'from leader' | 'to leader' = 'from leader',
  ): void {
    const near = this.traffic.leaderLinkOf(serverId, group)
    const receiver = direction === 'from leader' ? near : near?.peer
    receiver?.stall(durationMs * usPerMs)
  }

  /** Closes a session without involving its client, as an expiry does. The close begins before the root leader's next command. */
  endSession(session: SessionId): void {
    const request = { session, generation: this.chronicle.generationOf(session) }
    const leader = this.leaderOf(0)
    leader?.host.gate('input', 'ends a session', () => {
      if (leader.node !== undefined) closeSession(leader.node, request, () => {})
    })
  }

  /** Describes a move or session close in progress, or a group not yet in sync on exactly its assigned servers. Otherwise undefined. */
  unfinishedWork(): string | undefined {
    const work = this.chronicle.unfinishedWork()
    if (work !== undefined) return work
    for (const group of this.groupIds) {
      const leader = this.#groups.get(group)?.ensemble.leader
      if (leader === undefined) return `group ${group} has no leader`
      const behind = this.#replicasOf(group).find((it) => !it.isInSyncWith(leader))
      if (behind !== undefined) return `${behind.host.name} is not in sync with group ${group}`
    }
    for (const { serverId, host, storedGroups } of this.#replicasOf(0) as PartitionServer[])
      for (const group of storedGroups)
        if (this.chronicle.groupRecords.get(group)?.hosts.includes(serverId) !== true)
          return `${host.name} still stores group ${group}`
    return undefined
  }

  /** Reports each replica's state to the checkers. Call it when no work is unfinished. */
  settle(): void {
    for (const group of this.groupIds) for (const server of this.#replicasOf(group)) server.settle()
  }

  #replicasOf(group: GroupId): readonly EnsembleServer[] {
    if (group === 0) return this.root.members ?? []
    return this.chronicle.groupRecords.get(group)!.hosts.map((id) => this.#placeOf(id, group))
  }

  #placeOf(serverId: number, group: GroupId): DataGroupServer {
    const ensemble = this.#groups.get(group)?.ensemble ?? this.#createDataGroup(group)
    return ensemble.servers[serverId - 1] as DataGroupServer
  }

  #createRoot(): Ensemble {
    const { network } = this.runner
    const { isStandalone } = this.#options
    const partitions = partitionSettingsOf(this.#options)
    const observer: StepObserver = (step, subject) => {
      if (step === 'thaw') this.runner.world.reported('PARTITIONS thaws')
      for (const each of this.stepObservers) each(step, subject)
    }
    const dataGroups = {
      mayLoseDisk: (server: EnsembleServer) => this.#mayLoseDisk(server),
    }
    return this.#addGroup(0, { otherGroups: dataGroups }, (id, operator, world) => {
      const placeIn = (group: GroupId): DataGroupServer => this.#placeOf(id, group)
      const parts = { world, network, operator, isStandalone, partitions, observer, placeIn }
      return new PartitionServer(id, { ...parts, group: 0 })
    })
  }

  #createDataGroup(group: GroupId): Ensemble {
    const { network } = this.runner
    const { isStandalone } = this.#options
    const { patterns } = partitionSettingsOf(this.#options)
    return this.#addGroup(group, { fixedSettings: this.root.settings }, (id, operator, world) => {
      const parent = this.machines[id - 1]!
      return new DataGroupServer(id, {
        world,
        network,
        operator,
        isStandalone,
        group,
        parent,
        patterns,
      })
    })
  }

  #addGroup(
    group: GroupId,
    options: Partial<EnsembleOptions>,
    createServer: (serverId: number, operator: Ensemble, world: World) => ReplicaServer,
  ): Ensemble {
    const world = this.checkers.createWorld(group)
    const ensemble = new Ensemble(world, this.runner.network, {
      ...this.#ensembleOptions,
      ...options,
      createServer: (serverId, operator) => createServer(serverId, operator, world),
    })
    const tap = ensemble.consensus === 'zab' ? undefined : new PeerMessageTap(world)
    this.#groups.set(group, { ensemble, tap })
    return ensemble
  }

  /** A group that is being founded or is changing its replicas may need the server in its next membership. */
  #mayLoseDisk({ serverId }: EnsembleServer): boolean {
    return [...this.chronicle.groupRecords.values()].every(({ id, hosts, founders, change }) => {
      if (founders.length > 0 || change !== undefined) return false
      const place = this.#placeOf(serverId, id)
      return !hosts.includes(serverId) || this.#groups.get(id)!.ensemble.mayLoseDisk(place)
    })
  }
}
