/** A member of the root group whose process is a `PartitionNode`: it also runs the gateway and replicas of data groups. */
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import { ensembleTolerance } from '@quorate/consensus/quorum/health'
import type { StepObserver } from '@quorate/partition/control/steps'
import type { LocalReplicas } from '@quorate/partition/hosting/local-replicas'
import { PartitionNode } from '@quorate/partition/hosting/partition-node'
import type { GroupId } from '@quorate/partition/model/records'
import type { PartitionSettings } from '@quorate/partition/model/settings'
import type { PeerDriver } from '@quorate/replica/composition/server-driver'
import type { ServerReplica, ServerReplicaParts } from '@quorate/replica/composition/server-replica'
import type { HistoryCut } from '@quorate/replica/access/access-rules'
import type { DamageKind } from '../../disk/file-damage.ts'
import type { Endpoint } from '../../network/endpoint.ts'
import { lend } from '../../network/lend.ts'
import { SimulatedClientLink } from '../../server/client-link.ts'
import type { SimulatedMemberDriver } from '../../server/simulated-member-driver.ts'
import { type DataGroupServer, ReplicaServer, type ReplicaServerParts } from './replica-server.ts'

export interface PartitionServerParts extends ReplicaServerParts {
  readonly partitions: PartitionSettings
  readonly observer: StepObserver
  /** Returns the object that runs this server's replica of a data group. */
  readonly placeIn: (group: GroupId) => DataGroupServer
}

export class PartitionServer extends ReplicaServer {
  readonly #parts: PartitionServerParts
  readonly #places = new Map<GroupId, DataGroupServer>()
  #node: PartitionNode | undefined
  #earlierCounts: ReadonlyMap<string, number> = new Map()

  constructor(serverId: number, parts: PartitionServerParts) {
    super(serverId, parts)
    this.#parts = parts
  }

  /** Undefined while the process is down or recovering. */
  get node(): PartitionNode | undefined {
    return this.isServing ? this.#node : undefined
  }

  /** The running replicas, the root group's included. */
  get replicas(): ReadonlyMap<GroupId, ReplicaServer> {
    const replicas: [GroupId, ReplicaServer][] = [[0, this], ...this.#places]
    return new Map(replicas.filter(([, { isDown }]) => !isDown))
  }

  /** The data groups that have storage here. */
  get storedGroups(): readonly GroupId[] {
    return [...this.#places].flatMap(([group, { layoutId }]) =>
      layoutId === undefined ? [] : group,
    )
  }

  /** Asks for a move as an operator does. Nothing happens if the request is lost or refused. */
  requestMove(unit: string, to: GroupId): void {
    const args = { unit, to, reason: 'The simulated operator asked for it.', restMs: 60_000 }
    const request = (): void => this.node?.groups.call(0, 'beginMove', args, () => {})
    this.host.after(0, 'input', 'is asked to move % to group %', request, unit, to)
  }

  /** Finds the groups' positions as for `quorate history --forget`. `found` is not called unless every group answers. */
  findCut(found: (cut: HistoryCut) => void): void {
    const find = (node: PartitionNode): void => {
      const zxids = { 0: node.root.tree.position }
      const answered = (): void => {
        if (Object.values(zxids).includes(-1)) return
        found({ zxids, timeMs: Math.floor(this.host.wallMs) })
      }
      node.findPositions(zxids, (event) => event(), answered)
    }
    this.host.after(0, 'input', 'is asked to forget values', () => {
      const { node } = this
      node?.groups.barrier(0, (isReached) => {
        if (isReached) find(node)
      })
    })
  }

  /** Adds the gateway's counters to the result of the run. Call it once for each process. */
  reportCounters(): void {
    for (const [name, count] of Object.entries(this.#node?.gateway.counters ?? {}))
      this.world.reported(`PARTITIONS ${name}`, count)
  }

  /** The gateway's counters, summed over all processes. */
  get gatewayCounts(): ReadonlyMap<string, number> {
    const counts = new Map(this.#earlierCounts)
    for (const [name, count] of Object.entries(this.#node?.gateway.counters ?? {}))
      counts.set(name, (counts.get(name) ?? 0) + count)
    return counts
  }

  override end(losesPower: boolean, losesDisk = false): void {
    this.reportCounters()
    this.#earlierCounts = this.gatewayCounts
    this.#node = undefined
    super.end(losesPower, losesDisk)
    for (const place of this.#places.values()) place.end(losesPower)
  }

  override loseDisk(): void {
    super.loseDisk()
    for (const group of this.storedGroups) this.#places.get(group)!.loseDisk()
  }

  /** Kills the process, and damages the files of one of its groups. */
  override damage(kind: DamageKind): void {
    const replica = this.random.pick([this, ...this.replicas.values()])
    this.end(false)
    replica.damageFiles(kind)
  }

  protected override createReplica(root: ServerReplicaParts): ServerReplica {
    const { thread } = this
    const { partitions: settings, placeIn } = this.#parts
    const replicas: LocalReplicas = {
      stored: () => this.storedGroups,
      layoutIdOf: (group) => placeIn(group).layoutId!,
      start: (start) => {
        this.#places.set(start.group, placeIn(start.group))
        return placeIn(start.group).startReplica(start)
      },
      isDiverged: () => false,
      delete: (group, done) => {
        const deleted = (): void => {
          placeIn(group).wipe()
          done()
        }
        thread.after(this.random.between(100, 5_000), 'input', 'deletes group %', deleted, group)
      },
    }
    const observer: StepObserver = (step, subject) => {
      thread.note('begins the step % of %', step, subject)
      this.#parts.observer(step, subject)
    }
    const { preferredIds } = this.#parts.operator.settings
    const isPreferred = (id: number): boolean => preferredIds!.includes(id)
    const isDraining =
      preferredIds &&
      ((id: number, voters = preferredIds) =>
        Promise.resolve(!isPreferred(id) && voters.some(isPreferred)))
    this.#node = new PartitionNode({ settings, root, replicas, observer, isDraining })
    return this.#node.root
  }

  protected override dial(driver: SimulatedMemberDriver): PeerDriver['dial'] {
    return (port, serverId, listener) =>
      driver.dial(port === 'election' ? port : 'quorum', serverId, listener)
  }

  protected override acceptLearner(link: PeerLink): PeerLinkListener {
    return this.#node!.accept(link)
  }

  protected override serve(driver: SimulatedMemberDriver): void {
    const node = this.#node!
    driver.startTicks()
    driver.acceptPeers()
    this.network.listen(this.host, (endpoint) => acceptClient(node, endpoint), 'client')
    driver.afterTick = () => {
      node.ticked()
      this.#reportTolerance(node)
    }
    node.start()
  }

  #reportTolerance({ health }: PartitionNode): void {
    if (health === undefined || this.#parts.isStandalone) return
    const { host, epoch } = this
    const tolerance = ensembleTolerance(health.groups)
    this.world.observe({ type: 'toleranceReported', server: host.name, epoch, tolerance })
  }
}

function acceptClient({ gateway }: PartitionNode, endpoint: Endpoint): void {
  const connection = gateway.connected(new SimulatedClientLink(endpoint))
  if (connection === undefined) return endpoint.close()
  endpoint.handler = {
    received: (bytes) =>
      lend(bytes, (lent) => gateway.serveInput(connection, lent, 0, lent.length)),
    drained: () => gateway.drained(connection),
    closed: () => gateway.disconnected(connection),
  }
}
