/** A first reading of the history. It turns the requested time into zxids, and finds the runs of deletes. */
import { hex } from '@quorate/client/node/json-fields'
import { unless } from '@quorate/client/zookeeper-error'
import { hiddenSession, type SubtreePage } from '@quorate/protocol/client/subtree-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { BurstFinder } from './delete-bursts.ts'
import { halfDeleted, isSweep, joinBursts, likeliest, retryMsMax, type Run } from './delete-runs.ts'
import type { Change } from './change.ts'
import { gapError, type HistoryPages, type Point } from './history-pages.ts'
import type { Client } from './node-states.ts'
import { denied, notCovered } from './undo-error.ts'
import type { Deletion } from './undo-report.ts'
import type { UndoRequest } from './undo-request.ts'

export interface Survey {
  /** Newest first. */
  readonly runs: readonly Run[]
  /** The run to undo. Without `deleted`, the run that had half deleted a subtree at the point. */
  readonly run: Run | undefined
  readonly point: Point
  readonly isPartitioned: boolean
  /** The run may have begun before the retained history. */
  readonly isCutOff?: boolean
  readonly warnings: readonly string[]
}

/** Before a requested run, the search for its rivals ends after this many changes. */
const extraCountMax = 50_000

class GroupSurvey {
  readonly finder: BurstFinder
  /** The last change before the requested point. */
  before: Change | undefined
  /** The time of the first change after it. */
  afterMs: number = Infinity
  oldest: Change | undefined
  page: SubtreePage
  /** How far the clock was set back after the oldest change. */
  stepMs = 0
  isStepped = false
  /** The request names the servers' own delete of an empty container, which stands for the runs before it. */
  isCleanupPinned = false
  readonly #request: UndoRequest
  readonly #lastZxid: Zxid
  /** The earliest time that is known to matter. Without a requested point, the whole history does. */
  #neededMs: number | undefined
  #extraCount = 0
  #marginMs = 0

  constructor(request: UndoRequest, page: SubtreePage) {
    this.page = page
    this.#lastZxid = page.extent!.lastZxid
    this.#request = request
    this.finder = new BurstFinder(request.root, request.limit?.nodeCount)
    this.#neededMs = request.toTimeMs
  }

  /** @returns whether older pages are needless */
  add(changes: readonly Change[], page: SubtreePage): boolean {
    const { toTimeMs, toZxid, deleted } = this.#request
    this.page = page
    for (const [at, change] of changes.entries()) {
      const { zxid, timeMs = 0, path, stat } = change
      this.stepMs += Math.max(0, timeMs - (this.oldest?.timeMs ?? Infinity))
      if (this.before === undefined && this.#isAtPoint(change)) {
        this.before = change
        this.isStepped = this.stepMs > 1_000
        this.#neededMs ??= timeMs
      }
      const isAlone = this.oldest?.zxid !== zxid && changes[at + 1]?.zxid !== zxid
      const run = this.finder.add(change, timeMs - this.stepMs, isAlone)
      if (run !== undefined && !deleted && stat.ephemeralOwner === 0n) {
        const parent = parentOf(path)
        const isLater = !this.before && timeMs > (toTimeMs ?? 0)
        if (!isLater) run.shrunkMsByParent.set(parent, run.shrunkMsByParent.get(parent) ?? timeMs)
        else if (stat.cversion !== 0 && path !== '/') run.ctimeByLaterParent.set(path, stat.ctime)
        if (isLater) run.bursts[0]!.laterMs = timeMs
      }
      this.oldest = change
      this.isCleanupPinned ||=
        change.session === 0n && zxid - 1 === toZxid && timeMs - 1 === toTimeMs
      if (this.before === undefined) this.afterMs = timeMs
      if (timeMs < (this.#neededMs ?? 0) - retryMsMax) this.#extraCount++
      else if (run !== undefined) {
        run.isPinned ||= zxid - 1 === toZxid && timeMs - 1 === (toTimeMs ?? timeMs - 1)
        if (!run.isInQueueOrder) this.#marginMs = retryMsMax
        if (run.isPinned || (this.#neededMs !== undefined && isSweep(run)))
          this.#neededMs = Math.min(this.#neededMs ?? timeMs, timeMs)
      }
    }
    if (deleted) return this.#extraCount > extraCountMax
    const fromMs = (this.#neededMs ?? -1) - this.#marginMs
    return page.extent!.peakMs <= Math.min(fromMs, this.oldest?.timeMs ?? Infinity)
  }

  /** The zxid of the requested point. */
  get zxid(): Zxid {
    const { toZxid, toTimeMs = 0 } = this.#request
    const { before, oldest } = this
    if (before !== undefined) return before.zxid
    return oldest !== undefined && (toZxid !== undefined || oldest.timeMs! > toTimeMs)
      ? oldest.zxid - 1
      : this.#lastZxid
  }

  /** Whether the burst is so close to the beginning of the history that, at its pace, an earlier delete would be gone. */
  cutsOff({ first, pauseMs }: Run['bursts'][number]): boolean {
    const { next, extent, beginsAtMs } = this.page
    if (next !== null || extent!.zxid === 0) return false
    const paceMs = Math.max(2 * pauseMs, 250)
    return first.zxid === extent!.zxid + 1 || Math.abs(first.timeMs! - beginsAtMs) <= paceMs
  }

  /** A clock that was set back between two changes has also shown the times shortly after the first and before the second. */
  #isAtPoint({ zxid, timeMs = 0 }: Change): boolean {
    const { toZxid, toTimeMs = -Infinity } = this.#request
    if (toZxid !== undefined) return zxid <= toZxid
    const nextMs = this.oldest?.timeMs ?? timeMs
    const stepMs = timeMs - nextMs
    if (stepMs <= 0) return timeMs <= toTimeMs && toTimeMs < nextMs
    return toTimeMs < nextMs
      ? nextMs - toTimeMs <= stepMs
      : timeMs <= toTimeMs && toTimeMs - timeMs <= stepMs
  }
}

/** @throws UndoError */
export async function surveyHistory(
  pages: HistoryPages,
  request: UndoRequest,
  fromMs = 0,
): Promise<Survey> {
  const { root, deleted, toTimeMs, toZxid } = request
  const isByTime = !deleted && toZxid === undefined
  const sinceMs = isByTime ? toTimeMs! : fromMs
  const byGroup = new Map<number, GroupSurvey>()
  let isDenied = false
  const gapMs = await pages.walk({ sinceMs, wanted: [] }, (changes, page, id) => {
    if (page.extent === undefined)
      throw notCovered('The server runs an unsupported release', 'Pass an upgraded --server')
    isDenied ||= page.isDenied
    if (!byGroup.has(id)) byGroup.set(id, new GroupSurvey(request, page))
    const covered = changes.filter(({ timeMs }) => timeMs! > fromMs)
    return byGroup.get(id)!.add(covered, page)
  })
  const isPartitioned = byGroup.size > 1
  if (gapMs !== undefined && (isByTime || gapMs <= sinceMs)) throw gapError(gapMs, sinceMs)
  if (gapMs !== undefined) return await surveyHistory(pages, request, gapMs)
  const groups = [...byGroup.values()]
  const allBursts = groups.flatMap(({ finder }) => finder.finish())
  const runs = joinBursts(allBursts, deleted === true)
  const cleanupMs = groups.some((it) => it.isCleanupPinned) ? toTimeMs! + 1 : 0
  const pinned = runs.filter((it) => deleted && (it.isPinned || firstOf(it).timeMs! <= cleanupMs))
  if (pinned.length === 0) checkPoint(groups, request, fromMs)
  const isAfter = ({ group, zxid }: Change): boolean => zxid > byGroup.get(group)!.zxid
  const later = runs.filter(({ bursts }) => bursts.some(({ last }) => isAfter(last)))
  if (!deleted) {
    const run = later.find((it) => halfDeleted(it) !== undefined)
    // The other subtrees of the run were whole or gone, so the advice must leave them out.
    if (run && !run.hasOtherWrites && halfDeleted(run) !== run.top)
      return await surveyHistory(pages, { ...request, root: halfDeleted(run)! }, fromMs)
    const timeMs =
      toTimeMs ?? Math.max(fromMs, ...groups.map(({ before }) => (before?.timeMs ?? 0) - 1))
    const warnings = groups
      .filter(({ isStepped }) => isStepped && isByTime)
      .map(
        ({ zxid }) =>
          `A clock was set back, so that time may have occurred twice. The undo goes back to zxid ${hex(zxid)}. To choose another point from "quorate history", pass --to-zxid.`,
      )
    const zxidByGroup = new Map(Array.from(byGroup, ([id, { zxid }]) => [id, zxid]))
    return { runs, run, point: { timeMs, zxidByGroup }, isPartitioned, warnings }
  }
  const isLatest = (toTimeMs ?? toZxid) === undefined
  const run = likeliest(isLatest ? runs : pinned.length > 0 ? pinned : later.toReversed())
  if (run === undefined && isDenied) throw denied(`all changes in ${root}`)
  if (run === undefined)
    throw notCovered(
      `The retained history has no ${isLatest ? '' : 'later '}delete by a client at or below ${root}`,
      'Check the path. For an older delete, try another --server, or replace --deleted with --to-time TIME --from BACKUP_DIR',
    )
  const firsts = run.bursts.map(({ first }) => first).toSorted((a, b) => b.zxid - a.zxid)
  const zxidByGroup = new Map(firsts.map(({ group, zxid }) => [group, zxid - 1]))
  const point = { timeMs: firstOf(run).timeMs! - 1, zxidByGroup }
  const isCutOff = run.bursts.some((it) => byGroup.get(it.first.group)!.cutsOff(it))
  const hidden = `You may not read some changes in ${root}. If the mistake is among them, an administrator must undo it.`
  return {
    runs,
    run,
    point,
    isPartitioned,
    isCutOff,
    warnings: isDenied && isLatest ? [hidden] : [],
  }
}

function checkPoint(
  groups: readonly GroupSurvey[],
  { root, toTimeMs, toZxid }: UndoRequest,
  fromMs: number,
): void {
  const beginMs = Math.max(
    fromMs,
    ...groups.map(({ before, page }) => (before ? 0 : page.beginsAtMs)),
  )
  if (toTimeMs !== undefined && toTimeMs < beginMs) throw gapError(beginMs, toTimeMs)
  if (toZxid === undefined) return
  if (groups.some((it) => it.isCleanupPinned))
    throw notCovered(
      `The servers deleted a node at or below ${root} themselves, because it was an empty container or its TTL had ended`,
      "Restore its value from the node's history",
    )
  if (toTimeMs !== undefined)
    throw notCovered(
      `No delete by a client in ${root} directly follows that zxid and that time`,
      'Pass only one of them',
    )
  const lastZxid = Math.max(...groups.map(({ page }) => page.extent!.lastZxid))
  if (toZxid > lastZxid) throw notCovered(`The latest zxid is ${hex(lastZxid)}`, 'Check --to-zxid')
  if (groups.some((a) => groups.some((b) => a !== b && (a.before?.timeMs ?? 0) > b.afterMs)))
    throw notCovered(
      `${root} has changes in several partition groups, whose zxids are not comparable`,
      'Pass --to-time or --deleted instead',
    )
  const isCovered =
    groups.some(({ before }) => before && before.timeMs! >= beginMs) ||
    (fromMs === 0 && groups.every(({ page, before }) => before ?? toZxid >= page.extent!.zxid))
  if (!isCovered) throw notCovered(`The retained history begins after zxid ${hex(toZxid)}`)
}

function firstOf({ bursts }: Run): Change {
  return bursts.map(({ first }) => first).reduce((a, b) => (a.timeMs! < b.timeMs! ? a : b))
}

export function deletionOf(run: Run, { isPartitioned }: Survey): Deletion {
  const { zxid, timeMs: startMs = 0 } = firstOf(run)
  const time = isPartitioned && { toTimeMs: startMs - 1 }
  const target = { deleted: true, toZxid: zxid - 1, ...time }
  const { top, nodeCount, valueBytes, bursts } = run
  const endMs = bursts[0]!.last.timeMs!
  return { target, top, startMs, endMs, nodeCount, valueBytes, clients: [] }
}

export function clientsOf(zk: Client, { bursts }: Run): Promise<Deletion['clients']> {
  const changeBySession = new Map<bigint, Change>(bursts.map(({ last }) => [last.session!, last]))
  changeBySession.delete(hiddenSession)
  return Promise.all(
    Array.from(changeBySession, async ([session, { path, zxid }]) => {
      for (let before: string | undefined; ;) {
        // The delete is usually the newest entry, and the one before it may need a search of the server's files.
        const limit = before === undefined ? 1 : 100
        const page = await unless(zk.history(path, { before, limit }), 'NoAuth', 'CursorExpired')
        const entry = page?.entries.find((it) => it.zxid === zxid)
        before = page?.next
        if (entry !== undefined || before === undefined)
          return {
            session: hex(session),
            address: entry?.address,
            identities: entry?.identities ?? [],
          }
      }
    }),
  )
}
