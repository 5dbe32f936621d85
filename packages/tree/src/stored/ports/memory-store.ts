/** A {@link KeyValueStore} in memory, for tests and the simulator. `MemoryStoreDirectory` creates it. */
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
  type WriteBatch,
} from './key-value-store.ts'
import { exportEntries } from './memory-files.ts'
import { SortedEntries } from './sorted-entries.ts'

export type StoreOperation =
  | 'open'
  | 'create'
  | 'get'
  | 'scan'
  | 'prefetch'
  | 'write'
  | 'checkpoint'
  | 'replace'
  | 'remove'
  | 'openCheckpoint'
  | 'restoreCheckpoint'
  | 'exportFiles'
  | 'readFile'
  | 'writeFile'

/** What survives a crash. */
export class StoreFiles {
  entries: SortedEntries = new SortedEntries()
  readonly checkpoints: Map<Zxid, SortedEntries> = new Map()
}

/** The delays and failures of a directory. */
export interface StoreMedium {
  /** Throws if the operation is to fail. */
  check(operation: StoreOperation): void
  /** Performs an asynchronous operation and reports what it throws to `done`. */
  run(operation: StoreOperation, effect: () => void, done: StoreDone): void
}

export class MemoryStore implements KeyValueStore {
  readonly copiesBatches = true
  readonly files: StoreFiles
  readonly #medium: StoreMedium
  #entries: SortedEntries
  #isWriting = false
  #isOpen = true

  constructor(files: StoreFiles, medium: StoreMedium) {
    this.files = files
    this.#medium = medium
    this.#entries = files.entries
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  get isDurable(): boolean {
    return !this.#isWriting && this.#entries === this.files.entries
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#check('get')
    return this.#entries.get(key)
  }

  scan(range: KeyRange, limit: number): KeyValue[] {
    this.#check('scan')
    return this.#entries.scan(range, limit)
  }

  /** Reads when it is called, so that a delayed result is as stale as the port allows. */
  prefetch(
    keys: readonly Uint8Array[],
    done: (error: Error | undefined, values: readonly (Uint8Array | undefined)[]) => void,
  ): void {
    const values = keys.map((key) => this.#entries.get(key))
    this.#medium.run(
      'prefetch',
      () => this.#requireOpen(),
      (error) => done(error, error === undefined ? values : []),
    )
  }

  write(batch: WriteBatch, { isDurable }: StoreWriteOptions, done: StoreDone): void {
    assertInvariant(
      batch.keys.every(({ length }) => length > 0 && length <= keyLengthMax),
      'a key is neither empty nor too long',
    )
    const effect = (): void => {
      this.#entries = this.#entries.with(batch)
      if (isDurable) this.files.entries = this.#entries
    }
    this.#runExclusively('write', effect, done)
  }

  openView(): KeyValueView {
    this.#requireOpen()
    return viewOf(this.#entries, (operation) => this.#check(operation))
  }

  checkpoint(zxid: Zxid, done: StoreDone): void {
    const effect = (): void => {
      this.files.entries = this.#entries
      this.files.checkpoints.set(zxid, this.#entries)
    }
    this.#runExclusively('checkpoint', effect, done)
  }

  exportFiles(done: (error: Error | undefined, files?: ExportedFiles) => void): void {
    let files: ExportedFiles | undefined
    const effect = (): void => void (files = exportEntries(this.#entries, this.#medium))
    this.#runExclusively('exportFiles', effect, (error) => done(error, files))
  }

  statistics(): StoreStatistics {
    return { diskBytes: this.files.entries.bytes, memoryBytes: 0, isWriteStalled: false }
  }

  close(): void {
    this.#isOpen = false
  }

  #runExclusively(operation: StoreOperation, effect: () => void, done: StoreDone): void {
    assertInvariant(!this.#isWriting, 'a store has at most one write or checkpoint in flight')
    this.#isWriting = true
    this.#medium.run(
      operation,
      () => {
        this.#requireOpen()
        effect()
      },
      (error) => {
        this.#isWriting = false
        done(error)
      },
    )
  }

  #check(operation: StoreOperation): void {
    this.#requireOpen()
    this.#medium.check(operation)
  }

  #requireOpen(): void {
    if (!this.#isOpen) throw new Error('The store is closed.')
  }
}

export function viewOf(
  entries: SortedEntries,
  check: (operation: StoreOperation) => void,
): KeyValueView {
  let isOpen = true
  const read = (operation: StoreOperation): SortedEntries => {
    assertInvariant(isOpen, 'a closed view is not read')
    check(operation)
    return entries
  }
  return {
    get: (key) => read('get').get(key),
    scan: (range, limit) => read('scan').scan(range, limit),
    close: () => void (isOpen = false),
  }
}
