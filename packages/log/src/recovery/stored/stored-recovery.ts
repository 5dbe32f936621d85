/**
 * Restores a tree that is kept in a store, in two passes over the log:
 *
 * 1. `recover` checks the log after the newest marker and makes it durable. In a format 1 directory it also loads the newest snapshot
 *    into a new store.
 * 2. The log after the store's zxid is applied. It is durable by then, so a long replay may write to the store.
 *
 * If the store cannot be read, each checkpoint is read in full, newest first, and the first intact one replaces it.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { counterOf, formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { TreeLoader } from '@quorate/tree/snapshot/snapshot-image'
import { readTreeRecord } from '@quorate/tree/stored/format/tree-record'
import type { KeyValueStore } from '@quorate/tree/stored/ports/key-value-store'
import { listSnapshots, versionDirectory } from '../../disk/data-directories.ts'
import type { Done } from '../../disk/disk.ts'
import { handOver, inSteps, type Step } from '../../disk/steps.ts'
import { asError, LogError } from '../../log-error.ts'
import { TxnLogReader } from '../../txn-log/txn-log-reader.ts'
import {
  recover,
  type Recovery,
  type RecoveryOptions,
  type RecoveryReport,
  type RecoveryTarget,
} from '../recovery.ts'
import {
  loadInSlices,
  type LoadPacing,
  loadSliceBytesDefault,
  type PausedLoad,
  type SlicedLoad,
} from '../sliced-load.ts'
import { adoptStore, markedCheckpoints, restoreCheckpoint } from './checkpoints.ts'
import { flushingPacing } from './flushing-pacing.ts'
import { NewStore } from './new-store.ts'
import { mayBeDamage, OpenStore, storeFailed, type StoreLocation } from './open-store.ts'
import { finishReceivedStore } from './received-store.ts'
import { clearStoreCheck, isStoreCheckRequested, readAll } from './store-check.ts'

export interface StoredRecoveryOptions
  extends StoreLocation, Omit<RecoveryOptions, 'target' | 'settlesLog' | 'acceptsMarkers'> {
  /**
   * Whether to replay the log only up to the newest checkpoint, which the store has normally passed already. A tree from a fuzzy snapshot
   * is still replayed until it is consistent. Default false.
   */
  readonly stopsAtCheckpoint?: boolean
  /** Receives each transaction after the newest checkpoint, whether the store has it or not. */
  readonly logged?: RecoveryTarget['replay'] | undefined
  /** Receives each replayed transaction. If recovery falls back to a checkpoint, the calls restart at an earlier zxid. */
  readonly replayed?: RecoveryTarget['replay'] | undefined
  /** A migration from this snapshot keeps the log from the returned zxid on, which must have no gap. Default: only what a replay needs. */
  readonly keptZxid?: ((snapshotZxid: Zxid) => Zxid) | undefined
  /** Called before replayed transactions are written to the store, which waits for `done`. */
  readonly flushing?: ((done: () => void) => void) | undefined
}

/** `snapshotZxid` is that of the newest checkpoint. */
export interface StoredRecovery extends Recovery {
  /** The open store, which the caller must close. */
  readonly open: OpenStore
  /** The log after the newest checkpoint. */
  readonly sinceCheckpoint: Pick<Recovery, 'replayedCount' | 'replayedBytes'>
  /** Whether the store was built from a snapshot. */
  readonly isMigrated: boolean
}

/** Neither the store nor a checkpoint can be read. The log is intact. */
export class StoreUnusableError extends LogError {
  /** The end of the log. */
  readonly lastZxid: Zxid
  /** Why the store itself was refused. */
  readonly reason: string

  constructor(file: string, reason: string, lastZxid: Zxid) {
    super(
      'STORE_UNUSABLE',
      `neither the store nor any of its checkpoints can be read (${reason}). Check the disk`,
      { file },
    )
    this.lastZxid = lastZxid
    this.reason = reason
  }
}

export type StoredRecoveryDone = (error: Error | undefined, recovery?: StoredRecovery) => void

/** Calls `done` once, possibly before it returns. After an error no store is open. */
export function recoverStored(options: StoredRecoveryOptions, done: StoredRecoveryDone): void {
  new StoredRecoveryRun(options, done).run()
}

class StoredRecoveryRun {
  readonly #options: StoredRecoveryOptions
  readonly #done: StoredRecoveryDone
  readonly #pacing: LoadPacing
  readonly #reports: RecoveryReport[] = []
  #open: OpenStore | undefined
  #created: NewStore | undefined
  /** Set if the new store could not be created, so that the failure is not blamed on the snapshot being loaded. */
  #createError: Error | undefined
  #replayedCount = 0
  #replayedBytes = 0

  constructor(options: StoredRecoveryOptions, done: StoredRecoveryDone) {
    const { pauseLoad } = options
    const abandon = (load: PausedLoad): void => {
      load.abandon()
      this.#close()
    }
    this.#options = {
      ...options,
      pauseLoad: pauseLoad && ((load) => pauseLoad({ ...load, abandon: () => abandon(load) })),
    }
    this.#done = done
    this.#pacing = flushingPacing(
      this.#options,
      (written) => {
        const target = this.#open ?? this.#created
        if (target === undefined) return written()
        const write = (): void => handOver((next) => target.writeSlice(next), written)
        if (options.flushing && this.#open?.storage.isFlushDue === true) options.flushing(write)
        else write()
      },
      (error) => this.#fail(error),
    )
  }

  run(): void {
    handOver(
      (finished) => finishReceivedStore(this.#options, finished),
      (error) => (error ? this.#fail(storeFailed('install', error)) : this.#recoverLog()),
    )
  }

  #recoverLog(): void {
    const { logged = () => {} } = this.#options
    const target = { newLoader: () => this.#newLoader(), replay: logged }
    recover({ ...this.#options, ...this.#pacing, target, acceptsMarkers: true }, (error, log) => {
      if (log === undefined || this.#createError !== undefined)
        return this.#fail(this.#createError ?? error!)
      this.#reports.push(...log.reports)
      if (log.isMarker === true) this.#openCurrent(log)
      else this.#migrate(log)
    })
  }

  #newLoader(): TreeLoader {
    try {
      this.#close()
      this.#created = new NewStore(this.#options, this.#options)
      return this.#created.loader
    } catch (error) {
      this.#createError ??= storeFailed('create', asError(error))
      throw error
    }
  }

  #migrate(log: Recovery): void {
    const complete: Step = (next) => {
      const created = this.#created!
      inSteps(
        [(completed) => created.complete(completed), (opened) => this.#openCreated(opened)],
        next,
      )
    }
    const createEmpty: Step = (next) => {
      const [checkpoint = 0] = this.#options.store.directory.listCheckpoints()
      if (log.lastZxid > 0 && checkpoint > 0) throw markersMissing(this.#options.dataDirectory)
      const open = this.#use(() => this.#options.store.directory.create())
      open.tree.createSystemNodes()
      open.flush(true, next)
    }
    inSteps(
      [
        log.snapshotZxid === undefined ? createEmpty : complete,
        (next) =>
          adoptStore(
            this.#options,
            this.#open!,
            next,
            this.#options.keptZxid?.(log.snapshotZxid ?? 0),
          ),
        (next) => loadInSlices(this.#replay(log), this.#pacing, next),
      ],
      (error) => (error ? this.#fail(storeFailed('create', error)) : this.#finish(log)),
    )
  }

  #openCreated(done: Done): void {
    const { store } = this.#created!
    this.#created = undefined
    this.#use(() => store)
    done()
  }

  #openCurrent(log: Recovery): void {
    const check: Step = (next) => {
      const { store } = this.#use(() => this.#openExisting())
      if (!isStoreCheckRequested(this.#options)) return next()
      const place = { file: 'the store', totalBytes: store.statistics().diskBytes }
      loadInSlices(readAll(store, place, this.#sliceBytes), this.#pacing, next)
    }
    this.#try(log, 'the store', [check], () => markedCheckpoints(this.#options))
  }

  #fallBack(log: Recovery, [zxid, ...older]: readonly Zxid[]): void {
    if (zxid === undefined) {
      const { reason } = this.#reports.find(({ type }) => type === 'storeFailed')!
      return this.#fail(new StoreUnusableError(this.#options.dataDirectory, reason, log.lastZxid))
    }
    const name = `checkpoint 0x${formatZxid(zxid)}`
    const steps: Step[] = [
      (next) => loadInSlices(this.#check(zxid, name), this.#pacing, next),
      (next) => restoreCheckpoint(this.#options, zxid, next),
      (next) => {
        this.#use(() => this.#openExisting())
        next()
      },
    ]
    this.#try(log, name, steps, () => older)
  }

  /** Opens one copy of the state and replays the log onto it. If that copy is damaged, goes on with the checkpoints in `rest`. */
  #try(log: Recovery, name: string, open: readonly Step[], rest: () => readonly Zxid[]): void {
    const replay: Step = (next) => loadInSlices(this.#replay(log), this.#pacing, next)
    inSteps([...open, replay], (error) => {
      if (error === undefined) return this.#finish(log)
      if (!mayBeDamage(error) || isStoreAheadOfLog(error))
        return this.#fail(storeFailed('open', error))
      this.#close()
      const reason = error.message
      this.#reports.push({ type: 'storeFailed', file: name, offset: undefined, reason })
      let zxids: readonly Zxid[]
      try {
        zxids = rest()
      } catch (cause) {
        return this.#fail(storeFailed('open', asError(cause)))
      }
      this.#fallBack(log, zxids)
    })
  }

  *#check(zxid: Zxid, file: string): SlicedLoad<void> {
    const view = this.#options.store.directory.openCheckpoint(zxid)
    try {
      yield* readAll(view, { file, totalBytes: 0 }, this.#sliceBytes)
    } finally {
      view.close()
    }
  }

  *#replay(log: Recovery): SlicedLoad<void> {
    const { disk, dataDirectory, logDirectory, expectedZxids } = this.#options
    const { tree, storage } = this.#open!
    if (tree.znodes.count === 0) throw new Error('it contains no nodes')
    const after = tree.lastZxid
    const directory = versionDirectory(logDirectory)
    if (after > log.lastZxid) throw storeAheadOfLog(directory, log.lastZxid, after)
    const saved = listSnapshots(disk, versionDirectory(dataDirectory)).map(({ zxid }) => zxid)
    if (after < (saved.at(-1) ?? 0))
      throw new Error(`it is at zxid 0x${formatZxid(after)}, before the oldest marker`)
    const lastZxid = this.#replayEnd(log)
    this.#replayedCount = this.#replayedBytes = 0
    if (after >= lastZxid) return
    // The log alone cannot show that an epoch's last transactions are missing, but a checkpoint at one of their zxids can.
    const markers = saved.filter((zxid) => zxid > after && counterOf(zxid) !== 0)
    const reader = new TxnLogReader({
      disk,
      directory,
      after,
      expectedZxids,
    })
    try {
      for (let sliceEnd = this.#sliceBytes; reader.zxid < lastZxid && reader.next();) {
        const { zxid, bytes, start, end } = reader
        if (zxid > (markers.at(-1) ?? zxid)) break
        if (zxid === markers.at(-1)) markers.pop()
        tree.apply(bytes, start, end)
        storage.endTurn()
        this.#options.replayed?.(zxid, bytes, start, end)
        this.#replayedCount++
        this.#replayedBytes += end - start
        if (this.#replayedBytes < sliceEnd && !storage.isFull) continue
        sliceEnd = this.#replayedBytes + this.#sliceBytes
        yield reader.progress
      }
    } finally {
      reader.close()
    }
    if (tree.lastZxid < lastZxid)
      throw new Error(`the log lacks the transactions after 0x${formatZxid(tree.lastZxid)}`)
  }

  #replayEnd({ snapshotZxid = 0, lastZxid }: Recovery): Zxid {
    if (this.#options.stopsAtCheckpoint !== true) return lastZxid
    // A store from a fuzzy snapshot already has effects of the transactions up to this one.
    const { exactZxid } = readTreeRecord(this.#open!.store)
    return exactZxid > lastZxid ? snapshotZxid : Math.max(snapshotZxid, exactZxid)
  }

  get #sliceBytes(): number {
    return this.#options.loadSliceBytes ?? loadSliceBytesDefault
  }

  #openExisting(): KeyValueStore {
    const store = this.#options.store.directory.open()
    if (store === undefined) throw new Error('it is missing')
    return store
  }

  #use(open: () => KeyValueStore): OpenStore {
    this.#close()
    this.#open = new OpenStore(open(), this.#options)
    return this.#open
  }

  #close(): void {
    this.#open?.close()
    this.#open = undefined
    this.#created?.store.close()
    this.#created = undefined
  }

  #finish(log: Recovery): void {
    const isWhole =
      this.#options.stopsAtCheckpoint === true || this.#open!.tree.lastZxid >= log.lastZxid
    assertInvariant(isWhole, 'a recovered store has the whole log', log.lastZxid)
    assertInvariant(this.#created === undefined, 'recovery leaves one store open')
    const clear = (cleared: Done): void => {
      clearStoreCheck(this.#options)
      cleared()
    }
    handOver(clear, (error) => {
      if (error !== undefined) return this.#fail(error)
      this.#done(undefined, {
        ...log,
        snapshotZxid: log.snapshotZxid ?? 0,
        replayedCount: this.#replayedCount,
        replayedBytes: this.#replayedBytes,
        reports: this.#reports,
        open: this.#open!,
        sinceCheckpoint: { replayedCount: log.replayedCount, replayedBytes: log.replayedBytes },
        isMigrated: log.isMarker !== true && log.snapshotZxid !== undefined,
      })
    })
  }

  #fail(error: Error): void {
    this.#close()
    this.#done(error)
  }
}

/** The store holds only transactions that were durable in the log, so the log has lost data. Using a checkpoint would hide that. */
function storeAheadOfLog(file: string, lastZxid: Zxid, storedZxid: Zxid): LogError {
  return new LogError(
    'STORE_AHEAD_OF_LOG',
    `the log ends at zxid 0x${formatZxid(lastZxid)}, but the store is at 0x${formatZxid(storedZxid)}, so log files are missing or damaged. Check dataLogDir`,
    { file },
  )
}

/** The log may have been purged, so an empty tree in place of the store could lose data. */
function markersMissing(dataDirectory: string): LogError {
  return new LogError(
    'LOG_WITHOUT_SNAPSHOT',
    'there are log files and a store, but the snapshot.* files that mark its checkpoints are missing. Restore them from a backup',
    { file: versionDirectory(dataDirectory) },
  )
}

function isStoreAheadOfLog(error: Error): boolean {
  return error instanceof LogError && error.code === 'STORE_AHEAD_OF_LOG'
}
