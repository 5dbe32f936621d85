/**
 * Advances a partitioned ensemble's backup, or its root group's snapshot, by the logs of all groups. The result is one unpartitioned tree.
 * `replay-plan.ts` has the rules of the cut.
 *
 * 1. Each group is replayed from one replica's log: the most recent one that has everything that is needed. As in an election, it has
 *    every committed transaction that the others have.
 * 2. A data group's log that ends before the requested time must reach the position that the root group's checkpoints give it, or be
 *    known to be complete.
 * 3. No replay crosses a recovery, whose repairs change owners without a move.
 */
import { BackupError } from '@quorate/log/backup/backup-error'
import type { BackupState } from '@quorate/log/backup/backup-state'
import type { BackupSource } from '@quorate/log/backup/read-backup'
import { listSnapshots, partitionGuardName } from '@quorate/log/disk/data-directories'
import { readSnapshotInSlices } from '@quorate/log/snapshot/snapshot-reader'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { type CutRecord, decodeCutRecord, type LogPoint } from '../backup/cut-record.ts'
import {
  type CopyRecord,
  type GroupId,
  isServed,
  type Layout,
  rootGroup,
  type StatZxid,
  type UnitRecord,
} from '../model/records.ts'
import { UnitPatterns } from '../model/unit-patterns.ts'
import { copyKey, layoutKey, unitPrefix } from '../rules/control-keys.ts'
import { GroupReplay } from './group-replay.ts'
import { importUnits, SnapshotControl } from './group-snapshot.ts'
import { findGroupFolders } from './log-directories.ts'
import { isRecoveredBetween, LogSpan, type SpanOptions, type ZxidBounds } from './log-span.ts'
import {
  type Arrival,
  type ArrivedCopy,
  continues,
  copyIn,
  type GroupPlan,
  groupStop,
  lateFreezes,
  planGroup,
  planRoot,
  type RootPlan,
  rootStop,
} from './replay-plan.ts'
import { crossesRecovery, endsEarly, missingLogs, startIsTooNew } from './restore-errors.ts'
import { surveyLog } from './survey-log.ts'

export interface PointInTimeOptions extends Omit<BackupSource, 'path' | 'zxid'> {
  /** Where the logs are, and the snapshots if the start is not a backup. See `findGroupFolders`. */
  readonly directories: readonly string[]
  readonly toZxid?: Zxid | undefined
  readonly toTimeMs?: number | undefined
  /** For each group that has one: a log that reaches this zxid is known to have everything up to the requested time. */
  readonly completeZxids?: Readonly<Record<GroupId, Zxid>> | undefined
  readonly boundsByGroup?: ReadonlyMap<GroupId, ZxidBounds> | undefined
  readonly formatTime: SpanOptions['formatTime']
}

export interface ReplayedGroup {
  readonly group: GroupId
  readonly folder: string
  readonly count: number
  readonly lastTimeMs: number | undefined
  /** The unit whose move has ended the replay before the requested time. That happens only if the groups' clocks differ. */
  readonly stoppedBy: string | undefined
  /** Whether transactions after the end of the replay are dated before the requested time. */
  readonly hasClockGoneBack: boolean
}

export interface PartitionedReplay {
  readonly groups: readonly ReplayedGroup[]
  /** No Stat in the logs has a later zxid, whether its transaction is applied or not. */
  readonly highestZxid: StatZxid
}

type Work<T> = Generator<unknown, T, undefined>

/** What is known once the root group has been planned. */
interface Restore {
  readonly state: BackupState
  readonly patterns: UnitPatterns
  readonly root: RootPlan
  readonly rootStart: LogPoint
}

/** A data group's plan, and the copies that its state at the start must have. */
interface DataPlan {
  readonly plan: GroupPlan
  readonly kept: readonly ArrivedCopy[]
  readonly snapshot: string | undefined
}

/** Use it once: load the start with {@link read}, and then call {@link replay}. Every method throws BackupError. */
export class PointInTime {
  readonly #options: PointInTimeOptions
  readonly #toTimeMs: number
  readonly #foldersByGroup: ReadonlyMap<GroupId, ReadonlySet<string>>
  readonly #spansByGroup = new Map<GroupId, readonly LogSpan[]>()
  readonly #control = new SnapshotControl()
  #cut: CutRecord | undefined
  #highestZxid: StatZxid = 0

  constructor(options: PointInTimeOptions) {
    this.#options = options
    this.#toTimeMs = options.toTimeMs ?? Infinity
    this.#foldersByGroup = findGroupFolders(options.disk, options.directories)
  }

  /** The `read` of the backup's source. It keeps the partitioning metadata, and passes on an unpartitioned tree. */
  readonly read: typeof readSnapshotInSlices = (options) => this.#read(options)

  /** The root group's newest snapshot from before the requested point. */
  newestSnapshot(): string {
    const toZxid = this.#options.toZxid ?? Infinity
    for (const span of this.#spansFrom(rootGroup, undefined)) {
      const { stop } = rootStop(span, 0, this.#lateAttempts())
      const path = this.#snapshotBefore(rootGroup, span, Math.min(stop, toZxid + 1))?.path
      if (path !== undefined) return path
    }
    throw new BackupError(
      'BACKUP_POINT_UNREACHABLE',
      'The directories have no snapshot from before the requested point that their logs continue. Use a backup.',
    )
  }

  /** Returns undefined, and changes nothing, unless the start is of a partitioned ensemble or the logs show it being partitioned. */
  *replay(state: BackupState): Work<PartitionedReplay | undefined> {
    const start = this.#rootStart(state)
    if (start === undefined) return undefined
    const { point, groupByUnit } = start
    const root = this.#firstFeasible(rootGroup, point.zxid, (span) =>
      planRoot(span, { zxid: point.zxid, groupByUnit }, this.#lateAttempts()),
    )
    this.#checkStart(root, point.zxid, state.summary.newestChangeMs)
    this.#checkRootEnd(root.span, point.zxid)
    const patterns = new UnitPatterns(root.span.partitioning?.patterns ?? start.patterns)
    const restore = { state, patterns, root, rootStart: point }
    const plans = [...root.arrivalsByGroup]
      .toSorted(([a], [b]) => a - b)
      .map(([group, arrivals]) => this.#planData(group, arrivals))
    const groups = [yield* this.#run(restore, root, point)]
    for (const each of plans) {
      const from = yield* this.#dataStart(restore, each)
      groups.push(yield* this.#run(restore, each.plan, from))
    }
    return { groups, highestZxid: Math.max(this.#highestZxid, state.tree.lastZxid) }
  }

  *#read(options: Parameters<PointInTime['read']>[0]): ReturnType<PointInTime['read']> {
    const { read = readSnapshotInSlices } = this.#options
    const loader = this.#control.divert(options.loader)
    const sections = yield* read({ ...options, loader })
    this.#cut = sections.cut && decodeCutRecord(sections.cut)
    return sections
  }

  #rootStart({
    tree,
    summary,
  }: BackupState):
    | { point: LogPoint; patterns: readonly string[]; groupByUnit: Map<string, GroupId> }
    | undefined {
    const { zxidOffset, valuesByKey } = this.#control
    const groupByUnit = new Map<string, GroupId>()
    const { high, low } = tree.digest
    const point = { zxid: tree.lastZxid, zxidOffset: zxidOffset ?? 0, digest: { high, low } }
    if (this.#cut === undefined && zxidOffset === undefined)
      return this.#isPartitionedAfter(point.zxid) ? { point, patterns: [], groupByUnit } : undefined
    if (this.#options.toZxid !== undefined)
      throw new BackupError(
        'BACKUP_POINT_UNREACHABLE',
        'Each group of a partitioned ensemble has its own zxids, so --to-zxid names no point of the whole tree. Find the time of the transaction with "quorate log", and pass --to-time.',
      )
    if (this.#cut !== undefined) {
      for (const { id, units } of this.#cut.groups) for (const it of units) groupByUnit.set(it, id)
      return { point: this.#pointInCut(rootGroup)!, patterns: this.#cut.patterns, groupByUnit }
    }
    const layout = valuesByKey.get(layoutKey) as Layout | undefined
    if (layout === undefined)
      throw new BackupError(
        'BACKUP_INCONSISTENT',
        `${summary.path} is a snapshot of a data group. Name a backup, or the server's dataDir.`,
      )
    for (const [key, record] of valuesByKey)
      if (key.startsWith(unitPrefix))
        groupByUnit.set(key.slice(unitPrefix.length), (record as UnitRecord).group)
    return { point, patterns: layout.patterns, groupByUnit }
  }

  /** With a zxid as the limit, the unpartitioned replay applies. It refuses to pass the first partition transaction. */
  #isPartitionedAfter(zxid: Zxid): boolean {
    const { disk, toZxid } = this.#options
    const isMarked =
      this.#foldersByGroup.size > 1 ||
      this.#foldersOf(rootGroup).some((folder) => disk.list(folder).includes(partitionGuardName))
    if (!isMarked || toZxid !== undefined) return false
    return this.#spansFrom(rootGroup, zxid).some((span) => (span.partitioning?.zxid ?? 0) > zxid)
  }

  #planData(group: GroupId, arrivals: ReadonlyMap<string, Arrival>): DataPlan {
    const point = this.#pointInCut(group)
    return this.#firstFeasible(group, point?.zxid, (span) => {
      const copies = Array.from(arrivals, ([unit, arrival]) => copyIn(span, unit, arrival))
      const head = { group, span, ...groupStop(span, point?.zxid ?? 0, copies) }
      const needsSnapshot =
        this.#cut === undefined && copies.some(({ emptiedAt }) => emptiedAt === undefined)
      const snapshot = needsSnapshot ? this.#snapshotBefore(group, span, head.stop) : undefined
      if (needsSnapshot && snapshot === undefined)
        throw new BackupError(
          'BACKUP_POINT_UNREACHABLE',
          `Group ${group} has no snapshot from before the requested time that its logs continue. Add --logs with the dataDir of a server that has one in groups/${group}, or use a backup.`,
        )
      const start = (point ?? snapshot)?.zxid ?? -1
      // Without its seal in the log, a copy is older than the start. A snapshot's records will confirm that, and a backup's must.
      const isKept = ({ sealedAt, arrival }: ArrivedCopy): boolean =>
        sealedAt === undefined
          ? snapshot !== undefined || 'attemptMax' in arrival
          : sealedAt <= start
      const imported = copies.filter((copy) => !isKept(copy))
      const plan = planGroup(head, copies, imported)
      return { plan, kept: copies.filter(isKept), snapshot: snapshot?.path }
    })
  }

  /** Brings the group's kept copies into the tree, unless the backup has done so. */
  *#dataStart({ state, patterns }: Restore, data: DataPlan): Work<LogPoint | undefined> {
    const { plan, kept, snapshot: path } = data
    if (path === undefined) {
      const point = this.#pointInCut(plan.group)
      if (point !== undefined) this.#checkStart(plan, point.zxid, state.summary.newestChangeMs)
      return point
    }
    const units = new Set(kept.map(({ unit }) => unit))
    const merger = state.tree.merger()
    for (const unit of units) yield* merger.clear(unit)
    const snapshot = yield* importUnits({ ...this.#options, path }, state.tree, (each) => {
      const unit = patterns.unitOf(each)
      return unit !== undefined && units.has(unit) ? unit : undefined
    })
    this.#checkStart(plan, snapshot.point.zxid, snapshot.newestChangeMs)
    for (const { unit, arrival } of kept) {
      const copy = snapshot.control.valuesByKey.get(copyKey(unit)) as CopyRecord | undefined
      const isWhole = copy !== undefined && (isServed(copy.state) || copy.state === 'sealed')
      if (!isWhole || ('attempt' in arrival && copy.attempt < arrival.attempt))
        throw missingLogs(plan.group, `do not have the arrival of ${JSON.stringify(unit)}`)
    }
    return snapshot.point
  }

  *#run(restore: Restore, plan: GroupPlan, start: LogPoint | undefined): Work<ReplayedGroup> {
    const { state, patterns, root, rootStart } = restore
    const { group, span, stoppedBy } = plan
    const { tree, summary } = state
    const milestones = root.span.milestonesByGroup.get(group) ?? []
    const isFuzzy = group === rootGroup && summary.consistentZxid > summary.zxid
    const exactZxid = isFuzzy ? summary.consistentZxid : 0
    const parts = { ...this.#options, tree, patterns, plan, start, exactZxid, milestones }
    const replay = new GroupReplay(parts)
    yield* replay.run()
    const end = Math.max(span.last + replay.zxidOffset, span.highestPosition)
    this.#highestZxid = Math.max(this.#highestZxid, end)
    if (stoppedBy !== undefined && this.#toTimeMs === Infinity)
      throw endsEarly(rootGroup, root.span, `group ${group} shows a later move`)
    const late = span.lateRunFrom(start?.zxid ?? 0)
    const isOpen = late === undefined && !this.#isComplete(group, span)
    if (group !== rootGroup && isOpen) {
      const positions = root.span.lateRunFrom(rootStart.zxid)?.positions
      const isShort =
        this.#options.completeZxids?.[group] !== undefined ||
        end < ((positions ? positions.get(group) : milestones.at(-1)) ?? 0)
      if (isShort || positions === undefined) this.#checkNothingFollows(group, span)
      if (isShort) throw endsEarly(group, span, 'they end there, but the group has committed more')
    }
    const { count, lastTimeMs } = replay
    const hasClockGoneBack = late !== undefined && late.last < span.last
    return { group, folder: span.folder, count, lastTimeMs, stoppedBy, hasClockGoneBack }
  }

  #checkStart({ group, span, stop }: GroupPlan, start: Zxid, newestChangeMs: number): void {
    // A scheduled backup knows its time. Its nodes may keep the dates of a clock that was ahead long before.
    const isTimeUnknown = start < span.first && this.#options.completeZxids === undefined
    if (stop <= start || (isTimeUnknown && newestChangeMs > this.#toTimeMs))
      throw startIsTooNew(group)
  }

  /** An idle data group logs nothing, so only the root group's log can show that the requested time has been reached. */
  #checkRootEnd(span: LogSpan, start: Zxid): void {
    if (span.lateRunFrom(start) !== undefined || span.lastTimeMs === this.#toTimeMs) return
    if (this.#isComplete(rootGroup, span)) return
    this.#checkNothingFollows(rootGroup, span)
    if (this.#options.completeZxids !== undefined)
      throw endsEarly(rootGroup, span, 'they end there, but the group has committed more')
    if (this.#toTimeMs < Infinity)
      throw new BackupError(
        'BACKUP_POINT_UNREACHABLE',
        `The logs of the root group end at ${span.formatTime(span.lastTimeMs)}, before the requested time. Add the later log files, or pass that time, or omit the time to replay all of these.`,
      )
    const spans = [...this.#foldersByGroup.keys()].flatMap((group) => this.#spansOf(group))
    if (spans.some((each) => each.highestAttempt > span.last))
      throw endsEarly(rootGroup, span, 'another log shows a later move')
  }

  #isComplete(group: GroupId, { last }: LogSpan): boolean {
    return last >= (this.#options.completeZxids?.[group] ?? Infinity)
  }

  /** Refuses a span that any of the group's logs shows not to be the end of its history. */
  #checkNothingFollows(group: GroupId, span: LogSpan): void {
    if (this.#isRecoveredAfter(group, span.last)) throw crossesRecovery(group, span)
    if (span.problem !== undefined) throw endsEarly(group, span, span.problem)
    const later = this.#spansOf(group).find(({ last }) => last > span.last)
    if (later !== undefined)
      throw endsEarly(group, span, `they end there, and ${later.folder} has later ones`)
  }

  #isRecoveredAfter(group: GroupId, zxid: Zxid): boolean {
    return this.#spansOf(group).some(({ first }) => isRecoveredBetween(zxid, first))
  }

  /** The plan for the first span that allows one, or else the first span's refusal. */
  #firstFeasible<Plan>(
    group: GroupId,
    start: Zxid | undefined,
    planFor: (span: LogSpan) => Plan,
  ): Plan {
    let refusal: BackupError | undefined
    for (const span of this.#spansFrom(group, start))
      try {
        return planFor(span)
      } catch (error) {
        if (!(error instanceof BackupError)) throw error
        refusal ??= error
      }
    if (refusal !== undefined) throw refusal
    if (start !== undefined && this.#isRecoveredAfter(group, start))
      throw crossesRecovery(group, undefined)
    throw missingLogs(group, 'are missing, or do not reach back to the backup')
  }

  #lateAttempts(): ReadonlySet<Zxid> {
    const attempts = new Set<Zxid>()
    for (const group of this.#foldersByGroup.keys())
      for (const span of group === rootGroup ? [] : this.#spansOf(group))
        for (const attempt of lateFreezes(span, this.#pointInCut(group)?.zxid ?? 0))
          attempts.add(attempt)
    return attempts
  }

  #pointInCut(group: GroupId): LogPoint | undefined {
    return this.#cut?.groups.find(({ id }) => id === group)
  }

  /** The spans to try, best first. Without a start, one that begins after the requested time comes last. */
  #spansFrom(group: GroupId, start: Zxid | undefined): readonly LogSpan[] {
    // A span that begins with a later epoch may lack the end of the start's epoch.
    const isDoubtful = (span: LogSpan): number =>
      Number(
        start === undefined
          ? span.lateRunFrom(0)?.first === span.first
          : span.first > start + 1 || span.last === start,
      )
    return this.#spansOf(group)
      .filter((span) => start === undefined || continues(span, start))
      .toSorted((a, b) => isDoubtful(a) - isDoubtful(b) || b.last - a.last || b.count - a.count)
  }

  #spansOf(group: GroupId): readonly LogSpan[] {
    let spans = this.#spansByGroup.get(group)
    if (spans === undefined) {
      const bounds = this.#options.boundsByGroup?.get(group)
      const options = { ...this.#options, toTimeMs: this.#toTimeMs, bounds }
      spans = this.#foldersOf(group).flatMap((folder) => surveyLog(options.disk, folder, options))
      const idleZxid = this.#pointInCut(group)?.zxid
      if (
        spans.length === 0 &&
        idleZxid !== undefined &&
        idleZxid === options.completeZxids?.[group]
      )
        spans = [LogSpan.emptyAfter(idleZxid, options.directories[0]!, options)]
      for (const { highestPosition } of spans)
        this.#highestZxid = Math.max(this.#highestZxid, highestPosition)
      this.#spansByGroup.set(group, spans)
    }
    return spans
  }

  #snapshotBefore(
    group: GroupId,
    span: LogSpan,
    stop: Zxid,
  ): { readonly path: string; readonly zxid: Zxid } | undefined {
    return this.#foldersOf(group)
      .flatMap((folder) => listSnapshots(this.#options.disk, folder))
      .filter(({ zxid }) => zxid < stop && continues(span, zxid))
      .toSorted((a, b) => b.zxid - a.zxid)[0]
  }

  #foldersOf(group: GroupId): readonly string[] {
    return [...(this.#foldersByGroup.get(group) ?? [])]
  }
}
