/** Reads the placement map. */
import { type GroupId, rootGroup } from './records.ts'
import type { Placement } from '../ports/placement.ts'

/** @param unit undefined for a path outside the units */
export function ownerOf(placement: Pick<Placement, 'units'>, unit: string | undefined): GroupId {
  return unit === undefined ? rootGroup : (placement.units.get(unit)?.group ?? rootGroup)
}

export function isGroupKnown(placement: Placement, group: GroupId): boolean {
  return group === rootGroup || placement.groups.some(({ id }) => id === group)
}

/** Whether a unit is in the group, or is moving to or from it. */
export function isInUse(placement: Placement, id: GroupId): boolean {
  for (const { group, move } of placement.units.values())
    if (group === id || move?.from === id || move?.to === id) return true
  return false
}

export function isAtOrBelow(path: string, ancestor: string): boolean {
  if (ancestor === '/' || path === ancestor) return true
  return path.startsWith(ancestor) && path[ancestor.length] === '/'
}
