/** Visits a subtree children first, which is an order in which its nodes can be deleted. It lists only as much as is visited. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { NodeReader } from '@quorate/tree/store/node-reader'
import { absent } from '@quorate/tree/store/node-store'

/** Lists the children of a node lazily. */
export type ChildrenOf = (node: number) => Iterable<number>

/** Ends with `top`. Not recursive: a tree can be deeper than the stack. */
export function* childrenFirst(top: number, childrenOf: ChildrenOf): Generator<number> {
  const levels = [{ node: top, children: childrenOf(top)[Symbol.iterator]() }]
  while (levels.length > 0) {
    const next = levels.at(-1)!.children.next()
    if (next.done === true) yield levels.pop()!.node
    else levels.push({ node: next.value, children: childrenOf(next.value)[Symbol.iterator]() })
  }
}

/**
 * Lists children by name, for a stored tree. Below each ancestor of `resumeAt` it starts at the child that leads there, and wraps around
 * only if children are left. A scan from the first name would have to skip the store's tombstones from all earlier deletes.
 */
export function childrenByName(znodes: NodeReader, resumeAt: Uint8Array | undefined): ChildrenOf {
  return function* (node) {
    let left = znodes.childCount(node)
    if (left === 0) return
    const path = znodes.pathCopy(node)
    const first = resumeAt && childNameOnPath(path, resumeAt)
    for (const name of namesFrom(znodes, node, first)) {
      const child = findChild(znodes, path, name)
      if (child === absent) continue
      yield child
      if (--left === 0) return
    }
    assertInvariant(false, 'a node lists as many children as it counts', left)
  }
}

const slash = 0x2f
const groupNamesMin = 8
const groupNamesMax = 256

/** Yields the child name `first`, which need not exist, then the names after it, and then all names from the start. */
function* namesFrom(
  znodes: NodeReader,
  node: number,
  first: Uint8Array | undefined,
): Generator<Uint8Array> {
  if (first !== undefined) yield first
  let after = first
  let limit = groupNamesMin
  do {
    const names = znodes.childNames(node, after, limit)
    yield* names
    after = names[limit - 1]
    limit = Math.min(2 * limit, groupNamesMax)
  } while (after !== undefined)
  if (first !== undefined) yield* namesFrom(znodes, node, undefined)
}

/** The name that follows `parent` in `path`, if that is one of its descendants. `parent` is not the root. */
function childNameOnPath(parent: Uint8Array, path: Uint8Array): Uint8Array | undefined {
  if (path[parent.length] !== slash || parent.some((byte, i) => byte !== path[i])) return undefined
  const end = path.indexOf(slash, parent.length + 1)
  return path.subarray(parent.length + 1, end === -1 ? path.length : end)
}

function findChild(znodes: NodeReader, parent: Uint8Array, name: Uint8Array): number {
  const path = new Uint8Array(parent.length + 1 + name.length)
  path.set(parent)
  path[parent.length] = slash
  path.set(name, parent.length + 1)
  return znodes.find(path, 0, path.length)
}
