/**
 * Proves from Stats that watches have missed nothing, when no journal has their events. The zxids in a unit's Stats rise across moves,
 * so they can be compared with a position of any group that the unit was in.
 */
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { StatZxid } from '../model/records.ts'
import type { HandedWatch, Handover } from '../ports/groups.ts'
import { findNode } from '../rules/unit-pins.ts'

/** The checks of one event-loop iteration may visit this many nodes. More would stall the replica. */
const visitsMax = 10_000
/** The same for a stored tree, where each visit may be a blocking read. */
const storedVisitsMax = 1_000

/** Spreads the checks over event-loop iterations: when a server fails, all its connections recover their watches at once. */
export class CheckBudget {
  #spentCount = 0

  /** Charges one visit for each watch, and for each node below a recursive one. `lost`: the check fits in no iteration. */
  take(tree: Tree, { watches }: Handover): 'granted' | 'retry' | 'lost' {
    const countMax = tree.storage === undefined ? visitsMax : storedVisitsMax
    if (watches.length > countMax) return 'lost'
    if (this.#spentCount + watches.length > countMax) return 'retry'
    // Counting looks the nodes up, so it is charged even if the walk is refused.
    this.#spentCount += watches.length
    let walkedCount = 0
    for (const { path, kind } of watches) {
      const node = kind === 'recursive' ? findNode(tree, path) : absent
      if (node !== absent) walkedCount += tree.znodes.descendantCount(node)
    }
    if (watches.length + walkedCount > countMax) return 'lost'
    if (this.#spentCount + walkedCount > countMax) return 'retry'
    this.#spentCount += walkedCount
    return 'granted'
  }

  renew(): void {
    this.#spentCount = 0
  }
}

/** Whether no transaction after `releasedAt` can have fired one of the watches. The tree must serve the unit. */
export function areWatchesUnchanged(tree: Tree, handover: Handover): boolean {
  const { unit, watches } = handover
  if (watches.some(({ path }) => !isAtOrBelow(path, unit))) return false
  return watches.every((watch) => lastChangeOf(tree, unit, watch) <= handover.releasedAt)
}

/** An upper bound on the zxid of the last change that the watch covers. */
function lastChangeOf(tree: Tree, unit: string, { path, kind }: HandedWatch): StatZxid {
  const { znodes } = tree
  const node = findNode(tree, path)
  if (node === absent) {
    // The node may have been created and deleted, which changes the children of the deepest ancestor that exists.
    let zxid = Infinity
    for (let end = unit.length; end >= 0; end = path.indexOf('/', end + 1)) {
      const ancestor = findNode(tree, path.slice(0, end))
      if (ancestor === absent) break
      zxid = znodes.pzxid(ancestor)
    }
    return zxid
  }
  if (kind === 'data') return znodes.mzxid(node)
  if (kind === 'child') return znodes.pzxid(node)
  const covered = kind === 'recursive' ? [node, ...znodes.descendants(node)] : [node]
  return covered.reduce((last, it) => Math.max(last, znodes.mzxid(it), znodes.pzxid(it)), 0)
}
