/** Keeps the tree in memory, and loads it from the newest snapshot and the log. */
import type { Done } from '@quorate/log/disk/disk'
import { recover } from '@quorate/log/recovery/recovery'
import { migrateToMemory } from '@quorate/log/recovery/stored/migrate-to-memory'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { truncateLog } from '@quorate/log/txn-log/truncate-log'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import type { DiskLedgerOptions } from './disk-ledger-options.ts'
import { LedgerLoadPacer, type ReceivedSnapshot } from './ledger-load-pacer.ts'
import { LedgerLoader } from './ledger-loader.ts'
import type { LedgerLogOptions } from './ledger-log-reader.ts'
import type { LoadedTree, LoadRequest, TreeManager } from './tree-manager.ts'

export class MemoryTreeManager implements TreeManager {
  readonly flusher: undefined = undefined
  readonly isTreeKept = true
  readonly #options: DiskLedgerOptions
  readonly #directories: LedgerLogOptions
  readonly #loads: LedgerLoadPacer
  readonly #keptZxid: (snapshotZxid: Zxid) => Zxid
  #isMigrated = false
  #isAbandoned = false

  /** @param keptZxid see `StoredRecoveryOptions`. Repeating an interrupted conversion builds the store again first. */
  constructor(
    options: DiskLedgerOptions,
    directories: LedgerLogOptions,
    keptZxid: (snapshotZxid: Zxid) => Zxid,
  ) {
    this.#keptZxid = keptZxid
    this.#options = options
    this.#directories = directories
    this.#loads = new LedgerLoadPacer(options)
  }

  status(): undefined {
    return undefined
  }

  load(
    { progressed, expectedZxids }: LoadRequest,
    done: (result: LoadedTree | Error) => void,
  ): void {
    const options = { ...this.#options, ...this.#loads.pacing(progressed), expectedZxids }
    const { store } = options
    if (store === undefined || this.#isMigrated) return this.#recover(options, done)
    migrateToMemory({ ...options, store, keptZxid: this.#keptZxid }, (error, zxid) => {
      if (error !== undefined) return done(error)
      this.#isMigrated = true
      if (zxid !== undefined) {
        const message = `Converted the store to a snapshot at zxid 0x${formatZxid(zxid)}, and removed the store.`
        options.report({ level: 'info', code: 'STORE_MIGRATED', message, fields: { zxid } })
      }
      this.#recover(options, done)
    })
  }

  loadReceived(
    state: ReceivedSnapshot,
    progressed: (() => void) | undefined,
    done: (result: Tree | Error) => void,
  ): void {
    this.#loads.loadReceived(state, progressed, done)
  }

  adoptReceived(done: Done): void {
    done()
  }

  release(done: () => void): void {
    done()
  }

  truncate(zxid: Zxid, done: Done): void {
    truncateLog({ ...this.#directories, zxid }, done)
  }

  abandon(): void {
    this.#isAbandoned = true
    this.#loads.abandon()
  }

  #recover(options: DiskLedgerOptions, done: (result: LoadedTree | Error) => void): void {
    const loader = new LedgerLoader(options)
    recover({ ...options, target: loader }, (error, recovery) => {
      if (this.#isAbandoned) return
      if (recovery === undefined) return done(error ?? new Error('recovery returned no data'))
      const { tree, recent, replayed } = loader
      const loaded = { tree, recent, replayed, recovery }
      if (recovery.snapshotZxid !== undefined) done(loaded)
      else this.#writeFirstSnapshot(tree, (failure) => done(failure ?? loaded))
    })
  }

  /** The next start would refuse a log without a snapshot. */
  #writeFirstSnapshot(tree: Tree, done: Done): void {
    const { disk, snapshotOptions } = this.#options
    const directory = this.#directories.dataDirectory
    const options = { ...snapshotOptions }
    writeSnapshot(new SnapshotWriter(disk, directory, tree.openImage(), options), done)
  }
}
