/**
 * Decides which part of each group's log a restore applies.
 *
 * 1. The root group stops at the requested time. Its placement map at that point gives each unit exactly one owner.
 * 2. A unit that has moved since the start is taken from the pages that its owner imported, up to the seal. The seal precedes the commit,
 *    so the copy is whole whatever the owner's clock says, and the logs of earlier owners are not needed.
 * 3. Those pages hold all writes in the source. So the root group stops before a commit whose source was frozen too late.
 * 4. A data group stops at the requested time, or before it releases a unit that the root group's map still gives to it.
 */
import { isSuccessor } from '@quorate/log/txn-log/log-format'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { type GroupId, rootGroup } from '../model/records.ts'
import { type CopyStep, isRecoveredBetween, type LogSpan, type MoveCommit } from './log-span.ts'
import { missingLogs } from './restore-errors.ts'

/** A copy that is rebuilt from the pages between two transactions. */
export interface Import {
  readonly unit: string
  readonly emptiedAt: Zxid
  readonly sealedAt: Zxid
}

export interface GroupPlan {
  readonly group: GroupId
  readonly span: LogSpan
  /** The first transaction that is not applied. Infinity if the span ends before the requested time. */
  readonly stop: Zxid
  /** The unit whose move has put `stop` before the requested time. */
  readonly stoppedBy: string | undefined
  readonly imports: readonly Import[]
  /** Whether the transaction with this zxid changes the copy of the unit that is restored. */
  holds(unit: string | undefined, zxid: Zxid): boolean
}

/** How a unit came to its owner: by the move with this attempt, or by some move before the root group's start. */
export type Arrival = Pick<MoveCommit, 'attempt'> | { readonly attemptMax: Zxid }

export interface RootPlan extends GroupPlan {
  /** The units of the data groups at the stop. */
  readonly arrivalsByGroup: ReadonlyMap<GroupId, ReadonlyMap<string, Arrival>>
}

export function continues({ first, last }: LogSpan, start: Zxid): boolean {
  if (first <= start) return start <= last
  return isSuccessor(start, first) && !isRecoveredBetween(start, first)
}

/** The first transaction after `start` with a timestamp after the requested time. It is at most `start` if that one is too late itself. */
function firstLate(span: LogSpan, start: Zxid): Zxid {
  return span.lateRunFrom(start)?.first ?? Infinity
}

/** The attempts whose freeze, and so possibly a write before it, is after the requested time in this log. */
export function* lateFreezes(span: LogSpan, start: Zxid): Generator<Zxid> {
  const stop = firstLate(span, start)
  for (const steps of span.stepsByUnit.values())
    for (const { kind, zxid, attempt } of steps)
      if (kind === 'frozen' && zxid >= stop) yield attempt
}

/** Where the root group stops, by rules 1 and 3. */
export function rootStop(
  span: LogSpan,
  start: Zxid,
  lateAttempts: ReadonlySet<Zxid>,
): Pick<GroupPlan, 'stop' | 'stoppedBy'> {
  const late = firstLate(span, start)
  const commit = span.commits.find(({ zxid, attempt }) => zxid < late && lateAttempts.has(attempt))
  return { stop: commit?.zxid ?? late, stoppedBy: commit?.unit }
}

/** @throws BackupError BACKUP_LOG_GAP */
export function planRoot(
  span: LogSpan,
  start: { readonly zxid: Zxid; readonly groupByUnit: ReadonlyMap<string, GroupId> },
  lateAttempts: ReadonlySet<Zxid>,
): RootPlan {
  const { stop, stoppedBy } = rootStop(span, start.zxid, lateAttempts)
  const commitsByUnit = new Map<string, MoveCommit[]>()
  const ownerAt = (unit: string, zxid: Zxid): GroupId =>
    commitsByUnit.get(unit)?.findLast((commit) => commit.zxid <= zxid)?.to ??
    start.groupByUnit.get(unit) ??
    rootGroup
  const imports: Import[] = []
  for (const commit of span.commits) {
    const { unit, zxid, to } = commit
    // The record of a committed move can be written again.
    if (zxid <= start.zxid || zxid >= stop || ownerAt(unit, zxid) === to) continue
    commitsByUnit.set(unit, [...(commitsByUnit.get(unit) ?? []), commit])
    if (to !== rootGroup) continue
    const copy = copyIn(span, unit, commit)
    if (copy.sealedAt === undefined || copy.sealedAt > start.zxid) imports.push(whole(to, copy))
  }
  const arrivalsByGroup = new Map<GroupId, Map<string, Arrival>>()
  for (const unit of new Set([...start.groupByUnit.keys(), ...commitsByUnit.keys()])) {
    const owner = ownerAt(unit, stop)
    if (owner === rootGroup) continue
    const arrival = commitsByUnit.get(unit)?.at(-1) ?? { attemptMax: start.zxid }
    arrivalsByGroup.set(owner, (arrivalsByGroup.get(owner) ?? new Map()).set(unit, arrival))
  }
  const holds = (unit: string | undefined, zxid: Zxid): boolean =>
    unit === undefined || ownerAt(unit, zxid) === rootGroup
  return { group: rootGroup, span, stop, stoppedBy, imports, holds, arrivalsByGroup }
}

/** What a span shows of the move that brought a unit. */
export interface ArrivedCopy {
  readonly unit: string
  readonly arrival: Arrival
  readonly emptiedAt: Zxid | undefined
  readonly sealedAt: Zxid | undefined
}

export function copyIn(span: LogSpan, unit: string, arrival: Arrival): ArrivedCopy {
  const steps = span.stepsByUnit.get(unit) ?? []
  const isArrival = ({ attempt }: CopyStep): boolean =>
    'attempt' in arrival ? attempt === arrival.attempt : attempt <= arrival.attemptMax
  const seal = steps.findLast((step) => step.kind === 'sealed' && isArrival(step))
  const emptied = seal && steps.findLast(({ kind, zxid }) => kind === 'emptied' && zxid < seal.zxid)
  return { unit, arrival, emptiedAt: emptied?.zxid, sealedAt: seal?.zxid }
}

/** Where a data group stops, by rule 4. */
export function groupStop(
  span: LogSpan,
  start: Zxid,
  copies: readonly ArrivedCopy[],
): Pick<GroupPlan, 'stop' | 'stoppedBy'> {
  let stop = firstLate(span, start)
  let stoppedBy: string | undefined
  for (const { unit, sealedAt = 0 } of copies)
    for (const { kind, zxid } of span.stepsByUnit.get(unit) ?? [])
      if (kind === 'released' && zxid > Math.max(start, sealedAt) && zxid < stop) {
        stop = zxid
        stoppedBy = unit
      }
  return { stop, stoppedBy }
}

/**
 * @param imported the copies that the state at the group's start lacks
 * @throws BackupError BACKUP_LOG_GAP
 */
export function planGroup(
  head: Pick<GroupPlan, 'group' | 'span' | 'stop' | 'stoppedBy'>,
  copies: readonly ArrivedCopy[],
  imported: readonly ArrivedCopy[],
): GroupPlan {
  const sealedAtByUnit = new Map(copies.map(({ unit, sealedAt = 0 }) => [unit, sealedAt]))
  return {
    ...head,
    imports: imported.map((copy) => whole(head.group, copy)),
    holds: (unit, zxid) => unit !== undefined && zxid > (sealedAtByUnit.get(unit) ?? Infinity),
  }
}

function whole(group: GroupId, { unit, emptiedAt, sealedAt }: ArrivedCopy): Import {
  if (emptiedAt !== undefined && sealedAt !== undefined) return { unit, emptiedAt, sealedAt }
  throw missingLogs(group, `do not have the whole move of ${JSON.stringify(unit)} into that group`)
}
