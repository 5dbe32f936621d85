/**
 * Runs the log's fsyncs one at a time; entries appended meanwhile share the next one (group commit). It outlives roles, so that a new role
 * never begins while an fsync of the previous one is in flight (ZOOKEEPER-4541, 4712).
 */
import { assertInvariant, type Zxid } from '@quorate/protocol'
import type { LogStore } from '../../engine/engine-ports.ts'

type SyncedLog = Pick<LogStore, 'lastZxid' | 'sync'>

export class LogSync {
  /** Called after every fsync, with the zxid up to which the log is durable. */
  onDurable: ((upTo: Zxid) => void) | undefined
  readonly #history: SyncedLog
  #durable: Zxid
  #isSyncing = false
  #waiting: { readonly upTo: Zxid; readonly done: () => void }[] = []

  constructor(history: SyncedLog) {
    this.#history = history
    this.#durable = history.lastZxid
  }

  get durable(): Zxid {
    return this.#durable
  }

  /** The history has been reloaded, so all of it is durable. */
  reset(): void {
    assertInvariant(!this.#isSyncing, 'the history is not reloaded during an fsync')
    this.#durable = this.#history.lastZxid
  }

  /** Starts an fsync if one is needed and none is in flight. */
  request(): void {
    const upTo = this.#history.lastZxid
    if (this.#isSyncing || upTo <= this.#durable) return
    this.#isSyncing = true
    this.#history.sync(() => this.#synced(upTo))
  }

  /** Calls `done` when everything appended so far is durable and no fsync is in flight. */
  flush(done: () => void): void {
    const upTo = this.#history.lastZxid
    if (!this.#isSyncing && upTo <= this.#durable) return done()
    this.#waiting.push({ upTo, done })
    this.request()
  }

  #synced(upTo: Zxid): void {
    assertInvariant(this.#isSyncing, 'each fsync completes once', upTo)
    this.#isSyncing = false
    assertInvariant(upTo > this.#durable, 'each fsync makes more durable', upTo, this.#durable)
    this.#durable = upTo
    this.onDurable?.(upTo)
    this.request()
    if (this.#waiting.length === 0) return
    const due = this.#waiting.filter((it) => it.upTo <= this.#durable && !this.#isSyncing)
    this.#waiting = this.#waiting.filter((it) => !due.includes(it))
    for (const { done } of due) done()
  }
}
