/**
 * The servers of an ensemble, and their operator.
 *
 * The guarantees hold while a quorum of the voters has intact disks. So only one server at a time may lose data, and the other voters must
 * be a quorum, during a reconfiguration in both memberships. They may lag or be down. The server restarts like any other.
 *
 * Servers that are not members, yet or any longer, keep running and may be added at any time.
 */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { Operation } from '../client/operation.ts'
import type { Network } from '../network/network.ts'
import { groupLines, type ReconfigurationSettings } from '../workload/reconfigurations.ts'
import type { World } from '../world.ts'
import { type EnsembleOperator, EnsembleServer } from './ensemble-server.ts'
import { drawSettings, type EnsembleSettings } from './ensemble-settings.ts'
import { KnownTxns } from './known-txns.ts'
import type { Member, SimulatedMemberDriver } from './simulated-member-driver.ts'
import type { MembershipParser } from './simulated-memberships.ts'
import { drawStreamSettings } from './stream-settings.ts'
import type { EnsembleMemberOptions } from './ensemble-member-options.ts'

export interface EnsembleOptions {
  /** The default is Zab. */
  readonly consensus?: ConsensusName
  readonly voterCount: number
  readonly observerCount: number
  /** Servers that run outside the ensemble, for a reconfiguration to add. */
  readonly spareCount: number
  readonly tickTimeMs: number
  /** Ticks that a leader waits for its followers. */
  readonly initLimit: number
  readonly parse: MembershipParser
  readonly createMember: EnsembleOperator['createMember']
  /** Settings that the seed does not choose. */
  readonly fixedSettings?: Partial<EnsembleSettings>
  /** The other groups on the same machines, which must agree to the loss of a disk. */
  readonly otherGroups?: Pick<Ensemble, 'mayLoseDisk'>
  /** The default is an {@link EnsembleServer} with this ID. */
  readonly createServer?: (number: number, operator: Ensemble) => EnsembleServer
}

/** The longest time that a requested reconfiguration may take to be proposed. */
const changeUsMax = 2_500_000

export class Ensemble implements EnsembleOperator {
  readonly knownTxns: KnownTxns = new KnownTxns()
  readonly consensus: ConsensusName
  readonly tickTimeMs: number
  readonly parse: MembershipParser
  readonly settings: EnsembleSettings
  readonly servers: readonly EnsembleServer[]
  /** While set, clients request no reconfiguration, so that disks may be lost. */
  isMembershipFrozen?: boolean
  readonly #options: EnsembleOptions
  readonly #world: World
  /** The group and weight lines of the first membership. */
  readonly #groupLines: readonly string[]
  /** What the operator writes into the configuration of a replaced machine. */
  #membershipAtLoss: Membership | undefined
  /** When a client last requested a reconfiguration. */
  #changeAskedAtUs = -changeUsMax
  readonly #askedAtUsByOpenChange = new Map<Operation | undefined, number>()

  constructor(world: World, network: Network, options: EnsembleOptions) {
    this.#world = world
    this.#options = options
    this.tickTimeMs = options.tickTimeMs
    this.parse = options.parse
    this.consensus = options.consensus ?? 'zab'
    const random = world.random.fork('settings')
    const streams = drawStreamSettings(world)
    const keeper = world.hasKeeperApi === true && { keeperApi: true }
    const zones = world.random.fork('leader zone')
    const prefers = world.variesServers === true && zones.chance(0.4)
    this.settings = {
      ...drawSettings(random, this.consensus),
      streams,
      ...keeper,
      ...(world.hasBurstClients === true && { withdrawsBursts: true }),
      preferredIds: prefers ? zones.pick([[1], [2], [1, 2], [2, 4]]) : undefined,
      ...options.fixedSettings,
    }
    world.scheduler.note('operator', 'configures servers with %', JSON.stringify(this.settings))
    if (this.settings.localSessions === 'refused-ephemerals')
      world.observe({ type: 'ephemeralsDisabled' })
    const voters = Array.from({ length: options.voterCount }, (_, at) => at + 1)
    this.#groupLines = this.settings.hasGroups ? groupLines(voters, random) : []
    const count = options.voterCount + options.observerCount + options.spareCount
    this.servers = Array.from(
      { length: count },
      (_, at) =>
        options.createServer?.(at + 1, this) ??
        new EnsembleServer(at + 1, { world, network, operator: this }),
    )
  }

  /** The serving leader. If deposed leaders have not stepped down yet, this is the one with the highest epoch. */
  get leader(): EnsembleServer | undefined {
    let leader: EnsembleServer | undefined
    for (const server of this.servers)
      if (server.role === 'leading' && server.epoch > (leader?.epoch ?? -1)) leader = server
    return leader
  }

  /** The members according to the leader, or undefined if there is no leader. */
  get members(): readonly EnsembleServer[] | undefined {
    const memberById = this.leader?.membership?.memberById
    return memberById && this.servers.filter(({ serverId }) => memberById.has(serverId))
  }

  /** What a workload has to know to change the membership. */
  get reconfiguration(): ReconfigurationSettings {
    const servers = this.servers.map((server) => ({
      serverId: server.serverId,
      addresses: `server.${server.serverId}=${server.host.name}:2888:3888`,
      clientAddress: `${server.host.name}:2181`,
    }))
    return {
      servers,
      votersUsual: this.#options.voterCount,
      changesOneVoter: this.consensus !== 'zab',
      mayChange: (change) => this.#mayChange(change),
      decided: (change) => void this.#askedAtUsByOpenChange.delete(change),
    }
  }

  nameOf(serverId: number): string {
    return `server${serverId}`
  }

  createMember(driver: SimulatedMemberDriver, options: EnsembleMemberOptions): Member {
    return this.#options.createMember(driver, options)
  }

  initialMembership(server: EnsembleServer): string {
    const current = server.dataLostAtUs === undefined ? undefined : this.#membershipAtLoss
    if (current !== undefined) return current.text
    const { voterCount, observerCount } = this.#options
    const lines = this.servers
      .filter(({ serverId }) => serverId <= voterCount + observerCount)
      .map(({ serverId }) => this.#serverLine(serverId, serverId <= voterCount))
    if (server.serverId > voterCount + observerCount)
      lines.push(this.#serverLine(server.serverId, false))
    return [...lines, ...this.#groupLines, 'version=0'].join('\n')
  }

  /** Line of a server in a membership. */
  #serverLine(serverId: number, isVoter: boolean): string {
    const name = this.nameOf(serverId)
    const kind = isVoter ? 'participant' : 'observer'
    return `server.${serverId}=${name}:2888:3888:${kind};${name}:2181`
  }

  /** Whether the disk of this server may be lost now. */
  mayLoseDisk(server: EnsembleServer): boolean {
    if (this.#isAnyDataLost || this.#isChanging) return false
    if (this.#options.otherGroups?.mayLoseDisk(server) === false) return false
    const memberships = this.leader?.memberships ?? []
    return (
      memberships.length > 0 &&
      [...memberships, ...server.membershipsAfterCrash].every(
        (membership) =>
          !membership.quorums.isVoter(server.serverId) ||
          this.#hasQuorumWithout(server, membership),
      )
    )
  }

  /** Whether a recent reconfiguration is undecided, or has not reached every member. */
  get #isChanging(): boolean {
    const recentUs = this.#world.scheduler.nowUs - changeUsMax
    if (this.#changeAskedAtUs <= recentUs) return false
    if (Math.max(...this.#askedAtUsByOpenChange.values()) > recentUs) return true
    const text = this.leader?.membership?.text
    const isCurrent = ({ memberships }: EnsembleServer): boolean =>
      memberships.length === 1 && memberships[0]!.text === text
    return this.members?.every(isCurrent) !== true
  }

  get #isAnyDataLost(): boolean {
    return this.servers.some(({ dataLostAtUs }) => dataLostAtUs !== undefined)
  }

  /** Forbids reconfiguration while a disk is lost: a membership that needs that server could never commit, and would block all writes. */
  #mayChange(change: Operation | undefined): boolean {
    if (this.#isAnyDataLost || this.isMembershipFrozen === true) return false
    this.#changeAskedAtUs = this.#world.scheduler.nowUs
    this.#askedAtUsByOpenChange.set(change, this.#changeAskedAtUs)
    return true
  }

  diskLost(): void {
    this.#membershipAtLoss = this.leader?.membership
  }

  /** An empty Zab server looks like a new one, unless its peers have heard that it had data. */
  isKnownToHaveData(server: EnsembleServer): boolean {
    const voterIds = this.leader?.membership?.quorums.voterIds ?? []
    if (this.consensus !== 'zab' || !voterIds.includes(server.serverId)) return true
    const { serverId } = server
    return voterIds.every(
      (id) => id === serverId || this.servers[id - 1]?.mark?.peers.includes(serverId),
    )
  }

  #hasQuorumWithout(server: EnsembleServer, { quorums }: Membership): boolean {
    return quorums.isQuorum(
      (id) => id !== server.serverId && this.servers[id - 1]?.mayVote === true,
    )
  }
}
