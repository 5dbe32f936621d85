/**
 * The next change of something that was just read, as a promise.
 *
 * 1. The promise is settled once: by the change, or when the session ends. It need not be awaited.
 * 2. It survives a connection loss: the next server compares with the last zxid seen, and reports a missed change.
 */
import type { Change, ChangeListener } from './change.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

/** The watch that `getAndWatch` and similar calls return with their result. Disposing of it removes the watch. */
export interface Watched extends AsyncDisposable {
  /**
   * Resolves with the next change. Rejects with `SessionExpired` or `Closed` if the session ends or the watch is disposed of first. You
   * need not await it: it never causes an unhandled rejection.
   */
  readonly changed: Promise<Change>
}

export class OneShotWatch {
  readonly changed: Promise<Change>
  readonly listener: ChangeListener
  readonly #onEnded: () => void
  readonly #reject: (error: ZooKeeperError) => void

  /** @param over runs when the watch has fired or ended */
  constructor(over: () => void) {
    this.#onEnded = over
    const { promise, resolve, reject } = Promise.withResolvers<Change>()
    promise.catch(() => {})
    this.changed = promise
    this.#reject = reject
    this.listener = (change) => {
      over()
      resolve(change)
    }
  }

  pushGap(): void {}

  finish(error: ZooKeeperError = new ZooKeeperError('Closed')): void {
    this.#onEnded()
    this.#reject(error)
  }
}
