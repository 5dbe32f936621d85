/**
 * A pure function from the load of the groups to at most one decision: add a group, move units, or retire a group.
 *
 * 1. A group is added when the demand exceeds the number of groups, and retired only when the demand has long been well below the
 *    number that remains. A steady load therefore never adds and retires in turn.
 * 2. The last group is never retired, nor one with a unit in its cooldown.
 */
import type { PartitionSettings } from '../../model/settings.ts'
import { type Measure, planMoves, totalOf, wideBand } from './plan-moves.ts'
import { type LoadStep, type Obstacle, quotedUnit, type UnitMove } from './step.ts'
import type { LoadedGroup, LoadView } from './view.ts'

export type LoadPolicy = Pick<
  PartitionSettings,
  'groupsMax' | 'groupWritesPerSecond' | 'groupNodeCount'
>

const measures: readonly Measure[] = ['writesPerSecond', 'nodeCount']
/** A group with less than this share of its capacity is never relieved. */
const busyShareMin = { writesPerSecond: 0.1, nodeCount: 0.5 }
/** A group is retired if the others would stay below this share of their capacity. */
const remainingShareMax = { empty: 0.9, used: 0.5 }

export function decideLoad(view: LoadView, policy: LoadPolicy): LoadStep | Obstacle | undefined {
  const { groups } = view
  if (groups.length === 0) return undefined
  return (
    addGroup(view, policy) ??
    retireGroup(view, policy) ??
    moveUnits(groups, policy, 'writesPerSecond') ??
    moveUnits(groups, policy, 'nodeCount') ??
    obstacleOf(groups, policy)
  )
}

/** The number of groups that the load would fill. A unit is never split, so it counts as one group at most. */
export function demandOf(groups: readonly LoadedGroup[], policy: LoadPolicy): number {
  return Math.max(...measures.map((measure) => demandBy(measure, groups, policy)))
}

function demandBy(measure: Measure, groups: readonly LoadedGroup[], policy: LoadPolicy): number {
  const capacity = capacityOf(measure, policy)
  const excess = groups
    .flatMap(({ units }) => units)
    .reduce((sum, unit) => sum + Math.max(0, unit[measure] - capacity), 0)
  // Rounding errors must not turn one large unit into a demand above 1.
  return Math.round((1000 * (totalOf(groups, measure) - excess)) / capacity) / 1000
}

function capacityOf(measure: Measure, policy: LoadPolicy): number {
  return measure === 'nodeCount' ? policy.groupNodeCount : policy.groupWritesPerSecond
}

function addGroup({ groups, sustainedDemand }: LoadView, policy: LoadPolicy): LoadStep | undefined {
  if (sustainedDemand <= groups.length) return undefined
  const measure = measures.find((each) => demandBy(each, groups, policy) > groups.length)
  if (measure === undefined || groups.length >= policy.groupsMax) return undefined
  const mean = amount(measure, totalOf(groups, measure) / groups.length)
  const limit = figure(capacityOf(measure, policy))
  const load =
    groups.length === 1
      ? `The only group has ${mean}`
      : `The ${groups.length} groups average ${mean}`
  return { action: 'add-group', reason: `${load}, and the limit is ${limit}.` }
}

function retireGroup({ groups, peakDemand }: LoadView, policy: LoadPolicy): LoadStep | undefined {
  const remaining = groups.length - 1
  const group = groups
    .filter(({ units }) => !units.some(({ isCoolingDown }) => isCoolingDown))
    .toSorted((a, b) => a.nodeCount - b.nodeCount || b.id - a.id)[0]
  if (group === undefined || remaining === 0) return undefined
  const isEmpty = group.units.length === 0
  const share = Math.max(peakDemand, demandOf(groups, policy)) / remaining
  if (remaining >= policy.groupsMax) {
    const reason = `There are ${groups.length} groups, and the limit is ${policy.groupsMax}.`
    return { action: 'retire-group', group: group.id, reason }
  }
  if (share >= remainingShareMax[isEmpty ? 'empty' : 'used']) return undefined
  const state = isEmpty
    ? 'It has no units'
    : `It is the smallest, with ${amount('nodeCount', group.nodeCount)}`
  const others = remaining === 1 ? 'the other group' : `the other ${remaining} groups`
  const reason = `${state}, and the recent peak load would fill ${others} to ${Math.round(100 * share)}%.`
  return { action: 'retire-group', group: group.id, reason }
}

function moveUnits(
  groups: readonly LoadedGroup[],
  policy: LoadPolicy,
  measure: Measure,
): LoadStep | undefined {
  const hasWrites = totalOf(groups, 'writesPerSecond') >= loadMinOf('writesPerSecond', policy) / 2
  const moves = planMoves(groups, {
    measure,
    loadMin: loadMinOf(measure, policy),
    guardsWrites: measure === 'nodeCount' && hasWrites,
  })
  if (moves.length === 0) return undefined
  const reason = explain(moves, groups, measure)
  return { action: 'move-units', group: moves[0]!.from, moves, reason }
}

function loadMinOf(measure: Measure, policy: LoadPolicy): number {
  return busyShareMin[measure] * capacityOf(measure, policy)
}

function explain(
  moves: readonly UnitMove[],
  groups: readonly LoadedGroup[],
  measure: Measure,
): string {
  const { unit, from, to } = moves[0]!
  const [source, target] = [from, to].map((id) => groups.find((group) => group.id === id)!)
  const moved = source!.units.find((each) => each.unit === unit)![measure]
  const more = moves.length - 1
  const others = more === 0 ? '' : `, and ${more} more ${more === 1 ? 'unit' : 'units'}`
  return (
    `Moving ${quotedUnit(unit)} (${amount(measure, moved)}) from group ${from} to group ${to}${others}. ` +
    `Group ${from} has ${amount(measure, source![measure])}, group ${to} has ${figure(target![measure])}, ` +
    `and the mean is ${figure(totalOf(groups, measure) / groups.length)}.`
  )
}

function obstacleOf(groups: readonly LoadedGroup[], policy: LoadPolicy): Obstacle | undefined {
  if (groups.length >= policy.groupsMax && demandOf(groups, policy) > groups.length) {
    const reason = `The load needs more groups than the limit of ${policy.groupsMax}. Raise quorate.partitions.groupsMax if the servers have spare cores.`
    return { action: 'wait', reason }
  }
  const mean = totalOf(groups, 'writesPerSecond') / groups.length
  const limit = Math.max(policy.groupWritesPerSecond, groups.length > 1 ? wideBand.high * mean : 0)
  const giant = groups.flatMap(({ units }) => units).find((unit) => unit.writesPerSecond > limit)
  if (giant === undefined) return undefined
  const reason = `The unit ${quotedUnit(giant.unit)} alone has more writes than one group should, and a unit is never split. Spread its data over several units.`
  return { action: 'wait', reason }
}

function amount(measure: Measure, value: number): string {
  if (measure === 'writesPerSecond') return `${figure(value)} writes/s`
  return value === 1 ? '1 znode' : `${figure(value)} znodes`
}

function figure(value: number): string {
  return String(Math.round(value)).replaceAll(/\B(?=(\d{3})+$)/g, ',')
}
