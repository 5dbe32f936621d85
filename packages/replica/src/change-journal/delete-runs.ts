/**
 * Counts the deletes of each session below each top-level node, for the timeline. A typical delete allocates nothing.
 *
 * 1. A transaction counts once, even if a load replays it.
 * 2. A run has the ACL of each node that it counts, or none if they are too many.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { formatSessionId, sessionIdOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { TxnMoment } from '@quorate/tree/apply/txn-applier'
import { rootNode } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'

export interface DeleteRun {
  /** Hexadecimal. */
  readonly session: string
  /** The deepest path at or above all deleted nodes. */
  readonly path: string
  isPathDeleted: boolean
  count: number
  readonly firstMs: number
  lastMs: number
  /** A delete from the bulk of the run, by which an undo finds it. */
  sample?: { readonly zxid: Zxid; readonly timeMs: number }
  acls: (readonly Acl[])[] | undefined
  readonly ancestorAcls: (readonly Acl[])[]
}

interface OpenRun extends Omit<DeleteRun, 'session' | 'path'> {
  readonly sessionHigh: number
  readonly sessionLow: number
  readonly firstZxid: Zxid
  top: Uint8Array
  /** The nodes that were created during the run. */
  freshCount: number
  /** Whether each transaction has deleted one node with a sequential name. */
  isQueue: boolean
  keptAtCount: number
}

type Origin = Pick<TxnMoment, 'sessionHigh' | 'sessionLow' | 'timeMs'>

/** A longer pause ends a run. */
export const deleteGapMs = 10_000
/** A run with fewer deletes is not worth showing. */
const countMin = 10
/** Bounds the memory of the runs that may still grow. There are two generations of this size, and the older one is dropped whole. */
const openMax = 4_096
/** Bounds the list of large runs. When it is full, the smallest of the older half is dropped. */
const keptMax = 64
/** A run remembers this many different ACLs. With more, it remembers none. */
const aclsMax = 16
/** The delete of a longer path is not counted, so that the memory of a run is bounded. */
const pathBytesMax = 1_024
const slash = 0x2f

export class DeleteRuns {
  isGroup = false
  /** When this is full, it replaces the older map, whose runs end. */
  #openByKey = new Map<number, OpenRun>()
  #olderByKey = new Map<number, OpenRun>()
  readonly #kept: OpenRun[] = []
  #lastZxid = 0
  #lastParent = rootNode
  #lastRun: OpenRun | undefined
  #replayedZxid = 0

  leaveTree(): void {
    this.#replayedZxid = this.#lastZxid
  }

  add(
    tree: Tree,
    txn: Origin,
    node: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    zxid: Zxid,
  ): void {
    const { sessionHigh, sessionLow, timeMs } = txn
    if (zxid <= this.#replayedZxid || (sessionHigh | sessionLow) === 0) return
    if (end - start > pathBytesMax) return
    const parent = tree.znodes.parent(node)
    // Most of a batch are siblings, which need no look at their paths once the run covers their parent.
    const isCovered =
      zxid === this.#lastZxid && parent === this.#lastParent && !this.#lastRun!.isPathDeleted
    const run = isCovered
      ? this.#lastRun!
      : (this.#lastRun = this.#runOf(txn, bytes, start, end, zxid))
    this.#lastParent = parent
    const acl = tree.acl(node)
    if (run.acls?.includes(acl) === false && run.acls.push(acl) > aclsMax) run.acls = undefined
    if (tree.znodes.czxid(node) >= run.firstZxid) run.freshCount++
    run.isQueue &&= zxid !== this.#lastZxid && isSequential(bytes, end)
    run.lastMs = timeMs
    this.#lastZxid = zxid
    if (++run.count >= run.keptAtCount && !isRoutine(run)) this.#keep(run, tree, node)
  }

  list(): DeleteRun[] {
    return this.#kept
      .filter((run) => !isRoutine(run))
      .map(({ sessionHigh, sessionLow, top, ...run }) => ({
        ...run,
        session: formatSessionId(sessionIdOf(sessionHigh, sessionLow)),
        path: utf8Decode(top, 0, top.length),
      }))
  }

  #runOf(
    { sessionHigh, sessionLow, timeMs }: Origin,
    bytes: Uint8Array,
    start: number,
    end: number,
    zxid: Zxid,
  ): OpenRun {
    let key = Math.imul(sessionLow, 0x9e3779b1) ^ sessionHigh
    for (let at = start + 1; at < end && bytes[at] !== slash; at++)
      key = Math.imul(key ^ bytes[at]!, 0x1000193)
    key >>= 2
    const known = this.#openByKey.get(key)
    let run = known ?? this.#olderByKey.get(key)
    const isOpen = run?.sessionLow === sessionLow && Math.abs(timeMs - run.lastMs) <= deleteGapMs
    if (run === undefined || !isOpen || !widen(run, bytes, start, end))
      run = {
        sessionHigh,
        sessionLow,
        top: new Uint8Array(bytes.subarray(start, end)),
        isPathDeleted: true,
        count: 0,
        firstMs: timeMs,
        lastMs: timeMs,
        firstZxid: zxid,
        acls: [],
        ancestorAcls: [],
        freshCount: 0,
        isQueue: true,
        // A group's share of a large delete may be just its top node.
        keptAtCount: this.isGroup ? 1 : countMin,
      }
    if (run !== known && this.#openByKey.set(key, run).size >= openMax) {
      this.#olderByKey = this.#openByKey
      this.#openByKey = new Map()
    }
    return run
  }

  /** The smallest run of the older half makes space. It returns if it doubles. */
  #keep(run: OpenRun, tree: Tree, node: number): void {
    const kept = this.#kept
    run.keptAtCount = 2 * run.count
    run.sample = { zxid: this.#lastZxid, timeMs: run.lastMs }
    if (kept.includes(run)) return
    for (let above = node; above !== rootNode;) {
      const acl = tree.acl((above = tree.znodes.parent(above)))
      if (!run.ancestorAcls.includes(acl)) run.ancestorAcls.push(acl)
    }
    if (kept.push(run) <= keptMax) return
    const counts = kept.slice(0, keptMax / 2).map((it) => (isRoutine(it) ? 0 : it.count))
    kept.splice(counts.indexOf(Math.min(...counts)), 1)
  }
}

/** Shortens the run's path until it covers another one. @returns false if that belongs to a new run, as in a re-created subtree */
function widen(run: OpenRun, bytes: Uint8Array, start: number, end: number): boolean {
  const { top } = run
  let length = 0
  while (length < top.length && start + length < end && top[length] === bytes[start + length])
    length++
  const endsName = start + length === end || bytes[start + length] === slash
  if (endsName && length === top.length) {
    if (run.isPathDeleted && run.count >= countMin && !isRoutine(run)) return false
  } else {
    if (!endsName || top[length] !== slash) length = top.lastIndexOf(slash, length - 1)
    if (length === 0) return false
    run.top = top.slice(0, length)
  }
  run.isPathDeleted = start + length === end
  return true
}

function isRoutine({ isQueue, freshCount, count }: OpenRun): boolean {
  return isQueue || 2 * freshCount > count
}

function isSequential(bytes: Uint8Array, end: number): boolean {
  for (let at = end - 1; at >= end - 10; at--)
    if (bytes[at]! < 0x30 || bytes[at]! > 0x39) return false
  return true
}
