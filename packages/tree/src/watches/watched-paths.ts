/**
 * The paths of a table of watches, each stored once, outside the JavaScript heap. A path is identified by the ref of its block, which
 * holds the fields of {@link PathField} and then its bytes.
 */
import { copyBytes } from '@quorate/protocol/platform/copy-bytes'
import { ByteSlab } from '../store/byte-slab.ts'
import { absent } from '../store/node-store.ts'
import { keepPathHash } from '../store/path-hash.ts'
import { HashIndex } from '../store/path-index.ts'
import { type Reclamation, sliceRecords } from '../store/reclaimer.ts'

export const PathField = { length: 0, hash: 1, firstWatch: 2, recursiveCount: 3 } as const

const headerBytes = 16
const ordinaryPathBytes = 1_024
const copyPoolBytes = 8_192

export function excessBytes(pathBytes: number): number {
  return Math.max(0, pathBytes - ordinaryPathBytes)
}

export class WatchedPaths {
  readonly #slab = new ByteSlab()
  readonly #index = new HashIndex()
  #longPathBytes = 0
  #copyPool = new ArrayBuffer(0)
  #copiedBytes = 0

  constructor() {
    keepPathHash()
  }

  get count(): number {
    return this.#index.size
  }

  get memoryBytes(): number {
    return this.#slab.usedBytes + this.#index.usedBytes
  }

  /** The sum of {@link excessBytes}. */
  get longPathBytes(): number {
    return this.#longPathBytes
  }

  get(path: number, field: number): number {
    return this.#slab.wordsOf(path)[(this.#slab.offsetOf(path) >>> 2) + field]!
  }

  set(path: number, field: number, value: number): void {
    this.#slab.wordsOf(path)[(this.#slab.offsetOf(path) >>> 2) + field] = value
  }

  /** @param isNeeded rejects a path with this hash before its bytes are compared */
  find(
    hash: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    isNeeded?: (path: number) => boolean,
  ): number {
    for (let rank = 0; ; rank++) {
      const path = this.#index.withHash(hash, rank)
      if (path === absent) return absent
      if (isNeeded?.(path) !== false && this.#equals(path, bytes, start, end)) return path
    }
  }

  add(hash: number, bytes: Uint8Array, start: number, end: number): number {
    const slab = this.#slab
    const path = slab.allocate(headerBytes + end - start) | 0
    copyBytes(bytes, start, end, slab.chunkOf(path), slab.offsetOf(path) + headerBytes)
    this.set(path, PathField.length, end - start)
    this.set(path, PathField.hash, hash)
    this.set(path, PathField.firstWatch, absent)
    this.set(path, PathField.recursiveCount, 0)
    this.#index.add(hash, path)
    this.#longPathBytes += excessBytes(end - start)
    return path
  }

  remove(path: number): void {
    const length = this.get(path, PathField.length)
    this.#index.remove(this.get(path, PathField.hash), path)
    this.#slab.free(path, headerBytes + length)
    this.#longPathBytes -= excessBytes(length)
  }

  /** Copies share buffers, because allocating one costs much more than filling it. */
  copy(path: number): Uint8Array {
    const length = this.get(path, PathField.length)
    if (this.#copiedBytes + length > this.#copyPool.byteLength) {
      this.#copyPool = new ArrayBuffer(Math.max(length, copyPoolBytes))
      this.#copiedBytes = 0
    }
    const copy = new Uint8Array(this.#copyPool, this.#copiedBytes, length)
    const at = this.#slab.offsetOf(path) + headerBytes
    copyBytes(this.#slab.chunkOf(path), at, at + length, copy, 0)
    this.#copiedBytes += length
    return copy
  }

  /**
   * The paths, in groups of one hash. The table may change between groups: a path that stays in it appears exactly once. The order in a
   * small table does not depend on the seed of the hash.
   */
  groups(): Iterable<readonly number[]> {
    return this.#index.groups((path) => this.get(path, PathField.firstWatch))
  }

  /** @param moved is given the new ref of a path, and returns how many records it has changed */
  *reclaim(moved: (path: number) => number): Reclamation {
    yield* this.#slab.compact(this.#evacuate(moved))
    yield* this.#index.shrink()
  }

  *#evacuate(moved: (path: number) => number): Reclamation {
    let work = 0
    for (const group of this.#index.groups()) {
      for (const from of group) {
        if (!this.#slab.mustMove(from)) continue
        const length = headerBytes + this.get(from, PathField.length)
        const to = this.#slab.move(from, length) | 0
        this.#index.replace(this.get(to, PathField.hash), from, to)
        work += moved(to) + (length >>> 10)
      }
      if (++work < sliceRecords) continue
      work = 0
      yield
    }
  }

  #equals(path: number, bytes: Uint8Array, start: number, end: number): boolean {
    const length = this.get(path, PathField.length)
    if (length !== end - start) return false
    const chunk = this.#slab.chunkOf(path)
    const at = this.#slab.offsetOf(path) + headerBytes
    for (let i = 0; i < length; i++) if (chunk[at + i] !== bytes[start + i]) return false
    return true
  }
}
