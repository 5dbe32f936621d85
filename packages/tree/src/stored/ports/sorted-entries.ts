/** An immutable sorted map. A changed copy shares the pages that did not change, so views and checkpoints cost nothing. */
import { firstIndex } from '@quorate/protocol/platform/binary-search'
import { compareKeys } from './key-order.ts'
import type { KeyRange, KeyValue, KeyValueReader, WriteBatch } from './key-value-store.ts'

const pageEntriesMax = 256

export class SortedEntries implements KeyValueReader {
  /** The size of all keys and values. */
  readonly bytes: number
  /** No page is empty. */
  readonly #pages: readonly KeyValue[][]

  constructor(pages: readonly KeyValue[][] = [], bytes = 0) {
    this.#pages = pages
    this.bytes = bytes
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const page = this.#pages[pageFor(this.#pages, key)] ?? []
    const entry = page[placeIn(page, key)]
    return entry !== undefined && compareKeys(entry.key, key) === 0 ? entry.value : undefined
  }

  scan({ start, end }: KeyRange, limit: number): KeyValue[] {
    const found: KeyValue[] = []
    const first = pageFor(this.#pages, start)
    for (let number = first; number < this.#pages.length; number++) {
      const page = this.#pages[number]!
      for (let at = number === first ? placeIn(page, start) : 0; at < page.length; at++) {
        if (found.length >= limit || compareKeys(page[at]!.key, end) >= 0) return found
        found.push(page[at]!)
      }
    }
    return found
  }

  with(batch: WriteBatch): SortedEntries {
    const pages = [...this.#pages]
    const copied = new Set<KeyValue[]>()
    let { bytes } = this
    for (const [index, key] of batch.keys.entries()) {
      const value = batch.values[index]
      const number = pageFor(pages, key)
      const shared = pages[number] ?? []
      const page = copied.has(shared) ? shared : [...shared]
      copied.add(page)
      pages[number] = page
      const at = placeIn(page, key)
      if (at < page.length && compareKeys(page[at]!.key, key) === 0)
        bytes -= key.length + page.splice(at, 1)[0]!.value.length
      if (value !== undefined) {
        page.splice(at, 0, { key, value })
        bytes += key.length + value.length
      }
      if (page.length === 0) pages.splice(number, 1)
      else if (page.length > pageEntriesMax)
        pages.splice(number + 1, 0, page.splice(pageEntriesMax / 2))
    }
    return new SortedEntries(pages, bytes)
  }
}

/** The page that holds the key, or would hold it. */
function pageFor(pages: readonly KeyValue[][], key: Uint8Array): number {
  const after = firstWhere(pages, (page) => compareKeys(page[0]!.key, key) > 0)
  return Math.max(0, after - 1)
}

function placeIn(page: readonly KeyValue[], key: Uint8Array): number {
  return firstWhere(page, (entry) => compareKeys(entry.key, key) >= 0)
}

function firstWhere<T>(items: readonly T[], isReached: (item: T) => boolean): number {
  return firstIndex(items.length, (at) => isReached(items[at]!))
}
