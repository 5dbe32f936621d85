/** A {@link StoreDirectory} in memory, with delays, failures and crashes for tests and the simulator. */
import { assertInvariant, InvariantError } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { KeyValueStore, KeyValueView, StoreDone } from './key-value-store.ts'
import { importEntries } from './memory-files.ts'
import {
  MemoryStore,
  StoreFiles,
  type StoreMedium,
  type StoreOperation,
  viewOf,
} from './memory-store.ts'
import type { SortedEntries } from './sorted-entries.ts'
import type { ImportedFiles, StoreDirectory } from './store-directory.ts'

export interface MemoryStoreOptions {
  /**
   * Schedules one step of an asynchronous operation. Each has two steps, its effect and then its callback, so a crash can fall between
   * them. Default: both run at once.
   */
  readonly defer?: ((step: () => void, operation: StoreOperation) => void) | undefined
  /** Returns an error to make an operation fail without effect. */
  readonly fault?: ((operation: StoreOperation) => Error | undefined) | undefined
}

export class MemoryStoreDirectory implements StoreDirectory {
  readonly fileFormat: string = 'memory'
  readonly #options: MemoryStoreOptions
  readonly #medium: StoreMedium = {
    check: (operation) => this.#check(operation),
    run: (operation, effect, done) => this.#run(operation, effect, done),
  }
  #current: StoreFiles | undefined
  #stores: MemoryStore[] = []
  #crashCount = 0

  constructor(options: MemoryStoreOptions = {}) {
    this.#options = options
  }

  /** Closes all stores, loses the writes that were not durable, and drops the operations in flight without calling their callbacks. */
  crash(): void {
    this.#crashCount++
    for (const store of this.#stores) store.close()
  }

  hasStore(): boolean {
    return this.#current !== undefined
  }

  open(): KeyValueStore | undefined {
    if (this.#current === undefined) return undefined
    assertInvariant(this.#openStore() === undefined, 'the current store is not opened twice')
    this.#check('open')
    return this.#openFiles(this.#current)
  }

  create(): KeyValueStore {
    this.#check('create')
    return this.#openFiles(new StoreFiles())
  }

  importFiles(): ImportedFiles {
    return importEntries(this.#medium, (entries) =>
      this.#openFiles(Object.assign(new StoreFiles(), { entries })),
    )
  }

  replace(store: KeyValueStore, done: StoreDone): void {
    const created = this.#stores.find((candidate) => candidate === store)
    assertInvariant(
      created?.isDurable === true && created.files !== this.#current,
      'only a new, durable store replaces the current one',
    )
    const effect = (): void => {
      if (!created.isOpen) throw new Error('The new store is closed.')
      this.#switchTo(created.files)
    }
    this.#run('replace', effect, done)
  }

  remove(done: StoreDone): void {
    this.#run('remove', () => this.#switchTo(undefined), done)
  }

  listCheckpoints(): Zxid[] {
    return [...(this.#current?.checkpoints.keys() ?? [])].toSorted((a, b) => b - a)
  }

  openCheckpoint(zxid: Zxid): KeyValueView {
    this.#check('openCheckpoint')
    return viewOf(this.#checkpoint(zxid), (operation) => this.#check(operation))
  }

  restoreCheckpoint(zxid: Zxid, done: StoreDone): void {
    assertInvariant(this.#openStore() === undefined, 'an open store is not restored')
    const effect = (): void => {
      const entries = this.#checkpoint(zxid)
      this.#current!.entries = entries
    }
    this.#run('restoreCheckpoint', effect, done)
  }

  removeCheckpoint(zxid: Zxid): void {
    this.#current?.checkpoints.delete(zxid)
  }

  #checkpoint(zxid: Zxid): SortedEntries {
    const entries = this.#current?.checkpoints.get(zxid)
    if (entries === undefined) throw new Error(`There is no checkpoint at 0x${zxid.toString(16)}.`)
    return entries
  }

  #openStore(): MemoryStore | undefined {
    return this.#stores.find(({ isOpen, files }) => isOpen && files === this.#current)
  }

  #openFiles(files: StoreFiles): MemoryStore {
    const store = new MemoryStore(files, this.#medium)
    this.#stores = [...this.#stores.filter(({ isOpen }) => isOpen), store]
    return store
  }

  #switchTo(files: StoreFiles | undefined): void {
    this.#openStore()?.close()
    this.#current = files
  }

  #check(operation: StoreOperation): void {
    const error = this.#options.fault?.(operation)
    if (error !== undefined) throw error
  }

  #run(operation: StoreOperation, effect: () => void, done: StoreDone): void {
    const crashCount = this.#crashCount
    const { defer = (step) => step() } = this.#options
    const later = (step: () => void): void =>
      defer(() => {
        if (this.#crashCount === crashCount) step()
      }, operation)
    later(() => {
      let failure: Error | undefined
      try {
        this.#check(operation)
        effect()
      } catch (error) {
        if (error instanceof InvariantError || !(error instanceof Error)) throw error
        failure = error
      }
      later(() => done(failure))
    })
  }
}
