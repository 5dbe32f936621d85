/**
 * Logs a checkpoint once per interval, unless nothing has advanced.
 *
 * A checkpoint's `mapZxid` is that of its oldest position. While a group is unavailable, every unit that moves therefore counts as
 * moved since the checkpoint, and its watches are restored with extra events instead of lost ones.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { countRemovedGroups, isGroupKnown } from '../model/owners.ts'
import { type Checkpoint, type GroupId, rootGroup, type StatZxid } from '../model/records.ts'
import { type ControlParts, defaultRetry } from './control-parts.ts'

export async function logCheckpoints(parts: ControlParts): Promise<never> {
  const { caller, placement, probes, settings } = parts
  /** The root zxid at which the last checkpoint was sampled. */
  let sampledAt: Zxid | undefined
  for (;;) {
    const zxid = placement.zxid
    const root = placement.tree.position
    const founded = placement.groups.filter(({ founders }) => founders.length === 0)
    const interval = caller.sleep(settings.checkpointIntervalMs)
    await Promise.race([probes.probeAll(), interval])
    const last = placement.checkpoints.at(-1)
    const sampled = sample(parts, { mapZxid: zxid, positions: { [rootGroup]: root } }, last)
    // Outcome queries take a group without a position for a new one. After a recovery, which deletes the checkpoints, it need not be.
    const lacksOldGroup = founded.some(
      ({ id }) => isGroupKnown(placement, id) && sampled.positions[id] === undefined,
    )
    const next = lacksOldGroup ? { ...sampled, zxids: undefined } : sampled
    // The last checkpoint's own transaction does not count as an advance.
    const isRootIdle = zxid === last?.zxid && sampledAt === zxid - 1
    const hasMapAdvanced = last?.mapZxid !== sampledAt && next.mapZxid !== last?.mapZxid
    if (!isRootIdle || hasMapAdvanced || haveGroupsAdvanced(next, last)) {
      const outcome = await caller.call(rootGroup, 'checkpoint', next, defaultRetry)
      sampledAt = outcome.ok ? zxid : undefined
    }
    await interval
  }
}

type Unlogged = Omit<Checkpoint, 'zxid'>

/** Adds the data groups to the root group's sample. */
function sample(parts: ControlParts, root: Unlogged, last: Checkpoint | undefined): Unlogged {
  const positions: Record<GroupId, StatZxid> = { ...root.positions }
  const zxids: Record<GroupId, Zxid> = {}
  let { mapZxid } = root
  for (const { id } of parts.placement.groups) {
    const fresh = parts.probes.sampleOf(id)
    const previous = last?.positions[id]
    if (fresh === undefined && previous === undefined) continue
    positions[id] = Math.max(fresh?.position ?? 0, previous ?? 0)
    const zxid = fresh?.position === positions[id] ? fresh.zxid : last?.zxids?.[id]
    if (zxid !== undefined) zxids[id] = zxid
    const previousMapZxid = previous === undefined ? 0 : last!.mapZxid
    mapZxid = Math.min(mapZxid, Math.max(fresh?.mapZxid ?? 0, previousMapZxid))
  }
  return { mapZxid, positions, zxids, removedGroupCount: countRemovedGroups(parts.placement) }
}

function haveGroupsAdvanced({ positions }: Unlogged, last: Checkpoint): boolean {
  return Object.entries(positions).some(
    ([id, position]) => Number(id) !== rootGroup && position !== last.positions[Number(id)],
  )
}
