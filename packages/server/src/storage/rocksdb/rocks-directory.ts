/** A {@link StoreDirectory} of RocksDB databases in a data directory. The binding is loaded when the first one is opened. */
import { isDirectoryMissing } from '@quorate/log/disk/missing-directory'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type {
  KeyValueStore,
  KeyValueView,
  StoreDone,
} from '@quorate/tree/stored/ports/key-value-store'
import type { ImportedFiles, StoreDirectory } from '@quorate/tree/stored/ports/store-directory'
import { bindingVersion } from './binding.ts'
import { exportedFiles, PieceWriter } from './database-copy.ts'
import { createDatabase, getValue, openDatabase, scanRange } from './database.ts'
import { defaultBudgetBytes, type MemoryShares, memorySharesOf } from './memory-shares.ts'
import { RocksStore } from './rocks-store.ts'
import { copyDatabase, StoreFiles } from './store-files.ts'
import { closeToOthers } from '../../disk/file-modes.ts'

export interface RocksDirectoryOptions {
  readonly dataDir: string
  /** The whole memory budget, of which RocksDB takes its share. Default 256 MiB. */
  readonly budgetBytes?: number | undefined
  /** The table files that each database keeps open. Default: an eighth of the limit of open files, and at least 1,024. */
  readonly openFilesMax?: number | undefined
  /** Whether no file may change, as for a tool that inspects a stopped server. Default false. */
  readonly isReadOnly?: boolean | undefined
  /** The number of the repair in progress, if any. A store that a repair replaces is kept. */
  readonly repairNumber?: (() => number | undefined) | undefined
  /** Whether the current store has lost its marker files. The first replacement then keeps it, because it may be the only copy of the data. */
  readonly isUnmarked?: boolean | undefined
  /** Called before the removal of a checkpoint that newer ones have replaced. It may move the directory away. */
  readonly superseded?: ((path: string) => void) | undefined
}

export class RocksDirectory implements StoreDirectory {
  /** Another version of the binding may write tables that this one cannot read. */
  readonly fileFormat: string = `RocksDB binding ${bindingVersion}`
  readonly #files: StoreFiles
  readonly #shares: MemoryShares
  readonly #isReadOnly: boolean
  readonly #openFilesMax: number | undefined
  readonly #repairNumber: RocksDirectoryOptions['repairNumber']
  readonly #superseded: RocksDirectoryOptions['superseded']
  readonly #openStoreByNumber = new Map<number, RocksStore>()
  /** The stores whose files are arriving. */
  readonly #importByNumber = new Map<number, ImportedFiles>()
  readonly #checkpointViews = new Set<KeyValueView>()
  readonly #operations = new Set<Promise<void>>()
  #isTrashEmptied = false
  #isUnmarked: boolean

  constructor({
    dataDir,
    budgetBytes,
    openFilesMax,
    isReadOnly = false,
    repairNumber,
    isUnmarked = false,
    superseded,
  }: RocksDirectoryOptions) {
    this.#superseded = superseded
    this.#repairNumber = repairNumber
    this.#isUnmarked = isUnmarked
    this.#files = new StoreFiles(dataDir)
    this.#shares = memorySharesOf(budgetBytes ?? defaultBudgetBytes)
    this.#isReadOnly = isReadOnly
    this.#openFilesMax = openFilesMax
  }

  hasStore(): boolean {
    return this.#files.current() !== undefined
  }

  /** Whether there is any store, current or not. */
  hasFiles(): boolean {
    return this.#files.exists()
  }

  open(): KeyValueStore | undefined {
    const current = this.#files.current()
    if (current === undefined) return undefined
    assertInvariant(!this.#openStoreByNumber.has(current), 'the current store is not opened twice')
    this.#removeLeftovers()
    return this.#openStore(current, openDatabase)
  }

  create(): KeyValueStore {
    this.#requireWritable()
    this.#removeLeftovers()
    return this.#openStore(this.#files.create(), createDatabase)
  }

  importFiles(): ImportedFiles {
    this.#requireWritable()
    this.#removeLeftovers()
    const number = this.#files.create()
    const writer = new PieceWriter(this.#files.databasePath(number))
    let isDiscarded = false
    const files: ImportedFiles = {
      write: (piece, done) => this.#run(done, () => writer.write(piece)),
      open: (done) => {
        let store: RocksStore | undefined
        this.#run(
          (error) => done(error, store),
          async () => {
            await writer.sync()
            if (isDiscarded) throw new Error('The new store is discarded.')
            store = this.#openStore(number, openDatabase)
            this.#importByNumber.delete(number)
          },
        )
      },
      // The number stays taken while a write is in flight, which could otherwise reach the next store. The next start repeats a failed removal.
      discard: () => {
        if (isDiscarded || this.#importByNumber.get(number) !== files) return
        isDiscarded = true
        this.#run(
          () => {},
          async () => {
            await writer.whenIdle()
            this.#importByNumber.delete(number)
            this.#removeLeftovers()
          },
        )
      },
    }
    this.#importByNumber.set(number, files)
    return files
  }

  replace(store: KeyValueStore, done: StoreDone): void {
    const previous = this.#files.current()
    const [number, created] = [...this.#openStoreByNumber].find(([, each]) => each === store) ?? []
    assertInvariant(
      created?.isDurable === true && number !== undefined && number !== previous,
      'only a new, durable store replaces the current one',
    )
    this.#run(done, async () => {
      const repair = this.#repairNumber?.()
      const isUnused = previous !== undefined && !this.#openStoreByNumber.has(previous)
      // This comes first, because a start after a crash removes a store that is no longer current.
      if (this.#isUnmarked && isUnused && repair === undefined)
        await this.#files.keepUnmarked(previous)
      this.#isUnmarked = false
      await this.#files.markComplete(number)
      if (!created.isOpen) throw new Error('The new store is closed.')
      if (previous !== undefined) this.#openStoreByNumber.get(previous)?.close()
      if (previous !== undefined && repair !== undefined)
        this.#files.setAside({ store: previous, repair })
      this.#files.removeStores(this.#usedNumbers())
    })
  }

  remove(done: StoreDone): void {
    this.#run(done, async () => {
      const current = this.#files.current()
      if (current !== undefined) this.#openStoreByNumber.get(current)?.close()
      this.#files.removeStores(this.#usedNumbers())
      if (this.#usedNumbers().size === 0) await this.#files.removeRoot()
    })
  }

  listCheckpoints(): Zxid[] {
    const current = this.#files.current()
    return current === undefined ? [] : this.#files.checkpoints(current)
  }

  openCheckpoint(zxid: Zxid): KeyValueView {
    const { writeBufferBytes } = this.#shares
    const path = this.#checkpointPath(zxid)
    const database = openDatabase(path, {
      writeBufferBytes,
      openFilesMax: this.#openFilesMax,
      isReadOnly: true,
    })
    const view: KeyValueView = {
      get: (key) => getValue(database, key),
      scan: (range, limit) => scanRange(database, range, limit),
      close: () => {
        if (this.#checkpointViews.delete(view)) database.close()
      },
    }
    this.#checkpointViews.add(view)
    return view
  }

  restoreCheckpoint(zxid: Zxid, done: StoreDone): void {
    const current = this.#files.current() ?? 0
    assertInvariant(!this.#openStoreByNumber.has(current), 'an open store is not restored')
    this.#run(done, async () => {
      const checkpoint = this.#checkpointPath(zxid)
      this.#removeLeftovers()
      await this.#files.install(this.#files.databasePath(current), (path) =>
        copyDatabase(checkpoint, path),
      )
    })
  }

  removeCheckpoint(zxid: Zxid): void {
    this.#requireWritable()
    const newerCount = this.listCheckpoints().indexOf(zxid)
    if (newerCount < 0) return
    const path = this.#checkpointPath(zxid)
    if (newerCount > 1) this.#superseded?.(path)
    this.#files.discard(path)
  }

  /** Frees the space of overwritten and deleted values in the current store, if it is open. */
  async compact(): Promise<void> {
    await this.#openStoreByNumber.get(await this.#files.findCurrent())?.compact()
  }

  /** Whether a store is open although its directory is gone. */
  async isDeleted(): Promise<boolean> {
    const current = await this.#files.findCurrent().catch((error: unknown) => {
      return isDirectoryMissing(error) ? 0 : undefined
    })
    return current === 0 && this.#openStoreByNumber.size > 0
  }

  /** Closes every store and checkpoint that is still open. */
  close(): void {
    for (const each of [...this.#checkpointViews, ...this.#openStoreByNumber.values()]) each.close()
    for (const files of this.#importByNumber.values()) files.discard()
  }

  /** Resolves when no import, `replace`, `remove` or `restoreCheckpoint` is in flight. */
  async whenIdle(): Promise<void> {
    while (this.#operations.size > 0) await Promise.allSettled(this.#operations)
  }

  #openStore(number: number, open: typeof openDatabase): RocksStore {
    const files = this.#files
    const path = files.databasePath(number)
    if (!this.#isReadOnly) closeToOthers(path)
    const { writeBufferBytes } = this.#shares
    const store = new RocksStore({
      path,
      shares: this.#shares,
      isReadOnly: this.#isReadOnly,
      open: () =>
        open(path, {
          writeBufferBytes,
          openFilesMax: this.#openFilesMax,
          isReadOnly: this.#isReadOnly,
        }),
      saveCheckpoint: (zxid, create) => files.install(files.checkpointPath(number, zxid), create),
      exportCopy: async (create) => exportedFiles(await files.createTemporary(create)),
      closed: () => {
        this.#openStoreByNumber.delete(number)
        try {
          this.#removeLeftovers()
        } catch {
          // Closing must not fail. The next open or create tries again, and reports the error.
        }
      },
    })
    this.#openStoreByNumber.set(number, store)
    return store
  }

  /** Removes the stores that are neither current nor in use. */
  #removeLeftovers(): void {
    if (this.#isReadOnly) return
    if (!this.#isTrashEmptied) this.#files.emptyTrash()
    this.#isTrashEmptied = true
    this.#files.removeStores(this.#usedNumbers().add(this.#files.current() ?? 0))
  }

  #usedNumbers(): Set<number> {
    return new Set([...this.#openStoreByNumber.keys(), ...this.#importByNumber.keys()])
  }

  #checkpointPath(zxid: Zxid): string {
    if (!this.listCheckpoints().includes(zxid))
      throw new Error(`There is no checkpoint at 0x${zxid.toString(16)}.`)
    return this.#files.checkpointPath(this.#files.current()!, zxid)
  }

  #run(done: StoreDone, operation: () => Promise<void>): void {
    this.#requireWritable()
    const result = operation()
    this.#operations.add(result)
    const finish = (error?: Error): void => {
      this.#operations.delete(result)
      done(error)
    }
    void result.then(() => finish(), finish)
  }

  #requireWritable(): void {
    assertInvariant(!this.#isReadOnly, 'a read-only directory is not changed')
  }
}
