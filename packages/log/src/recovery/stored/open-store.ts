/** An open store with the tree on top of it, and the classification of its errors. */
import { InvariantError } from '@quorate/protocol/platform/invariant'
import type { TreeStorage } from '@quorate/tree/stored/cache/tree-storage'
import type { KeyValueReader, KeyValueStore } from '@quorate/tree/stored/ports/key-value-store'
import type { StoreDirectory } from '@quorate/tree/stored/ports/store-directory'
import { Tree, type TreeOptions } from '@quorate/tree/tree'
import { TreeError } from '@quorate/tree/tree-error'
import type { Disk, Done } from '../../disk/disk.ts'
import { asError, LogError } from '../../log-error.ts'

/** Where a stored tree is kept. */
export interface StoreLocation {
  readonly disk: Disk
  /** dataDir and dataLogDir; their files are in the folder version-2. */
  readonly dataDirectory: string
  readonly logDirectory: string
  readonly store: { readonly directory: StoreDirectory; readonly cacheBytes: number }
  readonly treeOptions: TreeOptions
}

export class OpenStore {
  readonly store: KeyValueStore
  readonly tree: Tree
  readonly storage: TreeStorage
  /** Called when a read of the open store fails, before the reader gets the error. */
  onReadError: ((error: Error) => void) | undefined

  /** Closes the store if this constructor throws. */
  constructor(store: KeyValueStore, location: StoreLocation) {
    this.store = store
    const storage = { store: this.#watched(store), cacheBytes: location.store.cacheBytes }
    try {
      this.tree = new Tree({ ...location.treeOptions, storage })
    } catch (error) {
      store.close()
      throw error
    }
    this.storage = this.tree.storage!
  }

  /** Writes every change so far. The caller makes sure that the log holds them durably. */
  flush(isDurable: boolean, done: Done): void {
    this.storage
      .freeze()
      .write({ isDurable }, (error) => done(error && storeFailed('write', error)))
  }

  /** Called between two slices of a log replay. Writes the changed nodes to the store if the tree needs a flush. */
  writeSlice(done: Done): void {
    if (this.storage.isFlushDue) this.flush(false, done)
    else done()
  }

  close(): void {
    this.onReadError = undefined
    this.store.close()
  }

  #watched(store: KeyValueStore): KeyValueStore {
    return {
      ...delegatingStore(store),
      ...this.#watchedReader(store),
      prefetch: (keys, done) =>
        store.prefetch(keys, (error, values) => {
          if (error !== undefined) this.onReadError?.(error)
          done(error, values)
        }),
      openView: () => {
        const view = store.openView()
        return { ...this.#watchedReader(view), close: () => view.close() }
      },
    }
  }

  #watchedReader(reader: KeyValueReader): KeyValueReader {
    const watch = <T>(read: () => T): T => {
      try {
        return read()
      } catch (error) {
        this.onReadError?.(asError(error))
        throw error
      }
    }
    return {
      get: (key) => watch(() => reader.get(key)),
      scan: (range, limit) => watch(() => reader.scan(range, limit)),
    }
  }
}

/** A plain object with the store's methods, so that some can be replaced. A replaced `write` must not keep the batch. */
export function delegatingStore(store: KeyValueStore): KeyValueStore {
  return {
    copiesBatches: store.copiesBatches,
    get: (key) => store.get(key),
    scan: (range, limit) => store.scan(range, limit),
    prefetch: (keys, done) => store.prefetch(keys, done),
    write: (batch, options, done) => store.write(batch, options, done),
    openView: () => store.openView(),
    checkpoint: (zxid, done) => store.checkpoint(zxid, done),
    exportFiles: (done) => store.exportFiles(done),
    statistics: () => store.statistics(),
    close: () => store.close(),
  }
}

const environmentCodes: ReadonlySet<unknown> = new Set([
  'EACCES',
  'EBUSY',
  'EDQUOT',
  'EMFILE',
  'ENFILE',
  'ENOMEM',
  'ENOSPC',
  'EPERM',
  'EROFS',
  'TREE_STORE_VERSION',
])

/** Whether the store's files may be at fault. If the cause is the machine, a version mismatch or a bug, another copy would not help. */
export function mayBeDamage(error: unknown): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    const { code } = cause as { readonly code?: unknown }
    if (cause instanceof InvariantError || environmentCodes.has(code)) return false
  }
  return true
}

/** @param action the verb for the error message "cannot <action> the store" */
export function storeFailed(action: string, cause: Error): Error {
  const isTooNew = cause instanceof TreeError && cause.code === 'TREE_STORE_VERSION'
  if (cause instanceof LogError || cause instanceof InvariantError || isTooNew) return cause
  return new LogError(
    'STORE_FAILED',
    `cannot ${action} the store (${cause.message}). The transaction log holds every acknowledged write. Free disk space or fix the disk error, and restart the server`,
    { cause },
  )
}
