/** The control table as it will be after the leader's proposals in flight. It lasts for one term. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import { type Key, stored } from './control-keys.ts'

export class ProposedTable {
  readonly #tree: Tree
  /** The last proposed value of each key, in zxid order. Undefined stands for a deletion. */
  readonly #proposedByKey = new Map<string, { readonly zxid: Zxid; readonly value: unknown }>()

  constructor(tree: Tree) {
    this.#tree = tree
  }

  get<Value>(key: Key<Value>): Value | undefined {
    const proposed = this.#proposedByKey.get(key)
    return proposed === undefined ? stored(this.#tree, key) : (proposed.value as Value | undefined)
  }

  /** Whether a proposal in flight changes the key. */
  isChanging(key: string): boolean {
    return (this.#proposedByKey.get(key)?.zxid ?? 0) > this.#tree.lastZxid
  }

  *values<Value>(prefix: Key<Value>): IterableIterator<Value> {
    for (const [key, value] of this.#tree.control.entries(prefix))
      if (!this.#proposedByKey.has(key)) yield value as Value
    for (const [key, { value }] of this.#proposedByKey)
      if (value !== undefined && key.startsWith(prefix)) yield value as Value
  }

  /** Forgets the proposals that the tree has applied. */
  applied(): void {
    for (const [key, proposed] of this.#proposedByKey) {
      if (proposed.zxid > this.#tree.lastZxid) break
      this.#proposedByKey.delete(key)
    }
  }

  proposed(zxid: Zxid, changes: ReadonlyMap<string, unknown>): void {
    assertInvariant(zxid > this.#tree.lastZxid, 'a proposal follows the applied state', zxid)
    for (const [key, value] of changes) {
      this.#proposedByKey.delete(key)
      this.#proposedByKey.set(key, { zxid, value })
    }
  }
}
