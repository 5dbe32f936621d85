/** What a group's journal records besides changes. Markers depend only on the tree, so a replay and every replica make the same ones. */
import type { JournalMarker } from '@quorate/replica/change-journal/chunk'
import { stampedAfter } from '@quorate/replica/change-streams/serving/stamp'
import type { ControlChange } from '@quorate/tree/partition/control-table'
import type { Tree } from '@quorate/tree/tree'
import type { Marker, Placed } from '../../model/change-queries.ts'
import { type CopyRecord, isServed, type StatZxid } from '../../model/records.ts'
import { unitOfCopyKey } from '../../rules/control-keys.ts'

const parsedByMarker = new WeakMap<JournalMarker, Placed>()

/** The marker of a partition transaction that has just been applied. */
export function markerOf(
  { control }: Tree,
  changes: readonly ControlChange[],
  isRoot: boolean,
): Marker | undefined {
  // Every command has a result, but the repairs of a recovery have none.
  if (control.lastResult === null) return { type: 'recovery' }
  for (const [key, value, before] of changes) {
    const unit = unitOfCopyKey(key)
    if (unit === undefined || value === undefined) continue
    const { state, origin, destination } = value as CopyRecord
    const wasServed = before === undefined ? isRoot : isServed((before as CopyRecord).state)
    if (wasServed && state === 'released' && destination !== undefined)
      return { type: 'departure', unit, to: destination.group }
    if (!wasServed && state === 'active' && origin !== undefined) {
      const { group: from, releasedAt, changedAt = releasedAt } = origin
      return { type: 'arrival', unit, from, releasedAt, changedAt }
    }
  }
  return undefined
}

/** Oldest first. */
export function markersAfter(markers: readonly JournalMarker[], zxid: StatZxid): Placed[] {
  const start = markers.findLastIndex(({ position }) => position.zxid <= zxid) + 1
  return markers.slice(start).map(parse)
}

function parse(marker: JournalMarker): Placed {
  let parsed = parsedByMarker.get(marker)
  if (parsed === undefined) {
    const { timeMs, text } = marker
    const position = stampedAfter({ zxid: marker.position.zxid, timeMs })
    parsed = { ...(JSON.parse(text) as Marker), position: { ...position, index: 0 }, timeMs }
    parsedByMarker.set(marker, parsed)
  }
  return parsed
}
