/** Keeps the tree in a store. It opens the store for each load, and closes it before the log is truncated, replaced or closed. */
import type { Done } from '@quorate/log/disk/disk'
import { inSteps, type Step } from '@quorate/log/disk/steps'
import { LogError } from '@quorate/log/log-error'
import { loadInSlices } from '@quorate/log/recovery/sliced-load'
import {
  adoptStore,
  markedCheckpoints,
  restoreCheckpoint,
} from '@quorate/log/recovery/stored/checkpoints'
import { flushingPacing } from '@quorate/log/recovery/stored/flushing-pacing'
import { NewStore } from '@quorate/log/recovery/stored/new-store'
import {
  mayBeDamage,
  OpenStore,
  storeFailed,
  type StoreLocation,
} from '@quorate/log/recovery/stored/open-store'
import { requestStoreCheck } from '@quorate/log/recovery/stored/store-check'
import { recoverStored } from '@quorate/log/recovery/stored/stored-recovery'
import { readSnapshotInSlices } from '@quorate/log/snapshot/snapshot-reader'
import { truncateLog } from '@quorate/log/txn-log/truncate-log'
import { adoptReceivedStore } from '@quorate/log/recovery/stored/received-store'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import type { DiskLedgerOptions } from '../disk-ledger-options.ts'
import { LedgerLoadPacer, type ReceivedSnapshot } from '../ledger-load-pacer.ts'
import type { LedgerLogOptions } from '../ledger-log-reader.ts'
import { ObservedReplay } from '../observed-replay.ts'
import { RecentProposals } from '../recent-proposals.ts'
import type { LoadedTree, LoadRequest, TreeManager } from '../tree-manager.ts'
import type { FileSpool } from './files/file-spool.ts'
import { FileTransfers } from './files/file-transfers.ts'
import { type FlushCounters, type FlusherHost, StoreFlusher } from './store-flusher.ts'
import type { StoreOptions, StoreStatus } from './store-options.ts'

const flushTxnCountDefault = 20_000

type StoredOptions = DiskLedgerOptions & StoreLocation & { readonly store: StoreOptions }

export class StoredTreeManager implements TreeManager {
  readonly isTreeKept = false
  flusher: StoreFlusher | undefined
  readonly files: FileTransfers
  readonly #options: StoredOptions
  readonly #directories: LedgerLogOptions
  readonly #host: FlusherHost
  readonly #loads: LedgerLoadPacer
  readonly #counters: FlushCounters = {
    flushCount: 0,
    flushedBytes: 0,
    checkpointCount: 0,
    stallCount: 0,
  }
  #open: OpenStore | undefined
  #created: NewStore | undefined
  /** Set from `loadFiles` until its store is the open one. */
  #spool: FileSpool | undefined
  /** The store's zxid when it was last closed. */
  #releasedZxid: Zxid = 0
  #isAbandoned = false

  constructor(options: StoredOptions, directories: LedgerLogOptions, host: FlusherHost) {
    this.#options = options
    this.#directories = directories
    this.#loads = new LedgerLoadPacer(options)
    this.#host = {
      ...host,
      isTransferring: () => host.isTransferring() || this.files.isSending,
      flushed: (checkpointZxid) => {
        host.flushed(checkpointZxid)
        this.#flushed(checkpointZxid)
      },
      failed: (error) => {
        if (this.#isAbandoned) return
        if (mayBeDamage(error)) requestStoreCheck(options)
        host.failed(error)
      },
    }
    this.files = new FileTransfers(options, {
      source: () => this.flusher && { open: this.#open!, flusher: this.flusher },
      failed: (error) => this.#host.failed(error),
    })
  }

  status(): StoreStatus | undefined {
    if (this.#open === undefined || this.flusher === undefined) return undefined
    const { store, storage } = this.#open
    return { ...store.statistics(), ...this.#counters, storedZxid: storage.storedZxid }
  }

  load(
    { progressed, expectedZxids }: LoadRequest,
    done: (result: LoadedTree | Error) => void,
  ): void {
    this.#assertClosed()
    const recent = new RecentProposals(this.#options)
    const observed = new ObservedReplay(this.#options.observer)
    const options = {
      ...this.#options,
      ...this.#loads.pacing(progressed),
      expectedZxids,
      logged: recent.add.bind(recent),
      replayed: observed.add.bind(observed),
      keptZxid: this.#host.keptZxid,
      flushing: (flushed: () => void) => this.#host.flushJournal(flushed),
    }
    recoverStored(options, (error, recovery) => {
      if (this.#isAbandoned) return recovery?.open.close()
      if (recovery === undefined) return done(error!)
      const { open, isMigrated, ...result } = recovery
      if (isMigrated) {
        const zxid = result.snapshotZxid!
        const message = `Converted the snapshot at zxid 0x${formatZxid(zxid)} to a store, and removed the snapshots.`
        options.report({ level: 'info', code: 'STORE_MIGRATED', message, fields: { zxid } })
      }
      this.#open = open
      this.#startFlushing(open, result.replayedCount)
      done({ tree: open.tree, recovery: result, recent: recent.newest(), replayed: observed.kept })
    })
  }

  loadReceived(
    { disk, path, zxid }: ReceivedSnapshot,
    progressed: (() => void) | undefined,
    done: (result: Tree | Error) => void,
  ): void {
    this.#assertClosed()
    const { loadSliceBytes } = this.#options
    const pacing = this.#loads.pacing(progressed)
    const snapshot = { name: path, path, zxid, compression: 'none' } as const
    const ended: Done = (error) =>
      done(error === undefined ? this.#open!.tree : storeFailed('write', error))
    const fill: Step = (next) => {
      const created = (this.#created = new NewStore(this.#options, pacing))
      const { loader } = created
      const load = readSnapshotInSlices({ disk, snapshot, loader, loadSliceBytes })
      loadInSlices(
        load,
        flushingPacing(pacing, (written) => created.writeSlice(written), ended),
        next,
      )
    }
    const open: Step = (next) => {
      this.#open = new OpenStore(this.#created!.store, this.#options)
      this.#created = undefined
      next()
    }
    inSteps([fill, (next) => this.#created!.complete(next), open], ended)
  }

  adoptReceived(done: Done): void {
    const open = this.#open!
    this.files.isAccepting = true
    adoptStore(this.#options, open, (error) => {
      if (error === undefined && !this.#isAbandoned) this.#startFlushing(open, 0)
      done(error)
    })
  }

  /** Opens and verifies a received store. The current store stays open, and an error changes nothing. */
  loadFiles(
    spool: FileSpool,
    progressed: (() => void) | undefined,
    done: (result: OpenStore | Error) => void,
  ): void {
    this.#spool = spool
    spool.load(this.#loads.pacing(progressed), (result) => {
      if (result instanceof Error) this.#spool = undefined
      done(result)
    })
  }

  /** Replaces the ledger with the store from {@link loadFiles}. The previous tree has been released. */
  adoptFiles(open: OpenStore, done: Done): void {
    this.#assertClosed()
    this.#spool = undefined
    this.#open = open
    adoptReceivedStore(this.#options, open, (error) => {
      if (error !== undefined || this.#isAbandoned) return done(error)
      const zxid = open.tree.lastZxid
      const message = `Installed a copy of another server's store at zxid 0x${formatZxid(zxid)}.`
      this.#options.report({ level: 'info', code: 'STORE_COPIED', message, fields: { zxid } })
      this.#startFlushing(open, 0)
      done()
    })
  }

  release(done: () => void): void {
    if (this.flusher === undefined) return done()
    this.flusher.stop(() => {
      // A delayed acknowledgement runs first, and may fail the ledger.
      if (this.#isAbandoned) return
      this.#releasedZxid = this.#open!.storage.storedZxid
      this.#close()
      done()
    })
  }

  /** The store is rolled back first, so that it is never ahead of the log. */
  truncate(zxid: Zxid, done: Done): void {
    this.#assertClosed()
    const rollBack: Step = (next) => {
      if (this.#releasedZxid <= zxid) return next()
      const base = markedCheckpoints(this.#options).find((checkpoint) => checkpoint <= zxid)
      if (base !== undefined) return restoreCheckpoint(this.#options, base, next)
      const message = `cannot truncate the history to zxid 0x${formatZxid(zxid)}, because there is no checkpoint at or before that zxid; a full snapshot is needed instead`
      next(new LogError('LOG_TRUNCATE_IMPOSSIBLE', message))
    }
    inSteps([rollBack, (next) => truncateLog({ ...this.#directories, zxid }, next)], done)
  }

  abandon(): void {
    this.#isAbandoned = true
    this.#loads.abandon()
    this.flusher?.abandon()
    this.#created?.store.close()
    this.#spool?.abort()
    this.#close()
  }

  #startFlushing(open: OpenStore, unflushedCount: number): void {
    assertInvariant(open === this.#open && !this.flusher, 'only the open store has a flusher')
    open.onReadError = (error) => this.#host.failed(storeFailed('read', error))
    this.flusher = new StoreFlusher({
      open,
      location: this.#options,
      host: this.#host,
      counters: this.#counters,
      flushTxnCount: this.#options.store.flushTxnCount ?? flushTxnCountDefault,
      unflushedCount,
    })
  }

  #flushed(zxid: Zxid | undefined): void {
    this.#options.storeFlushed()
    if (zxid === undefined) return
    const message = `Saved a checkpoint of the store at zxid 0x${formatZxid(zxid)}.`
    this.#options.report({ level: 'info', code: 'CHECKPOINT_SAVED', message, fields: { zxid } })
    this.#options.checkpointSaved?.()
  }

  #assertClosed(): void {
    assertInvariant(this.#open === undefined, 'the store is closed before it is loaded or replaced')
  }

  #close(): void {
    this.#open?.close()
    this.#open = undefined
    this.flusher = undefined
  }
}
