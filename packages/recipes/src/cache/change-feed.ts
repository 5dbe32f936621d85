/**
 * Queues the changes of a cache for one reader.
 *
 * The queue is bounded by the number of nodes: the changes of one node are merged into one, from the state that the reader last saw to the
 * current state. A merged change takes the position of its latest part, so changes are read in order, with some omitted.
 */
import type { CacheChange, CacheChanges, CachedNode } from './cache-change.ts'

interface Waiting<V> {
  readonly change: CacheChange<V>
  /** Whether the node existed, valid or not, before the first of the merged changes. */
  readonly wasThere: boolean
}

interface Reader<V> {
  resolve(result: IteratorResult<CacheChange<V>, undefined>): void
  reject(error: unknown): void
}

export class ChangeFeed<V> implements CacheChanges<V> {
  readonly #closed: (feed: ChangeFeed<V>) => void
  readonly #waiting = new Map<string, Waiting<V>>()
  #readers: Reader<V>[] = []
  #end: { readonly error: unknown } | undefined

  /** @param closed called once, when the reader stops */
  constructor(closed: (feed: ChangeFeed<V>) => void) {
    this.#closed = closed
  }

  /** @param wasThere whether there was a node before, valid or not */
  push(change: CacheChange<V>, wasThere: boolean): void {
    if (this.#end !== undefined) return
    const reader = this.#readers.shift()
    if (reader !== undefined) {
      reader.resolve({ done: false, value: change })
      return
    }
    const earlier = this.#waiting.get(change.path)
    this.#waiting.delete(change.path)
    const merged = earlier === undefined ? { change, wasThere } : mergedChange(earlier, change)
    if (merged !== undefined) this.#waiting.set(change.path, merged)
  }

  /** Ends the feed. The reader receives the queued changes and then the error, if there is one. */
  finish(error?: unknown): void {
    if (this.#end !== undefined) return
    this.#end = { error }
    const readers = this.#readers
    this.#readers = []
    for (const reader of readers) this.#settle(reader)
  }

  next(): Promise<IteratorResult<CacheChange<V>, undefined>> {
    return new Promise((resolve, reject) => {
      const first = this.#waiting.entries().next()
      if (!first.done) {
        const [path, { change }] = first.value
        this.#waiting.delete(path)
        resolve({ done: false, value: change })
      } else if (this.#end === undefined) {
        this.#readers.push({ resolve, reject })
      } else {
        this.#settle({ resolve, reject })
      }
    })
  }

  return(): Promise<IteratorResult<CacheChange<V>, undefined>> {
    this.#waiting.clear()
    if (this.#end === undefined) {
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

  /** The error is thrown once. Later reads only see the end of the feed. */
  #settle(reader: Reader<V>): void {
    const error = this.#end?.error
    if (error === undefined) {
      reader.resolve({ done: true, value: undefined })
    } else {
      this.#end = { error: undefined }
      reader.reject(error)
    }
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
