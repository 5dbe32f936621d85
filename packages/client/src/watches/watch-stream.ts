/**
 * The changes that a persistent watch reports, as an async iterable.
 *
 * If the consumer is too slow or the connection is lost, the stream cannot know what was missed. It reports a `gap`, after which the
 * consumer must read the watched nodes again.
 */
import type { Change } from './change.ts'
import type { ZooKeeperError } from '../zookeeper-error.ts'
import { WaitingReaders } from './waiting-readers.ts'

/**
 * Changes may have been missed, so read the watched nodes again. A stream reports a gap after a reconnection, after a move to another server
 * that may have missed changes, and when its consumer falls more than 10,000 changes behind.
 */
export interface Gap {
  readonly type: 'gap'
  readonly path: string
}

/** An item of a {@link WatchStream}. */
export type WatchedChange = Change | Gap

/** The most changes queued for a slow consumer. One more replaces them all with a gap. */
const waitingMax = 10_000

/**
 * The changes of a persistent watch, as an async iterable. The watch is removed when the iteration ends or the stream is disposed of. The
 * stream ends when the client is closed, and throws `SessionExpired` if the session expires and is not renewed.
 */
export class WatchStream
  implements
    AsyncIterableIterator<WatchedChange, undefined, undefined>,
    AsyncDisposable,
    Disposable
{
  readonly #path: string
  readonly #unwatch: () => Promise<void>
  readonly #ended: () => void
  #waiting: WatchedChange[] = []
  readonly #readers = new WaitingReaders<WatchedChange>()

  /**
   * Streams are created by `ZooKeeper.watch`.
   * @param unwatch removes the watch; called once, when the consumer stops
   * @param ended called once when the stream ends for any reason, before `unwatch`
   */
  constructor(path: string, unwatch: () => Promise<void>, ended: () => void = () => {}) {
    this.#path = path
    this.#unwatch = unwatch
    this.#ended = ended
  }

  /** Queues a change for the consumer. The client calls this method. */
  push(change: WatchedChange): void {
    if (this.#readers.hasEnded || this.#readers.offer(change)) return
    if (this.#waiting.length < waitingMax) this.#waiting.push(change)
    else this.#waiting = [{ type: 'gap', path: this.#path }]
  }

  /** Queues a {@link Gap} for the consumer. The client calls this method. */
  pushGap(): void {
    this.push({ type: 'gap', path: this.#path })
  }

  /** Ends the stream. The consumer receives the queued changes and then the error, if there is one. The client calls this method. */
  finish(error?: ZooKeeperError): void {
    if (this.#readers.hasEnded) return
    this.#readers.end(error)
    this.#ended()
  }

  /** Waits for the next change. */
  next(): Promise<IteratorResult<WatchedChange, undefined>> {
    const change = this.#waiting.shift()
    if (change === undefined) return this.#readers.wait()
    return Promise.resolve({ done: false, value: change })
  }

  /** Ends the stream, discards the queued changes and removes the watch. */
  async return(): Promise<IteratorResult<WatchedChange, undefined>> {
    this.#waiting = []
    if (!this.#readers.hasEnded) {
      this.finish()
      await this.#unwatch()
    }
    return { done: true, value: undefined }
  }

  /** Ends the stream at the end of an `await using` scope. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.return()
  }

  /** Ends the stream at the end of a `using` scope, without waiting for the server to remove the watch. */
  [Symbol.dispose](): void {
    void this.return()
  }

  [Symbol.asyncIterator](): this {
    return this
  }
}
