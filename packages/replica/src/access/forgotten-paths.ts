/**
 * The subtrees whose earlier values are forgotten, as one znode stores them (ADR 78).
 *
 * 1. An entry is removed only for one that hides at least as much, because a replay can bring expired changes back into a journal.
 * 2. A list that cannot be read hides all earlier values.
 */
import type { ForgetReply } from '@quorate/protocol/client/subtree-records'
import { utf8Length } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import type { AdmittedConnection } from '../admission/client-description.ts'
import { fieldsOf } from '../admission/limits.ts'
import type { HistoryCut } from './access-rules.ts'

export const forgottenPath = '/zookeeper/cluster/forgotten'

export interface ForgottenPath extends HistoryCut {
  readonly path: string
}

export type ForgottenList = readonly ForgottenPath[] | 'unreadable'

export type ForgetClient = AdmittedConnection & { readonly flow: { readonly isClosed: boolean } }
/** Answers `OpCode.forgetHistory` at once, without entering the replica. */
export type ForgetHandler = (client: ForgetClient, path: string) => ForgetReply

const isEntry = ({ path, zxids, timeMs }: ForgottenPath): boolean =>
  path.startsWith('/') && [timeMs, ...Object.values(zxids)].every(Number.isInteger)

/** The list is unreadable if it is damaged, or a later release wrote it. */
export function parseForgotten(text: string): ForgottenList {
  try {
    const { version, paths } = fieldsOf(JSON.parse(text))
    return version === 1 && Array.isArray(paths) && paths.every(isEntry) ? paths : 'unreadable'
  } catch {
    return text === '' ? [] : 'unreadable'
  }
}

/**
 * A list that is too long has its entries from before `expiredMs` merged into one for the whole tree.
 * @returns the stored form, or undefined if it still exceeds `bytesMax`
 */
export function addForgotten(
  entries: readonly ForgottenPath[],
  added: ForgottenPath,
  { bytesMax, expiredMs }: { readonly bytesMax: number; readonly expiredMs: number },
): string | undefined {
  const isReplaced = ({ path, zxids }: ForgottenPath): boolean =>
    Object.entries(zxids).every(([group, zxid]) => forgets(added, { path, group: +group, zxid }))
  const all = [...entries.filter((it) => !isReplaced(it)), added]
  const zxids: Record<string, Zxid> = {}
  for (const expired of all.filter((it) => it.timeMs < expiredMs))
    for (const [group, zxid] of Object.entries(expired.zxids))
      zxids[group] = Math.max(zxid, zxids[group] ?? -1)
  const merged = [{ path: '/', zxids, timeMs: 0 }, ...all.filter((it) => it.timeMs >= expiredMs)]
  return [all, merged]
    .map((paths) => JSON.stringify({ version: 1, paths }))
    .find((text) => utf8Length(text) <= bytesMax)
}

/** The entries that concern a request for a group's changes from `fromZxid` on. */
export function forgottenBoundsOf(
  list: ForgottenList | undefined,
  path: string,
  group = 0,
  fromZxid = 0,
): readonly { readonly path: string; readonly zxid: Zxid }[] {
  if (list === undefined || isAtOrBelow(path, '/zookeeper')) return []
  if (list === 'unreadable') return [{ path: '/', zxid: Number.MAX_SAFE_INTEGER }]
  return list
    .filter((it) => (it.zxids[group] ?? -1) >= fromZxid)
    .filter((it) => isAtOrBelow(path, it.path) || isAtOrBelow(it.path, path))
    .map((it) => ({ path: it.path, zxid: it.zxids[group]! }))
}

/** The zxid up to which the entry hides values. Undefined with partitions, where each group has its own. */
export function singleZxidOf({ zxids }: ForgottenPath): Zxid | undefined {
  return Object.keys(zxids).length === 1 ? zxids[0] : undefined
}

/** Whether the entry hides the value that this change replaced or deleted. */
export function forgets(
  { path, zxids }: ForgottenPath,
  change: { readonly path: string; readonly group: number; readonly zxid: Zxid },
): boolean {
  return isAtOrBelow(change.path, path) && change.zxid <= (zxids[change.group] ?? -1)
}
