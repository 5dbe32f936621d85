/**
 * Merges the events that adopted watches have missed with those that a recursive watch above their unit has brought meanwhile.
 *
 * The zxid orders transactions. Within one, the recursive watch has brought every event except `nodeChildrenChanged`, which follows the
 * creation or deletion that caused it.
 */
import { EventType } from '@quorate/protocol/client/watch-event'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { parentOf } from '@quorate/protocol/client/path-relations'

export interface UnitEvent {
  readonly zxid: Zxid
  readonly type: number
  readonly path: string
}

/** @param events those of one unit, as they were received */
export function inCommitOrder<Event extends UnitEvent>(events: readonly Event[]): Event[] {
  const sorted = events.toSorted((a, b) => a.zxid - b.zxid)
  // The earliest event is last in each list.
  const unplaced = Map.groupBy(sorted.filter(isAboutChildren).toReversed(), ({ zxid, path }) =>
    keyOf(zxid, path),
  )
  const placed = new Set<Event>()
  const placeNextOf = (zxid: Zxid, parent: string): void => {
    const next = unplaced.get(keyOf(zxid, parent))?.pop()
    if (next !== undefined) placed.add(next)
  }
  for (const event of sorted) {
    const { zxid, type, path } = event
    if (!isAboutChildren(event)) placed.add(event)
    else if (!placed.has(event)) placeNextOf(zxid, path)
    if (type === EventType.nodeCreated || type === EventType.nodeDeleted)
      placeNextOf(zxid, parentOf(path))
  }
  return [...placed]
}

function isAboutChildren({ type }: UnitEvent): boolean {
  return type === EventType.nodeChildrenChanged
}

function keyOf(zxid: Zxid, path: string): string {
  return `${zxid} ${path}`
}
