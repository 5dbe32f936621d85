/**
 * The watches of one session, and the changes that they have reported.
 *
 * An event does not say which change it reports, and the moment at which a watch was set is known only within bounds. So each path has
 * a set of cursors: the changes that its last event may have reported. A history is wrong only if no choice explains it.
 */
import { EventType } from '@quorate/protocol/client/watch-event'
import type { WatchLists } from '../../../client/operation.ts'
import { parentOf } from '../../../history/txn-steps.ts'
import type { Change, CombinedTree } from '../../model/combined-tree.ts'
import type { TenantRights } from './tenant-rights.ts'

export type WatchKind = keyof WatchLists

export interface Watch {
  /** The watch may report changes after this index. */
  mayAfter: number
  /** The watch must report changes after this index. */
  mustAfter: number
  /** A one-shot watch was set again at this index or later, so no earlier event has used it up. Default: `mayAfter`. */
  setAt?: number | undefined
  /** The client has received an event since it last set or restored the watch, so only the server may still have it. */
  isDropped?: boolean
}

type Bound = 'mayAfter' | 'mustAfter'

const { nodeCreated, nodeDeleted, nodeDataChanged, nodeChildrenChanged } = EventType

const oneShotKindsByEvent: ReadonlyMap<EventType, readonly WatchKind[]> = new Map([
  [nodeCreated, ['data', 'exist']],
  [nodeDataChanged, ['data', 'exist']],
  [nodeDeleted, ['data', 'exist', 'child']],
  [nodeChildrenChanged, ['child']],
])

export class SessionWatches {
  readonly byKind: Readonly<Record<WatchKind, Map<string, Watch>>> = {
    data: new Map(),
    exist: new Map(),
    child: new Map(),
    persistent: new Map(),
    recursive: new Map(),
  }
  readonly #tree: CombinedTree
  readonly #rights: TenantRights | undefined
  /** For each path, the ordinals of the changes that its last event may have reported, in ascending order. */
  readonly #cursorsByPath = new Map<string, readonly number[]>()
  /** The number of changes in the tree that were examined by {@link firstUnreported}. */
  #examinedCount: number

  constructor(tree: CombinedTree, rights?: TenantRights) {
    this.#rights = rights
    this.#tree = tree
    this.#examinedCount = 0
  }

  /** The first change up to the index that a watch had to report and did not. Each change is examined once. */
  firstUnreported(index: number): Change | undefined {
    const { changes } = this.#tree
    while ((changes[this.#examinedCount]?.index ?? Infinity) <= index) {
      const change = changes[this.#examinedCount++]!
      if (!this.#isCovered(change, 'mustAfter')) continue
      const cursors = this.#cursorsByPath.get(change.path) ?? []
      const reported = cursors.filter((cursor) => cursor >= change.ordinal)
      // A one-shot watch is removed when it fires, so one that is still set has missed this change.
      if (reported.length === 0 || this.#hasOneShot(change, 'mustAfter')) return change
      this.#cursorsByPath.set(change.path, reported)
    }
    return undefined
  }

  /**
   * Records an event.
   * @param mayBeExtra whether the event need not report a change
   * @returns the changes that it may report, oldest first
   */
  report(event: EventType, path: string, mayBeExtra: boolean): readonly Change[] {
    const changes = this.#tree.changesOf(path)
    const cursors = this.#cursorsByPath.get(path) ?? [-1]
    const found: Change[] = []
    let isReachable = false
    for (let at = cursors[0]! + 1; at < changes.length; at++) {
      isReachable ||= cursors.includes(at - 1)
      if (!isReachable) continue
      const change = changes[at]!
      if (change.event === event && this.#isCovered(change, 'mayAfter')) found.push(change)
      // A persistent watch that was restored first can report a later change than a one-shot watch that is still being restored.
      const isDue = mayBeExtra
        ? this.#hasLasting(change, 'mustAfter')
        : this.#isCovered(change, 'mustAfter')
      if (isDue) isReachable = false
    }
    const next = new Set([...found.map(({ ordinal }) => ordinal), ...(mayBeExtra ? cursors : [])])
    if (next.size > 0)
      this.#cursorsByPath.set(
        path,
        [...next].toSorted((a, b) => a - b),
      )
    for (const kind of oneShotKindsByEvent.get(event) ?? []) this.#useUp(kind, path, found)
    return found
  }

  /** The event may or may not have used up the one-shot watches that it concerns. */
  excuseOneShots(event: EventType, path: string): void {
    for (const kind of oneShotKindsByEvent.get(event) ?? []) {
      const watch = this.byKind[kind].get(path)
      if (watch !== undefined) watch.mustAfter = Infinity
    }
  }

  /** Whether an event that grants withheld may have used up this one-shot watch by the index. */
  mayBeSpent(kind: WatchKind, path: string, upTo: number = Infinity): boolean {
    const watch = this.byKind[kind].get(path)
    const rights = this.#rights
    if (watch === undefined || rights === undefined) return false
    return this.#tree
      .changesOf(path)
      .some(
        (change) =>
          change.index > (watch.setAt ?? watch.mayAfter) &&
          change.index <= upTo &&
          oneShotKindsByEvent.get(change.event)!.includes(kind) &&
          rights.mayWithhold(change),
      )
  }

  /** An event that grants have held back leaves the server's watch in place, if that was set again after the change. */
  #useUp(kind: WatchKind, path: string, reported: readonly Change[]): void {
    const watches = this.byKind[kind]
    const setAt = watches.get(path)?.setAt ?? -1
    if (reported.some((change) => change.index <= setAt && this.#rights?.mayWithhold(change)))
      watches.set(path, { mayAfter: setAt, mustAfter: Infinity, isDropped: true })
    else watches.delete(path)
  }

  /** Whether some watch must, or may, report the change. */
  #isCovered(change: Change, bound: Bound): boolean {
    return this.#hasOneShot(change, bound) || this.#hasLasting(change, bound)
  }

  #hasLasting(change: Change, bound: Bound): boolean {
    const { persistent, recursive } = this.byKind
    if (bound === 'mustAfter' && this.#rights?.mayWithhold(change) === true) return false
    if (covers(persistent.get(change.path), change, bound)) return true
    if (recursive.size === 0 || change.event === nodeChildrenChanged) return false
    for (let path = change.path; ; path = parentOf(path)) {
      if (covers(recursive.get(path), change, bound)) return true
      if (path === '/') return false
    }
  }

  #hasOneShot(change: Change, bound: Bound): boolean {
    const kinds = oneShotKindsByEvent.get(change.event)!
    return kinds.some(
      (kind) =>
        covers(this.byKind[kind].get(change.path), change, bound) &&
        (bound === 'mayAfter' || !this.mayBeSpent(kind, change.path, change.index)),
    )
  }
}

function covers(watch: Watch | undefined, change: Change, bound: Bound): boolean {
  return watch !== undefined && watch[bound] < change.index
}
