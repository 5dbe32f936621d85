/**
 * Summarises one partition group's deletes as bursts: one session's deletes without a long pause. It does no I/O.
 * Each delete of a client is in exactly one burst.
 */
import { ChangeType } from '@quorate/protocol/client/change-records'
import { hiddenSession } from '@quorate/protocol/client/subtree-records'
import { isAtOrBelow, parentOf } from '@quorate/protocol/client/path-relations'
import { pauseMsMax, type Run, widen } from './delete-runs.ts'
import type { Change } from './change.ts'
import { isMarker, itemOf } from './node-states.ts'

interface Burst {
  readonly run: Run
  readonly czxids: number[]
  czxidMin: number
  itemCzxidMin: number
  startsWithBatch: boolean
}

interface Write {
  readonly path: string
  readonly dataLength: number
  readonly atMs: number
}

/** Beyond these limits, further parents are ignored, and the smallest bursts are forgotten. */
const parentCountMax = 1_000
const burstCountMax = 20_000
/** Bounds the memory of the writes that wait to be indexed. */
const unindexedCountMax = 250_000

/** Takes the changes newest first. */
export class BurstFinder {
  readonly #root: string
  readonly #writeCountMax: number
  #bursts: Burst[] = []
  readonly #openBySession = new Map<bigint, Burst>()
  readonly #writeZxidBySession = new Map<bigint, number>()
  /** The writes that can be an undo's, by the value's length and the path. */
  readonly #timeByPathByLength = new Map<number, Map<string, number>>()
  #writeCount = 0
  /** They are indexed when an older delete appears. Often there is none, as for the writes that have first created the subtree. */
  #unindexed: Write[] = []

  /** @param writeCountMax beyond it, older undos go unnoticed */
  constructor(root: string, writeCountMax = 1_000_000) {
    this.#writeCountMax = writeCountMax
    this.#root = root
  }

  /** @param isAlone whether its transaction has no other change @returns the burst, if it is a client's delete */
  add(change: Change, atMs: number, isAlone: boolean): Run | undefined {
    const { type, path, zxid, stat, session = 0n } = change
    if (session === 0n || !isAtOrBelow(path, this.#root) || isMarker(path)) return undefined
    if (type === ChangeType.deleted) {
      const isItem = this.#isItem(path)
      return this.#extend(this.#burstOf(change, atMs, { isAlone, isItem }), change, atMs, isItem)
    }
    if (session !== hiddenSession && this.#openBySession.has(session))
      this.#writeZxidBySession.set(session, zxid)
    const isProduced = isAlone && this.#isItem(path)
    const isFirstValue = stat.version <= 1 || stat.mzxid === stat.czxid
    if (!isProduced && isFirstValue)
      this.#unindexed.push({ path, dataLength: stat.dataLength, atMs })
    if (this.#unindexed.length >= Math.min(unindexedCountMax, this.#writeCountMax))
      this.#indexWrites()
    return undefined
  }

  /** @returns each burst as a run of its own */
  finish(): readonly Run[] {
    return this.#bursts.map(withYoungCount)
  }

  #extend(burst: Burst, change: Change, atMs: number, isItem: boolean): Run {
    const { path, zxid, stat, session = 0n } = change
    const { run } = burst
    const next = run.bursts[0]!.first
    if (stat.cversion !== 0 && !isItem && run.parents.size < parentCountMax) run.parents.add(path)
    run.isRecursive ||= path === this.#root || run.parents.has(parentOf(path))
    run.hasOtherWrites ||= (this.#writeZxidBySession.get(session) ?? Infinity) < next.zxid
    if (stat.ephemeralOwner === 0n) {
      run.isInQueueOrder &&= isItem && !this.#isOutOfOrder(change, next)
      if (run.undoneMs < Infinity) {
        if (this.#unindexed.length > 0) this.#indexWrites()
        const writtenMs = this.#timeByPathByLength.get(stat.dataLength)?.get(path) ?? Infinity
        run.undoneMs = Math.max(run.undoneMs, writtenMs)
      }
      run.nodeCount = burst.czxids.push(stat.czxid)
      run.valueBytes += stat.dataLength
    }
    run.bursts[0]!.pauseMs = Math.max(run.bursts[0]!.pauseMs, run.startMs - atMs)
    run.bursts[0]!.first = change.value === null ? change : { ...change, value: null }
    widen(run, { top: path, isTopDeleted: true, startMs: atMs, oldestCtime: stat.ctime })
    burst.startsWithBatch = next !== change && next.zxid === zxid
    burst.czxidMin = Math.min(burst.czxidMin, stat.czxid)
    if (isItem) burst.itemCzxidMin = Math.min(burst.itemCzxidMin, stat.czxid)
    // An occasional count lets the survey stop early in an application's routine.
    return Number.isInteger(Math.log2(run.nodeCount)) ? withYoungCount(burst) : run
  }

  #isOutOfOrder({ path, stat }: Change, next: Change): boolean {
    const parent = parentOf(path)
    const isSibling = parent === parentOf(next.path) && !this.#isItem(parent)
    return isSibling && path > next.path && stat.czxid >= next.stat.czxid
  }

  #burstOf(
    change: Change,
    atMs: number,
    { isAlone, isItem }: Readonly<Record<'isAlone' | 'isItem', boolean>>,
  ): Burst {
    const { path, zxid, stat, session = 0n } = change
    let burst = this.#openBySession.get(session)
    let precedesBatch = false
    if (burst !== undefined) {
      const isParent = path === this.#root || (stat.cversion !== 0 && !isItem)
      const isRebuilt = isParent && burst.czxidMin > zxid
      const isQueueHead =
        isItem &&
        stat.czxid < burst.itemCzxidMin &&
        parentOf(path) === parentOf(burst.run.bursts[0]!.first.path)
      precedesBatch = isAlone && isQueueHead && burst.startsWithBatch
      if (burst.run.startMs - atMs <= pauseMsMax && !isRebuilt && !precedesBatch) return burst
    }
    if (this.#bursts.length >= burstCountMax) this.#forgetSmallest(atMs)
    // prettier-ignore
    const run: Run = {
      bursts: [{ first: change, last: { ...change, value: null }, pauseMs: 0 }], startMs: atMs, endMs: atMs, undoneMs: 0,
      nodeCount: 0, youngCount: 0, valueBytes: 0, top: path, isTopDeleted: true, oldestCtime: stat.ctime,
      parents: new Set(), shrunkMsByParent: new Map(), ctimeByLaterParent: new Map(),
      isInQueueOrder: true, precedesBatch,
    }
    burst = { run, czxids: [], czxidMin: Infinity, itemCzxidMin: Infinity, startsWithBatch: false }
    this.#bursts.push(burst)
    this.#openBySession.set(session, burst)
    return burst
  }

  #indexWrites(): void {
    for (const { path, dataLength, atMs } of this.#unindexed) {
      if (this.#writeCount >= this.#writeCountMax) break
      const timeByPath = this.#timeByPathByLength.get(dataLength) ?? new Map<string, number>()
      const { size } = timeByPath
      if (size === 0) this.#timeByPathByLength.set(dataLength, timeByPath)
      this.#writeCount += timeByPath.set(path, atMs).size - size
    }
    this.#unindexed = []
  }

  #forgetSmallest(atMs: number): void {
    const isNeeded = (run: Run): boolean => run.isPinned || run.startMs - atMs < pauseMsMax
    const weightOf = ({ run }: Burst): number =>
      isNeeded(run) ? Number.MAX_SAFE_INTEGER : run.isInQueueOrder ? 0 : run.nodeCount
    this.#bursts = this.#bursts.toSorted((a, b) => weightOf(b) - weightOf(a))
    const forgotten = new Set(this.#bursts.splice(burstCountMax / 2))
    for (const [session, burst] of this.#openBySession)
      if (forgotten.has(burst)) this.#openBySession.delete(session)
    this.#writeZxidBySession.clear()
  }

  #isItem(path: string): boolean {
    return itemOf(path.slice(this.#root.length)) !== undefined
  }
}

function withYoungCount({ run, czxids }: Burst): Run {
  run.youngCount = czxids.filter((it) => it > run.bursts[0]!.first.zxid).length
  return run
}
