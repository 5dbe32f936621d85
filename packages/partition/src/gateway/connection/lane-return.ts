/**
 * Moves a lane from another server's replica back to this server's, so that a failure of that server no longer concerns the client.
 * The client's requests wait meanwhile. Both replicas apply the same transactions, so equal watches produce equal events:
 *
 * 1. A new lane gets the watches of the old one, which keeps delivering events.
 * 2. When the old lane has passed that point, the watches that have fired on it are removed from the new one.
 * 3. When it has passed that point too, it is closed. The new lane delivers the events after the old one's last position.
 *
 * Nothing changes for the client before step 3. If a lane closes, a unit moves or the time runs out until then, the attempt is given up.
 */
import type { StatZxid } from '../../model/records.ts'
import type { HandedWatch } from '../../ports/groups.ts'
import { watchBit } from '../watches/lane-watches.ts'
import type { ClientSession } from './client-session.ts'
import type { GroupLane } from './lanes.ts'
import type { ReleaseOrder } from './release-order.ts'
import type { Task } from './tasks.ts'

/** These bound the work for one message. */
const batchCountMax = 2_000
const batchPathLengthMax = 1_048_576

/** The connection has no request in flight, and holds no output. */
export function* returnLane(
  session: ClientSession,
  order: ReleaseOrder,
  old: GroupLane,
  isOverdue: () => boolean,
): Task {
  const { lanes } = session
  if (!old.isDetour) return
  // The next request opens a new lane.
  if (old.watches.isEmpty) {
    lanes.remove(old)
    return
  }
  const { passedCount } = order
  const next = lanes.openStandby(old.group)
  const position = yield* mirror(session, { old, next })
  const isUndisturbed = order.isIdle && order.passedCount === passedCount && !isOverdue()
  if (position === undefined || !isUndisturbed || !old.isOpen || !next.isOpen) next.close()
  else
    for (const event of lanes.takeOver(old, position)) order.holdEvent(next, event, 0, event.length)
}

/** @returns the old lane's position, from which both lanes have the same watches; undefined if one has closed */
function* mirror(
  session: ClientSession,
  { old, next }: { readonly old: GroupLane; readonly next: GroupLane },
): Task<StatZxid | undefined> {
  const { patterns } = session.shared
  if ((yield* next.reach()) === undefined) return undefined
  const entries = old.watches.entries({ isInUnitsOnly: false })
  const watches = Array.from(entries, ([path, kind]) => ({ path, kind }))
  for (const batch of batchesOf(watches)) yield* next.mirror({ set: batch, removed: [] })
  if (!next.isOpen || (yield* old.reach()) === undefined) return undefined
  const fired = watches.filter(
    ({ path, kind }) =>
      !old.watches.has({ unit: patterns.unitOf(path), path, kinds: watchBit[kind] }),
  )
  for (const batch of batchesOf(fired)) yield* next.mirror({ set: [], removed: batch })
  return yield* old.reach()
}

function* batchesOf(watches: readonly HandedWatch[]): Iterable<readonly HandedWatch[]> {
  for (let start = 0, end = 0; start < watches.length; start = end) {
    const endMax = Math.min(watches.length, start + batchCountMax)
    for (let length = 0; end < endMax && length < batchPathLengthMax; end++)
      length += watches[end]!.path.length
    yield watches.slice(start, end)
  }
}
