/**
 * Plans the recovery of a partitioned ensemble: a recovery of each group that has lost its majority, and the repairs that make all groups
 * agree again. Nothing is written.
 *
 * The repairs assume that each group continues with its best ledger. That is not certain for a group that still has a quorum, because
 * an election may drop or revive transactions at the end of a log. So a quorum of such a group gets the best ledger and the repairs in a
 * new epoch, unless the group needs no repair and all its members have the same ledger.
 */
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { pendingReceivedState } from '@quorate/log/transfer/received-state'
import { type GroupId, type GroupRecord, rootGroup } from '@quorate/partition/model/records'
import { TreePlacement } from '@quorate/partition/rules/tree-placement'
import type { GroupOutline } from '@quorate/partition/recovery/group-outline'
import {
  planRepairs,
  type RepairPlan,
  type SurvivingGroup,
  type UnitRepair,
} from '@quorate/partition/recovery/repair-plan'
import { epochOf, makeZxid } from '@quorate/protocol/txn/zxid'
import { toolDisk } from '../../files/tool-disk.ts'
import { hasSameLedger } from '../new-membership.ts'
import { RecoverError } from '../recover-error.ts'
import {
  checkEpoch,
  epochGap,
  isQuorum,
  mayVote,
  planRecovery,
  type RecoveryPlan,
} from '../recovery-plan.ts'
import type { Survivor } from '../survivor.ts'
import { outlineOf, outsiderLine, patternsOf, replicasOf } from './group-replicas.ts'
import { canCatchUp } from './log-extension.ts'
import { isInterrupted } from './start-guard.ts'

export interface GroupPlan extends RecoveryPlan {
  readonly group: GroupId
  /** The replicas whose logs get the repairs, best ledger first. Empty if the group's files stay as they are. */
  readonly recipients: readonly Survivor[]
}

export interface PartitionedPlan {
  readonly isNeeded: boolean
  readonly patterns: readonly string[]
  readonly root: GroupPlan
  /** The groups that have a ledger on a survivor, the root group first. */
  readonly groups: readonly GroupPlan[]
  /** The recorded groups that have none. */
  readonly removedGroups: readonly GroupRecord[]
  readonly repairs: RepairPlan
}

/** For a root group that has not recorded its layout yet, and so has no data groups. */
const noRepairs: RepairPlan = {
  transactionsByGroup: new Map(),
  changedGroups: new Set(),
  unitsByGroup: new Map(),
  repairedUnits: [],
  hasConflict: false,
  createdParents: [],
  endedSessionCount: 0,
  position: 0,
}

/** @throws RecoverError */
export function planPartitioned(servers: readonly Survivor[]): PartitionedPlan {
  const patterns = patternsOf(servers)
  const isRepeated = isInterrupted(servers)
  const rootPlan = planRecovery(servers, { isPartitioned: true })
  const rootOutline = outlineOf(rootPlan.start, patterns)
  const placement = new TreePlacement({ tree: () => rootOutline.tree })
  const replicasByGroup = dataReplicas(servers, placement)
  const planByGroup = new Map([[rootGroup, rootPlan]])
  const surviving = new Map([[rootGroup, survivingGroup(rootPlan, rootOutline)]])
  for (const [group, replicas] of replicasByGroup) {
    if (replicas.every(isEmpty)) continue
    const outsiders = replicas.map(outsiderLine)
    const plan = planRecovery(replicas, { isPartitioned: true, outsiders })
    planByGroup.set(group, plan)
    surviving.set(group, survivingGroup(plan, outlineOf(plan.start, patterns)))
  }
  const removedGroups = placement.groups.filter(({ id }) => !planByGroup.has(id))
  const repairs = placement.layout ? planRepairs(surviving, makeZxid(epochGap, 0)) : noRepairs
  checkEpoch(epochOf(repairs.position))
  const isNeeded =
    isRepeated ||
    [...planByGroup.values()].some(({ hasQuorum }) => !hasQuorum) ||
    removedGroups.some((record) => !canStartEmpty(record, replicasByGroup.get(record.id) ?? [])) ||
    // With Zab, the empty replicas of an earlier release can have given a lagging one a majority again.
    repairs.hasConflict ||
    repairs.repairedUnits.some(isLost)
  const groups = Array.from(planByGroup, ([group, plan]) => {
    const isWritten =
      isNeeded &&
      repairs.transactionsByGroup.has(group) &&
      (isRepeated || repairs.changedGroups.has(group) || !isUnanimous(plan))
    return { ...plan, group, recipients: isWritten ? recipientsOf(group, plan) : [] }
  })
  groups.flatMap(({ recipients }) => recipients).forEach(checkInstalled)
  return { isNeeded, patterns: patterns.texts, root: groups[0]!, groups, removedGroups, repairs }
}

/** Whether the unit may lack nodes that are older than any lost transaction. */
export function isLost({ copy }: UnitRepair): boolean {
  return copy === 'none' || copy === 'released'
}

/** In the order of the groups. It omits the groups that the root group has removed, which their servers delete when they start. */
function dataReplicas(
  servers: readonly Survivor[],
  { layout, groups }: TreePlacement,
): ReadonlyMap<GroupId, readonly Survivor[]> {
  const isWanted = (group: GroupId): boolean =>
    group >= (layout?.nextGroupId ?? 0) || groups.some(({ id }) => id === group)
  const replicas = servers
    .flatMap((server) => replicasOf(server, layout && (layout.id ?? 0), isWanted))
    .toSorted((a, b) => a.group! - b.group! || b.ledger.lastZxid - a.ledger.lastZxid)
  return Map.groupBy(replicas, ({ group }) => group!)
}

function isEmpty({ ledger }: Survivor): boolean {
  return ledger.lastZxid === 0 && ledger.problem === undefined
}

/** Whether a group without transactions can elect a leader. A replica that replaces a lost one starts as an observer. */
function canStartEmpty({ founders, hosts }: GroupRecord, replicas: readonly Survivor[]): boolean {
  const voters = replicas.filter(({ serverId, configuration }) =>
    configuration!.committed.quorums.isVoter(serverId),
  )
  return founders.length > 0 || 2 * voters.length > hosts.length
}

function survivingGroup(plan: RecoveryPlan, outline: GroupOutline): SurvivingGroup {
  const memberships = plan.hasQuorum ? [plan.membership, plan.proposed] : [plan.newMembership]
  return {
    outline,
    lastZxid: plan.start.ledger.lastZxid,
    nextZxid: makeZxid(plan.epoch, 1),
    hasLostMajority: !plan.hasQuorum,
    members: [...new Set(memberships.flatMap((each) => [...(each?.memberById.keys() ?? [])]))],
  }
}

function isUnanimous({ hasQuorum, lost, survivors, start }: RecoveryPlan): boolean {
  const isLevel = ({ ledger }: Survivor): boolean => ledger.lastZxid === start.ledger.lastZxid
  return hasQuorum && lost.length === 0 && survivors.every(isLevel)
}

/** Installing a received snapshot deletes the whole log, and would delete the repairs with it. */
function checkInstalled({ name, dataDir, serverId }: Survivor): void {
  if (pendingReceivedState(toolDisk, versionDirectory(dataDir)) === undefined) return
  throw new RecoverError(
    'RECOVER_GROUP_NOT_IN_SYNC',
    `${name.text} has not installed the last snapshot from its leader yet. Start only server ${serverId}, stop it when it has loaded its data, and run this command again.`,
  )
}

/** @throws RecoverError RECOVER_GROUP_NOT_IN_SYNC */
function recipientsOf(group: GroupId, plan: RecoveryPlan): readonly Survivor[] {
  const { consensus, start } = plan
  const usable = plan.survivors.filter(({ ledger }) => ledger.problem === undefined)
  // Every quorum of the new membership has one of these.
  if (!plan.hasQuorum) return usable.filter((replica) => hasSameLedger(replica, start))
  const recipients = usable.filter((one) => mayVote(consensus, one) && canCatchUp(one, start))
  if (isQuorum(plan, recipients)) return recipients
  const behind = usable.filter((one) => !recipients.includes(one)).map(({ serverId }) => serverId)
  throw new RecoverError(
    'RECOVER_GROUP_NOT_IN_SYNC',
    `Group ${group} still has a quorum, but the log of server ${start.serverId} cannot bring its other replicas (${behind.join(', ')}) up to date. Start all survivors, wait until they log TERM_STARTED for that group, stop them, and run this command again.`,
  )
}
