/**
 * Groups deletes into runs, and tells a recursive delete from an application's routine (ADR 63). It does no I/O, and keeps no nodes.
 *
 * 1. A burst is one session's deletes in one partition group, without a long pause. Each delete of a client is in exactly one.
 * 2. A run is a session's neighbouring bursts, with the failed attempts that it has completed.
 */
import { ChangeType } from '@quorate/protocol'
import { sequenceMarker } from '@quorate/tree/internal'
import type { Change } from './history-pages.ts'
import { isAtOrBelow, isUnwritten, kindOf, parentOf } from './node-states.ts'

const traits = [
  'isRecursive',
  'isBatched',
  'isUnordered',
  'hasNames',
  'isOngoing',
  'isMixed',
  'isOverlapped',
  'isPinned',
] as const

/**
 * - `isRecursive`: it deleted the requested path, or a node and then its parent, which is no queue item.
 * - `isUnordered`: it took siblings neither by name nor by age.
 * - `hasNames`: it deleted more than queue items and ephemeral nodes.
 * - `isOngoing`: it deleted nodes that were created after it began.
 * - `isOverlapped`: nodes were created while it ran.
 * - `isMixed`: the session made other writes in between.
 */
export interface Run extends Partial<Record<(typeof traits)[number], boolean>> {
  /** The first and last delete of each burst. */
  readonly bursts: { first: Change; readonly last: Change }[]
  /** These two are on a clock that is never set back. */
  startMs: number
  readonly endMs: number
  nodeCount: number
  valueBytes: number
  /** The deepest path that has all deleted nodes at or below it. */
  top: string
  isTopDeleted: boolean
  oldestCtime: number
  /** The first of its deleted nodes that have had children, and whether each was unwritten. */
  readonly parents: Map<string, boolean>
  /** The creation time of the oldest deleted child, for the first parents. */
  readonly ctimeByParent: Map<string, number>
  /** The session consumed queue items just before a batched delete. */
  readonly precedesBatch: boolean
}

interface OpenBurst {
  readonly run: Run
  czxidMin: number
  czxidMax: number
  itemCzxidMin: number
  isAtBatch: boolean
}

export const hiddenSession: bigint = BigInt.asUintN(64, -1n)
/** The longest time between a failed recursive delete and its repetition. */
export const retryMsMax = 600_000
const pauseMsMax = 10_000
const electionMsMax = 60_000
const listingMsMax = 500
const bulkCountMin = 10
const parentCountMax = 1_000
const burstCountMax = 20_000
const neighbourCountMax = 200
const markerPrefix = `/${sequenceMarker(0).slice(0, -10)}`

/** Takes one group's changes, newest first. */
export class BurstFinder {
  runs: Run[] = []
  readonly #root: string
  #createdZxid = Infinity
  readonly #openBySession = new Map<bigint, OpenBurst>()
  readonly #writeBySession = new Map<bigint, { readonly zxid: number; readonly atMs: number }>()

  constructor(root: string) {
    this.#root = root
  }

  /** @param isAlone whether its transaction has no other change @returns the burst, if it is a client's delete */
  add(change: Change, atMs: number, isAlone: boolean): Run | undefined {
    const { path, zxid, stat, session = 0n } = change
    if (session === 0n || !isAtOrBelow(path, this.#root) || isMarker(path)) return undefined
    if (this.#writeBySession.size > burstCountMax) this.#writeBySession.clear()
    if (change.type === ChangeType.created) this.#createdZxid = zxid
    if (change.type !== ChangeType.deleted)
      return void this.#writeBySession.set(session, { zxid, atMs })
    const open = this.#burstOf(change, atMs, isAlone)
    const { run } = open
    const next = run.bursts[0]!.first
    const write = session === hiddenSession ? undefined : this.#writeBySession.get(session)
    const parent = parentOf(path)
    // An undo to a time deletes such a container to give it its type back.
    const isReplaced =
      write !== undefined &&
      write.atMs - atMs < pauseMsMax &&
      isUnwritten(stat) &&
      kindOf(change.nodeType)?.type === 'container'
    if (
      stat.cversion !== 0 &&
      !isReplaced &&
      !this.#isItem(path) &&
      run.parents.size < parentCountMax
    )
      run.parents.set(path, isUnwritten(stat))
    run.isRecursive ||= (path === this.#root && !isReplaced) || run.parents.has(parent)
    run.isMixed ||= write !== undefined && write.zxid < next.zxid
    run.isOverlapped ||= this.#createdZxid < next.zxid
    if (run.ctimeByParent.has(parent) || run.ctimeByParent.size < parentCountMax)
      run.ctimeByParent.set(parent, Math.min(stat.ctime, run.ctimeByParent.get(parent) ?? Infinity))
    run.isOngoing ||= open.czxidMax > zxid
    open.isAtBatch = next !== change && next.zxid === zxid
    if (stat.ephemeralOwner === 0n) {
      run.isBatched ||= open.isAtBatch
      run.isUnordered ||=
        parent === parentOf(next.path) &&
        !this.#isItem(parent) &&
        path > next.path &&
        stat.czxid >= next.stat.czxid
      run.hasNames ||= !this.#isItem(path)
      run.nodeCount++
      run.valueBytes += stat.dataLength
    }
    widen(run, { top: path, isTopDeleted: true, startMs: atMs, oldestCtime: stat.ctime })
    run.bursts[0]!.first = { ...change, value: null }
    open.czxidMin = Math.min(open.czxidMin, stat.czxid)
    open.czxidMax = Math.max(open.czxidMax, stat.czxid)
    if (this.#isItem(path)) open.itemCzxidMin = Math.min(open.itemCzxidMin, stat.czxid)
    return run
  }

  #burstOf(change: Change, atMs: number, isAlone: boolean): OpenBurst {
    const { path, zxid, stat, session = 0n } = change
    let open = this.#openBySession.get(session)
    let precedesBatch = false
    if (open !== undefined) {
      const next = open.run.bursts[0]!.first
      const isSameEpoch = Math.floor(zxid / 2 ** 32) === Math.floor(next.zxid / 2 ** 32)
      const isPaused = open.run.startMs - atMs > (isSameEpoch ? pauseMsMax : electionMsMax)
      const isRebuilt =
        open.czxidMin > zxid &&
        (path === this.#root || (stat.cversion !== 0 && !this.#isItem(path)))
      precedesBatch =
        isAlone &&
        open.isAtBatch &&
        this.#isItem(path) &&
        parentOf(path) === parentOf(next.path) &&
        stat.czxid < open.itemCzxidMin
      if (!isPaused && !isRebuilt && !precedesBatch) return open
    }
    if (this.runs.length >= burstCountMax) this.#forgetSmallest(atMs)
    // prettier-ignore
    const run: Run = {
      bursts: [{ first: change, last: { ...change, value: null } }], startMs: atMs, endMs: atMs, nodeCount: 0, valueBytes: 0,
      top: path, isTopDeleted: true, oldestCtime: stat.ctime, parents: new Map(), ctimeByParent: new Map(), precedesBatch,
    }
    open = { run, czxidMin: Infinity, czxidMax: 0, itemCzxidMin: Infinity, isAtBatch: false }
    this.runs.push(run)
    this.#openBySession.set(session, open)
    return open
  }

  #forgetSmallest(atMs: number): void {
    const weightOf = (it: Run): number =>
      it.isPinned || it.startMs - atMs < pauseMsMax ? 3 : rankOf(it)
    const kept = new Set(
      this.runs.toSorted((a, b) => weightOf(b) - weightOf(a)).slice(0, burstCountMax / 2),
    )
    this.runs = this.runs.filter((it) => kept.has(it))
    for (const [session, { run }] of this.#openBySession)
      if (!kept.has(run)) this.#openBySession.delete(session)
  }

  #isItem(path: string): boolean {
    return /\d{10}(?:\/|$)/.test(path.slice(this.#root.length))
  }
}

/** @returns the runs, newest first */
export function joinBursts(bursts: readonly Run[]): readonly Run[] {
  const runs = joined(
    bursts.toSorted((a, b) => b.endMs - a.endMs),
    () => true,
    (run, earlier) => {
      if (run.startMs - earlier.endMs > pauseMsMax) return false
      const { session, group } = earlier.bursts[0]!.last
      // With partitions, a client splits its batches, down to single deletes.
      if (earlier.precedesBatch && rankOf(earlier) === 0 && (group === 0 || earlier.nodeCount > 1))
        return false
      const known =
        run.bursts.find(({ last }) => last.session !== hiddenSession)?.last.session ?? hiddenSession
      // Each node's ACL decides whether the session is shown.
      return (
        known === session ||
        ([known, session].includes(hiddenSession) &&
          rankOf(run) > 0 &&
          (rankOf(earlier) > 0 || !earlier.isOngoing))
      )
    },
  )
  const lastMsBySession = new Map(
    runs.toReversed().map((it) => [it.bursts[0]!.last.session, it.endMs]),
  )
  return joined(
    runs,
    (run) => rankOf(run) === 2 || run.parents.has(run.top),
    (run, earlier) =>
      (isSweep(earlier) || leftOnlyNewNodes(earlier, run)) &&
      run.startMs - earlier.endMs <= retryMsMax &&
      isAtOrBelow(earlier.top, run.top) &&
      (!earlier.isTopDeleted || run.parents.get(earlier.top) === true) &&
      (rankOf(earlier) === 2 ||
        (earlier.endMs <= run.startMs &&
          lastMsBySession.get(earlier.bursts[0]!.last.session)! <= run.endMs)),
  )
}

/** 2 is a recursive or bulk delete, 0 is the consumption of a queue, and 1 is anything else. */
export function rankOf(run: Run): number {
  if (run.isRecursive || (run.isBatched && run.isUnordered && run.nodeCount >= bulkCountMin))
    return 2
  return run.hasNames || isSweep(run) ? 1 : 0
}

/** Whether this can be a part of a recursive delete. */
export function isSweep(run: Run): boolean {
  return Boolean(run.isRecursive || (run.isUnordered && (run.isBatched || !run.isOngoing)))
}

/** Whether the run is a single action, so that undoing only its end is hardly intended. */
export function isIndivisible(run: Run): boolean {
  if (run.isOngoing && !run.isTopDeleted) return false
  return isSweep(run) || (run.hasNames === true && run.nodeCount >= bulkCountMin)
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

/** A recursive delete may take a queue's items in a consumer's order. It takes exactly those that it has listed, and then stops. */
function leftOnlyNewNodes({ isOverlapped, isOngoing, top, bursts }: Run, later: Run): boolean {
  const listedMs = bursts.at(-1)!.first.timeMs! - listingMsMax
  return isOverlapped === true && !isOngoing && (later.ctimeByParent.get(top) ?? 0) >= listedMs
}

function isMarker(path: string): boolean {
  return path.startsWith(markerPrefix, path.lastIndexOf('/'))
}

function joined(
  parts: readonly Run[],
  canGrow: (run: Run) => boolean,
  continues: (run: Run, earlier: Run) => boolean,
): Run[] {
  const growing: Run[] = []
  return parts.filter((part) => {
    const endMs = part.bursts[0]!.last.timeMs!
    // A run that deleted only newer nodes cannot have continued this part.
    const run = growing.findLast((it) => it.oldestCtime < endMs && continues(it, part))
    if (run === undefined) {
      if (canGrow(part) && growing.push(part) > neighbourCountMax)
        growing.splice(
          Math.max(
            0,
            growing.findIndex((it) => !it.isRecursive),
          ),
          1,
        )
      return true
    }
    run.isRecursive ||= run.parents.has(part.isTopDeleted ? parentOf(part.top) : part.top)
    widen(run, part)
    run.bursts.push(...part.bursts)
    run.nodeCount += part.nodeCount
    run.valueBytes += part.valueBytes
    for (const trait of traits) if (part[trait]) run[trait] = true
    for (const entry of part.ctimeByParent) run.ctimeByParent.set(...entry)
    for (const entry of part.parents) run.parents.set(...entry)
    return false
  })
}

function widen(
  run: Run,
  part: Pick<Run, 'top' | 'isTopDeleted' | 'startMs' | 'oldestCtime'>,
): void {
  for (; !isAtOrBelow(part.top, run.top); run.top = parentOf(run.top)) run.isTopDeleted = false
  run.isTopDeleted ||= part.isTopDeleted && part.top === run.top
  run.startMs = Math.min(run.startMs, part.startMs)
  run.oldestCtime = Math.min(run.oldestCtime, part.oldestCtime)
}
