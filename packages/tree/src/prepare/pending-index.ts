/** Finds pending nodes by their paths. Each write adds one and removes one, for which a `Map` would make its table anew all the time. */
import type { PendingNode } from './pending-node.ts'

export class PendingIndex {
  /** The first node of each chain; a power of two of them, and at least two for each node. */
  #buckets = emptyBuckets(64)
  /** Each at its `place`: to go through a few takes no longer because there were many once. */
  readonly #all: PendingNode[] = []

  find(hash: number, bytes: Uint8Array, start: number, end: number): PendingNode | undefined {
    let node = this.#buckets[this.#bucketOf(hash)]
    while (node !== undefined && !(node.hash === hash && node.hasPath(bytes, start, end)))
      node = node.next
    return node
  }

  add(node: PendingNode): void {
    node.place = this.#all.push(node) - 1
    if (2 * this.#all.length <= this.#buckets.length) return this.#link(node)
    this.#buckets = emptyBuckets(2 * this.#buckets.length)
    for (const each of this.#all) this.#link(each)
  }

  /** It must be there. */
  remove(node: PendingNode): void {
    const last = this.#all.pop()!
    last.place = node.place
    if (last !== node) this.#all[last.place] = last
    const bucket = this.#bucketOf(node.hash)
    let before = this.#buckets[bucket]!
    if (before === node) this.#buckets[bucket] = node.next
    else {
      while (before.next !== node) before = before.next!
      before.next = node.next
    }
  }

  /** In no order. */
  all(): readonly PendingNode[] {
    return this.#all
  }

  #link(node: PendingNode): void {
    const bucket = this.#bucketOf(node.hash)
    node.next = this.#buckets[bucket]
    this.#buckets[bucket] = node
  }

  #bucketOf(hash: number): number {
    return hash & (this.#buckets.length - 1)
  }
}

function emptyBuckets(length: number): (PendingNode | undefined)[] {
  return Array.from({ length })
}
