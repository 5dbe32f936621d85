/**
 * Pages of children for a tree in memory. A node with many children gets a {@link ChildOrder} when it is first paged, so a tree that
 * nobody pages pays nothing. The order is dropped once few children are left.
 */
import { type IndexBudget, LinkedChildLists } from './child-lists.ts'
import { ChildOrder, rangeEntriesMax } from './child-order.ts'
import { IntField, NodeStore, noBytes } from './node-store.ts'

export class OrderedNodeStore extends NodeStore {
  readonly ordersByParent: Map<number, ChildOrder> = new Map()

  override add(parent: number, bytes: Uint8Array, start: number, end: number): number {
    const node = super.add(parent, bytes, start, end)
    if (this.ordersByParent.size > 0) this.ordersByParent.get(parent)?.add(node)
    return node
  }

  override remove(node: number): void {
    if (this.ordersByParent.size > 0) this.#childLeaves(node)
    super.remove(node)
  }

  override renumber(from: number): number {
    const to = super.renumber(from)
    const order = this.ordersByParent.get(from)
    if (order !== undefined) this.ordersByParent.set(to, order).delete(from)
    this.ordersByParent.get(this.int(to, IntField.parent))?.renumbered(from, to)
    return to
  }

  /** No index outlives its parent, which loses its children first. */
  #childLeaves(child: number): void {
    const parent = this.int(child, IntField.parent)
    if (this.int(parent, IntField.childCount) > rangeEntriesMax * 0.75)
      this.ordersByParent.get(parent)?.remove(child)
    else this.ordersByParent.delete(parent)
  }
}

export class OrderedChildLists extends LinkedChildLists {
  readonly #nodes: OrderedNodeStore

  constructor(nodes: OrderedNodeStore) {
    super(nodes)
    this.#nodes = nodes
  }

  override names(node: number, after: Uint8Array | undefined, limit: number): Uint8Array[] {
    return this.#orderOf(node)?.names(after ?? noBytes, limit) ?? super.names(node, after, limit)
  }

  index(node: number, budget: IndexBudget): boolean {
    return this.#orderOf(node)?.build(budget) ?? true
  }

  #orderOf(node: number): ChildOrder | undefined {
    const nodes = this.#nodes
    if (nodes.int(node, IntField.childCount) <= rangeEntriesMax) return undefined
    if (!nodes.ordersByParent.has(node)) nodes.ordersByParent.set(node, new ChildOrder(nodes, node))
    return nodes.ordersByParent.get(node)
  }
}
