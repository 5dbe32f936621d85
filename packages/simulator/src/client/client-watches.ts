/** Tracks a client's watches, as a client library does, to restore them on the next connection. */
import { EventType } from '@quorate/protocol/client/watch-event'
import type { Operation, WatchLists } from './operation.ts'

type Kind = keyof WatchLists

export class ClientWatches {
  readonly #paths: Readonly<Record<Kind, Set<string>>> = {
    data: new Set(),
    exist: new Set(),
    child: new Set(),
    persistent: new Set(),
    recursive: new Set(),
  }

  get isEmpty(): boolean {
    return Object.values(this.#paths).every((paths) => paths.size === 0)
  }

  lists(): WatchLists {
    const { data, exist, child, persistent, recursive } = this.#paths
    return {
      data: [...data],
      exist: [...exist],
      child: [...child],
      persistent: [...persistent],
      recursive: [...recursive],
    }
  }

  /** The lists to send after a reconnect: all in one packet, or one packet for each kind. */
  packets(isSplit: boolean): readonly WatchLists[] {
    if (this.isEmpty) return []
    const all = this.lists()
    if (!isSplit) return [all]
    const none = { data: [], exist: [], child: [], persistent: [], recursive: [] }
    return (['persistent', 'child', 'recursive', 'exist', 'data'] as const)
      .filter((kind) => all[kind].length > 0)
      .map((kind) => ({ ...none, [kind]: all[kind] }))
  }

  /** An operation that may set a watch was answered. */
  answered(operation: Operation, isFound: boolean): void {
    const kind = watchKind(operation, isFound)
    if (kind !== undefined && 'path' in operation) this.#paths[kind].add(operation.path)
  }

  notified(type: EventType, path: string): void {
    for (const kind of endedKinds(type)) this.#paths[kind].delete(path)
  }

  /** Drops all watches when the session ends. */
  clear(): void {
    for (const paths of Object.values(this.#paths)) paths.clear()
  }
}

/** The kind of watch that an answered operation leaves on its path. */
export function watchKind(operation: Operation, isFound: boolean): Kind | undefined {
  switch (operation.type) {
    case 'addWatch':
      return operation.isRecursive ? 'recursive' : 'persistent'
    case 'getData':
      return operation.watch && isFound ? 'data' : undefined
    case 'getChildren':
      return operation.watch && isFound ? 'child' : undefined
    case 'exists':
      if (!operation.watch) return undefined
      return isFound ? 'data' : 'exist'
    default:
      return undefined
  }
}

/** The kinds of one-shot watch that an event of this type triggers, and so removes. */
export function endedKinds(type: EventType): readonly Kind[] {
  switch (type) {
    case EventType.nodeCreated:
    case EventType.nodeDataChanged:
      return ['data', 'exist']
    case EventType.nodeDeleted:
      return ['data', 'exist', 'child']
    case EventType.nodeChildrenChanged:
      return ['child']
    default:
      return []
  }
}
