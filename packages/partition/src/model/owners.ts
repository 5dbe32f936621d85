/** Reads the placement map. */
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import { type GroupId, rootGroup } from './records.ts'
import type { Placement } from '../ports/placement.ts'

/** @param unit undefined for a path outside the units */
export function ownerOf(placement: Pick<Placement, 'units'>, unit: string | undefined): GroupId {
  return unit === undefined ? rootGroup : (placement.units.get(unit)?.group ?? rootGroup)
}

export function isGroupKnown(placement: Placement, group: GroupId): boolean {
  return group === rootGroup || placement.groups.some(({ id }) => id === group)
}

/** Not the opposite of {@link isGroupKnown}: a placement that lags knows nothing of the newest groups. */
export function isGroupRemoved(placement: Placement, group: GroupId): boolean {
  return group < (placement.layout?.nextGroupId ?? 0) && !isGroupKnown(placement, group)
}

/** How many data groups have been removed so far. */
export function countRemovedGroups({ layout, groups }: Placement): number {
  return layout === undefined ? 0 : layout.nextGroupId - 1 - groups.length
}

/** Whether a unit is in the group, or is moving to or from it. */
export function isInUse(placement: Placement, id: GroupId): boolean {
  for (const { group, move } of placement.units.values())
    if (group === id || move?.from === id || move?.to === id) return true
  return false
}

/** Whether two subtrees have a node in common. */
export function overlaps(a: string, b: string): boolean {
  return isAtOrBelow(a, b) || isAtOrBelow(b, a)
}
