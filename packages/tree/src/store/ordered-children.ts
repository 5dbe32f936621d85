/**
 * Pages of children for a tree in memory. A node with many children gets a {@link ChildOrder} when it is first paged, so a tree that
 * nobody pages pays nothing. The order is dropped once most of its entries are those of deleted children.
 */
import { LinkedChildLists } from './child-lists.ts'
import { ChildOrder, sortedEntriesMax } from './child-order.ts'
import { IntField, NodeStore, noBytes } from './node-store.ts'

export class OrderedNodeStore extends NodeStore {
  readonly ordersByParent: Map<number, ChildOrder> = new Map()

  override add(parent: number, bytes: Uint8Array, start: number, end: number): number {
    const node = super.add(parent, bytes, start, end)
    if (this.ordersByParent.size > 0) this.ordersByParent.get(parent)?.add(node)
    return node
  }

  override remove(node: number): void {
    if (this.ordersByParent.size > 0) this.#childLeaves(this.int(node, IntField.parent))
    super.remove(node)
  }

  override renumber(from: number): number {
    const to = super.renumber(from)
    this.ordersByParent.delete(from)
    this.ordersByParent.get(this.int(to, IntField.parent))?.add(to)
    return to
  }

  /** Drops the parent's sorted index once it is mostly stale. That includes losing the last child, so no index outlives its parent. */
  #childLeaves(parent: number): void {
    const entryCount = this.ordersByParent.get(parent)?.entryCount ?? 0
    if (entryCount > 3 * (this.int(parent, IntField.childCount) - 1))
      this.ordersByParent.delete(parent)
  }
}

export class OrderedChildLists extends LinkedChildLists {
  readonly #nodes: OrderedNodeStore

  constructor(nodes: OrderedNodeStore) {
    super(nodes)
    this.#nodes = nodes
  }

  override names(node: number, after: Uint8Array | undefined, limit: number): Uint8Array[] {
    const nodes = this.#nodes
    if (nodes.int(node, IntField.childCount) <= sortedEntriesMax)
      return super.names(node, after, limit)
    let order = nodes.ordersByParent.get(node)
    if (order === undefined) {
      order = new ChildOrder(nodes, node, Array.from(this.children(node)))
      nodes.ordersByParent.set(node, order)
    }
    return order.names(after ?? noBytes, limit)
  }
}
