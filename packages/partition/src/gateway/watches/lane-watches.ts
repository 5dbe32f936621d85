/**
 * The watches that a connection has in one group. The table follows the replies and events that the client is sent, so it contains
 * every watch that the client relies on. It may contain more: a watch that fires on a node that the client may not read leaves no event.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { EventType, WatcherType } from '@quorate/protocol/client/watch-event'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Watcher, WatchKind, WatchTable } from '@quorate/tree/watches/watch-table'
import type { HandedWatch } from '../../ports/groups.ts'

/** A set of kinds of watches, as bits. */
export type WatchKinds = number

export const watchBit: Readonly<Record<WatchKind, WatchKinds>> = {
  data: 1,
  child: 2,
  persistent: 4,
  recursive: 8,
}

const kindForms = [
  { kind: 'data', bit: watchBit.data, type: WatcherType.data },
  { kind: 'child', bit: watchBit.child, type: WatcherType.children },
  { kind: 'persistent', bit: watchBit.persistent, type: WatcherType.persistent },
  { kind: 'recursive', bit: watchBit.recursive, type: WatcherType.persistentRecursive },
] as const

export function kindsFiredBy(eventType: number): WatchKinds {
  if (eventType === EventType.nodeChildrenChanged) return watchBit.child
  return eventType === EventType.nodeDeleted ? watchBit.data | watchBit.child : watchBit.data
}

/** 0 if the type is not a valid `WatcherType`. */
export function kindsOfWatcherType(type: number): WatchKinds {
  switch (type) {
    case WatcherType.children:
      return watchBit.child
    case WatcherType.data:
      return watchBit.data
    case WatcherType.any:
      return watchBit.data | watchBit.child | watchBit.persistent | watchBit.recursive
    case WatcherType.persistent:
      return watchBit.persistent
    case WatcherType.persistentRecursive:
      return watchBit.recursive
    default:
      return 0
  }
}

export interface Watch {
  /** Undefined outside the units. */
  readonly unit: string | undefined
  readonly path: string
  readonly kinds: WatchKinds
}

export function recursiveAboveUnits(path: string): Watch {
  return { unit: undefined, path, kinds: watchBit.recursive }
}

function excessLength(path: string): number {
  return Math.max(0, path.length - 1_024)
}

export type WatchesByUnit = ReadonlyMap<string, readonly HandedWatch[]>

export interface LaneWatchParts {
  /** All lanes of a gateway share it, so each path is stored once. Its watchers are {@link UnitWatcher}s, and nothing triggers it. */
  readonly table: WatchTable
  readonly connection: { readonly sessionId: SessionId }
}

/** Stands for one lane's watches in one unit. */
export class UnitWatcher implements Watcher {
  readonly connection: LaneWatchParts['connection']
  longPathLength = 0
  dataCount = 0
  childCount = 0
  listedCount = 0

  constructor(connection: LaneWatchParts['connection']) {
    this.connection = connection
  }

  notify(): void {}
}

export class LaneWatches {
  readonly #parts: LaneWatchParts
  readonly #watchersByUnit = new Map<string | undefined, UnitWatcher>()
  #isClosed = false
  #longPathLength = 0
  #dataCount = 0
  #childCount = 0
  #listedCount = 0

  constructor(parts: LaneWatchParts) {
    this.#parts = parts
  }

  /** The paths with a data, persistent or recursive watch. */
  get dataCount(): number {
    return this.#dataCount
  }

  /** The paths with a child or persistent watch. */
  get childCount(): number {
    return this.#childCount
  }

  /** The part of {@link dataCount} that is outside the units. */
  get outsideUnitsCount(): number {
    return this.#watchersByUnit.get(undefined)?.dataCount ?? 0
  }

  /** The characters of the paths beyond the first 1,024 of each. */
  get longPathLength(): number {
    return this.#longPathLength
  }

  get isEmpty(): boolean {
    return this.#watchersByUnit.size === 0
  }

  /** @param unit undefined for the paths outside the units */
  hasUnit(unit: string | undefined): boolean {
    return this.#watchersByUnit.has(unit)
  }

  /** The watches inside units. */
  byUnit(): WatchesByUnit {
    const byUnit = new Map<string, HandedWatch[]>()
    for (const [unit, watcher] of this.#watchersByUnit) {
      if (unit === undefined) continue
      const watches = this.#parts.table.watchesOf(watcher)
      byUnit.set(
        unit,
        Array.from(watches, ([path, kind]) => ({ path: this.#text(path), kind })),
      )
    }
    return byUnit
  }

  *entries({
    isInUnitsOnly,
  }: {
    readonly isInUnitsOnly: boolean
  }): Iterable<readonly [path: string, kind: WatchKind]> {
    for (const [unit, watcher] of this.#watchersByUnit) {
      if (isInUnitsOnly && unit === undefined) continue
      for (const [path, kind] of this.#parts.table.watchesOf(watcher))
        yield [this.#text(path), kind]
    }
  }

  /** The length of {@link entries}, in constant time. */
  entryCount({ isInUnitsOnly }: { readonly isInUnitsOnly: boolean }): number {
    const outside = isInUnitsOnly ? this.#watchersByUnit.get(undefined) : undefined
    return this.#listedCount - (outside?.listedCount ?? 0)
  }

  *dataPaths({ isInUnitsOnly }: { readonly isInUnitsOnly: boolean }): Iterable<string> {
    for (const [unit, watcher] of this.#watchersByUnit) {
      if (isInUnitsOnly && unit === undefined) continue
      for (const path of this.#parts.table.dataPathsOf(watcher)) yield this.#text(path)
    }
  }

  has({ unit, path, kinds }: Watch): boolean {
    const watcher = this.#watchersByUnit.get(unit)
    if (watcher === undefined) return false
    const { table } = this.#parts
    const bytes = utf8Encode(path)
    return kindForms.some(
      ({ bit, type }) => (kinds & bit) !== 0 && table.has(bytes, 0, bytes.length, watcher, type),
    )
  }

  /** Returns whether any of its kinds is new. */
  add({ unit, path, kinds }: Watch): boolean {
    if (this.#isClosed) return false
    const { table, connection } = this.#parts
    let watcher = this.#watchersByUnit.get(unit)
    if (watcher === undefined)
      this.#watchersByUnit.set(unit, (watcher = new UnitWatcher(connection)))
    const bytes = utf8Encode(path)
    const before = this.#countedExcess(watcher, path, bytes)
    let isNew = false
    for (const { bit, kind } of kindForms)
      if ((kinds & bit) !== 0 && table.add(kind, bytes, 0, bytes.length, watcher)) isNew = true
    this.#recount(unit, watcher, this.#countedExcess(watcher, path, bytes) - before)
    return isNew
  }

  remove({ unit, path, kinds }: Watch): void {
    const watcher = this.#watchersByUnit.get(unit)
    if (watcher === undefined) return
    const { table } = this.#parts
    const bytes = utf8Encode(path)
    const before = this.#countedExcess(watcher, path, bytes)
    for (const { bit, type } of kindForms)
      if ((kinds & bit) !== 0) table.remove(bytes, 0, bytes.length, watcher, type)
    this.#recount(unit, watcher, this.#countedExcess(watcher, path, bytes) - before)
  }

  /** The client is sent this reply to a request that sets, checks or removes the watch. */
  recordReply(operation: number, watch: Watch, err: number): void {
    if (operation === OpCode.checkWatches) return
    if (operation === OpCode.removeWatches) {
      if (err === ErrorCode.Ok || err === ErrorCode.NoWatcher) this.remove(watch)
    } else if (err === ErrorCode.Ok || (err === ErrorCode.NoNode && operation === OpCode.exists))
      this.add(watch)
  }

  removeUnit(unit: string | undefined): void {
    const watcher = this.#watchersByUnit.get(unit)
    if (watcher === undefined) return
    this.#parts.table.removeAllOf(watcher)
    this.#recount(unit, watcher, -watcher.longPathLength)
  }

  /** Removes all watches from the shared table, and ignores later additions. */
  close(): void {
    this.#isClosed = true
    for (const unit of this.#watchersByUnit.keys()) this.removeUnit(unit)
  }

  #text(path: Uint8Array): string {
    return utf8Decode(path, 0, path.length)
  }

  /** The path's share of {@link longPathLength}. */
  #countedExcess(watcher: UnitWatcher, path: string, bytes: Uint8Array): number {
    const excess = excessLength(path)
    if (excess === 0) return 0
    return this.#parts.table.has(bytes, 0, bytes.length, watcher, WatcherType.any) ? excess : 0
  }

  #recount(unit: string | undefined, watcher: UnitWatcher, addedLength: number): void {
    const { table } = this.#parts
    const dataCount = table.dataCountOf(watcher)
    const childCount = table.watchCountOf(watcher) - dataCount
    const listedCount = table.listedCountOf(watcher)
    this.#listedCount += listedCount - watcher.listedCount
    watcher.listedCount = listedCount
    this.#dataCount += dataCount - watcher.dataCount
    this.#childCount += childCount - watcher.childCount
    this.#longPathLength += addedLength
    watcher.dataCount = dataCount
    watcher.childCount = childCount
    watcher.longPathLength += addedLength
    if (dataCount + childCount === 0) this.#watchersByUnit.delete(unit)
  }
}
