/**
 * The writing end of a ledger's transaction log. It orders fsyncs and the tasks that need exclusive access to the log.
 *
 * 1. One fsync or one task is in flight at a time, and waiting fsyncs go first.
 * 2. Neither starts before the memberships that this server has accepted are durable (ADR 18).
 */
import type { Proposal } from '@quorate/consensus/engine/terms'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { asError, LogError } from '@quorate/log/log-error'
import { isSuccessor } from '@quorate/log/txn-log/log-format'
import type { LogPlaces } from '@quorate/log/txn-log/log-places'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { DiskLedgerOptions } from './disk-ledger-options.ts'

export interface LedgerLogOwner {
  /** An fsync has completed. `acknowledge` notifies the callers of `sync`, and the owner may delay calling it. */
  synced(acknowledge: () => void): void
  /** See `TxnLogOptions.rollFailed`. */
  rollFailed(error: Error): void
  /** The owner must call {@link LedgerLog.abandon}. */
  failed(error: Error): void
}

export class LedgerLog {
  readonly #options: DiskLedgerOptions
  readonly #places: LogPlaces
  readonly #owner: LedgerLogOwner
  #log: TxnLog
  #lastZxid: Zxid = 0
  #durableZxid: Zxid = 0
  #isSyncing = false
  /** Notified by the next fsync. */
  #syncWaiters: (() => void)[] = []
  /** A task is in flight. */
  #isBusy = false
  #isClosing = false
  readonly #tasks: (() => void)[] = []
  #hasFailed = false
  #idle: (() => void) | undefined

  constructor(options: DiskLedgerOptions, places: LogPlaces, owner: LedgerLogOwner) {
    this.#options = options
    this.#places = places
    this.#owner = owner
    this.#log = this.#newLog()
  }

  get lastZxid(): Zxid {
    return this.#lastZxid
  }

  get durableZxid(): Zxid {
    return this.#durableZxid
  }

  get openPath(): string | undefined {
    return this.#log.openPath
  }

  /** See `ProgressSample.logStep`. One sync may need many writes. */
  get step(): string | undefined {
    if (!this.#isSyncing && !this.#isClosing) return undefined
    return `${this.#durableZxid}/${this.#log.filePosition}`
  }

  append(proposal: Proposal): void {
    if (this.#hasFailed) return
    const { zxid, bytes } = proposal
    try {
      if (zxid > this.#lastZxid && !isSuccessor(this.#lastZxid, zxid)) {
        throw new LogError(
          'LOG_HOLE',
          `cannot append zxid 0x${zxid.toString(16)} after 0x${this.#lastZxid.toString(16)}: the transactions in between are missing`,
        )
      }
      if (zxid <= this.#lastZxid) {
        throw new LogError('LOG_ORDER', `zxid ${zxid} was appended after ${this.#lastZxid}`)
      }
      this.#log.append(zxid, bytes)
      this.#lastZxid = zxid
    } catch (error) {
      return this.#owner.failed(asError(error))
    }
    // Outside the try block: an exception from the observer is not a disk failure.
    this.#options.observer?.appended(zxid, bytes, 0, bytes.length)
  }

  /** If an fsync is in flight, another one follows it. */
  sync(done: () => void): void {
    this.#syncWaiters.push(done)
    this.#proceed()
  }

  roll(): void {
    this.#log.roll()
  }

  /** Runs the task when no fsync and no other task is in flight. Nothing else starts before it calls `release`. */
  exclusively(task: (release: () => void) => void): void {
    this.#tasks.push(() =>
      task(() => {
        const isWritable = this.#hasFailed || this.#log.failure === undefined
        assertInvariant(this.#isBusy && isWritable, 'a task ends once, and leaves the log open')
        this.#isBusy = false
        this.#proceed()
      }),
    )
    this.#proceed()
  }

  /** Makes what was appended durable, and closes the file. Call it only within {@link exclusively}. */
  close(closed: () => void, { isTreeKept = false }: { readonly isTreeKept?: boolean } = {}): void {
    this.#assertExclusive()
    this.#isClosing = true
    try {
      if (!isTreeKept) this.#options.abortSnapshot()
    } catch (error) {
      this.#owner.failed(asError(error))
    }
    this.#log.close((error) => {
      this.#isClosing = false
      if (this.#hasFailed) return this.#leave()
      if (error === undefined) closed()
      else this.#owner.failed(error)
    })
  }

  /** Continues the closed log in a new file. Call it only within {@link exclusively}. */
  reopen(): void {
    this.#assertExclusive()
    if (isSimulated()) assertInvariant(this.#log.filePosition === 0, 'one log file is open')
    this.#log = this.#newLog()
  }

  /** Records that the files have been loaded and are durable up to `lastZxid`. Call it only within {@link exclusively}. */
  continueAt(lastZxid: Zxid): void {
    this.#lastZxid = lastZxid
    this.#durableZxid = lastZxid
    this.#places.clear()
    this.reopen()
  }

  /** Like {@link continueAt}, when only the records after `lastZxid` have been removed. */
  truncated(lastZxid: Zxid): void {
    assertInvariant(lastZxid < this.#lastZxid, 'a truncation shortens the log', lastZxid)
    this.#lastZxid = lastZxid
    this.#durableZxid = lastZxid
    this.#places.truncate(lastZxid)
    this.reopen()
    this.#options.observer?.tailTruncated(lastZxid)
  }

  /** After a failure: nothing more is written or called. */
  abandon(): void {
    this.#hasFailed = true
    // An operation in flight closes the file when it ends.
    if (!this.#isSyncing && !this.#isClosing) this.#leave()
  }

  /** After a failure: calls `done` once no write is in flight. */
  whenIdle(done: () => void): void {
    if (this.#isSyncing || this.#isClosing) this.#idle = done
    else done()
  }

  #newLog(): TxnLog {
    const { disk, logDirectory, logOptions } = this.#options
    const rollFailed = (error: Error): void => this.#owner.rollFailed(error)
    const options = { ...logOptions, places: this.#places, rollFailed }
    return new TxnLog(disk, versionDirectory(logDirectory), options)
  }

  #proceed(): void {
    if (this.#hasFailed || this.#isSyncing || this.#isBusy) return
    const { membershipWrites } = this.#options
    if (!membershipWrites.isIdle) {
      codeProbe('history.log-awaits-membership')
      return membershipWrites.whenIdle(() => this.#proceed())
    }
    if (this.#syncWaiters.length > 0) return this.#startSync()
    const task = this.#tasks.shift()
    if (task === undefined) return
    assertInvariant(!this.#isBusy && !this.#isSyncing, 'a task has the log to itself')
    this.#isBusy = true
    task()
  }

  #startSync(): void {
    assertInvariant(this.#options.membershipWrites.isIdle, 'memberships are durable before the log')
    assertInvariant(
      !this.#isBusy && !this.#hasFailed,
      'no fsync starts in a task or after a failure',
    )
    const waiters = this.#syncWaiters
    const upTo = this.#lastZxid
    this.#syncWaiters = []
    this.#isSyncing = true
    this.#options.observer?.syncing()
    this.#log.sync((error) => {
      this.#isSyncing = false
      if (this.#hasFailed) return this.#leave()
      if (error !== undefined) return this.#owner.failed(error)
      assertInvariant(upTo >= this.#durableZxid, 'an fsync never lowers the durable zxid', upTo)
      assertInvariant(upTo <= this.#lastZxid, 'the log is not truncated during an fsync', upTo)
      this.#durableZxid = upTo
      this.#options.observer?.synced(upTo)
      this.#owner.synced(() => {
        if (this.#hasFailed) return
        for (const waiter of waiters) waiter()
        this.#proceed()
      })
    })
  }

  #assertExclusive(): void {
    const isExclusive = this.#isBusy && !this.#isSyncing && !this.#hasFailed
    assertInvariant(
      isExclusive,
      'a load, truncation or installation has a working history to itself',
    )
  }

  #leave(): void {
    assertInvariant(!this.#isSyncing && !this.#isClosing, 'a failed log is left when it is idle')
    this.#log.leave()
    this.#idle?.()
  }
}
