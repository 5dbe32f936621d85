/**
 * One partitioned server without I/O: the root group's replica, the gateway, the controller, and the replicas of data groups that the
 * root group assigns to this server. The real server and the simulator both run it.
 *
 * 1. The controller runs only while the root replica leads.
 * 2. Every link on the quorum port begins with a preamble, the root group's included.
 */
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import type { Role } from '@quorate/consensus/engine/terms'
import { rootHealthOf } from '@quorate/consensus/quorum/health'
import { progressLimitMs } from '@quorate/consensus/quorum/progress-watch'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { ServerReplica, ServerReplicaParts } from '@quorate/replica/composition/server-replica'
import type { AccessPolicy } from '@quorate/replica/access/access-policy'
import type { Tree } from '@quorate/tree/tree'
import { partitionAdmin } from '../admin/partition-admin.ts'
import { ChannelGroups } from '../channel/channel-groups.ts'
import { connectPipe } from '../channel/pipe.ts'
import { Controller } from '../control/controller.ts'
import type { StepObserver } from '../control/steps.ts'
import { Gateway } from '../gateway/gateway.ts'
import { GroupEndpoint } from '../group/group-endpoint.ts'
import { Absences } from '../health/absences.ts'
import {
  dataGroupHealthOf,
  degradedGroups,
  type EnsembleHealth,
} from '../health/ensemble-health.ts'
import { GroupCensus, type GroupTotals } from '../health/group-census.ts'
import { ReplicaReadiness, type ReplicaState } from '../health/replica-readiness.ts'
import { type GroupId, rootGroup } from '../model/records.ts'
import type { PartitionSettings } from '../model/settings.ts'
import type { UnitPatterns } from '../model/unit-patterns.ts'
import { PartitionError } from '../partition-error.ts'
import type { Environment } from '../ports/environment.ts'
import { stored, writesStoppedKey } from '../rules/control-keys.ts'
import { checkLayout } from '../rules/layout-check.ts'
import { TreePlacement } from '../rules/tree-placement.ts'
import { environmentOf, observingTerms } from './driver-adapters.ts'
import { type Admit, LinkAcceptor } from './links/link-acceptor.ts'
import { LinkDialler } from './links/link-dialler.ts'
import type { Preamble } from './links/preamble.ts'
import type { LocalReplicas } from './local-replicas.ts'
import { ReplicaHost } from './replica-host.ts'

export interface PartitionNodeParts {
  readonly settings: PartitionSettings
  /** The parts from which the server would build its replica if it were not partitioned. */
  readonly root: ServerReplicaParts
  readonly replicas: LocalReplicas
  /** Is called before each step of a move or of a session close. */
  readonly observer?: StepObserver | undefined
  /** The members that must host no data group. Default, also for a result of undefined: the root group's observers. */
  readonly excludedServers?: (() => readonly number[] | undefined) | undefined
  /** The balancer gives no leadership to a member that drains. Default: none does. */
  readonly isDraining?:
    | ((serverId: number, voters?: readonly number[]) => Promise<boolean>)
    | undefined
}

export class PartitionNode {
  /** The driver starts it, ticks it, ends its turns and gives it the links of the election port, as usual. */
  readonly root: ServerReplica
  /** Takes the client connections. */
  readonly gateway: Gateway
  readonly placement: TreePlacement
  readonly groups: ChannelGroups
  readonly environment: Environment
  readonly patterns: UnitPatterns
  readonly #parts: PartitionNodeParts
  readonly #endpoint: GroupEndpoint
  readonly #acceptor: LinkAcceptor
  readonly #dialler: LinkDialler
  readonly #host: ReplicaHost
  readonly #census: GroupCensus
  readonly #readiness: ReplicaReadiness
  /** The role in the root group; undefined between terms. */
  #role: Role | undefined
  #controller: Controller | undefined
  #absences = new Absences()
  #isReviewDue = false
  #isRunning = false

  constructor(parts: PartitionNodeParts) {
    const { settings, root, replicas } = parts
    const { patterns } = settings
    const environment = environmentOf(root)
    const timeoutMs = root.ensemble?.engine.electionHandshakeTimeoutMs ?? 0
    this.#parts = parts
    this.environment = environment
    this.patterns = patterns
    this.#acceptor = new LinkAcceptor({ environment, timeoutMs })
    this.#dialler = new LinkDialler({ environment, timeoutMs, peers: root.ensemble?.peers })
    this.#endpoint = new GroupEndpoint({
      group: rootGroup,
      patterns,
      parts: this.#rootParts(),
      health: () => {
        // The server that asks is waiting for a change, and asks again.
        this.#reviewSoon()
        return this.health
      },
      held: (contactMs) => this.gateway.rootHeld(contactMs),
    })
    this.root = this.#endpoint.replica
    const placement = new TreePlacement({ tree: () => this.root.tree })
    const groups = new ChannelGroups({
      environment,
      placement,
      dial: (group, serverId, listener) => this.#dialChannel(group, serverId, listener),
    })
    this.placement = placement
    this.groups = groups
    const { options } = root
    const tree = (): Tree => this.root.tree
    const accessPolicy = (): AccessPolicy => this.root.inspection.access.policy
    const shared = { environment, groups, placement, options, accessPolicy }
    this.gateway = new Gateway({
      ...shared,
      admin: partitionAdmin({ ...shared, settings, tree }),
      rootService: root.ensemble && (() => this.#endpoint.service),
      hasExpired: (id) => this.#endpoint.service?.hasExpired(id) === true,
      storedLimits: () => this.root.inspection.storedLimits,
      forgotten: () => this.root.inspection.access.forgotten ?? [],
      checkpointIntervalMs: settings.checkpointIntervalMs,
      requiresAdministrator: settings.requiresAdministrator,
      patterns,
      observer: parts.observer,
    })
    this.#census = new GroupCensus({ environment, groups, placement })
    this.#readiness = new ReplicaReadiness({
      environment,
      groups,
      ownGroups: () => this.#host.votingGroups,
      rootLeaderId: () => this.root.engineStatus()?.leaderId,
    })
    this.#host = new ReplicaHost({
      environment,
      replicas,
      placement,
      groups,
      // The records of a wrong tree could have a good replica deleted.
      isRootInTerm: () =>
        this.#role !== undefined && this.root.isServing && !this.root.inspection.isTreeContradicted,
      dial: (target, listener) => this.#dialler.dial(target, listener),
    })
  }

  /** What the data groups hold, at most a tick old. */
  get totals(): GroupTotals {
    return this.#census.totals
  }

  /** Undefined unless this server leads the root group. */
  get health(): EnsembleHealth | undefined {
    if (this.#role !== 'leading') return undefined
    const { root: parts, settings } = this.#parts
    const { serverId, clock } = this.environment
    const memberships = parts.ensemble?.peers.memberships
    const status = this.root.engineStatus()
    const { tickTimeMs } = parts.options
    const root = rootHealthOf({ serverId, status, memberships, nowMs: clock.nowMs, tickTimeMs })
    if (root === undefined) return undefined
    const connectedAtMs = new Map(status?.learners.map((it) => [it.serverId, it.connectedAtMs]))
    const founded = this.placement.groups.filter(({ founders }) => founders.length === 0)
    const groups = founded.map((record) => {
      const sample = this.#census.sampleOf(record.id, progressLimitMs(tickTimeMs))
      const isPresent = (id: number): boolean =>
        root.inSync.includes(id) && (connectedAtMs.get(id) ?? -Infinity) <= sample!.askedAtMs
      return dataGroupHealthOf(record, sample?.status, isPresent)
    })
    return {
      groups: [root, ...groups],
      members: this.#memberIds(),
      excluded: [...this.#excludedServers(), ...this.#absentServers()],
      replicas: settings.replicas,
    }
  }

  /** The data groups that lack a replica, or have one that is not in sync. Only the root group's leader knows them. */
  get degradedCount(): number | undefined {
    const { health } = this
    return health && degradedGroups(health).length
  }

  /** A standalone server opens its client port only when its groups have loaded, and has no other server to wait for. */
  get replicaState(): ReplicaState {
    return this.#parts.root.ensemble === undefined ? 'ready' : this.#readiness.state
  }

  /** `quorate partitions merge` has stopped the writes of clients. False between root terms. */
  get areWritesStopped(): boolean {
    return this.#role !== undefined && stored(this.root.tree, writesStoppedKey) === true
  }

  /**
   * Raises each group's entry in `zxids` to its position after a barrier, as the answers arrive. A missing entry is −1 until then. Sync
   * with the root group first, so that the placement lists every group. It is unsupported, and may change in any release.
   * @param enter runs an event of this node
   */
  findPositions(
    zxids: Record<GroupId, number>,
    enter: (event: () => void) => void,
    done: () => void,
  ): void {
    const ids = [rootGroup, ...this.placement.groups.map(({ id }) => id)]
    let pendingCount = ids.length
    for (const id of ids) {
      zxids[id] ??= -1
      const reached = (isReached: boolean): void => {
        if (isReached) zxids[id] = Math.max(zxids[id]!, this.groups.position(id))
        if (--pendingCount === 0) done()
      }
      enter(() => this.groups.barrier(id, reached))
    }
  }

  /** Starts the stored replicas of data groups. The root replica may still be loading its data. */
  start(): void {
    this.#isRunning = true
    this.placement.listen((kind) => {
      if (kind === 'group' || kind === 'layout' || kind === 'all') this.#reviewSoon()
    })
    this.#host.start()
    this.#reviewSoon()
  }

  /**
   * A server has connected to the quorum port, and has passed TLS and SASL.
   * @param admitToRoot takes a link that is for the root replica. Default: `root.accept`.
   */
  accept(link: PeerLink, admitToRoot?: Admit): PeerLinkListener {
    return this.#acceptor.accept(link, (preamble) => this.#route(preamble, admitToRoot))
  }

  /** Call it every half tick, once the stored replicas have loaded their data. It does not tick the replicas. */
  ticked(): void {
    if (!this.#isRunning) return
    this.#readiness.loaded()
    this.gateway.ticked()
    this.#review()
  }

  /** Disconnects the clients, and calls `done` when all data groups have stopped. The driver stops the root replica. */
  stop(done: () => void): void {
    this.#isRunning = false
    this.#stopController()
    this.#readiness.termEnded()
    this.gateway.stop()
    this.groups.stop()
    this.#endpoint.stop()
    this.#acceptor.stop()
    this.#host.stop(done)
  }

  #rootParts(): ServerReplicaParts {
    const { root } = this.#parts
    const driver = observingTerms(root.driver, {
      termStarted: (role) => {
        this.#role = role
        this.#absences = new Absences()
        this.#reviewSoon()
      },
      termEnded: () => {
        this.#role = undefined
        this.gateway.rootTermEnded()
        this.#stopController()
        this.#readiness.termEnded()
      },
    })
    if (root.ensemble === undefined) return { ...root, driver }
    const { peers } = root.ensemble
    const dial: typeof peers.dial = (port, serverId, listener, addresses) =>
      port === 'quorum'
        ? this.#dialler.dial({ kind: port, group: rootGroup, serverId, addresses }, listener)
        : peers.dial(port, serverId, listener, addresses)
    const dialChanges: typeof peers.dialChanges = (serverId, listener) =>
      this.#dialler.dial({ kind: 'changes', group: rootGroup, serverId }, listener)
    const { memberships, membershipWrites } = peers
    const rootPeers = { memberships, membershipWrites, dial, dialChanges }
    const engine = { ...root.ensemble.engine, isPartitioned: true }
    return { ...root, driver, ensemble: { ...root.ensemble, engine, peers: rootPeers } }
  }

  #route(preamble: Preamble, admitToRoot: Admit | undefined): Admit | undefined {
    const { kind, group, serverId, layoutId } = preamble
    if (group !== rootGroup) {
      const replica = this.#host.replicaOf(group, layoutId)
      return replica && ((link) => replica.accept(kind, link, serverId))
    }
    if (kind === 'channel') return (link) => this.#endpoint.accept(link)
    if (kind === 'changes') return (link) => this.root.acceptChanges(link)
    if (kind === 'election') return undefined
    return admitToRoot ?? ((link) => this.root.accept(kind, link))
  }

  #dialChannel(group: GroupId, serverId: number, listener: DialListener): Dialling {
    const { environment } = this
    const layoutId = group === rootGroup ? 0 : (this.placement.layout?.id ?? 0)
    if (serverId !== environment.serverId)
      return this.#dialler.dial({ kind: 'channel', group, serverId, layoutId }, listener)
    const defer = (run: () => void): void => environment.defer(run)
    // The gateway reads the root group's tree, so it must not run within a call of that replica.
    if (group === rootGroup)
      return connectPipe(defer, listener, (link) => this.#endpoint.accept(link))
    const replica = this.#host.replicaOf(group, layoutId)
    if (replica === undefined)
      return environment.clock.after(0, () => listener.failed(`group ${group} does not run here`))
    return (
      replica.dialChannel?.(listener) ??
      connectPipe(defer, listener, (link) => replica.accept('channel', link, serverId), {
        answersAtOnce: true,
      })
    )
  }

  /** Terms and records change during an event of the root replica, which must end first. */
  #reviewSoon(): void {
    if (this.#isReviewDue) return
    this.#isReviewDue = true
    this.environment.defer(() => {
      this.#isReviewDue = false
      this.#review()
    })
  }

  #review(): void {
    if (!this.#isRunning || this.#role === undefined) return
    assertInvariant(
      this.#role === 'leading' || this.#controller === undefined,
      'the controller runs only while the root replica leads',
    )
    // The root replica withholds a tree that may be wrong.
    if (!this.root.isServing) return this.#stopController()
    this.placement.refresh()
    const problem = this.#problem()
    if (problem !== undefined) {
      const { driver } = this.#parts.root
      return driver.failed(problem)
    }
    if (this.#role === 'leading' && this.#controller === undefined) this.#startController()
    if (this.#role === 'leading') this.#absentServers()
    this.#host.reconcile()
    this.#census.take({ isLeading: this.#role === 'leading' })
    if (this.#parts.root.ensemble !== undefined) this.#readiness.check()
  }

  #problem(): PartitionError | undefined {
    if (!this.root.tree.control.isObstructed)
      return checkLayout(this.placement.layout, this.patterns) ?? this.#host.problem
    return new PartitionError(
      'PARTITION_PATH_IN_USE',
      'The tree cannot be partitioned, because a client has created the znode /zookeeper/partitions. Remove quorate.partitions, start the server as its message then advises, and delete the znode.',
    )
  }

  #startController(): void {
    const { settings, root, observer, isDraining } = this.#parts
    const { environment } = this
    const memberships = root.ensemble?.peers.memberships
    this.#controller = new Controller({
      environment,
      groups: this.groups,
      placement: this.placement,
      settings,
      observer,
      voters: () => memberships?.committed.quorums.voterIds ?? [environment.serverId],
      excludedServers: () => this.#excludedServers(),
      isDraining,
      health: () => this.health,
    })
    this.#controller.start()
  }

  #memberIds(): readonly number[] {
    const memberships = this.#parts.root.ensemble?.peers.memberships
    return [...(memberships?.committed.memberById.keys() ?? [this.environment.serverId])]
  }

  /** Also notes which members are connected now. */
  #absentServers(): readonly number[] {
    const { serverId, clock } = this.environment
    const learners = this.root.engineStatus()?.learners.map((it) => it.serverId) ?? []
    return this.#absences.observe(this.#memberIds(), [serverId, ...learners], clock.nowMs)
  }

  #excludedServers(): readonly number[] {
    const { root, excludedServers } = this.#parts
    const members = root.ensemble?.peers.memberships.committed.memberById.values() ?? []
    return excludedServers?.() ?? [...members].filter(({ isVoter }) => !isVoter).map(({ id }) => id)
  }

  #stopController(): void {
    this.#controller?.stop()
    this.#controller = undefined
  }
}
