/**
 * Queues the changes of a cache for one reader.
 *
 * The queue is bounded by the number of nodes: the changes of one node are merged into one, from the state that the reader last saw to the
 * current state. A merged change takes the position of its latest part, so changes are read in order, with some omitted.
 */
import { WaitingReaders } from '@quorate/client/watches/waiting-readers'
import type { CacheChange, CacheChanges, CachedNode } from './cache-change.ts'

interface Waiting<V> {
  readonly change: CacheChange<V>
  /** Whether the node existed, valid or not, before the first of the merged changes. */
  readonly wasThere: boolean
}

export class ChangeFeed<V> implements CacheChanges<V> {
  readonly #closed: (feed: ChangeFeed<V>) => void
  readonly #waiting = new Map<string, Waiting<V>>()
  readonly #readers = new WaitingReaders<CacheChange<V>>()

  /** @param closed called once, when the reader stops */
  constructor(closed: (feed: ChangeFeed<V>) => void) {
    this.#closed = closed
  }

  /** Whether no change is waiting to be read. */
  get isEmpty(): boolean {
    return this.#waiting.size === 0
  }

  /** @param wasThere whether there was a node before, valid or not */
  push(change: CacheChange<V>, wasThere: boolean): void {
    if (this.#readers.hasEnded || this.#readers.offer(change)) return
    const earlier = this.#waiting.get(change.path)
    this.#waiting.delete(change.path)
    const merged = earlier === undefined ? { change, wasThere } : mergedChange(earlier, change)
    if (merged !== undefined) this.#waiting.set(change.path, merged)
  }

  /** Ends the feed. The reader receives the queued changes and then the error, if there is one. */
  finish(error?: unknown): void {
    if (!this.#readers.hasEnded) this.#readers.end(error)
  }

  next(): Promise<IteratorResult<CacheChange<V>, undefined>> {
    const first = this.#waiting.values().next()
    if (first.done) return this.#readers.wait()
    const { change } = first.value
    this.#waiting.delete(change.path)
    return Promise.resolve({ done: false, value: change })
  }

  return(): Promise<IteratorResult<CacheChange<V>, undefined>> {
    this.#waiting.clear()
    if (!this.#readers.hasEnded) {
      this.finish()
      this.#closed(this)
    }
    return Promise.resolve({ done: true, value: undefined })
  }

  /** Ends the feed even if the reader never started to iterate. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.return()
  }

  [Symbol.asyncIterator](): this {
    return this
  }
}

/** Merges two changes of a node. Returns undefined if they cancel out. */
function mergedChange<V>(
  { change: earlier, wasThere }: Waiting<V>,
  later: CacheChange<V>,
): Waiting<V> | undefined {
  if (later.type === 'removed' && !wasThere) return undefined
  const { path } = later
  const old = oldOf(earlier)
  if (later.type === 'invalid' || later.type === 'removed')
    return { change: { ...later, old }, wasThere }
  const { node } = later
  const change: CacheChange<V> =
    old === undefined ? { type: 'added', path, node } : { type: 'changed', path, node, old }
  return { change, wasThere }
}

function oldOf<V>(change: CacheChange<V>): CachedNode<V> | undefined {
  return change.type === 'added' ? undefined : change.old
}
