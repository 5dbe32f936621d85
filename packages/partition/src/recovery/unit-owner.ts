/**
 * Chooses the copy with which a unit continues, when the groups' histories end at unrelated times.
 *
 * Attempts are zxids of the root group, so they order all moves of a unit, also those that the root group has forgotten. A copy has
 * everything that was written before its attempt. The complete copy with the latest attempt is therefore the newest one.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { type CopyRecord, type GroupId, rootGroup, type UnitRecord } from '../model/records.ts'

/**
 * - `served`: its group was serving it.
 * - `sealed`: a move had completed it, but its group was not serving it yet.
 * - `released`: a move had left it behind. Its deletion may have begun, which its record does not show.
 * - `none`: only the top node's name in the root group is left.
 */
export type CopyKind = 'served' | 'sealed' | 'released' | 'none'

export interface UnitOwner {
  readonly group: GroupId
  readonly copy: CopyKind
}

/** Within one attempt, the best first. Only an active copy can have writes that the others lack. */
const usableStates: readonly CopyRecord['state'][] = ['active', 'frozen', 'sealed', 'released']

/** @param copyByGroup includes the root group's copy; see {@link unrecordedRootCopy} */
export function chooseOwner(copyByGroup: ReadonlyMap<GroupId, CopyRecord>): UnitOwner {
  const [best] = [...copyByGroup]
    .filter(([, copy]) => isUsable(copy))
    .toSorted(([, a], [, b]) => b.attempt - a.attempt || rank(a) - rank(b))
  if (best === undefined) return { group: rootGroup, copy: 'none' }
  const [group, { state }] = best
  return { group, copy: state === 'sealed' || state === 'released' ? state : 'served' }
}

/**
 * Stands for the root group's copy of a unit that has no copy record there. Only a move that the root group has not followed to its
 * freeze can have made a newer copy. An earlier copy belongs to a deleted unit of the same name.
 */
export function unrecordedRootCopy(record: UnitRecord | undefined, lastZxid: Zxid): CopyRecord {
  return { state: 'active', attempt: record?.move ? record.move.attempt - 1 : lastZxid }
}

function rank({ state }: CopyRecord): number {
  return usableStates.indexOf(state)
}

export function isUsable({ state, destination, isPurged }: CopyRecord): boolean {
  return state === 'released' ? destination !== undefined && isPurged !== true : state !== 'staged'
}
