/**
 * Loads paths into the cache without blocking, and pins them there.
 *
 * A value that arrives may be older than the tree. If its path changed meanwhile, then either the path has a record, which wins, or that
 * record was stored and evicted. The second case is recognised by `evictedGeneration`, and the value is read again.
 */
import { lastSlash } from '@quorate/protocol/client/path'
import { absent, IntField } from '../../store/node-store.ts'
import { dataKey, nodeKey } from '../format/keys.ts'
import { decodeNode } from '../format/node-record.ts'
import type { KeyValueStore, StoreDone } from '../ports/key-value-store.ts'
import type { GuardedStore } from './guarded-store.ts'
import { nameEnd, type NodeCache } from './node-cache.ts'
import { SlotField } from './slot-states.ts'

/** Keeps prefetched paths in the cache. */
export interface Pin {
  /** May be called before the prefetch is done, and more than once. */
  release(): void
}

/** Limits the long data that prefetches read. It may be exceeded by one value. */
export interface DataAllowance {
  bytesLeft: number
}

/** The most uncached ancestors of one path that a single batch of store reads (a round) fetches. */
const levelsPerRound = 16
/** What is still not cached after these rounds is left to a blocking read. */
const roundsMax = 8

interface Request {
  readonly paths: readonly Uint8Array[]
  readonly done: StoreDone
  readonly allowance: DataAllowance
  readonly pinned: PinnedSlots
  isReleased: boolean
  rounds: number
}

/** One read of a round. */
interface Level {
  readonly path: Uint8Array
  readonly key: Uint8Array
  /** The length of the node's long data, if the key is that of the data; otherwise 0. */
  readonly dataLength: number
}

export class Prefetcher {
  /** Keys read, and rounds whose values were discarded as possibly stale. */
  reads = 0
  discards = 0
  readonly #cache: NodeCache
  readonly #store: KeyValueStore
  readonly #guard: GuardedStore

  constructor(cache: NodeCache, store: KeyValueStore, guard: GuardedStore) {
    this.#cache = cache
    this.#store = store
    this.#guard = guard
  }

  prefetch(paths: readonly Uint8Array[], done: StoreDone, allowance: DataAllowance): Pin {
    const pinned = new PinnedSlots(this.#cache)
    const request: Request = { paths, done, allowance, pinned, isReleased: false, rounds: 0 }
    this.#advance(request)
    return {
      release: () => {
        request.isReleased = true
        pinned.release()
      },
    }
  }

  /** Pins the nodes and as much of the paths as is cached, and reads nothing. */
  pin(paths: readonly Uint8Array[], nodes?: readonly number[]): Pin {
    const pinned = new PinnedSlots(this.#cache)
    if (nodes !== undefined) for (const node of nodes) pinned.add(node)
    for (const path of paths) this.#gatherWithParent(pinned, path, undefined)
    return pinned
  }

  /** Pins what is cached, and starts a round for the rest. */
  #advance(request: Request): void {
    const levels: Level[] = []
    request.pinned.release()
    for (const path of request.isReleased ? [] : request.paths) {
      const node = this.#gatherWithParent(request.pinned, path, levels)
      if (node !== absent) this.#addData(request, node, path, levels)
    }
    if (levels.length === 0 || request.rounds++ === roundsMax) request.done(this.#guard.failure)
    else this.#readRound(request, levels)
  }

  /** Like {@link #gather}, but returns only the record of a node that exists. */
  #gatherWithParent(pinned: PinnedSlots, path: Uint8Array, levels: Level[] | undefined): number {
    const slot = this.#gather(pinned, path, levels)
    if (slot === absent || !this.#cache.isMissing(slot)) return slot
    // Caching a missing path does not keep its ancestors cached, so pin the parent too: creating the node needs it.
    this.#gather(pinned, path.subarray(0, lastSlash(path, 0, path.length)), levels)
    return absent
  }

  /** Pins the nearest record of a path and returns it. Adds what must be read to `levels`. */
  #gather(pinned: PinnedSlots, path: Uint8Array, levels: Level[] | undefined): number {
    const cache = this.#cache
    let slot = cache.nearest(path, 0, path.length)
    if (slot === absent) return slot
    const isAncestor = cache.int(slot, IntField.pathLength) < path.length && !cache.isMissing(slot)
    if (isAncestor && cache.hasAllChildren(slot)) {
      // All children are cached, so the path does not exist. Record that, because evicting a sibling would lose the information.
      const child = path.subarray(0, cache.childLength(slot, path, 0, path.length))
      slot = cache.peek(child, 0, child.length)
      if (slot === absent) slot = cache.insertMissing(child)
    } else if (isAncestor && levels !== undefined) this.#addLevels(levels, slot, path)
    pinned.add(slot)
    return slot
  }

  #addLevels(levels: Level[], ancestor: number, whole: Uint8Array): void {
    let end = this.#cache.childLength(ancestor, whole, 0, whole.length)
    for (let i = 0; i < levelsPerRound && end <= whole.length; i++) {
      const path = whole.subarray(0, end)
      levels.push({ path, key: nodeKey(path), dataLength: 0 })
      end = nameEnd(whole, end, whole.length)
    }
  }

  /** Only the data of the path itself is read, not that of its ancestors. */
  #addData({ allowance }: Request, slot: number, path: Uint8Array, levels: Level[]): void {
    const cache = this.#cache
    if (allowance.bytesLeft <= 0 || !cache.lacksData(slot)) return
    if (cache.int(slot, IntField.pathLength) !== path.length) return
    const dataLength = cache.int(slot, IntField.dataLength)
    allowance.bytesLeft -= dataLength
    levels.push({ path, key: dataKey(nodeKey(path)), dataLength })
  }

  #readRound(request: Request, levels: readonly Level[]): void {
    const cache = this.#cache
    const { storedGeneration } = cache
    const keys = levels.map(({ key }) => key)
    this.reads += keys.length
    this.#store.prefetch(keys, (error, values) => {
      if (error !== undefined) return request.done(this.#guard.fail(error))
      if (cache.evictedGeneration > storedGeneration) {
        this.discards++
        for (const { dataLength } of levels) request.allowance.bytesLeft += dataLength
      } else if (!this.#attempt(request, () => this.#insert(levels, values))) return
      this.#advance(request)
    })
  }

  /** Returns false after it has ended the request with an error. */
  #attempt(request: Request, step: () => void): boolean {
    try {
      this.#guard.guard(step)
      return true
    } catch (error) {
      request.done(this.#guard.fail(error))
      return false
    }
  }

  #insert(levels: readonly Level[], values: readonly (Uint8Array | undefined)[]): void {
    const cache = this.#cache
    for (const [i, { path, key, dataLength }] of levels.entries()) {
      const value = values[i]
      if (dataLength > 0) {
        const node = cache.peek(path, 0, path.length)
        if (node !== absent && cache.lacksData(node)) cache.insertData(node, value)
        continue
      }
      const parent = cache.nearest(path, 0, path.length)
      if (cache.settles(parent, path.length)) continue
      if (cache.childLength(parent, path, 0, path.length) !== path.length) continue
      if (value === undefined) cache.insertMissing(path)
      else cache.insert(parent, decodeNode(key, value))
    }
  }
}

class PinnedSlots implements Pin {
  readonly #cache: NodeCache
  /** Nearly every transaction pins one record, which needs no array. */
  #first = absent
  #others: number[] | undefined

  constructor(cache: NodeCache) {
    this.#cache = cache
  }

  add(slot: number): void {
    this.#cache.states.add(slot, SlotField.pins, 1)
    if (this.#first === absent) this.#first = slot
    else (this.#others ??= []).push(slot)
  }

  release(): void {
    const { states } = this.#cache
    if (this.#first !== absent) states.add(this.#first, SlotField.pins, -1)
    if (this.#others !== undefined)
      for (const slot of this.#others) states.add(slot, SlotField.pins, -1)
    this.#first = absent
    this.#others = undefined
  }
}
