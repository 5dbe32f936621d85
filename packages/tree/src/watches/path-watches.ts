/**
 * One table of watches: which watcher watches which path, in which modes. It knows nothing about events. {@link WatchTable} has one
 * table for data and one for children. Only the watchers are on the JavaScript heap (docs/adr/0059).
 *
 * 1. There is at most one watch per holder and path. Its modes are one or more bits of {@link WatchMode}.
 * 2. A watch is in the rings of its path and its holder, in registration order, except that a holder's long paths come first.
 * 3. No ring is empty: a path or holder without watches is not in the table.
 * 4. A watch is the first of its path, or is in the index of pairs, or both.
 * 5. A path's `recursiveCount` is the number of its recursive watches, and the table's is the sum over all paths.
 * 6. The watches of a closed holder only wait to be swept. They do not fire, and no count or list shows them.
 */
import { slash } from '@quorate/protocol/client/path'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { absent } from '../store/node-store.ts'
import { extendHash, finishHash, hashStart, pathHash } from '../store/path-hash.ts'
import { HashIndex } from '../store/path-index.ts'
import { type Reclamation, sliceRecords } from '../store/reclaimer.ts'
import { Ring, WatchField, WatchRecords } from './watch-records.ts'
import { excessBytes, PathField, WatchedPaths } from './watched-paths.ts'

/** Bits: the modes of one watcher on one path coexist (ZOOKEEPER-4466). */
export const WatchMode = { standard: 1, persistent: 2, recursive: 4, any: 7 } as const

/** The state of a watch consists of its modes, whether it is in the index of pairs, and its holder's id. */
const pairedBit = 8
const holderShift = 4
/** A holder and its entry in the map. */
const holderBytes = 128
/** So few watches are cheaper to remove than their connection is to close. */
const promptCountMax = 32

/** The watches of one watcher. */
interface Holder<W> {
  readonly id: number
  /** Undefined once the holder is closed. */
  watcher: W | undefined
  first: number
  count: number
  /** The number of its counted modes, minus `count`. It stays 0 while all its watches are standard ones. */
  surplus: number
  /** The listings in progress, each with the watch that it yields next. */
  cursors: Set<{ watch: number }> | undefined
}

export class PathWatches<W> {
  readonly #paths = new WatchedPaths()
  readonly #records = new WatchRecords()
  /** Finds a watch by its path and holder. */
  readonly #pairs = new HashIndex()
  readonly #holdersByWatcher = new Map<W, Holder<W>>()
  readonly #holdersById: (Holder<W> | undefined)[] = []
  readonly #freeIds: number[] = []
  readonly #closed: Holder<W>[] = []
  #watchCount = 0
  #recursiveCount = 0
  readonly #countedModes: number

  /** @param countedModes the modes that {@link modeCountOf} counts, which include the standard one */
  constructor(countedModes: number = WatchMode.any) {
    this.#countedModes = countedModes
  }

  /** Pairs of a watcher and a path. */
  get watchCount(): number {
    return this.#watchCount
  }

  /** Includes the watches that wait to be swept. */
  get memoryBytes(): number {
    const heapBytes = holderBytes * this.watcherCount
    return this.#paths.memoryBytes + this.#records.memoryBytes + this.#pairs.usedBytes + heapBytes
  }

  /** The bytes of all watched paths beyond the first 1,024 of each. */
  get longPathBytes(): number {
    return this.#paths.longPathBytes
  }

  /** By how much a watch on this path would increase {@link longPathBytes}. */
  addedLongPathBytes(bytes: Uint8Array, start: number, end: number): number {
    const excess = excessBytes(end - start)
    if (excess === 0) return 0
    return this.#paths.find(pathHash(bytes, start, end), bytes, start, end) === absent ? excess : 0
  }

  /** Completes the sweep first, because only that shows which paths are still watched. */
  countPaths(): number {
    this.sweep(Infinity)
    return this.#paths.count
  }

  get watcherCount(): number {
    return this.#holdersByWatcher.size
  }

  /** An existing watch gains the mode and keeps its place in the order. Returns whether the mode is new. */
  add(bytes: Uint8Array, start: number, end: number, watcher: W, mode: number): boolean {
    // Clients that reconnect and restore their watches cannot outrun the sweep.
    if (this.#closed.length > 0) this.sweep(1)
    const hash = pathHash(bytes, start, end)
    const known = this.#paths.find(hash, bytes, start, end)
    const path = known === absent ? this.#paths.add(hash, bytes, start, end) : known
    const holder = this.#holdersByWatcher.get(watcher) ?? this.#newHolder(watcher)
    let watch = known === absent || holder.count === 0 ? absent : this.#watchOn(path, holder)
    if (watch === absent) watch = this.#link(path, holder)
    const before = this.#modes(watch)
    this.#setModes(watch, before | mode)
    assertInvariant(mode !== 0, 'a watch has at least one mode')
    return (before & mode) === 0
  }

  /** The modes in which `watcher` watches the path; 0 when it does not. */
  modesOf(bytes: Uint8Array, start: number, end: number, watcher: W): number {
    const watch = this.#find(bytes, start, end, watcher)
    return watch === absent ? 0 : this.#modes(watch)
  }

  /** Removes these modes from the watcher's watch on the path. Returns whether it had any of them. */
  remove(bytes: Uint8Array, start: number, end: number, watcher: W, modes: number): boolean {
    const watch = modes === 0 ? absent : this.#find(bytes, start, end, watcher)
    if (watch === absent || (this.#modes(watch) & modes) === 0) return false
    this.#takeModes(watch, modes)
    return true
  }

  /** Leaves most of the work to {@link sweep}. Long paths go at once, because they count against a limit. */
  removeAllOf(watcher: W): void {
    const holder = this.#holdersByWatcher.get(watcher)
    if (holder === undefined) return
    this.#holdersByWatcher.delete(watcher)
    this.#watchCount -= holder.count
    holder.watcher = undefined
    while (holder.count > 0 && (holder.count <= promptCountMax || this.#isLong(holder.first)))
      this.#unlink(holder.first)
    if (holder.count > 0) this.#closed.push(holder)
  }

  /** Frees watches that {@link removeAllOf} has left. Returns whether there may be more. */
  sweep(countMax: number = sliceRecords): boolean {
    const closed = this.#closed
    for (let count = 0; count < countMax && closed.length > 0; count++) {
      const holder = closed.at(-1)!
      if (holder.count > 0) this.#unlink(holder.first)
      if (holder.count === 0) closed.pop()
    }
    return closed.length > 0
  }

  *reclaim(): Reclamation {
    while (this.sweep()) yield
    yield* this.#records.numbers.compact((watch) => this.#move(watch))
    yield* this.#paths.reclaim((path) => {
      const watches = this.#watchesOn(path)
      for (const watch of watches) this.#records.set(watch, WatchField.path, path)
      return watches.length
    })
    yield* this.#pairs.shrink()
  }

  /**
   * Adds to `fired` the watchers to notify of a change to the path: the recursive watchers of its ancestors, from the root down, and then
   * its own. Standard watches are removed. The set is created when the first watcher is found.
   */
  fire(
    bytes: Uint8Array,
    start: number,
    end: number,
    fired: Set<W> | undefined,
  ): Set<W> | undefined {
    if (this.#watchCount === 0) return fired
    let hash = hashStart
    let hashed = start
    if (this.#recursiveCount > 0) {
      // Comparing the path of every watched ancestor would take quadratic time.
      const isNeeded = (ancestor: number): boolean => this.#addsWatcher(ancestor, fired)
      for (let at = start; at < end; at++) {
        if (bytes[at] !== slash) continue
        // Only the root's path includes the slash, and the root is not its own ancestor.
        const ancestorEnd = at === start ? at + 1 : at
        if (ancestorEnd === end) break
        hash = extendHash(hash, bytes, hashed, ancestorEnd)
        hashed = ancestorEnd
        const ancestor = this.#paths.find(finishHash(hash), bytes, start, ancestorEnd, isNeeded)
        if (ancestor !== absent) fired = this.#addRecursive(ancestor, fired)
      }
    }
    const pathHashed = finishHash(extendHash(hash, bytes, hashed, end))
    const path = this.#paths.find(pathHashed, bytes, start, end)
    return path === absent ? fired : this.#fireAll(path, fired)
  }

  /** Each watched path, with its watchers in registration order. The table may change meanwhile. */
  *watchersByPath(): IterableIterator<readonly [path: Uint8Array, watchers: readonly W[]]> {
    for (const group of this.#paths.groups())
      yield* group
        .map((path) => [this.#paths.copy(path), this.#watchersOf(path)] as const)
        .filter(([, watchers]) => watchers.length > 0)
  }

  watchers(): W[] {
    return [...this.#holdersByWatcher.keys()]
  }

  watchCountOf(watcher: W): number {
    return this.#holdersByWatcher.get(watcher)?.count ?? 0
  }

  /** Like {@link watchCountOf}, but a watch counts once for each of its counted modes. */
  modeCountOf(watcher: W): number {
    const holder = this.#holdersByWatcher.get(watcher)
    return holder === undefined ? 0 : holder.count + holder.surplus
  }

  /** The watcher's paths with their modes. The table may change meanwhile: a watch that stays in it appears exactly once. */
  *watchesOf(watcher: W): IterableIterator<readonly [path: Uint8Array, modes: number]> {
    const holder = this.#holdersByWatcher.get(watcher)
    if (holder === undefined) return
    const cursor = { watch: holder.first }
    const cursors = (holder.cursors ??= new Set()).add(cursor)
    try {
      for (let left = holder.count; left > 0 && holder.watcher !== undefined; left--) {
        const { watch } = cursor
        if (watch === absent) return
        cursor.watch = this.#records.next(Ring.ofWatcher, holder.first, watch)
        yield [this.#paths.copy(this.#pathOf(watch)), this.#modes(watch)]
      }
    } finally {
      cursors.delete(cursor)
      if (cursors.size === 0) holder.cursors = undefined
    }
  }

  #modes(watch: number): number {
    return this.#records.get(watch, WatchField.state) & WatchMode.any
  }

  #holderOf(watch: number): Holder<W> {
    return this.#holdersById[this.#records.get(watch, WatchField.state) >>> holderShift]!
  }

  #pathOf(watch: number): number {
    return this.#records.get(watch, WatchField.path)
  }

  #isPaired(watch: number): boolean {
    return (this.#records.get(watch, WatchField.state) & pairedBit) !== 0
  }

  #isLong(watch: number): boolean {
    return excessBytes(this.#paths.get(this.#pathOf(watch), PathField.length)) > 0
  }

  #pairHash(path: number, holder: Holder<W>): number {
    return finishHash(this.#paths.get(path, PathField.hash) ^ Math.imul(holder.id, 0x61c88647))
  }

  #find(bytes: Uint8Array, start: number, end: number, watcher: W): number {
    const holder = this.#holdersByWatcher.get(watcher)
    if (holder === undefined) return absent
    const path = this.#paths.find(pathHash(bytes, start, end), bytes, start, end)
    return path === absent ? absent : this.#watchOn(path, holder)
  }

  #watchOn(path: number, holder: Holder<W>): number {
    const hash = this.#pairHash(path, holder)
    let watch = this.#paths.get(path, PathField.firstWatch)
    for (let rank = 0; watch !== absent; watch = this.#pairs.withHash(hash, rank++))
      if (this.#holderOf(watch) === holder && this.#pathOf(watch) === path) break
    return watch
  }

  #watchesOn(path: number): number[] {
    const watches: number[] = []
    const first = this.#paths.get(path, PathField.firstWatch)
    for (let watch = first; watch !== absent; watch = this.#records.next(Ring.ofPath, first, watch))
      watches.push(watch)
    return watches
  }

  #watchersOf(path: number): W[] {
    return this.#watchesOn(path)
      .map((watch) => this.#holderOf(watch).watcher)
      .filter((watcher) => watcher !== undefined)
  }

  #recursiveWatcher(watch: number): W | undefined {
    const isRecursive = (this.#modes(watch) & WatchMode.recursive) !== 0
    return isRecursive ? this.#holderOf(watch).watcher : undefined
  }

  #addsWatcher(ancestor: number, fired: ReadonlySet<W> | undefined): boolean {
    if (this.#paths.get(ancestor, PathField.recursiveCount) === 0) return false
    const first = this.#paths.get(ancestor, PathField.firstWatch)
    for (let at = first; at !== absent; at = this.#records.next(Ring.ofPath, first, at)) {
      const watcher = this.#recursiveWatcher(at)
      if (watcher !== undefined && fired?.has(watcher) !== true) return true
    }
    return false
  }

  #addRecursive(ancestor: number, fired = new Set<W>()): Set<W> {
    const first = this.#paths.get(ancestor, PathField.firstWatch)
    for (let at = first; at !== absent; at = this.#records.next(Ring.ofPath, first, at)) {
      const watcher = this.#recursiveWatcher(at)
      if (watcher !== undefined) fired.add(watcher)
    }
    return fired
  }

  #fireAll(path: number, fired = new Set<W>()): Set<W> {
    const first = this.#paths.get(path, PathField.firstWatch)
    const last = this.#records.last(Ring.ofPath, first)
    for (let watch = absent, next = first; watch !== last;) {
      watch = next
      // Read the link first, because a standard watch leaves the ring when it fires.
      next = this.#records.get(watch, Ring.ofPath)
      const { watcher } = this.#holderOf(watch)
      if (watcher !== undefined) fired.add(watcher)
      this.#takeModes(watch, WatchMode.standard)
    }
    return fired
  }

  #takeModes(watch: number, modes: number): void {
    const before = this.#modes(watch)
    const left = before & ~modes
    if (left === 0) this.#unlink(watch)
    else if (left !== before) this.#setModes(watch, left)
  }

  #setModes(watch: number, modes: number): void {
    const state = this.#records.get(watch, WatchField.state)
    this.#records.set(watch, WatchField.state, (state & ~WatchMode.any) | modes)
    const before = state & WatchMode.any
    if ((before | modes) <= WatchMode.standard) return
    this.#holderOf(watch).surplus += this.#surplusOf(modes) - this.#surplusOf(before)
    if (((before ^ modes) & WatchMode.recursive) === 0) return
    const change = (modes & WatchMode.recursive) === 0 ? -1 : 1
    const path = this.#pathOf(watch)
    const count = this.#paths.get(path, PathField.recursiveCount)
    this.#paths.set(path, PathField.recursiveCount, count + change)
    this.#recursiveCount += change
  }

  #surplusOf(modes: number): number {
    const counted = modes & this.#countedModes
    return modes === 0 ? 0 : (counted & 1) + ((counted >> 1) & 1) + (counted >> 2) - 1
  }

  #newHolder(watcher: W): Holder<W> {
    const id = this.#freeIds.pop() ?? this.#holdersById.length
    const holder = { id, watcher, first: absent, count: 0, surplus: 0, cursors: undefined }
    this.#holdersById[id] = holder
    this.#holdersByWatcher.set(watcher, holder)
    return holder
  }

  /** Adds a watch without modes. */
  #link(path: number, holder: Holder<W>): number {
    const records = this.#records
    const watch = records.numbers.take()
    const first = this.#paths.get(path, PathField.firstWatch)
    const isPaired = first !== absent
    records.set(watch, WatchField.state, (holder.id << holderShift) | (isPaired ? pairedBit : 0))
    records.set(watch, WatchField.path, path)
    if (isPaired) this.#pairs.add(this.#pairHash(path, holder), watch)
    this.#paths.set(path, PathField.firstWatch, records.append(Ring.ofPath, first, watch))
    holder.first = records.append(Ring.ofWatcher, holder.first, watch)
    if (this.#isLong(watch)) holder.first = watch
    holder.count++
    this.#watchCount++
    return watch
  }

  /** Removes the watch, and its path and holder if they have no other. */
  #unlink(watch: number): void {
    const paths = this.#paths
    const path = this.#pathOf(watch)
    const holder = this.#holderOf(watch)
    this.#setModes(watch, 0)
    if (this.#isPaired(watch)) this.#pairs.remove(this.#pairHash(path, holder), watch)
    this.#leaveHolder(watch, holder)
    const first = this.#records.unlink(Ring.ofPath, paths.get(path, PathField.firstWatch), watch)
    this.#records.numbers.free(watch)
    paths.set(path, PathField.firstWatch, first)
    if (first !== absent) return
    const count = paths.get(path, PathField.recursiveCount)
    assertInvariant(count === 0, 'a path without watches has no recursive ones', count)
    paths.remove(path)
  }

  #leaveHolder(watch: number, holder: Holder<W>): void {
    if (holder.cursors !== undefined)
      redirect(holder, watch, this.#records.next(Ring.ofWatcher, holder.first, watch))
    holder.first = this.#records.unlink(Ring.ofWatcher, holder.first, watch)
    if (holder.watcher !== undefined) this.#watchCount--
    if (--holder.count > 0) return
    assertInvariant(holder.first === absent, 'a holder counts the watches in its ring')
    if (holder.watcher !== undefined) this.#holdersByWatcher.delete(holder.watcher)
    this.#holdersById[holder.id] = undefined
    this.#freeIds.push(holder.id)
  }

  #move(from: number): number {
    const to = this.#records.move(from)
    const path = this.#pathOf(to)
    const holder = this.#holderOf(to)
    if (this.#isPaired(to)) this.#pairs.replace(this.#pairHash(path, holder), from, to)
    if (this.#paths.get(path, PathField.firstWatch) === from)
      this.#paths.set(path, PathField.firstWatch, to)
    if (holder.first === from) holder.first = to
    redirect(holder, from, to)
    return 1
  }
}

function redirect({ cursors }: Holder<unknown>, from: number, to: number): void {
  for (const cursor of cursors ?? []) if (cursor.watch === from) cursor.watch = to
}
