/**
 * Watches as records of 24 bytes in typed arrays. Each is in two rings, which are circular doubly linked lists: that of its path and
 * that of its watcher. The caller keeps the first watch of each ring, or `absent`.
 */
import { absent } from '../store/node-store.ts'
import { extend, pageMask, pageShift, RecordNumbers } from '../store/record-numbers.ts'

export const WatchField = { state: 0, path: 1 } as const
/** The field with the next watch of a ring. The field after it has the previous one. */
export const Ring = { ofPath: 2, ofWatcher: 4 } as const

const fieldCount = 6

export class WatchRecords {
  readonly #pages: Int32Array[] = []
  readonly numbers: RecordNumbers = new RecordNumbers({
    grow: (page, count) => {
      this.#pages[page] = extend(new Int32Array(count * fieldCount), this.#pages[page])
    },
    drop: (page) => this.#pages.splice(page, 1, new Int32Array(0)),
  })

  get memoryBytes(): number {
    return 4 * fieldCount * this.numbers.count
  }

  get(watch: number, field: number): number {
    return this.#pages[watch >>> pageShift]![(watch & pageMask) * fieldCount + field]!
  }

  set(watch: number, field: number, value: number): void {
    this.#pages[watch >>> pageShift]![(watch & pageMask) * fieldCount + field] = value
  }

  /** `absent` after the last watch. */
  next(ring: number, first: number, watch: number): number {
    const next = this.get(watch, ring)
    return next === first ? absent : next
  }

  last(ring: number, first: number): number {
    return this.get(first, ring + 1)
  }

  /** Adds the watch at the end, and returns the ring's first watch. */
  append(ring: number, first: number, watch: number): number {
    if (first === absent) {
      this.#join(ring, watch, watch)
      return watch
    }
    this.#join(ring, this.last(ring, first), watch)
    this.#join(ring, watch, first)
    return first
  }

  /** Returns the ring's first watch. */
  unlink(ring: number, first: number, watch: number): number {
    const next = this.get(watch, ring)
    if (next === watch) return absent
    this.#join(ring, this.get(watch, ring + 1), next)
    return watch === first ? next : first
  }

  /** Gives the watch the lowest free number, in the same place of both rings. */
  move(from: number): number {
    const to = this.numbers.take()
    this.set(to, WatchField.state, this.get(from, WatchField.state))
    this.set(to, WatchField.path, this.get(from, WatchField.path))
    for (const ring of [Ring.ofPath, Ring.ofWatcher]) {
      this.append(ring, from, to)
      this.unlink(ring, from, from)
    }
    this.numbers.free(from)
    return to
  }

  #join(ring: number, previous: number, next: number): void {
    this.set(previous, ring, next)
    this.set(next, ring + 1, previous)
  }
}
