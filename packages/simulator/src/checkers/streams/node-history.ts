/** Compares the history of a node, as a reader was given it, with the committed changes. */
import type { HistoryRead, StreamItem } from '../../history/stream-observation.ts'
import { type Change, changeProblem, describeChange, mayOmit } from './committed-changes.ts'

/**
 * The entries are the node's changes, newest first and without gaps, back to where the history claims to begin.
 * @param knownCount how many changes the server is known to have applied
 */
export function historyProblem(
  { entries, beginsAt }: HistoryRead,
  newest: Change | undefined,
  knownCount: number,
): string | undefined {
  let next = newest
  /** Passes the changes that the reader need not have been given, up to the one that is sought. */
  const seek = (isSought: (change: Change) => boolean, isFirst: boolean): void => {
    while (next !== undefined && !isSought(next)) {
      if (!mayOmit(next, knownCount) && !(isFirst && next.ordinal >= knownCount)) return
      next = next.previous
    }
  }
  for (const [at, entry] of entries.entries()) {
    const isSought = (change: Change): boolean => isReported(change, entry)
    seek(isSought, at === 0)
    const change: Change | undefined = next
    if (change === undefined || !isSought(change))
      return `it has ${describeChange(entry)} in place of ${change ? describeChange(change) : 'its end'}`
    const problem = entryProblem(entry, change, knownCount)
    if (problem !== undefined) return `it has ${describeChange(entry)}, but ${problem}`
    next = change.previous
  }
  if (beginsAt === undefined) return undefined
  seek(({ zxid }) => zxid <= beginsAt, entries.length === 0)
  return next === undefined || next.zxid <= beginsAt
    ? undefined
    : `it lacks ${describeChange(next)}`
}

/** An `existing` entry is the state that an unretained change has left. */
function isReported({ type, zxid, node }: Change, entry: StreamItem): boolean {
  if (entry.type !== 'existing') return type === entry.type && zxid === entry.zxid
  if (type === 'deleted') return false
  const { mzxid, version, aversion } = entry.stat ?? node
  return node.mzxid === mzxid && node.version === version && node.aversion === aversion
}

function entryProblem(
  entry: HistoryRead['entries'][number],
  change: Change,
  knownCount: number,
): string | undefined {
  const { type, session, stat, value } = entry
  if (type !== 'existing') {
    const isOthers = session !== undefined && session !== change.header.clientId
    return isOthers
      ? `session ${session} did not make it`
      : changeProblem(entry, change, knownCount)
  }
  // The child counters of a state change without an entry, and its value may not have been retained.
  const { pzxid, cversion, childCount, data } = change.node
  const counters = { pzxid, cversion: 2 * cversion - childCount, numChildren: childCount }
  const state = { ...entry, value: value ?? data ?? '', stat: stat && { ...stat, ...counters } }
  return changeProblem(state, change, knownCount)
}
