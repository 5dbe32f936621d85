/** A minimal model of the watches that a server must keep for one connection. */
import { EventType, WatcherType } from '@quorate/protocol/client/watch-event'
import type { WatchLists } from '../client/operation.ts'
import type { Step } from '../history/txn-steps.ts'

export class WatchTables {
  readonly #data = new Set<string>()
  readonly #child = new Set<string>()
  readonly #persistent = new Set<string>()
  readonly #recursive = new Set<string>()

  get isEmpty(): boolean {
    return this.#data.size + this.#child.size + this.#persistent.size + this.#recursive.size === 0
  }

  add(kind: keyof WatchLists, path: string): void {
    switch (kind) {
      case 'data':
      case 'exist':
        this.#data.add(path)
        break
      case 'child':
        this.#child.add(path)
        break
      case 'persistent':
        this.#persistent.add(path)
        break
      case 'recursive':
        this.#recursive.add(path)
        break
    }
  }

  /** Removes the connection's watches of this kind on the path. */
  remove(kind: WatcherType, path: string): void {
    const isAny = kind === WatcherType.any
    if (isAny || kind === WatcherType.data) this.#data.delete(path)
    if (isAny || kind === WatcherType.children) this.#child.delete(path)
    if (isAny || kind === WatcherType.persistent) this.#persistent.delete(path)
    if (isAny || kind === WatcherType.persistentRecursive) this.#recursive.delete(path)
  }

  /** Whether this tree change triggers an event on the connection. Removes the one-shot watches that it triggers. */
  fire({ event, path }: Step): boolean {
    const isChildEvent = event === EventType.nodeChildrenChanged
    const isDeletion = event === EventType.nodeDeleted
    // Do not short-circuit: every matching one-shot watch must be removed.
    const byData = !isChildEvent && this.#data.delete(path)
    const byChild = (isChildEvent || isDeletion) && this.#child.delete(path)
    return (
      byData ||
      byChild ||
      this.#persistent.has(path) ||
      (!isChildEvent && this.#isBelowRecursive(path))
    )
  }

  #isBelowRecursive(path: string): boolean {
    for (const top of this.#recursive) if (isAtOrBelow(path, top)) return true
    return false
  }
}

function isAtOrBelow(path: string, top: string): boolean {
  return path === top || top === '/' || path.startsWith(`${top}/`)
}
