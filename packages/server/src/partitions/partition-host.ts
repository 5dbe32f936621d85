/** The parts that only a partitioned server has. This module is loaded only for such a server. */
import type { RegistryState } from '@quorate/cluster/registry/registry-state'
import type { PartitionConfig } from '@quorate/config/scaling/partition-config'
import type { FourLetterWord } from '@quorate/config/admin/words'
import type { LiveConfig } from '@quorate/config/reload/live-config'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { GatewayConnection } from '@quorate/partition/gateway/gateway'
import { PartitionNode } from '@quorate/partition/hosting/partition-node'
import type { CallName, Calls, Outcome } from '@quorate/partition/model/commands'
import type { GroupId } from '@quorate/partition/model/records'
import { UnitPatterns } from '@quorate/partition/model/unit-patterns'
import { formatSessionId, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import type { ServerReplicaParts } from '@quorate/replica/composition/server-replica'
import type { EphemeralListing } from '../four-letter-words/inspected-server.ts'
import { HostedFigures } from '../monitoring/group-figures.ts'
import type { ClientPortHandler } from '../network/client-port/client-port.ts'
import type { SocketLink } from '../network/client-port/socket-link.ts'
import type { ReplicaDriver } from '../replica-driver.ts'
import type { Directories } from '../storage/log-marker.ts'
import { recoveryFailed } from '../storage/recovery-failure.ts'
import { listEphemerals } from './ephemeral-listing.ts'
import { GroupThreads, type GroupThreadsOptions } from './group-threads.ts'
import type { WordAnswer } from '../four-letter-words/answer.ts'

export interface PartitionHostOptions extends Pick<
  GroupThreadsOptions,
  'config' | 'machine' | 'log' | 'failed' | 'tracer' | 'openFeatures'
> {
  readonly settings: PartitionConfig
  /** See `SharedPressure.slots`. */
  readonly memorySlots: Uint32Array
  readonly spaceSums: BigInt64Array
  readonly root: ServerReplicaParts
  /** The root group's driver is not accessed during construction. */
  readonly driver: () => ReplicaDriver
  /** The registry of members. Undefined unless autopilot is on or servers can join. */
  readonly registry: () => RegistryState | undefined
  readonly isDraining: (serverId: number, voters?: readonly number[]) => Promise<boolean>
}

export class PartitionHost implements ClientPortHandler<GatewayConnection> {
  /** Call into the node only from within {@link enter}. */
  readonly node: PartitionNode
  readonly figures: HostedFigures = new HostedFigures()
  readonly #driver: () => ReplicaDriver
  readonly #threads: GroupThreads
  #listing: Promise<EphemeralListing> | undefined
  #isStopped = false

  constructor(parts: PartitionHostOptions) {
    const { settings, root } = parts
    const { ensemble, options } = root
    const patterns = new UnitPatterns(settings.patterns)
    this.#driver = parts.driver
    this.#threads = new GroupThreads({
      ...parts,
      patterns: patterns.texts,
      serverId: options.serverId,
      ensemble: ensemble && {
        consensus: ensemble.consensus,
        engine: ensemble.engine,
        leaderZone: ensemble.leaderZone,
      },
      audit: options.audit,
      figures: this.figures,
      enter: (event) => this.enter(event),
    })
    const replicas = this.#threads
    const excludedServers = (): number[] | undefined =>
      parts
        .registry()
        ?.members.filter(
          ({ state, isObserverOnly }) => state === 'leaving' || isObserverOnly === true,
        )
        .map(({ id }) => id)
    this.node = new PartitionNode({
      settings: { ...settings, patterns },
      root,
      replicas,
      excludedServers,
      isDraining: parts.isDraining,
    })
  }

  /** Runs an event on the root group's driver, unless that has stopped. */
  enter(event: () => void): void {
    this.#driver().enter(event)
  }

  /**
   * Starts the stored data groups, and resolves when they have loaded their data.
   * @throws ServerError RECOVERY_FAILED
   */
  async start(): Promise<void> {
    try {
      await this.#threads.directories.finishDeletions()
      if (!this.#isStopped) this.node.start()
    } catch (error) {
      throw recoveryFailed(error)
    }
    await this.#threads.loaded()
  }

  /** Disconnects the clients, and resolves when the logs of all data groups are durable and closed. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await new Promise<void>((resolve) => this.node.stop(resolve))
  }

  reload(live: LiveConfig): void {
    this.#threads.reload(live)
  }

  /** Tells each hosted group how far the backups have archived its log. */
  archived(zxidOf: (group: number) => Zxid): void {
    this.#threads.archived(zxidOf)
  }

  ticked(): void {
    this.enter(() => this.node.ticked())
  }

  /** The data groups that should have a replica on this server. */
  get hostedGroups(): GroupId[] {
    const { placement, environment } = this.node
    const { serverId } = environment
    return placement.groups
      .filter(({ hosts, change }) => hosts.includes(serverId) || change?.add === serverId)
      .map(({ id }) => id)
  }

  /**
   * Resolves with undefined if the group refuses the call or is unavailable.
   * @param serverId the server whose replica is to answer. Default: the one that this server's gateway uses.
   */
  call<Name extends CallName>(
    group: GroupId,
    name: Name,
    args: Calls[Name]['args'],
    serverId?: number,
  ): Promise<Calls[Name]['result'] | undefined> {
    return new Promise((resolve) => {
      const done = (outcome: Outcome<Name>): void => resolve(outcome.ok ? outcome.value : undefined)
      this.enter(() => this.node.groups.call(group, name, args, done, { serverId }))
    })
  }

  /** Whether the session owns an ephemeral node in a data group. Also true if that is unknown. */
  async ownsEphemerals(id: SessionId): Promise<boolean> {
    const { placement } = this.node
    const groups = placement.session(id)?.groups ?? []
    const args = { session: formatSessionId(id) }
    const answers = await Promise.all(groups.map((it) => this.call(it, 'ephemeralsOf', args)))
    if (answers.some((answer) => answer?.paths.length !== 0)) return true
    // For a moment, no group reports the nodes of a unit that moves.
    return groups.length > 0 && [...placement.units.values()].some(({ move }) => move !== undefined)
  }

  /** The directories of the data groups that are stored here. Empty if they cannot be listed. */
  get groupDirectories(): readonly Directories[] {
    const { directories } = this.#threads
    return ifReadable(() => directories.stored().map((group) => directories.of(group))) ?? []
  }

  /** Concurrent callers share one listing. */
  listEphemerals(): Promise<EphemeralListing> {
    const { placement, patterns, groups, root } = this.node
    return (this.#listing ??= listEphemerals({
      placement,
      patterns,
      groups,
      enter: (event) => this.enter(event),
      root: () => root.inspection.sessionsView(),
    }).finally(() => (this.#listing = undefined)))
  }

  // Events of the client port.

  connected(link: SocketLink<GatewayConnection>): GatewayConnection | undefined {
    const driver = this.#driver()
    const isAdmitted = driver.isServing && (link.isAgent || driver.admitsClients)
    return isAdmitted ? this.node.gateway.connected(link) : undefined
  }

  enterWithInput(
    connection: GatewayConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    this.enter(() => this.node.gateway.serveInput(connection, bytes, start, end))
  }

  drained(connection: GatewayConnection): void {
    this.enter(() => this.node.gateway.drained(connection))
  }

  disconnected(connection: GatewayConnection): void {
    this.enter(() => this.node.gateway.disconnected(connection))
  }

  hasSession(connection: GatewayConnection): boolean {
    return connection.sessionId !== 0n
  }

  answer(word: FourLetterWord, argument: Uint8Array, remoteAddress: string): WordAnswer {
    return this.#driver().answer(word, argument, remoteAddress)
  }

  report(level: 'info' | 'warn', code: LogCode, message: string): void {
    this.#driver().report(level, code, message)
  }
}
