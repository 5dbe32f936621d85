/**
 * The ordered key-value store that holds a tree larger than memory. The server implements it with RocksDB, and `MemoryStore` implements
 * it for tests and the simulator.
 *
 * 1. Keys compare as unsigned bytes. A key has 1 to {@link keyLengthMax} bytes; a value may be empty.
 * 2. A read that fails throws, or passes the error to its callback. It never reports a key as missing.
 * 3. The caller may keep the arrays that a read returns, but must not modify them.
 * 4. A callback is called exactly once, possibly before the method returns.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { WriteBatch } from './write-batch.ts'

export { WriteBatch } from './write-batch.ts'

export const keyLengthMax = 1_024

export type StoreDone = (error?: Error) => void

/** From `start`, inclusive, to `end`, exclusive. */
export interface KeyRange {
  readonly start: Uint8Array
  readonly end: Uint8Array
}

export interface KeyValue {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

export interface KeyValueReader {
  /** Blocks until the value is read. */
  get(key: Uint8Array): Uint8Array | undefined
  /** The first `limit` entries of the range, in key order. Fewer entries mean that the range has no more. Blocks. */
  scan(range: KeyRange, limit: number): KeyValue[]
}

/** The contents of a store at one moment. It must be closed; reads fail once its store is closed. */
export interface KeyValueView extends KeyValueReader {
  close(): void
}

export interface StoreWriteOptions {
  /** Whether the callback waits until this batch and all earlier ones survive a crash. Otherwise it waits only until reads see the batch. */
  readonly isDurable: boolean
}

export interface StoreStatistics {
  /** The size of the store's files, without checkpoints. */
  readonly diskBytes: number
  /** Memory for write buffers, caches and indexes. */
  readonly memoryBytes: number
  /** Whether the store is delaying writes until its compaction catches up. */
  readonly isWriteStalled: boolean
}

/** A part of one file. An empty file has one piece without bytes. */
export interface FilePiece {
  /** Without a directory. */
  readonly name: string
  /** The size of the whole file. */
  readonly sizeBytes: number
  readonly position: number
  readonly bytes: Uint8Array
}

/** The files of a store at one moment. They stay readable after the store has changed or closed. */
export interface ExportedFiles {
  /**
   * Reads the next piece, file after file and each from its start. One call is in flight at a time.
   * @param done may be called before this returns. There is no piece after the last file. A piece is valid until the next call.
   */
  read(done: (error: Error | undefined, piece?: FilePiece) => void): void
  close(): void
}

export interface KeyValueStore extends KeyValueReader {
  /** Whether the caller may reuse the memory of `batch.changes()` after a successful write. */
  readonly copiesBatches: boolean
  /** Reads keys without blocking. `values` has one element for each key, as `get` returns it at some moment before the callback. */
  prefetch(
    keys: readonly Uint8Array[],
    done: (error: Error | undefined, values: readonly (Uint8Array | undefined)[]) => void,
  ): void
  /**
   * Applies a batch atomically. At most one write may be in flight. Reads may see the batch at any time before the callback, but never a
   * part of it. A crash loses only whole batches, and only the latest ones.
   */
  write(batch: WriteBatch, options: StoreWriteOptions, done: StoreDone): void
  /** Contains every write that has completed, and either all or none of a write in flight. */
  openView(): KeyValueView
  /**
   * Saves a durable copy of the store in its directory, which lists the copy only once it is complete. It replaces a checkpoint with the
   * same zxid. No write may be in flight until the callback.
   * @param zxid the zxid of the stored tree
   */
  checkpoint(zxid: Zxid, done: StoreDone): void
  /**
   * Captures the files that hold every completed write, for `StoreDirectory.importFiles` on another server. No write may be in flight
   * until the callback. The caller closes the files.
   */
  exportFiles(done: (error: Error | undefined, files?: ExportedFiles) => void): void
  /** Checks all data against its checksums, faster than a scan would. After each short step it yields the fraction that is done. */
  verify?(): Generator<number, void>
  statistics(): StoreStatistics
  /** Operations in flight still call their callbacks, possibly with an error. Closing twice has no effect. */
  close(): void
}
