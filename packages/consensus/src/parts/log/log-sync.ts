/**
 * Runs the log's fsyncs one at a time; entries appended meanwhile share the next one (group commit). It outlives roles, so that a new role
 * never begins while an fsync of the previous one is in flight (ZOOKEEPER-4541, 4712).
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { LogStore } from '../../engine/engine-ports.ts'
import type { Clock } from '../../engine/peer-link.ts'
import { CommitDelay } from './commit-delay.ts'

type SyncedLog = Pick<LogStore, 'lastZxid' | 'sync'>

export class LogSync {
  /** Called after every fsync, with the zxid up to which the log is durable. */
  onDurable: ((upTo: Zxid) => void) | undefined
  /** Must be told of each appended record. */
  readonly delay: CommitDelay
  readonly #ledger: SyncedLog
  readonly #committed: () => Zxid
  #durable: Zxid
  #syncingTo: Zxid = -1
  #isSyncing = false
  #waiting: { readonly upTo: Zxid; readonly done: () => void }[] = []

  constructor(ledger: SyncedLog, clock: Clock, committed: () => Zxid) {
    this.delay = new CommitDelay(clock, () => this.request())
    this.#committed = committed
    this.#ledger = ledger
    this.#durable = ledger.lastZxid
  }

  get durable(): Zxid {
    return this.#durable
  }

  /** The ledger has been reloaded, so all of it is durable. */
  reset(): void {
    assertInvariant(!this.#isSyncing, 'the history is not reloaded during an fsync')
    this.#durable = this.#ledger.lastZxid
  }

  /** Starts an fsync if one is needed, none is in flight and no writers are awaited. */
  request(): void {
    const upTo = this.#ledger.lastZxid
    if (this.#waiting.length > 0) this.delay.hurry()
    if (this.delay.shouldWait(this.#committed() >= this.#syncingTo)) return
    if (this.#isSyncing || upTo <= this.#durable) return
    this.#isSyncing = true
    this.#syncingTo = upTo
    this.delay.syncStarted()
    this.#ledger.sync(() => this.#synced(upTo))
  }

  /** Calls `done` when everything appended so far is durable and no fsync is in flight. */
  flush(done: () => void): void {
    const upTo = this.#ledger.lastZxid
    if (!this.#isSyncing && upTo <= this.#durable) return done()
    this.#waiting.push({ upTo, done })
    this.request()
  }

  #synced(upTo: Zxid): void {
    assertInvariant(this.#isSyncing, 'each fsync completes once', upTo)
    this.#isSyncing = false
    assertInvariant(upTo > this.#durable, 'each fsync makes more durable', upTo, this.#durable)
    this.#durable = upTo
    this.delay.syncEnded()
    this.onDurable?.(upTo)
    this.request()
    if (this.#waiting.length === 0) return
    const due = this.#waiting.filter((it) => it.upTo <= this.#durable && !this.#isSyncing)
    this.#waiting = this.#waiting.filter((it) => !due.includes(it))
    for (const { done } of due) done()
  }
}
