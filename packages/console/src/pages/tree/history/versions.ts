/** What the entries of a history say about a node's values. Entries are newest first. */
import type { HistoryEntry } from '@quorate/admin/v1/contract/changes'
import type { NodeStat, NodeValue } from '@quorate/admin/v1/contract/nodes'

export type Version = HistoryEntry & { readonly value: NodeValue; readonly stat: NodeStat }

export function isVersion(entry: HistoryEntry | undefined): entry is Version {
  return entry?.value !== undefined && entry.stat !== null
}

/** The value after an entry, or for a deletion the one that the node last had. Undefined if it is unknown. */
export function versionAt(entries: readonly HistoryEntry[], index: number): Version | undefined {
  const entry = entries[index]
  if (entry?.type !== 'deleted') return isVersion(entry) ? entry : undefined
  const last = entries[index + 1]
  const isLast = isVersion(last) && last.stat.mzxid === entry.stat?.mzxid
  return isLast && last.stat.version === entry.stat?.version ? last : undefined
}

/** The version for a deleted node that returns with this value. It passes those of later values. Versions wrap around as unsigned numbers. */
export function restoredVersion(entries: readonly HistoryEntry[], { stat: past }: Version): number {
  let version = past.version >>> 0
  for (const { stat } of entries) {
    if (stat === null || BigInt(stat.czxid) < BigInt(past.czxid)) continue
    const isSame = stat.version === past.version && [past.czxid, stat.mzxid].includes(stat.czxid)
    if (!isSame) version = Math.max(version, (stat.version >>> 0) + 1)
  }
  return version | 0
}

/** Why a deleted node must not be created again with `version`; undefined if it may. */
export function recreationProblem(
  entries: readonly HistoryEntry[],
  version: Version,
): string | undefined {
  const lastStat = entries[0]?.stat
  if (!lastStat)
    return 'You may not read the node that was last here, so it may have been ephemeral.'
  if (lastStat.ephemeralOwner !== null || version.stat.ephemeralOwner !== null)
    return 'The node was ephemeral. A persistent copy would outlive its session, so only a client can create it again.'
  return undefined
}
