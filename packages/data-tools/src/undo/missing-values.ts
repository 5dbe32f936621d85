/** Fills in the values that changes lack: from earlier writes in the history, then from this server's files, then from the others'. */
import { ChangeFlag, ChangeType } from '@quorate/protocol/client/change-records'
import { wantedCountMax } from '@quorate/protocol/client/subtree-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Change } from './change.ts'
import { type HistoryPages, oldestFirst } from './history-pages.ts'
import { checkCount, type Client, kindOf, type PastNode } from './node-states.ts'
import { denied } from './undo-error.ts'

const wantedBytesMax = 64 * 1_024
// The Stat of an overwrite does not have the earlier length.
const lengthOf = (it: Change): number =>
  it.value?.length ?? (it.type === ChangeType.changed ? 0 : it.stat.dataLength)

export function isMissing({ flags }: Change): boolean {
  return flags === ChangeFlag.valueMissing
}

/** A version never jumps in a transaction's first change of a node (ADR 77). */
export function versionBefore({ type, stat }: Change): number {
  return type === ChangeType.changed ? (stat.version - 1) | 0 : stat.version
}

export function stateBefore(
  change: Change,
  deletion: Change | undefined,
  { sequence, highest }: Pick<PastNode, 'sequence' | 'highest'>,
): PastNode {
  const { type, value, acl } = change
  const { czxid, ctime, aversion } = change.stat
  // prettier-ignore
  return {
    value, acl, sequence, highest, czxid, ctime, kind: deletion && kindOf(deletion.nodeType), isLost: isMissing(change),
    isForgotten: change.isForgotten,
    version: versionBefore(change), aversion: type === ChangeType.acl ? aversion - 1 : aversion,
  }
}

/** @throws UndoError */
export async function fillValues(pages: HistoryPages, changes: readonly Change[]): Promise<void> {
  const { limit, otherServers, requestBytesMax = Infinity, chroot = '' } = pages.options
  let bytes = changes.reduce((sum, it) => sum + lengthOf(it), 0)
  checkCount({ size: 0 }, limit, bytes)
  const fill = (change: Change, value: Uint8Array | null): void => {
    checkCount({ size: 0 }, limit, (bytes += (value?.length ?? 0) - lengthOf(change)))
    change.flags = 0
    change.value = value
  }
  const askFiles = async (zk: Client): Promise<void> => {
    const missing = oldestFirst(changes.filter((it) => isMissing(it) && it.timeMs !== undefined))
    for (const [group, all] of Map.groupBy(missing, (it) => it.group))
      for (let at = 0; at < all.length;) {
        let freeBytes = Math.min(wantedBytesMax, requestBytesMax / 2)
        const wanted = all
          .slice(at, at + wantedCountMax)
          .filter(
            ({ path }, index) =>
              (freeBytes -= 12 + Buffer.byteLength(chroot + path)) > 0 || index === 0,
          )
        const { records, extent } = await pages.page(
          { group, sinceMs: Number.MAX_SAFE_INTEGER, before: null, wanted },
          zk,
        )
        if (extent === undefined || records.length === 0) break
        for (const { type, flags, stat, value } of records) {
          const change = all[at++]!
          if ((flags & ChangeFlag.forgotten) !== 0) change.isForgotten = true
          if (
            flags === 0 &&
            type === change.type &&
            stat.czxid === change.stat.czxid &&
            stat.version === change.stat.version
          )
            fill(change, value)
        }
      }
  }
  const hidden = changes.find(({ flags }) => flags === ChangeFlag.unreadable)
  if (hidden !== undefined) throw denied(`the earlier state of ${hidden.path}`)
  await searchWrites(pages, changes.filter(isMissing), fill)
  await askFiles(pages.zk)
  if (!changes.some(isMissing)) return
  for (const withServer of (await otherServers?.()) ?? [])
    if (changes.some(isMissing)) await withServer(askFiles)
}

/** No later change has the missing value. */
function lastWriteZxidOf({ type, zxid, stat }: Change): Zxid {
  return type === ChangeType.deleted && stat.aversion === 0 ? stat.mzxid : zxid
}

/** A value is that of the write with the same czxid and version. An ACL change records the value too. */
async function searchWrites(
  pages: HistoryPages,
  missing: readonly Change[],
  fill: (change: Change, value: Uint8Array | null) => void,
): Promise<void> {
  const beginMs = Math.min(...pages.beginMsByGroup.values())
  const changesByPath = Map.groupBy(
    missing.filter(
      (it) =>
        it.stat.aversion !== 0 ||
        (versionBefore(it) === 0 ? it.stat.ctime : it.stat.mtime) >= beginMs,
    ),
    ({ path }) => path,
  )
  let leftCount = 0
  for (const { length } of changesByPath.values()) leftCount += length
  if (leftCount === 0) return
  const untilZxid = missing.reduce((most, it) => Math.max(most, lastWriteZxidOf(it)), 0)
  await pages.walk(
    { sinceMs: -1, untilZxid },
    (writes) => {
      for (const { path, stat, value, flags } of writes) {
        if (flags !== 0) continue
        for (const change of changesByPath.get(path) ?? []) {
          const isSame = change.stat.czxid === stat.czxid && versionBefore(change) === stat.version
          if (!isSame || !isMissing(change)) continue
          fill(change, value)
          leftCount--
        }
      }
      return leftCount === 0
    },
    pages.beginMsByGroup.keys(),
  )
}
