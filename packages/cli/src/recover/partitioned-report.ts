/** The plan and the result for a partitioned ensemble, as text and as JSON. */
import {
  type GroupPlan,
  isLost,
  type PartitionedPlan,
} from '@quorate/data-tools/recover/partitioned/partitioned-plan'
import { reportOf, survivorArguments } from '@quorate/data-tools/recover/plan-report'
import { printableJson } from '@quorate/log/tools/printable-text'
import { rootGroup } from '@quorate/partition/model/records'
import type { UnitRepair } from '@quorate/partition/recovery/repair-plan'
import { groupName } from '@quorate/partition/restore/restore-errors'
import { commitToJson, startLines } from './commit-text.ts'
import { fencingLines } from './fencing-text.ts'
import { planToJson } from './plan-json.ts'
import { effectLines, findingLines } from './plan-text.ts'

type Json = Readonly<Record<string, unknown>>

export function partitionedPlanLines(plan: PartitionedPlan, listedMax: number): readonly string[] {
  const { root, groups, repairs } = plan
  const findings = groups.flatMap((group) => groupLines(plan, group, listedMax))
  if (!plan.isNeeded)
    return [
      ...findings,
      'No recovery is needed: the survivors are a quorum in every group. Start them unchanged. No acknowledged write is lost.',
    ]
  const consent = repairs.repairedUnits.some(isLost) ? ' --accept-lost-units' : ''
  return [
    ...findings,
    ...plan.removedGroups.flatMap(({ id, hosts }) => [
      `GROUP ${id} has no data on any survivor, and is removed. Its hosts were ${hosts.join(', ')}.`,
      '',
    ]),
    ...unitLines(plan),
    'A commit appends to the logs, and cannot be undone. It has these effects:',
    ...(root.hasQuorum ? [] : effectLines(reportOf(root, 0))),
    ...groups.filter(({ group, hasQuorum }) => group !== rootGroup && !hasQuorum).map(votersLine),
    `  ${repairs.endedSessionCount} ${repairs.endedSessionCount === 1 ? 'session ends' : 'sessions end'}: those that may have lost writes in a data group. Their ephemeral nodes are deleted in all groups.`,
    '',
    ...returnLines(plan),
    'To apply this plan, run:',
    `  quorate recover --commit --yes${consent} ${survivorArguments(root)}`,
  ]
}

export function partitionedCommitLines(plan: PartitionedPlan): readonly string[] {
  return [
    'Done.',
    ...plan.groups.filter(({ hasQuorum }) => !hasQuorum).map(votersLine),
    '',
    ...unitLines(plan),
    ...returnLines(plan),
    ...startLines(plan.root),
  ]
}

export function partitionedPlanToJson(plan: PartitionedPlan, listedMax: number): Json {
  return {
    needsRecovery: plan.isNeeded,
    consensus: plan.root.consensus,
    groups: plan.groups.map((group) => ({
      group: group.group,
      units: plan.repairs.unitsByGroup.get(group.group) ?? [],
      ...planToJson(reportOf(group, listedMax)),
    })),
    ...(plan.isNeeded && repairsToJson(plan)),
  }
}

export function partitionedCommitToJson(plan: PartitionedPlan): Json {
  const recovered = plan.groups.filter(({ hasQuorum }) => !hasQuorum)
  return {
    committed: true,
    groups: recovered.map((group) => ({ group: group.group, ...commitToJson(group) })),
    ...repairsToJson(plan),
  }
}

function repairsToJson({ removedGroups, repairs }: PartitionedPlan): Json {
  const { repairedUnits, createdParents, endedSessionCount } = repairs
  return {
    removedGroups: removedGroups.map(({ id }) => id),
    repairedUnits,
    lostUnits: repairedUnits.filter(isLost).map(({ unit }) => unit),
    createdParents,
    endedSessionCount,
  }
}

function groupLines(plan: PartitionedPlan, own: GroupPlan, listedMax: number): readonly string[] {
  const { group, hasQuorum, survivors } = own
  const title = groupName(group).toUpperCase()
  const problems = survivors.flatMap(({ name, ledger: { problem } }) =>
    problem === undefined ? [] : `  ${name.text} CANNOT BE USED: ${problem}`,
  )
  if (hasQuorum) return [`${title} has a quorum, and loses no acknowledged write.`, ...problems, '']
  const units = plan.repairs.unitsByGroup.get(group) ?? []
  const rest = group === rootGroup ? 'the nodes outside the units, the sessions and ' : ''
  return [
    `${title} has lost its majority. It holds ${rest}${units.length} unit${units.length === 1 ? '' : 's'}${units.length === 0 ? '.' : ':'}`,
    ...units.slice(0, listedMax).map((unit) => `  ${printableJson(unit)}`),
    ...(units.length > listedMax
      ? [`  … and ${units.length - listedMax} more (--list N shows N, and --json all)`]
      : []),
    ...findingLines(reportOf(own, listedMax), 'The group'),
  ]
}

function unitLines({
  repairs: { repairedUnits, createdParents },
}: PartitionedPlan): readonly string[] {
  if (repairedUnits.length === 0) return []
  return [
    'The groups disagree about these units, or were moving them:',
    ...repairedUnits.map((repair) => `  ${printableJson(repair.unit)} ${fateOf(repair)}`),
    ...createdParents.map(
      (path) =>
        `  ${printableJson(path)} was lost with the root group's writes. It is created without data, and with the ACL of its parent.`,
    ),
    '',
  ]
}

function fateOf({ group, recordedGroup, copy }: UnitRepair): string {
  const where = `continues in ${groupName(group)}`
  if (copy === 'served') return `${where}, which has its newest copy.`
  if (copy === 'sealed')
    return `${where}, from the copy that a move made. Later writes may be lost.`
  if (copy === 'released')
    return `${where}, from the copy that a move left behind. Later writes may be lost, and IT MAY BE INCOMPLETE, because its deletion may have begun.`
  return `IS LOST: it was in ${groupName(recordedGroup)}, and no survivor has a complete copy. Only its top node remains, without data.`
}

function votersLine({ group, start, newMembership }: GroupPlan): string {
  return `  The history of server ${start.serverId} continues in ${groupName(group)}, with voters ${newMembership.quorums.voterIds.join(', ')}.${group === rootGroup ? '' : ' The balancer then adds replicas.'}`
}

function returnLines({ root }: PartitionedPlan): readonly string[] {
  if (!root.hasQuorum) return [...fencingLines(root, { isPartitioned: true }), '']
  if (root.lost.length === 0) return []
  const ids = root.lost.map(({ id }) => id).join(', ')
  return [
    `The servers that are not listed (${ids}) stay members. If one returns with its old data, it DELETES its replicas of the recovered groups.`,
    '',
  ]
}
