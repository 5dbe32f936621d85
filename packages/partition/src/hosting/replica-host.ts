/**
 * Keeps this server's replicas of data groups in line with the root group's records.
 *
 * 1. Stored replicas start without waiting for the root group. Their own memberships say whether they count.
 * 2. Records are acted on only during a root term, when they are committed.
 * 3. A replica is deleted only if it is still unwanted after a root barrier that began after the replica had stopped. So it has
 *    acknowledged nothing in a membership that it still belongs to, however far this server's root replica lags.
 * 4. A replica has links only within its own layout, so one that a restore has missed cannot join a new group of the same number.
 * 5. A replica that is replaced while it has another history than its peers is kept, because it may have the only copy of committed
 *    writes. One that `quorate recover` has replaced earlier is not.
 */
import type { Dialling, DialListener } from '@quorate/consensus/engine/peer-link'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { type GroupId, type GroupRecord, rootGroup } from '../model/records.ts'
import { PartitionError } from '../partition-error.ts'
import type { Environment } from '../ports/environment.ts'
import type { Groups } from '../ports/groups.ts'
import type { Placement } from '../ports/placement.ts'
import { firstMembershipOf } from './group-membership.ts'
import type { LinkTarget } from './links/link-dialler.ts'
import type { LocalReplica, LocalReplicas } from './local-replicas.ts'

export interface ReplicaHostParts {
  readonly environment: Pick<Environment, 'serverId' | 'report'>
  readonly replicas: LocalReplicas
  readonly placement: Pick<Placement, 'groups' | 'layout'>
  readonly groups: Pick<Groups, 'barrier'>
  readonly isRootInTerm: () => boolean
  readonly dial: (target: LinkTarget, listener: DialListener) => Dialling
}

/** `stopped`: waits for a root barrier. `busy`: is stopping, is in that barrier, or is being deleted. */
type Hosted = LocalReplica | 'stopped' | 'busy'

export class ReplicaHost {
  readonly #parts: ReplicaHostParts
  readonly #hostedByGroup = new Map<GroupId, Hosted>()
  readonly #layoutIdByGroup = new Map<GroupId, number>()
  readonly #lostGroups = new Set<GroupId>()
  readonly #divergedGroups = new Set<GroupId>()
  /** Stops and deletions in progress. */
  #operationCount = 0
  #stopped: (() => void) | undefined
  #isStopped = false

  constructor(parts: ReplicaHostParts) {
    this.#parts = parts
  }

  /** The reason why this server must not run, if it stores a group of another layout. Ask only during a root term. */
  get problem(): PartitionError | undefined {
    const { layout } = this.#parts.placement
    if (layout === undefined) return undefined
    const [group] = [...this.#layoutIdByGroup].find(([, id]) => id !== (layout.id ?? 0)) ?? []
    if (group === undefined) return undefined
    return new PartitionError(
      'PARTITION_GROUP_FOREIGN',
      `This server's directory groups/${group} is from before the tree was last partitioned, or from another ensemble. Was the server left out of a restore? If the other servers have the right data, move groups out of dataDir and dataLogDir, and start this server again.`,
    )
  }

  /** The running replica of a group of that layout. */
  replicaOf(group: GroupId, layoutId: number): LocalReplica | undefined {
    if (this.#layoutIdByGroup.get(group) !== layoutId) return undefined
    const hosted = this.#hostedByGroup.get(group)
    return typeof hosted === 'object' ? hosted : undefined
  }

  /** The groups in which this server has a replica that should vote. */
  get votingGroups(): readonly GroupId[] {
    const { placement, environment } = this.#parts
    const { serverId } = environment
    return placement.groups
      .filter(({ id, hosts, change }) => {
        const isChanging = change?.add === serverId || change?.remove === serverId
        return hosts.includes(serverId) && !isChanging && this.#hostedByGroup.has(id)
      })
      .map(({ id }) => id)
  }

  start(): void {
    const { replicas } = this.#parts
    for (const group of replicas.stored()) {
      this.#layoutIdByGroup.set(group, replicas.layoutIdOf(group))
      this.#start(group, undefined)
    }
  }

  /** Call this when the records may have changed, and on every tick. */
  reconcile(): void {
    const { placement, isRootInTerm, environment } = this.#parts
    if (this.#isStopped || !isRootInTerm()) return
    for (const record of placement.groups)
      if (record.hosts.includes(environment.serverId) && !this.#hostedByGroup.has(record.id))
        this.#create(record)
    for (const [group, hosted] of this.#hostedByGroup) {
      if (hosted === 'stopped') this.#confirmRemoval(group)
      else if (hosted !== 'busy') this.#stopIfUnwanted(group, hosted)
    }
  }

  /** Calls `done` when every replica has stopped. */
  stop(done: () => void): void {
    this.#isStopped = true
    this.#operationCount++
    for (const [group, hosted] of this.#hostedByGroup)
      if (typeof hosted === 'object') this.#stop(group, hosted)
    this.#stopped = done
    this.#operationEnded()
  }

  /** A group that the root has never created is kept: the root's data may be the one that is wrong. */
  #isUnwanted(group: GroupId): boolean {
    const { placement, environment } = this.#parts
    if (placement.layout === undefined || group >= placement.layout.nextGroupId) return false
    const record = placement.groups.find(({ id }) => id === group)
    return record?.hosts.includes(environment.serverId) !== true
  }

  #stopIfUnwanted(group: GroupId, replica: LocalReplica): void {
    const isUnwanted = this.#isUnwanted(group)
    if (!this.#parts.replicas.isDiverged(group)) this.#divergedGroups.delete(group)
    else if (!isUnwanted) this.#divergedGroups.add(group)
    if (isUnwanted && !this.#divergedGroups.has(group)) this.#stop(group, replica)
  }

  #create(record: GroupRecord): void {
    const { environment, placement } = this.#parts
    const membership = firstMembershipOf(record, environment.serverId)
    if (membership !== undefined) {
      this.#layoutIdByGroup.set(record.id, placement.layout?.id ?? 0)
      return this.#start(record.id, membership)
    }
    if (this.#lostGroups.has(record.id)) return
    this.#lostGroups.add(record.id)
    environment.report({
      level: 'error',
      code: 'GROUP_DATA_LOST',
      message: `The only replica of group ${record.id} is missing from this server, so the group's units are unavailable. Stop the server, and restore the directory groups/${record.id} or a backup.`,
      fields: { group: record.id },
    })
  }

  #start(group: GroupId, firstMembership: Membership | undefined): void {
    const { replicas, dial } = this.#parts
    const layoutId = this.#layoutIdByGroup.get(group)!
    const replica = replicas.start({
      group,
      layoutId,
      firstMembership,
      dial: (kind, serverId, listener) => dial({ kind, group, serverId, layoutId }, listener),
    })
    this.#hostedByGroup.set(group, replica)
  }

  #stop(group: GroupId, replica: LocalReplica): void {
    this.#hostedByGroup.set(group, 'busy')
    this.#operationCount++
    replica.stop(() => {
      this.#hostedByGroup.set(group, 'stopped')
      this.#operationEnded()
    })
  }

  #confirmRemoval(group: GroupId): void {
    this.#hostedByGroup.set(group, 'busy')
    this.#parts.groups.barrier(rootGroup, (isReached) => {
      if (this.#isStopped) return
      if (!isReached || !this.#parts.isRootInTerm()) this.#hostedByGroup.set(group, 'stopped')
      else if (this.#isUnwanted(group)) this.#delete(group)
      else this.#start(group, undefined)
    })
  }

  #delete(group: GroupId): void {
    this.#operationCount++
    this.#parts.replicas.delete(group, () => {
      this.#hostedByGroup.delete(group)
      this.#layoutIdByGroup.delete(group)
      // A deletion that fails stops the server.
      if (!this.#isStopped)
        this.#parts.environment.report({
          level: 'info',
          code: 'GROUP_REPLICA_DELETED',
          message: `Deleted this server's replica of group ${group}, which it no longer hosts.`,
          fields: { group },
        })
      this.#operationEnded()
    })
  }

  #operationEnded(): void {
    if (--this.#operationCount > 0) return
    const stopped = this.#stopped
    this.#stopped = undefined
    stopped?.()
  }
}
