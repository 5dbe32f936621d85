/**
 * A {@link KeyValueStore} on RocksDB. A batch is one transaction in one column family, and RocksDB never splits a transaction between
 * write buffers, so a flush saves whole batches. There is no write-ahead log: a batch is durable once it is flushed.
 */
import { setImmediate } from 'node:timers/promises'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import {
  type ExportedFiles,
  keyLengthMax,
  type KeyRange,
  type KeyValue,
  type KeyValueStore,
  type KeyValueView,
  type StoreDone,
  type StoreStatistics,
  type StoreWriteOptions,
} from '@quorate/tree/stored/ports/key-value-store'
import type { WriteBatch } from '@quorate/tree/stored/ports/write-batch'
import { loadBinding, type NativeDatabase, type NativeTransaction } from './binding.ts'
import { BlobReadAhead } from './blob-read-ahead.ts'
import {
  closeDatabase,
  flushAtOnce,
  getValue,
  scanRange,
  storeError,
  withStoreErrors,
  writeBufferCount,
} from './database.ts'
import { claimBlockCache, type MemoryShares, releaseBlockCache } from './memory-shares.ts'
import { ReadQueue } from './read-queue.ts'
import { closeToOthers } from '../../disk/file-modes.ts'

export interface RocksStoreOptions {
  readonly path: string
  readonly shares: MemoryShares
  readonly isReadOnly: boolean
  readonly open: () => NativeDatabase
  /** Calls `create` with a path that does not exist, and then makes the result the checkpoint at `zxid`. */
  readonly saveCheckpoint: (zxid: Zxid, create: (path: string) => Promise<void>) => Promise<void>
  /** Likewise, for a copy that is sent to another server. */
  readonly exportCopy: (create: (path: string) => Promise<void>) => Promise<ExportedFiles>
  readonly closed: () => void
}

/** A batch is copied to RocksDB on the event loop, in slices of about this cost in bytes. A slice takes a few milliseconds. */
const sliceCostMax = 2_097_152
const costPerKey = 1_024
const verifySliceMs = 10
/** The binding's default, asynchronous read-ahead, makes a long scan several times slower. */
const sequentialRead = { readaheadSize: 1_048_576, asyncIO: false }

export class RocksStore implements KeyValueStore {
  readonly copiesBatches = true
  readonly #parts: RocksStoreOptions
  readonly #database: NativeDatabase
  readonly #reads = new ReadQueue((keys) => this.#run(() => this.#database.getManyBinary(keys)))
  /** Open views, and a batch that is not yet being committed. */
  readonly #transactions = new Set<NativeTransaction>()
  #blockCacheBytes: number
  #isWriting = false
  #hasUnflushedWrites = false
  #isOpen = true

  constructor(parts: RocksStoreOptions) {
    this.#parts = parts
    this.#blockCacheBytes = claimBlockCache(this, parts.shares, 0)
    try {
      this.#database = parts.open()
    } catch (error) {
      releaseBlockCache(this)
      throw error
    }
    this.#resizeBlockCache()
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  get isDurable(): boolean {
    return !this.#isWriting && !this.#hasUnflushedWrites
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#requireOpen()
    return getValue(this.#database, key)
  }

  scan(range: KeyRange, limit: number): KeyValue[] {
    this.#requireOpen()
    return scanRange(this.#database, range, limit)
  }

  prefetch(...request: Parameters<KeyValueStore['prefetch']>): void {
    this.#reads.add(...request)
  }

  write(batch: WriteBatch, { isDurable }: StoreWriteOptions, done: StoreDone): void {
    this.#runExclusively(done, async () => {
      if (this.#mayLackWriteBuffer) await this.#flush()
      this.#hasUnflushedWrites = true
      await this.#commit(batch)
      if (isDurable) await this.#flush()
      if (this.#isOpen) this.#resizeBlockCache()
    })
  }

  openView(): KeyValueView {
    this.#requireOpen()
    const transaction = this.#begin({ disableSnapshot: false })
    const reader = (): NativeTransaction => {
      this.#requireOpen()
      assertInvariant(this.#transactions.has(transaction), 'a closed view is not read')
      return transaction
    }
    // A transaction takes its snapshot at its first read.
    getValue(transaction, Uint8Array.of(0))
    return {
      get: (key) => getValue(reader(), key),
      scan: (range, limit) => scanRange(reader(), range, limit),
      close: () => this.#abort(transaction),
    }
  }

  checkpoint(zxid: Zxid, done: StoreDone): void {
    this.#runExclusively(done, () => this.#parts.saveCheckpoint(zxid, (path) => this.#copyTo(path)))
  }

  /** It may overlap writes and checkpoints. */
  compact(): Promise<void> {
    return this.#run(() => this.#database.compact({ bottommost: true }))
  }

  exportFiles(done: (error: Error | undefined, files?: ExportedFiles) => void): void {
    let files: ExportedFiles | undefined
    this.#runExclusively(
      (error) => done(error, files),
      async () => void (files = await this.#parts.exportCopy((path) => this.#copyTo(path))),
    )
  }

  /** To find the keys, RocksDB reads and checks every block and every blob. */
  *verify(): Generator<number, void> {
    this.#requireOpen()
    const keyCount = this.#property('estimate-num-keys')
    let count = 0
    let sliceEndMs = performance.now() + verifySliceMs
    try {
      const blobs = new BlobReadAhead(this.#parts.path)
      for (const key of this.#database.getKeys(sequentialRead)) {
        blobs.reached(key)
        if (++count % 16 !== 0 || performance.now() < sliceEndMs) continue
        yield count / Math.max(count, keyCount)
        this.#requireOpen()
        sliceEndMs = performance.now() + verifySliceMs
      }
    } catch (error) {
      throw storeError(error)
    }
  }

  statistics(): StoreStatistics {
    if (!this.#isOpen) return { diskBytes: 0, memoryBytes: 0, isWriteStalled: false }
    return {
      diskBytes: this.#property('total-sst-files-size') + this.#property('total-blob-file-size'),
      memoryBytes:
        this.#property('size-all-mem-tables') +
        this.#property('estimate-table-readers-mem') +
        Math.min(this.#property('block-cache-usage'), this.#blockCacheBytes),
      isWriteStalled: this.#database.isWriteStalled(),
    }
  }

  close(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    for (const transaction of this.#transactions) this.#abort(transaction)
    closeDatabase(this.#parts.path, this.#database)
    releaseBlockCache(this)
    this.#parts.closed()
  }

  async #copyTo(path: string): Promise<void> {
    await this.#flush()
    await this.#run(() => this.#database.createCheckpoint(path))
    closeToOthers(path)
    this.#requireOpen()
  }

  /**
   * Whether the next commit may have to wait for a free write buffer. If the flush that it waits for finds the disk full, RocksDB blocks
   * the commit until there is space, and reports nothing. A caller that waits for the flush itself gets the error.
   */
  get #mayLackWriteBuffer(): boolean {
    if (this.#property('num-immutable-mem-table') < writeBufferCount - 1) return false
    // RocksDB counts a buffer as full somewhat before it has reached its size.
    return this.#property('cur-size-active-mem-table') >= this.#parts.shares.writeBufferBytes / 2
  }

  async #commit(batch: WriteBatch): Promise<void> {
    const transaction = this.#begin({ disableSnapshot: true })
    try {
      for (const changes = batch.changes(); copySlice(changes, transaction);) {
        await setImmediate()
        this.#requireOpen()
      }
      this.#transactions.delete(transaction)
      await transaction.commit()
    } finally {
      this.#abort(transaction)
    }
  }

  async #flush(): Promise<void> {
    await this.#run(() => this.#database.flush(flushAtOnce))
    this.#hasUnflushedWrites = false
  }

  #begin(options: { readonly disableSnapshot: boolean }): NativeTransaction {
    const { Transaction } = loadBinding()
    const transaction = withStoreErrors(() => new Transaction(this.#database.store, options))
    this.#transactions.add(transaction)
    return transaction
  }

  #abort(transaction: NativeTransaction): void {
    if (this.#transactions.delete(transaction)) transaction.abort()
  }

  #runExclusively(done: StoreDone, operation: () => Promise<void>): void {
    assertInvariant(!this.#isWriting, 'a store has at most one write or checkpoint in flight')
    assertInvariant(!this.#parts.isReadOnly, 'a read-only store is not written')
    this.#isWriting = true
    const finish = (error?: Error): void => {
      this.#isWriting = false
      done(error)
    }
    void this.#run(operation).then(() => finish(), finish)
  }

  async #run<T>(operation: () => T | Promise<T>): Promise<T> {
    this.#requireOpen()
    try {
      return await operation()
    } catch (error) {
      throw storeError(error)
    }
  }

  /** Indexes and filters grow with the data, and are kept outside the block cache. */
  #resizeBlockCache(): void {
    const indexBytes = this.#property('estimate-table-readers-mem')
    this.#blockCacheBytes = claimBlockCache(this, this.#parts.shares, indexBytes)
  }

  #property(name: string): number {
    return this.#database.getDBIntProperty(`rocksdb.${name}`) ?? 0
  }

  #requireOpen(): void {
    if (!this.#isOpen) throw new Error('The store is closed.')
  }
}

/** @returns whether changes may remain */
function copySlice(changes: ReturnType<WriteBatch['changes']>, target: NativeTransaction): boolean {
  for (let cost = 0; cost < sliceCostMax;) {
    const next = changes.next()
    if (next.done === true) return false
    const { key, value } = next.value
    assertInvariant(
      key.length > 0 && key.length <= keyLengthMax,
      'a key is neither empty nor too long',
    )
    if (value === undefined) target.removeSync(key)
    else target.putSync(key, value)
    cost += costPerKey + (value?.length ?? 0)
  }
  return true
}
