/**
 * Decides when the changes of a stored tree are written to its store, and when the store is checkpointed.
 *
 * 1. The store holds only transactions that are durable in this server's log.
 * 2. A checkpoint holds only committed transactions. So does the store, unless the changes outgrow the cache while the server has no
 *    leader. A truncation then restores a checkpoint.
 * 3. One flush, checkpoint or export of the store's files is in flight at a time.
 * 4. A deleted directory fails the ledger only when the unwritten changes have filled the cache. Until then the server
 *    keeps running, because its memory and its open files may be the only copy of its data.
 */
import type { Done } from '@quorate/log/disk/disk'
import { handOver } from '@quorate/log/disk/steps'
import { asError, LogError } from '@quorate/log/log-error'
import { saveCheckpoint } from '@quorate/log/recovery/stored/checkpoints'
import {
  type OpenStore,
  storeFailed,
  type StoreLocation,
} from '@quorate/log/recovery/stored/open-store'
import { isDirectoryMissing } from '@quorate/log/disk/missing-directory'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { FrozenChanges, TreeStorage } from '@quorate/tree/stored/cache/tree-storage'
import type { SaveState } from '../periodic-snapshots.ts'

/** What the flusher needs of its ledger. */
export interface FlusherHost {
  durableZxid(): Zxid
  /** Starts an fsync of the log. {@link StoreFlusher.logSynced} follows. */
  requestSync(): void
  /** Starts a new log file with the next append. */
  roll(): void
  /** See `ChangeJournal.flush`. */
  flushJournal(done: () => void): void
  /** See `ChangeJournal.neededLogZxidBefore`. */
  readonly keptZxid: (snapshotZxid: Zxid) => Zxid
  /** Whether the state is being sent to a peer, which then needs the log after it. */
  isTransferring(): boolean
  /** A flush has ended, so clean nodes can be evicted and another flush may start. */
  flushed(checkpointZxid: Zxid | undefined): void
  /** A flush or checkpoint could not create a file. The flush is repeated after the next tick, and the checkpoint is skipped. */
  postponed(error: Error): void
  failed(error: Error): void
}

export interface FlushCounters {
  flushCount: number
  flushedBytes: number
  checkpointCount: number
  stallCount: number
}

export interface FlusherParts {
  readonly open: OpenStore
  readonly location: StoreLocation
  readonly host: FlusherHost
  readonly counters: FlushCounters
  readonly flushTxnCount: number
  /** Transactions that the tree has and the store lacks. */
  readonly unflushedCount: number
}

interface Flush {
  readonly frozen: FrozenChanges
  readonly isCheckpoint: boolean
}

/** How often delayed fsync acknowledgements may be released during one store write. Each release admits more changes to a full cache. */
const releasesPerWriteMax = 60
/**
 * The number of transactions causes at most one flush of this size or more per half tick. Under a heavy load the same nodes change again
 * and again, and a flush writes each only once.
 */
const pacedBytesMin = 1_048_576

export class StoreFlusher {
  readonly #parts: FlusherParts
  readonly #storage: TreeStorage
  /** A fixed batch of changes that is written to the store once its transactions are durable in the log. */
  #waiting: Flush | undefined
  #isWriting = false
  #unflushedCount: number
  #isCheckpointDue = false
  #isCheckpointing = false
  #hasFlushedSinceTick = false
  /** Whether the waiting flush has failed since the last tick. */
  #isPostponed = false
  #isStopped = false
  #releasesLeft = 0
  /** Called in order when the write in flight has ended. */
  #afterWrite: (() => void)[] = []
  readonly #tasks: ((resume: () => void) => void)[] = []

  constructor(parts: FlusherParts) {
    this.#parts = parts
    this.#storage = parts.open.storage
    this.#unflushedCount = parts.unflushedCount
  }

  get checkpointState(): SaveState {
    if (this.#waiting === undefined)
      return this.#isCheckpointDue || this.#isCheckpointing ? 'saving' : 'idle'
    return this.#isCheckpointDue || this.#waiting.isCheckpoint ? 'awaiting-log' : 'idle'
  }

  appended(): void {
    this.#unflushedCount++
  }

  requestCheckpoint(): void {
    this.#isCheckpointDue = true
  }

  /**
   * Evicts nodes, which invalidates all node handles, and starts a flush if needed.
   * @param isCommitted whether every transaction in the tree is known to be committed
   */
  maintain(isCommitted: boolean): void {
    if (this.#isStopped) return
    const storage = this.#storage
    if (storage.failure !== undefined)
      return this.#parts.host.failed(storeFailed('read', storage.failure))
    storage.endTurn()
    if (this.#isWriting || this.#waiting !== undefined) return
    const { host, flushTxnCount } = this.#parts
    const isEarly = this.#hasFlushedSinceTick && storage.dirtyBytes >= pacedBytesMin
    if (isEarly && !storage.isFlushDue) return
    const isCheckpoint = isCommitted && this.#isCheckpointDue && !host.isTransferring()
    const isDue = isCommitted
      ? storage.isFlushDue || this.#unflushedCount >= flushTxnCount
      : storage.isFull
    if (!isDue && !isCheckpoint) return
    const frozen = storage.freeze()
    assertInvariant(isCommitted || !isCheckpoint, 'a checkpoint holds only committed transactions')
    this.#waiting = { frozen, isCheckpoint }
    this.#unflushedCount = 0
    this.#hasFlushedSinceTick = true
    if (isCheckpoint) {
      this.#isCheckpointDue = false
      host.roll()
    }
    if (frozen.zxid <= host.durableZxid()) this.#write(this.#waiting)
    else host.requestSync()
  }

  /**
   * An fsync of the log has completed. While the tree has too many unwritten changes, `acknowledge` waits for the store. In every role
   * this slows writes down as a slow disk would.
   */
  logSynced(acknowledge: () => void): void {
    const { counters } = this.#parts
    this.#proceed()
    if (!this.#isWriting || (this.#afterWrite.length === 0 && !this.#storage.isFull))
      return acknowledge()
    counters.stallCount++
    this.#afterWrite.push(acknowledge)
  }

  /**
   * Releases the fsync acknowledgements that wait for the store. A compaction can stall the store for longer than `syncLimit`, and the
   * leader would disconnect a follower that was silent throughout. The number of releases is limited, in case the store stays stalled.
   */
  ticked(): void {
    this.#hasFlushedSinceTick = false
    if (this.#isPostponed) {
      this.#isPostponed = false
      this.#proceed()
    }
    if (this.#isStopped || this.#afterWrite.length === 0 || this.#releasesLeft === 0) return
    this.#releasesLeft--
    for (const acknowledge of this.#afterWrite.splice(0)) acknowledge()
  }

  /** Runs the task when no write is in flight, unless the flusher stops first. No write starts before the task calls `resume`. */
  betweenWrites(task: (resume: () => void) => void): void {
    this.#tasks.push(task)
    this.#proceed()
  }

  /** Starts nothing more, and calls `idle` when no write is in flight. The log holds whatever was not written. */
  stop(idle: () => void): void {
    this.#isStopped = true
    this.#waiting = undefined
    if (this.#isWriting) this.#afterWrite.push(idle)
    else idle()
  }

  /** Starts nothing more, and drops the pending callbacks. */
  abandon(): void {
    this.#afterWrite = []
    this.stop(() => {})
  }

  /** Starts the next task, or else the waiting flush if the log has its transactions. */
  #proceed(): void {
    if (this.#isWriting || this.#isStopped) return
    const task = this.#tasks.shift()
    const waiting = this.#waiting
    if (task !== undefined) {
      this.#isWriting = true
      this.#releasesLeft = releasesPerWriteMax
      task(() => this.#ended(undefined))
    } else if (waiting !== undefined && !this.#isPostponed) {
      if (waiting.frozen.zxid <= this.#parts.host.durableZxid()) this.#write(waiting)
    }
  }

  #ended(checkpointZxid: Zxid | undefined): void {
    assertInvariant(this.#isWriting, 'each write of the store ends once')
    this.#isWriting = this.#isCheckpointing = false
    for (const run of this.#afterWrite.splice(0)) run()
    this.#proceed()
    if (!this.#isStopped) this.#parts.host.flushed(checkpointZxid)
  }

  /** @param unwritten the changes, unless only their checkpoint has failed */
  #writeFailed(error: Error, unwritten?: FrozenChanges): void {
    const { host } = this.#parts
    const isFull = unwritten !== undefined && this.#storage.isFull
    if (isFull || this.#isStopped || !isDirectoryMissing(error))
      return host.failed(storeFailed('write', error))
    this.#waiting = unwritten && { frozen: unwritten, isCheckpoint: false }
    this.#isPostponed = unwritten !== undefined
    // The advice of a failed checkpoint to restart does not apply.
    host.postponed(error instanceof LogError ? asError(error.cause ?? error) : error)
    this.#ended(undefined)
  }

  #write({ frozen, isCheckpoint }: Flush): void {
    const { host, counters, location, open } = this.#parts
    const { zxid, bytes } = frozen
    assertInvariant(!this.#isWriting, 'one write of the store is in flight')
    assertInvariant(zxid >= this.#storage.storedZxid, 'a flush never takes the store back', zxid)
    const durableZxid = host.durableZxid()
    assertInvariant(zxid <= durableZxid, 'the store holds only durable transactions', zxid)
    this.#waiting = undefined
    this.#isWriting = true
    this.#isCheckpointing = isCheckpoint
    this.#releasesLeft = releasesPerWriteMax
    const ended: Done = (error) => {
      if (error !== undefined) return this.#writeFailed(error)
      if (isCheckpoint && !this.#isStopped) counters.checkpointCount++
      this.#ended(isCheckpoint ? zxid : undefined)
    }
    handOver(
      (written) =>
        host.flushJournal(() =>
          handOver((done) => frozen.write({ isDurable: true }, done), written),
        ),
      (error) => {
        if (error !== undefined) return this.#writeFailed(error, frozen)
        counters.flushCount++
        counters.flushedBytes += bytes
        if (isCheckpoint && !this.#isStopped) saveCheckpoint(location, open, zxid, ended)
        else ended()
      },
    )
  }
}
