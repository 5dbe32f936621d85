/**
 * The watches that a connection has in one group. The table follows the replies and events that the client is sent, so it contains
 * every watch that the client relies on. It may contain more: a watch that fires on a node that the client may not read leaves no event.
 */
import { ErrorCode, EventType, OpCode, WatcherType } from '@quorate/protocol'
import type { WatchKind } from '@quorate/tree'
import type { HandedWatch } from '../../ports/groups.ts'

/** A set of kinds of watches, as bits. */
export type WatchKinds = number

export const watchBit: Readonly<Record<WatchKind, WatchKinds>> = {
  data: 1,
  child: 2,
  persistent: 4,
  recursive: 8,
}

/** The kinds in a replica's table of data watches, and in its table of child watches. */
const dataKinds = watchBit.data | watchBit.persistent | watchBit.recursive
const childKinds = watchBit.child | watchBit.persistent

const allKinds = Object.keys(watchBit) as WatchKind[]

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

export class LaneWatches {
  readonly #pathsByUnit = new Map<string | undefined, Map<string, WatchKinds>>()
  #longPathLength = 0
  #dataCount = 0
  #childCount = 0

  /** The paths with a data, persistent or recursive watch. */
  get dataCount(): number {
    return this.#dataCount
  }

  /** The paths with a child or persistent watch. */
  get childCount(): number {
    return this.#childCount
  }

  get outsideUnitsCount(): number {
    return this.#pathsByUnit.get(undefined)?.size ?? 0
  }

  /** The characters of the paths beyond the first 1,024 of each. */
  get longPathLength(): number {
    return this.#longPathLength
  }

  get isEmpty(): boolean {
    return this.#pathsByUnit.size === 0
  }

  /** @param unit undefined for the paths outside the units */
  hasUnit(unit: string | undefined): boolean {
    return this.#pathsByUnit.has(unit)
  }

  /** The watches inside units. */
  *byUnit(): Iterable<readonly [unit: string, watches: HandedWatch[]]> {
    for (const [unit, kindsByPath] of this.#pathsByUnit) {
      if (unit === undefined) continue
      const watches = [...kindsByPath].flatMap(([path, kinds]) =>
        allKinds.filter((kind) => (watchBit[kind] & kinds) !== 0).map((kind) => ({ path, kind })),
      )
      yield [unit, watches]
    }
  }

  *entries({
    isInUnitsOnly,
  }: {
    readonly isInUnitsOnly: boolean
  }): Iterable<readonly [path: string, kind: WatchKind]> {
    for (const [unit, kindsByPath] of this.#pathsByUnit) {
      if (isInUnitsOnly && unit === undefined) continue
      for (const [path, kinds] of kindsByPath)
        for (const kind of allKinds) if ((watchBit[kind] & kinds) !== 0) yield [path, kind]
    }
  }

  *dataPaths({ isInUnitsOnly }: { readonly isInUnitsOnly: boolean }): Iterable<string> {
    for (const [unit, kindsByPath] of this.#pathsByUnit) {
      if (isInUnitsOnly && unit === undefined) continue
      for (const [path, kinds] of kindsByPath) if ((kinds & dataKinds) !== 0) yield path
    }
  }

  has({ unit, path, kinds }: Watch): boolean {
    return ((this.#pathsByUnit.get(unit)?.get(path) ?? 0) & kinds) !== 0
  }

  add({ unit, path, kinds }: Watch): void {
    let kindsByPath = this.#pathsByUnit.get(unit)
    if (kindsByPath === undefined) this.#pathsByUnit.set(unit, (kindsByPath = new Map()))
    const before = kindsByPath.get(path)
    kindsByPath.set(path, (before ?? 0) | kinds)
    if (before === undefined) this.#longPathLength += excessLength(path)
    this.#recount(before ?? 0, (before ?? 0) | kinds)
  }

  remove({ unit, path, kinds }: Watch): void {
    const kindsByPath = this.#pathsByUnit.get(unit)
    if (kindsByPath === undefined) return
    const before = kindsByPath.get(path) ?? 0
    const left = before & ~kinds
    this.#recount(before, left)
    if (left !== 0) kindsByPath.set(path, left)
    else if (kindsByPath.delete(path)) this.#longPathLength -= excessLength(path)
    if (kindsByPath.size === 0) this.#pathsByUnit.delete(unit)
  }

  /** The client is sent this reply to a request that sets, checks or removes the watch. */
  recordReply(operation: number, watch: Watch, err: number): void {
    if (operation === OpCode.checkWatches) return
    if (operation === OpCode.removeWatches) {
      if (err === ErrorCode.Ok || err === ErrorCode.NoWatcher) this.remove(watch)
    } else if (err === ErrorCode.Ok || (err === ErrorCode.NoNode && operation === OpCode.exists))
      this.add(watch)
  }

  removeUnit(unit: string): void {
    for (const [path, kinds] of this.#pathsByUnit.get(unit) ?? []) {
      this.#longPathLength -= excessLength(path)
      this.#recount(kinds, 0)
    }
    this.#pathsByUnit.delete(unit)
  }

  #recount(before: WatchKinds, after: WatchKinds): void {
    this.#dataCount += Math.sign(after & dataKinds) - Math.sign(before & dataKinds)
    this.#childCount += Math.sign(after & childKinds) - Math.sign(before & childKinds)
  }
}
