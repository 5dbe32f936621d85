/** Lists the children of a node. */
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { absent, IntField, type NodeStore } from './node-store.ts'
import { WriterView } from './writer-view.ts'

/** How many more names may be indexed. A name counts once more for each 32 bytes. */
export interface IndexBudget {
  names: number
}

export interface ChildLists {
  /** Appends the names as a vector of strings, in no particular order. */
  write(node: number, writer: JuteWriter): void
  /** The bytes that {@link write} appends, or fewer if only a store knows them. It never reads the store. */
  writtenBytesMin(node: number): number
  /** Estimates the mean length of the names, without reading a store; 0 if unknown. */
  nameBytes(node: number): number
  /** Copies of the first `limit` names that sort after `after`, in ascending order. */
  names(node: number, after: Uint8Array | undefined, limit: number): Uint8Array[]
  /** Continues to build the index that {@link names} needs, and returns whether it is complete. */
  index?(node: number, budget: IndexBudget, after?: Uint8Array, limit?: number): boolean
  /** The children, in no particular order. The tree may not change meanwhile. */
  children(node: number): Iterable<number>
}

/** Where a child's name starts in its path. */
export function nameOffset(parentPathLength: number): number {
  return parentPathLength === 1 ? 1 : parentPathLength + 1
}

export function childPath(parent: Uint8Array, name: Uint8Array): Uint8Array {
  const at = nameOffset(parent.length)
  const path = new Uint8Array(at + name.length)
  path.set(parent)
  path[at - 1] = 0x2f
  path.set(name, at)
  return path
}

/** Follows the sibling links, so it lists the children that are in memory. */
export class LinkedChildLists implements ChildLists {
  readonly #nodes: NodeStore

  constructor(nodes: NodeStore) {
    this.#nodes = nodes
  }

  write(node: number, writer: JuteWriter): void {
    const nodes = this.#nodes
    const known = nodes.recentLists.find(node)
    if (known !== undefined) return writer.writeBytes(known)
    const start = writer.position
    writer.writeInt(nodes.int(node, IntField.childCount))
    const nameAt = nameOffset(nodes.int(node, IntField.pathLength))
    const out = new WriterView()
    for (
      let child = nodes.int(node, IntField.firstChild);
      child !== absent;
      child = nodes.int(child, IntField.nextSibling)
    ) {
      const at = out.reserve(writer, 4 + nodes.int(child, IntField.pathLength) - nameAt)
      nodes.setPathField(child, nameAt, out, at)
    }
    nodes.recentLists.encoded(node, writer.bytes, start, writer.position)
  }

  writtenBytesMin(node: number): number {
    const nodes = this.#nodes
    const nameAt = nameOffset(nodes.int(node, IntField.pathLength))
    let bytes = 4
    for (
      let child = nodes.int(node, IntField.firstChild);
      child !== absent;
      child = nodes.int(child, IntField.nextSibling)
    )
      bytes += 4 + nodes.int(child, IntField.pathLength) - nameAt
    return bytes
  }

  nameBytes(node: number): number {
    const nodes = this.#nodes
    const first = nodes.int(node, IntField.firstChild)
    if (first === absent) return 0
    const pathBytes = Math.max(
      nodes.int(first, IntField.pathLength),
      nodes.int(nodes.int(node, IntField.lastChild), IntField.pathLength),
    )
    return pathBytes - nameOffset(nodes.int(node, IntField.pathLength))
  }

  names(node: number, after: Uint8Array | undefined, limit: number): Uint8Array[] {
    return this.namesAmong(node, this.children(node), after, limit)
  }

  /** Like {@link names}, for some of the children, up to the name `last`. One pass, which holds at most twice `limit` names. */
  namesAmong(
    node: number,
    children: Iterable<number>,
    after: Uint8Array | undefined,
    limit: number,
    last?: Uint8Array,
  ): Uint8Array[] {
    const nodes = this.#nodes
    const nameAt = nameOffset(nodes.int(node, IntField.pathLength))
    let names: Uint8Array[] = []
    let bound = last
    for (const child of children) {
      const chunk = nodes.pathChunk(child)
      const start = nodes.pathOffset(child) + nameAt
      const end = start - nameAt + nodes.int(child, IntField.pathLength)
      if (after !== undefined && compareSpan(chunk, start, end, after) <= 0) continue
      if (bound !== undefined && compareSpan(chunk, start, end, bound) > 0) continue
      if (names.push(chunk.slice(start, end)) < 2 * limit) continue
      names = names.toSorted(compareBytes).slice(0, limit)
      bound = names.at(-1)
    }
    return names.toSorted(compareBytes).slice(0, limit)
  }

  *children(node: number): IterableIterator<number> {
    const nodes = this.#nodes
    for (
      let child = nodes.int(node, IntField.firstChild);
      child !== absent;
      child = nodes.int(child, IntField.nextSibling)
    )
      yield child
  }
}

export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  return compareSpan(a, 0, a.length, b)
}

function compareSpan(bytes: Uint8Array, start: number, end: number, other: Uint8Array): number {
  const common = Math.min(end - start, other.length)
  for (let i = 0; i < common; i++)
    if (bytes[start + i] !== other[i]) return bytes[start + i]! - other[i]!
  return end - start - other.length
}

/** The nodes below `top`, in pre-order. Not recursive: a tree can be deeper than the stack. */
export function* descendantsOf(lists: ChildLists, top: number): IterableIterator<number> {
  const levels = [lists.children(top)[Symbol.iterator]()]
  while (levels.length > 0) {
    const next = levels.at(-1)!.next()
    if (next.done === true) levels.pop()
    else {
      yield next.value
      levels.push(lists.children(next.value)[Symbol.iterator]())
    }
  }
}
