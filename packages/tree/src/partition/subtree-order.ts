/** The order in which a subtree is walked: parents first, and siblings by the bytes of their names. */
import { slash } from '@quorate/protocol/client/path'
import { spanEquals } from '@quorate/protocol/jute/bytes'
import { childPath, type ChildLists, nameOffset } from '../store/child-lists.ts'
import { absent, IntField, type NodeStore } from '../store/node-store.ts'

const namesPerReadMax = 512
/** A walk of a stored tree often stops after a few dozen nodes, and a name costs almost as much to read as a node. */
const firstNamesPerRead = 64

/** Whether the path is `top` or lies below it. `top` is not the root. */
export function isWithin(top: Uint8Array, bytes: Uint8Array, start: number, end: number): boolean {
  const topEnd = start + top.length
  if (end < topEnd || (end > topEnd && bytes[topEnd] !== slash)) return false
  return spanEquals(top, bytes, start, topEnd)
}

/** Whether the walk reaches the path later than `other`. */
export function comesAfter(
  other: Uint8Array,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  const common = Math.min(end - start, other.length)
  for (let i = 0; i < common; i++) {
    const own = bytes[start + i]!
    if (own !== other[i]) return other[i] === slash || (own !== slash && own > other[i]!)
  }
  return end - start > other.length
}

interface Level {
  readonly path: Uint8Array
  after: Uint8Array | undefined
  /** The next names, last first. */
  names: Uint8Array[]
  /** How many names to read next. */
  limit: number
  isLastRead: boolean
}

/**
 * The nodes of the subtree that come after `cursor`, which is within it but need not exist. The tree may not change meanwhile.
 * @param descends whether to visit the nodes below this path
 */
export function* nodesAfter(
  { nodes, lists }: { readonly nodes: NodeStore; readonly lists: ChildLists },
  top: Uint8Array,
  cursor: Uint8Array | undefined,
  descends: (path: Uint8Array) => boolean = () => true,
): IterableIterator<number> {
  const topNode = nodes.find(top, 0, top.length)
  if (topNode === absent) return
  if (cursor === undefined) yield topNode
  const levels = levelsTo(
    top,
    cursor ?? top,
    (path) => descends(path) && nodes.find(path, 0, path.length) !== absent,
  )
  for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
    if (level.names.length === 0 && !level.isLastRead) {
      const parent = nodes.find(level.path, 0, level.path.length)
      level.names = lists.names(parent, level.after, level.limit).toReversed()
      level.isLastRead = level.names.length < level.limit
      level.limit = Math.min(2 * level.limit, namesPerReadMax)
    }
    level.after = level.names.pop()
    if (level.after === undefined) {
      levels.pop()
      continue
    }
    const path = childPath(level.path, level.after)
    const node = nodes.find(path, 0, path.length)
    yield node
    if (nodes.int(node, IntField.childCount) > 0 && descends(path))
      levels.push(levelOf(path, undefined))
  }
}

/** Ends at the first path that cannot be entered, so that a cursor from a client costs no more than the depth of the tree. */
function levelsTo(
  top: Uint8Array,
  cursor: Uint8Array,
  enters: (path: Uint8Array) => boolean,
): Level[] {
  const levels: Level[] = []
  for (let end = top.length; end < cursor.length;) {
    const path = cursor.subarray(0, end)
    if (!enters(path)) return levels
    const found = cursor.indexOf(slash, end + 1)
    const next = found < 0 ? cursor.length : found
    levels.push(levelOf(path, cursor.subarray(nameOffset(end), next)))
    end = next
  }
  return enters(cursor) ? [...levels, levelOf(cursor, undefined)] : levels
}

function levelOf(path: Uint8Array, after: Uint8Array | undefined): Level {
  return { path, after, names: [], limit: firstNamesPerRead, isLastRead: false }
}
