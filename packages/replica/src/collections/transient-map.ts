/**
 * A map for values that come and go by the thousand each second, in the order in which their keys came.
 *
 * V8 makes the table of a small `Map` anew every few deletions. The tables that a long-lived one leaves behind are in the old generation,
 * and until that is collected they keep alive all that they held: every connection would be copied twice and promoted, in pauses of
 * milliseconds. Here they hold cells, which are emptied.
 */
export class TransientMap<K extends number | bigint, V extends object> {
  readonly #cells = new Map<K, { value: V | undefined }>()

  get size(): number {
    return this.#cells.size
  }

  get(key: K): V | undefined {
    return this.#cells.get(key)?.value
  }

  set(key: K, value: V): void {
    const cell = this.#cells.get(key)
    if (cell === undefined) this.#cells.set(key, { value })
    else cell.value = value
  }

  /** Nothing happens when the key has another value by now. */
  delete(key: K, value: V): void {
    const cell = this.#cells.get(key)
    if (cell?.value !== value) return
    cell.value = undefined
    this.#cells.delete(key)
  }

  /** As with a `Map`, entries may be deleted meanwhile. */
  *values(): IterableIterator<V> {
    for (const { value } of this.#cells.values()) yield value!
  }
}
