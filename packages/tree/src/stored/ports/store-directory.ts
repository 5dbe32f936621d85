/**
 * The place where a server keeps its current store and that store's checkpoints.
 *
 * 1. After a crash at any moment, {@link StoreDirectory.open} finds either the previous current store or the complete new one.
 * 2. A store that was created but never made current is removed when it is closed, or after a crash.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { FilePiece, KeyValueStore, KeyValueView, StoreDone } from './key-value-store.ts'

/** A new store that is being assembled from exported files, beside the current one. A crash removes it. */
export interface ImportedFiles {
  /** Copies the piece before it returns. Several calls may be in flight. It fails if the store never has a file of that name. */
  write(piece: FilePiece, done: StoreDone): void
  /** Makes the files durable, once no write is in flight, and opens them. The result is like a store from `StoreDirectory.create`. */
  open(done: (error: Error | undefined, store?: KeyValueStore) => void): void
  /** Removes the files, unless they have been opened. */
  discard(): void
}

export interface StoreDirectory {
  /** Names the format of the stores' files. Two directories with the same name can exchange files. */
  readonly fileFormat: string
  /** Whether there is a current store, damaged or not. */
  hasStore(): boolean
  /**
   * Opens the current store, which must not be open already. Returns undefined if there is none.
   * @throws if the store is damaged
   */
  open(): KeyValueStore | undefined
  /** Creates an empty store beside the current one, which stays usable. */
  create(): KeyValueStore
  /** Like {@link create}, for a store whose files come from `KeyValueStore.exportFiles`. */
  importFiles(): ImportedFiles
  /**
   * Makes a store from {@link create} the current one, atomically and durably. Its last write must have been durable. It stays open.
   * The previous store is closed and removed with its checkpoints, which may belong to another history.
   */
  replace(store: KeyValueStore, done: StoreDone): void
  /** Removes the current store and its checkpoints. After a crash the store is either complete or gone. */
  remove(done: StoreDone): void
  /** The zxids of the complete checkpoints, newest first. */
  listCheckpoints(): Zxid[]
  /** @throws if the checkpoint is missing or damaged */
  openCheckpoint(zxid: Zxid): KeyValueView
  /** Replaces the current store, which must not be open, with a copy of a checkpoint. All checkpoints remain. */
  restoreCheckpoint(zxid: Zxid, done: StoreDone): void
  /** The checkpoint must not be open. */
  removeCheckpoint(zxid: Zxid): void
}
