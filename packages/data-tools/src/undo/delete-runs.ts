/**
 * Joins bursts of deletes into runs, and chooses the run that is likeliest to be the mistake (ADR 63). It does no I/O.
 * The rules are guesses, so a run that they pass over is reported unless it is clearly an application's routine.
 */
import { ChangeType } from '@quorate/protocol/client/change-records'
import { hiddenSession } from '@quorate/protocol/client/subtree-records'
import { isAtOrBelow, parentOf } from '@quorate/protocol/client/path-relations'
import type { Change } from './change.ts'
import { isMarker } from './node-states.ts'

export interface Run {
  /** The first and last delete of each burst, its longest pause, and when it went on after the requested point. Newest first. */
  readonly bursts: { first: Change; readonly last: Change; pauseMs: number; laterMs?: number }[]
  /** These three are on a clock that is never set back. `undoneMs` is infinite while a node is missing. */
  startMs: number
  readonly endMs: number
  undoneMs: number
  nodeCount: number
  /** How many of the nodes were created after their burst began. */
  youngCount: number
  valueBytes: number
  /** The deepest path that has all deleted nodes at or below it. */
  top: string
  isTopDeleted: boolean
  oldestCtime: number
  /** The deleted nodes that have had children, except queue items. */
  readonly parents: Set<string>
  /** When each parent last lost a child before the requested point. */
  readonly shrunkMsByParent: Map<string, number>
  /** The creation time of each parent that was deleted after that point. */
  readonly ctimeByLaterParent: Map<string, number>
  /** It deleted only queue items, by name or by age. */
  isInQueueOrder: boolean
  /** It deleted the requested path, or one of `parents` after a child. */
  isRecursive?: boolean | undefined
  /** The request names one of its deletes. */
  isPinned?: boolean | undefined
  /** During its last burst, its session also wrote. */
  hasOtherWrites?: boolean
  /** It ends by taking a queue's head, and its session then deleted the rest in a batch. */
  readonly precedesBatch: boolean
}

export const pauseMsMax = 10_000
/** The longest time between the parts of a recursive delete that has stalled. */
export const retryMsMax = 600_000
/** Runs compete with each other for this long. */
const rivalryMs = 86_400_000
export const listingMsMax = 500
const bulkCountMin = 10
const neighbourCountMax = 200
const Rank = { routine: 0, single: 1, recursive: 2, bulk: 3 }

function rankOf(run: Run): number {
  const isTurnover = run.youngCount > run.nodeCount / 2 && !(run.isTopDeleted && run.isRecursive)
  if (run.isInQueueOrder || isTurnover) return Rank.routine
  if (run.nodeCount >= bulkCountMin) return Rank.bulk
  return run.isRecursive ? Rank.recursive : Rank.single
}

/** Whether it looks like a recursive delete, or like a part of one. */
export function isSweep(run: Run): boolean {
  return rankOf(run) >= Rank.recursive
}

/** The subtree that was half deleted at the point: the run took a node's child before it, and that node after it. */
export function halfDeleted(run: Run): string | undefined {
  let top: string | undefined
  for (const [path, shrunkMs] of run.shrunkMsByParent) {
    if ((run.ctimeByLaterParent.get(path) ?? Infinity) > shrunkMs) continue
    top ??= path
    while (!isAtOrBelow(path, top) || run.ctimeByLaterParent.has(parentOf(top))) top = parentOf(top)
  }
  return isSweep(run) && run.youngCount <= run.nodeCount / 2 ? top : undefined
}

/** Whether it is a sweep that went on across the point without a pause. */
export function straddles(run: Run): boolean {
  const beforeMs = [...run.shrunkMsByParent.values()].reduce((a, b) => Math.max(a, b), 0)
  return isSweep(run) && run.bursts.some((it) => (it.laterMs ?? Infinity) - beforeMs < listingMsMax)
}

/** Whether it has removed many nodes that it could have listed at its start, even if it looks like routine. */
function mayBeSweep({ nodeCount, youngCount, isInQueueOrder }: Run): boolean {
  return nodeCount - youngCount >= bulkCountMin && (youngCount === 0 || !isInQueueOrder)
}

/** The first run that is not routine, unless a rival of a higher rank had not been undone by then. */
export function likeliest(runs: readonly Run[]): Run | undefined {
  const first = runs.find((it) => rankOf(it) > Rank.routine)
  if (first === undefined) return runs.find(mayBeSweep) ?? runs[0]
  return runs
    .filter((it) => Math.abs(it.endMs - first.endMs) <= rivalryMs && it.undoneMs >= first.endMs)
    .reduce((best, it) => (rankOf(it) > rankOf(best) ? it : best), first)
}

/** The other runs that may be the mistake or a part of it, and that are not undone. The largest comes first. */
export function rivalsOf(run: Run, runs: readonly Run[]): readonly Run[] {
  return runs
    .filter((it) => it !== run && it.undoneMs === Infinity && run.startMs - it.endMs <= rivalryMs)
    .filter((it) => rankOf(it) > Rank.routine || mayBeSweep(it))
    .toSorted((a, b) => b.nodeCount - a.nodeCount)
}

/** Whether the rival has deleted what the run had left. It is either a retry, or the mistake after a deliberate cleanup. */
function tookRest(rival: Run, run: Run): boolean {
  const isLater = rival.endMs >= run.endMs && rival.oldestCtime < run.bursts[0]!.last.timeMs!
  return rival !== run && isLater && rival.isTopDeleted && isAtOrBelow(run.top, rival.top)
}

/** An undone run counts too, or repeating the command would bring back the cleanup before it. */
export function isContested(run: Run, runs: readonly Run[]): boolean {
  if (rivalsOf(run, runs).some((it) => contests(it, run))) return true
  return run.undoneMs === Infinity && runs.some((it) => it.undoneMs < Infinity && tookRest(it, run))
}

/** Whether only the operator can choose between the two. */
export function contests(rival: Run, run: Run): boolean {
  if (tookRest(rival, run)) return true
  if (rankOf(run) === Rank.bulk)
    return rankOf(rival) === Rank.bulk && rival.nodeCount > 2 * run.nodeCount
  return rival.nodeCount > run.nodeCount && rankOf(rival) !== Rank.single
}

export function isInRun({ bursts }: Run, { type, path, group, session, zxid }: Change): boolean {
  return (
    type === ChangeType.deleted &&
    !isMarker(path) &&
    bursts.some(
      ({ first, last }) =>
        group === first.group &&
        session === first.session &&
        first.zxid <= zxid &&
        zxid <= last.zxid,
    )
  )
}

/** @returns the runs, newest first */
export function joinBursts(bursts: readonly Run[], spansStalls = true): readonly Run[] {
  const newestFirst = bursts.toSorted((a, b) => b.endMs - a.endMs)
  const runs = joined(newestFirst, pauseMsMax, continues)
  return spansStalls ? joined(runs, retryMsMax, resumes) : runs
}

/** One session's deletes are several bursts if they span partition groups, or if some ACLs hide the session. */
function continues(run: Run, earlier: Run): boolean {
  // With partitions, a client splits its batches, down to single deletes.
  const isSplitBatch = earlier.bursts[0]!.last.group !== 0 && earlier.nodeCount === 1
  if (earlier.precedesBatch && earlier.isInQueueOrder && !isSplitBatch) return false
  if (sessionOf(run) === sessionOf(earlier)) return true
  const isHidden = sessionOf(run) === hiddenSession || sessionOf(earlier) === hiddenSession
  const isConsumer = rankOf(earlier) === Rank.routine && earlier.youngCount > 0
  return isHidden && rankOf(run) > Rank.routine && !isConsumer
}

/** The same session has gone on after a stall. */
function resumes(run: Run, earlier: Run): boolean {
  const session = sessionOf(earlier)
  if (session === hiddenSession || session !== run.bursts.at(-1)!.last.session) return false
  const encloses = (isSweep(run) || run.parents.has(run.top)) && isAtOrBelow(earlier.top, run.top)
  return encloses && (rankOf(earlier) > Rank.routine || mayBeSweep(earlier))
}

function sessionOf({ bursts }: Run): bigint {
  return bursts.find(({ last }) => last.session !== hiddenSession)?.last.session ?? hiddenSession
}

function joined(
  parts: readonly Run[],
  gapMsMax: number,
  takes: (run: Run, earlier: Run) => boolean,
): Run[] {
  const isSmall = (run: Run): boolean => rankOf(run) < Rank.bulk
  let near: Run[] = []
  return parts.filter((part) => {
    near = near.filter((it) => it.startMs - part.endMs <= gapMsMax)
    if (near.length > neighbourCountMax) near.splice(near.findIndex(isSmall), 1)
    // A run that deleted only newer nodes cannot have continued this part.
    const run = near.findLast(
      (it) => it.oldestCtime < part.bursts[0]!.last.timeMs! && takes(it, part),
    )
    if (run === undefined) near.push(part)
    else absorb(run, part)
    return run === undefined
  })
}

function absorb(run: Run, part: Run): void {
  run.isRecursive ||=
    part.isRecursive || run.parents.has(part.isTopDeleted ? parentOf(part.top) : part.top)
  run.isPinned ||= part.isPinned
  run.isInQueueOrder &&= part.isInQueueOrder
  run.undoneMs = Math.max(run.undoneMs, part.undoneMs)
  run.bursts.push(...part.bursts)
  for (const sum of ['nodeCount', 'youngCount', 'valueBytes'] as const) run[sum] += part[sum]
  for (const map of ['shrunkMsByParent', 'ctimeByLaterParent'] as const)
    for (const entry of part[map]) run[map].set(...entry)
  for (const path of part.parents) run.parents.add(path)
  widen(run, part)
}

export function widen(
  run: Run,
  part: Pick<Run, 'top' | 'isTopDeleted' | 'startMs' | 'oldestCtime'>,
): void {
  for (; !isAtOrBelow(part.top, run.top); run.top = parentOf(run.top)) run.isTopDeleted = false
  run.isTopDeleted ||= part.isTopDeleted && part.top === run.top
  run.startMs = Math.min(run.startMs, part.startMs)
  run.oldestCtime = Math.min(run.oldestCtime, part.oldestCtime)
}
