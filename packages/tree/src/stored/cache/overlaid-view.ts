/** A view of a store with batches applied on top that the store may not have yet. */
import { compareKeys, keyAfter } from '../ports/key-order.ts'
import type { KeyRange, KeyValue, KeyValueView, WriteBatch } from '../ports/key-value-store.ts'

interface Change {
  readonly key: Uint8Array
  readonly value: Uint8Array | undefined
}

export class OverlaidView implements KeyValueView {
  readonly #base: KeyValueView
  /** In key order, one for each key. */
  readonly #changes: readonly Change[]

  /** @param batches oldest first; later additions to them are not seen */
  constructor(base: KeyValueView, batches: readonly WriteBatch[]) {
    this.#base = base
    // The sort is stable, so the last change of a key is the latest.
    this.#changes = batches
      .flatMap((batch) => [...batch.changes()])
      .toSorted((a, b) => compareKeys(a.key, b.key))
      .filter(({ key }, i, all) => i + 1 === all.length || compareKeys(key, all[i + 1]!.key) !== 0)
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const change = this.#changeOf(key)
    return change === undefined ? this.#base.get(key) : change.value
  }

  scan({ start, end }: KeyRange, limit: number): KeyValue[] {
    const found: KeyValue[] = []
    for (let from = start; found.length < limit;) {
      const page = this.#base.scan({ start: from, end }, limit)
      const isLast = page.length < limit
      const until = isLast ? end : keyAfter(page.at(-1)!.key)
      const entries = page.filter(({ key }) => this.#changeOf(key) === undefined)
      const last = this.#placeOf(until)
      for (let at = this.#placeOf(from), added = 0; at < last && added < limit; at++) {
        const { key, value } = this.#changes[at]!
        if (value === undefined) continue
        entries.push({ key, value })
        added++
      }
      for (const entry of entries.toSorted((a, b) => compareKeys(a.key, b.key))) found.push(entry)
      if (isLast) break
      from = until
    }
    return found.slice(0, limit)
  }

  close(): void {
    this.#base.close()
  }

  #changeOf(key: Uint8Array): Change | undefined {
    const change = this.#changes[this.#placeOf(key)]
    return change !== undefined && compareKeys(change.key, key) === 0 ? change : undefined
  }

  /** The index of the first change whose key is not less than `key`. */
  #placeOf(key: Uint8Array): number {
    let low = 0
    for (let high = this.#changes.length; low < high;) {
      const middle = (low + high) >>> 1
      if (compareKeys(this.#changes[middle]!.key, key) < 0) low = middle + 1
      else high = middle
    }
    return low
  }
}
