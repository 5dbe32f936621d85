/**
 * Restores a server's state: loads the newest intact snapshot, then replays the log after it.
 *
 * 1. Unless the caller opts out, the recovered state is durable before `done`. A record that a killed process wrote without an fsync
 *    may be only in the page cache, and must not disappear after others have seen it.
 * 2. Nothing is skipped. A gap, damage or a missing file fails the start with the location, before any log file is changed.
 * 3. An older snapshot is used only if the log reaches from it to the zxid of every newer snapshot that failed to load.
 *
 * Compatibility: Apache ZooKeeper falls back to an older snapshot without checking that the log in between is complete, stops silently
 * at a damaged end marker in the middle of the log, and does not fsync what it recovers.
 */
import { assertInvariant, InvariantError } from '@quorate/protocol/platform/invariant'
import { counterOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { TreeLoader } from '@quorate/tree/snapshot/snapshot-image'
import type { Decompressor } from '../snapshot/compression.ts'
import {
  listLogs,
  listSnapshots,
  type SnapshotFile,
  versionDirectory,
} from '../disk/data-directories.ts'
import type { Disk, Done } from '../disk/disk.ts'
import { asError, LogError } from '../log-error.ts'
import { markerFormat, storedDataFormat } from './checkpoint-marker.ts'
import { finishReceivedState } from '../transfer/received-state.ts'
import {
  loadAtOnce,
  loadInSlices,
  type LoadPacing,
  loadSliceBytesDefault,
  type SlicedLoad,
} from './sliced-load.ts'
import {
  isPlausibleSnapshot,
  readSnapshotInSlices,
  type SnapshotSections,
} from '../snapshot/snapshot-reader.ts'
import { mayBeDamage } from './stored/open-store.ts'
import { inSteps } from '../disk/steps.ts'
import { type LogTail, settleTail } from '../txn-log/torn-tail.ts'
import { TxnLogReader } from '../txn-log/txn-log-reader.ts'

/** Where the recovered state goes. */
export interface RecoveryTarget {
  /** Returns a loader for an empty tree. Called again for each snapshot that is tried; discard whatever an earlier loader received. */
  newLoader(): TreeLoader
  /** A transaction after the snapshot, in zxid order; `bytes[start, end)` is valid during the call. */
  replay(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void
}

export interface RecoveryOptions extends LoadPacing {
  readonly disk: Disk
  /** dataDir; its snapshots are in its folder version-2. */
  readonly dataDirectory: string
  /** dataLogDir, or dataDir if dataLogDir is not set. */
  readonly logDirectory: string
  readonly target: RecoveryTarget
  readonly decompressor?: Decompressor
  /** `snapshot.trust.empty`: replay logs without any snapshot into an empty tree. */
  readonly trustsEmptySnapshot?: boolean
  /** Whether to make the recovered log durable. A caller that gives no durability guarantee can skip this. Default true. */
  readonly settlesLog?: boolean
  /** Whether a store checkpoint's marker file counts as a loaded snapshot. If false (default), a marker fails with STORE_REQUIRED. */
  readonly acceptsMarkers?: boolean
  /** Transactions that were durable. Recovery fails unless the state includes them. */
  readonly expectedZxids?: readonly Zxid[] | undefined
}

/** A problem that recovery was able to work around. */
export interface RecoveryReport {
  /**
   * `snapshotFailed`: an older snapshot was used. `tailCut`: the remains of an unacknowledged write were removed. `storeFailed`: the store
   * or a checkpoint is damaged, and an older checkpoint was used.
   */
  readonly type: 'snapshotFailed' | 'tailCut' | 'storeFailed'
  readonly file: string
  readonly offset: number | undefined
  readonly reason: string
}

export interface Recovery {
  /** Undefined if there is no snapshot yet. On such a first start, the caller writes snapshot.0 before anything else. */
  readonly snapshotZxid: Zxid | undefined
  readonly sections: SnapshotSections | undefined
  /** Set if the file at {@link snapshotZxid} is the marker of a checkpoint. */
  readonly isMarker?: boolean
  /** The last transaction that is in the recovered state; 0 when there is none. */
  readonly lastZxid: Zxid
  readonly replayedCount: number
  /** Length of what was replayed, without the framing of the log. */
  readonly replayedBytes: number
  readonly reports: readonly RecoveryReport[]
  /** The transactions after which the replayed log continues in another epoch. */
  readonly epochEnds?: readonly Zxid[]
}

export type RecoveryDone = (error: Error | undefined, recovery?: Recovery) => void

/** Recovery gives up after this many snapshots have failed to load, because the cause is then unlikely to be file damage. */
const snapshotsTriedMax = 100

/** Loads a snapshot, replays the log, makes the result durable, and calls `done`, possibly before it returns. */
export function recover(options: RecoveryOptions, done: RecoveryDone): void {
  new RecoveryRun(options).run(done)
}

/**
 * Reads what {@link recover} would load, by the same rules, and changes no file. It ignores a received state that is not installed yet.
 * @param read loads a snapshot, or the checkpoint that a marker stands for
 * @throws as {@link recover} fails
 */
export function recoverReadOnly(options: RecoveryOptions, read: SnapshotRead): Recovery {
  return loadAtOnce(new RecoveryRun({ ...options, acceptsMarkers: true }, read).loadState())
}

type SnapshotRead = typeof readSnapshotInSlices

class RecoveryRun {
  readonly #options: RecoveryOptions
  /** Without it, the caller opens the checkpoint of a marker after the recovery. */
  readonly #read: SnapshotRead | undefined
  readonly #data: string
  readonly #log: string
  readonly #reports: RecoveryReport[] = []
  /** Snapshots that failed, the newest first. */
  readonly #failed: SnapshotFile[] = []
  readonly #epochEnds: Zxid[] = []
  /** Set if a snapshot failed for a reason that says nothing about the file, such as its permissions. */
  #environmentError: unknown
  #tails: readonly LogTail[] = []
  #replayedCount = 0
  #replayedBytes = 0
  #recovery: Recovery | undefined

  constructor(options: RecoveryOptions, read?: SnapshotRead) {
    this.#read = read
    this.#options = options
    this.#data = versionDirectory(options.dataDirectory)
    this.#log = versionDirectory(options.logDirectory)
  }

  run(done: RecoveryDone): void {
    inSteps(
      [
        (next) => this.#settleDirectories(next),
        (next) => this.#finishReceivedState(next),
        (next) => this.#recover(next),
        (next) => this.#settleTails(next),
      ],
      (error) => (error === undefined ? done(undefined, this.#recovery) : done(error)),
    )
  }

  /** Fsyncs the directories, which a killed process may not have done. Recovery relies on their entries when it removes old files. */
  #settleDirectories(done: Done): void {
    const { disk, dataDirectory, logDirectory } = this.#options
    disk.makeDirectory(this.#data)
    disk.makeDirectory(this.#log)
    const directories = [...new Set([dataDirectory, logDirectory, this.#data, this.#log])]
    inSteps(
      directories.map((directory) => (next) => disk.syncNames(directory, next)),
      done,
    )
  }

  #finishReceivedState(done: Done): void {
    refuseMixedDirectories(this.#options)
    const directories = { dataDirectory: this.#data, logDirectory: this.#log }
    finishReceivedState(this.#options.disk, directories, done)
  }

  #recover(done: Done): void {
    this.#removeLeftovers()
    loadInSlices(this.loadState(), this.#options, done)
  }

  *loadState(): SlicedLoad<Recovery> {
    const loaded = yield* this.#loadNewest()
    // Only Quorate writes markers and outcomes, and it has settled the files of Apache ZooKeeper before that.
    const mayOverlap = loaded?.sections !== undefined && loaded.sections.hasOutcomes !== true
    const reader = yield* this.#replay(loaded?.snapshot.zxid ?? 0, mayOverlap)
    assertInvariant(
      this.#failed.every(({ zxid }) => zxid <= reader.zxid),
      'recovery reaches the zxid of every snapshot that it skipped',
      reader.zxid,
    )
    this.#recovery = {
      snapshotZxid: loaded?.snapshot.zxid,
      sections: loaded?.sections,
      ...(loaded !== undefined && loaded.sections === undefined && { isMarker: true }),
      lastZxid: reader.zxid,
      replayedCount: this.#replayedCount,
      replayedBytes: this.#replayedBytes,
      reports: this.#reports,
      ...(this.#epochEnds.length > 0 && { epochEnds: this.#epochEnds }),
    }
    this.#tails = this.#options.settlesLog === false ? [] : reader.tails
    const last = this.#tails.at(-1)
    assertInvariant(last?.kind !== 'damaged', 'recovery truncates no damaged log', last?.file)
    if (last?.kind === 'torn') {
      codeProbe('log.torn-tail-truncated')
      this.#reports.push({ type: 'tailCut', ...last })
    }
    return this.#recovery
  }

  #settleTails(done: Done): void {
    // Fsync every file read: a killed Apache ZooKeeper server may have fsynced neither its last log file nor the one before.
    inSteps(
      this.#tails.map((tail) => (next) => settleTail(this.#options.disk, this.#log, tail, next)),
      done,
    )
  }

  /** Removes the temporary files of snapshots that a crash interrupted. */
  #removeLeftovers(): void {
    for (const name of this.#options.disk.list(this.#data)) {
      if (/^(snapshot|received)\./.test(name) && name.endsWith('.tmp')) {
        this.#options.disk.remove(`${this.#data}/${name}`)
      }
    }
  }

  *#loadNewest(): SlicedLoad<
    { readonly snapshot: SnapshotFile; readonly sections?: SnapshotSections } | undefined
  > {
    const snapshots = listSnapshots(this.#options.disk, this.#data)
    for (const snapshot of snapshots.slice(0, snapshotsTriedMax)) {
      const isMarker = this.#isMarker(snapshot)
      if (isMarker && this.#read === undefined) return { snapshot }
      const sections = yield* this.#load(snapshot)
      if (sections !== undefined) return isMarker ? { snapshot } : { snapshot, sections }
    }
    const [failed] = this.#failed
    if (failed !== undefined) {
      throw new LogError(
        'SNAPSHOT_NONE_USABLE',
        `no snapshot in ${this.#data} can be loaded (${this.#reports[0]!.reason})`,
        { file: failed.path, cause: this.#environmentError },
      )
    }
    const [log] = listLogs(this.#options.disk, this.#log)
    if (log !== undefined && this.#options.trustsEmptySnapshot !== true) {
      throw new LogError(
        'LOG_WITHOUT_SNAPSHOT',
        `there are log files but no snapshot in ${this.#data}; restore it, or set snapshot.trust.empty=true once if there never was one`,
        { file: log.path },
      )
    }
    return undefined
  }

  #isMarker(snapshot: SnapshotFile): boolean {
    const format = markerFormat(this.#options.disk, snapshot)
    if (format === undefined) return false
    if (format === storedDataFormat && this.#options.acceptsMarkers === true) return true
    // A marker has no checksum, so no later format differs from this one in a single bit.
    const isFlipped = Number.isInteger(Math.log2((format ^ storedDataFormat) >>> 0))
    if (isFlipped && this.#options.expectedZxids !== undefined) return false
    const remedy =
      format === storedDataFormat
        ? 'Set quorate.storage=rocksdb, or run `quorate convert --storage memory`'
        : 'Start the version of Quorate that wrote it'
    throw new LogError(
      'STORE_REQUIRED',
      `this directory has data format ${format}, which keeps the tree in a store. ${remedy}`,
      { file: snapshot.path },
    )
  }

  *#load(snapshot: SnapshotFile): SlicedLoad<SnapshotSections | undefined> {
    const { disk, target, decompressor, loadSliceBytes } = this.#options
    try {
      const format = markerFormat(disk, snapshot)
      if (format !== undefined && format !== storedDataFormat)
        throw new LogError('SNAPSHOT_DAMAGED', `no marker has data format ${format}`, {
          file: snapshot.path,
        })
      if (!isPlausibleSnapshot(disk, snapshot)) {
        throw new LogError('SNAPSHOT_DAMAGED', 'the file does not start or end like a snapshot', {
          file: snapshot.path,
        })
      }
      const loader = target.newLoader()
      return yield* (this.#read ?? readSnapshotInSlices)({
        loadSliceBytes,
        disk,
        snapshot,
        loader,
        decompressor,
      })
    } catch (error) {
      // A bug is not a damaged file, and no reason to fall back to an older snapshot.
      if (error instanceof InvariantError) throw error
      codeProbe('log.snapshot-skipped')
      this.#failed.push(snapshot)
      if (!mayBeDamage(error)) this.#environmentError = error
      const { message } = asError(error)
      const offset = error instanceof LogError ? error.offset : undefined
      this.#reports.push({ type: 'snapshotFailed', file: snapshot.path, offset, reason: message })
      return undefined
    }
  }

  *#replay(after: Zxid, mayOverlap: boolean): SlicedLoad<TxnLogReader> {
    const { disk, loadSliceBytes = loadSliceBytesDefault } = this.#options
    const directory = this.#log
    const reader = new TxnLogReader({
      disk,
      directory,
      after,
      mayOverlap,
      expectedZxids: this.#options.expectedZxids,
    })
    try {
      while (this.#replaySlice(reader, loadSliceBytes)) yield reader.progress
    } finally {
      reader.close()
    }
    this.#refuseGap(reader.zxid, Infinity)
    this.#refuseLostEnd(reader)
    return reader
  }

  #refuseLostEnd({ zxid, tails }: TxnLogReader): void {
    const tail = tails.at(-1)
    if (tail?.corruptAfter === zxid || tail?.corruptAfter === -1) {
      const message = `${tail.reason}. It was written in full, so it may have been acknowledged`
      throw new LogError('LOG_DAMAGED', message, tail)
    }
    const expected = Math.max(0, ...(this.#options.expectedZxids ?? []))
    if (zxid >= expected) return
    codeProbe('log.ends-before-mark')
    throw new LogError(
      tail?.kind === 'torn' ? 'LOG_DAMAGED' : 'LOG_HOLE',
      `the intact history ends at zxid 0x${zxid.toString(16)}, but this server had stored 0x${expected.toString(16)}`,
      tail ?? { file: this.#log },
    )
  }

  /** @returns whether there may be more transactions */
  #replaySlice(reader: TxnLogReader, sliceBytes: number): boolean {
    const { target } = this.#options
    for (const sliceEnd = this.#replayedBytes + sliceBytes; this.#replayedBytes < sliceEnd;) {
      const before = reader.zxid
      if (!reader.next()) return false
      assertInvariant(reader.zxid > before, 'the log is replayed in order', reader.zxid, before)
      this.#refuseGap(before, reader.zxid)
      if (reader.zxid !== before + 1 && before > 0) this.#epochEnds.push(before)
      target.replay(reader.zxid, reader.bytes, reader.start, reader.end)
      this.#replayedCount++
      this.#replayedBytes += reader.end - reader.start
    }
    return true
  }

  /**
   * Throws if the log skips the zxid of a snapshot that failed to load. The log does not show where an epoch ends, so only a snapshot can
   * reveal that the end of one is missing. (A zxid with counter 0 belongs to no transaction.)
   */
  #refuseGap(before: Zxid, next: Zxid): void {
    const lost = this.#failed.find(
      ({ zxid }) => before < zxid && zxid < next && (counterOf(zxid) !== 0 || next === Infinity),
    )
    if (lost === undefined) return
    const reason = this.#reports.find(({ file }) => file === lost.path)!.reason
    throw new LogError(
      'SNAPSHOT_NONE_USABLE',
      `the snapshot at zxid 0x${lost.zxid.toString(16)} cannot be loaded (${reason}), and the log lacks the transactions between 0x${before.toString(16)} and that zxid`,
      { file: lost.path, cause: this.#environmentError },
    )
  }
}

/** ZOOKEEPER-2967: a file in the wrong one of two directories means that the configuration changed but the files were not moved. */
export function refuseMixedDirectories(
  options: Pick<RecoveryOptions, 'disk' | 'dataDirectory' | 'logDirectory'>,
): void {
  const { disk, dataDirectory, logDirectory } = options
  if (dataDirectory === logDirectory) return
  const [log] = listLogs(disk, versionDirectory(dataDirectory))
  if (log !== undefined) {
    throw new LogError(
      'LOG_IN_SNAPSHOT_DIRECTORY',
      `dataLogDir is ${logDirectory}, but this log file is in dataDir; move the log files to ${versionDirectory(logDirectory)}, or remove dataLogDir if it was added by mistake`,
      { file: log.path },
    )
  }
  const [snapshot] = listSnapshots(disk, versionDirectory(logDirectory))
  if (snapshot !== undefined) {
    throw new LogError(
      'SNAPSHOT_IN_LOG_DIRECTORY',
      `dataDir is ${dataDirectory}, but this snapshot is in dataLogDir; move the snapshots to ${versionDirectory(dataDirectory)}`,
      { file: snapshot.path },
    )
  }
}
