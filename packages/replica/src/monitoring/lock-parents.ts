/**
 * Finds the nodes that may be locks: the parents of the ephemeral nodes that are named like a holder or a waiter. The time depends on the
 * number of ephemeral nodes, and not on the size of the tree. The result is only a list of places to look at, and ignores ACLs.
 *
 * 1. A parent is found if it has such a child during the whole scan.
 * 2. The scan works in slices, and keeps only the first paths of the requested range.
 */
import { isAtOrBelow, parentOf } from '@quorate/protocol/client/path-relations'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { Tree } from '@quorate/tree/tree'

/** The parents at or below `path` that sort after `after`. */
export interface LockParentRange {
  readonly path: string
  readonly after: string
}

export interface LockParents {
  /** In ascending order. Not empty if `hasMore` is set. */
  readonly paths: readonly string[]
  readonly hasMore: boolean
  /** The ephemeral nodes that were examined, in the whole tree. */
  readonly visitedCount: number
}

/** The sequential nodes of the locks, latches and semaphores of Curator and kazoo, and the leases of kazoo's semaphore. */
const contenderPattern = /(?:lock-|latch-|lease-|__)-?\d{9,10}$|\/[\da-f]{32}$/
/** The paths of one result have about this many characters, which bounds its memory and the time to sort it. */
const resultLengthMax = 256 * 1_024
/** About a millisecond of work. */
const nodesPerSlice = 1_024

/** Collects the first parents of a range from the paths of ephemeral nodes. */
export class LockParentCollector {
  readonly #range: LockParentRange
  #paths = new Set<string>()
  #length = 0
  /** The first path that was dropped. */
  #end: string | undefined
  #visitedCount = 0

  constructor(range: LockParentRange) {
    this.#range = range
  }

  add(ephemeral: string): void {
    this.#visitedCount++
    if (!contenderPattern.test(ephemeral)) return
    const parent = parentOf(ephemeral)
    if (parent <= this.#range.after || !isAtOrBelow(parent, this.#range.path)) return
    if (this.#paths.has(parent) || (this.#end !== undefined && parent >= this.#end)) return
    this.#paths.add(parent)
    this.#length += parent.length
    if (this.#length > 2 * resultLengthMax) this.#dropLast()
  }

  result(): LockParents {
    const paths = [...this.#paths].toSorted()
    return { paths, hasMore: this.#end !== undefined, visitedCount: this.#visitedCount }
  }

  #dropLast(): void {
    const sorted = [...this.#paths].toSorted()
    this.#paths = new Set()
    this.#length = 0
    for (const path of sorted) {
      if (this.#length >= resultLengthMax) {
        this.#end = path
        return
      }
      this.#paths.add(path)
      this.#length += path.length
    }
  }
}

/** Yields after each slice. The tree may change in between, but must not have been replaced when the scan is resumed. */
export function* scanLockParents(
  { znodes }: Tree,
  range: LockParentRange,
): Generator<undefined, LockParents> {
  const collector = new LockParentCollector(range)
  let count = 0
  for (const session of Array.from(znodes.ephemeralOwners()))
    for (const path of znodes.lazyEphemeralPaths(session)) {
      collector.add(utf8Decode(path))
      if (++count % nodesPerSlice === 0) yield
    }
  return collector.result()
}
