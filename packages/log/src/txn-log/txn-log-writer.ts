/**
 * Writes the transaction log.
 *
 * 1. A sync succeeds only when everything appended before it is durable, including the name of its file. Syncs do not overlap.
 * 2. Records are on disk in append order. A crash leaves a prefix of them.
 * 3. After a failed write or fsync, nothing more is appended. The state after a failed fsync is unknown, and a later successful one
 *    proves nothing about the earlier pages.
 * 4. A file is closed only once the next exists. If that cannot be created and the open file is gone from its directory, records go to
 *    the open file, and each sync tries again. The server's memory may then be the only copy of its data, so it must keep running.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { logName } from '../disk/data-directories.ts'
import type { Disk, Done } from '../disk/disk.ts'
import { blockBytes, growPages, reservePages } from '../disk/pages.ts'
import { asError, LogError } from '../log-error.ts'
import { LogFile } from './log-file.ts'
import {
  frameLength,
  logHeaderLength,
  unsyncedBytesMax,
  writeLogHeader,
  writeRecord,
} from './log-format.ts'
import type { LogPlace, LogPlaces } from './log-places.ts'
import { Preallocation } from './preallocation.ts'

export interface TxnLogOptions {
  /** The most zeros to preallocate at once (`preAllocSize`). 0 or less disables preallocation. */
  readonly preallocateBytes: number
  /** The log rolls to a new file once it exceeds this size after an fsync (`txnLogSizeLimitInKb`). 0 or less means no limit. */
  readonly fileSizeMax: number
  /** If false (`forceSync=no`), `done` is called right after the write, and a power failure may lose acknowledged transactions. */
  readonly isSyncForced: boolean
  /** An index that receives the offsets of written records, so that readers can start from them. */
  readonly places?: LogPlaces
  /** Called whenever the next file cannot be created, and the log continues in the open one. */
  readonly rollFailed?: (error: Error) => void
}

const txnLogDefaults: TxnLogOptions = {
  preallocateBytes: 64 * 1_048_576,
  fileSizeMax: -1,
  isSyncForced: true,
}

/** Records that go to one file together. */
interface Batch {
  readonly firstZxid: Zxid
  /** Whether the batch is to start a new file, which is named after its first zxid. Its bytes then begin with a header. */
  readonly startsFile: boolean
  /** The disk writes from these pages. The batch has the same offset in its first block as it will have in the file. */
  readonly bytes: Uint8Array
  readonly start: number
  end: number
  /** Records within a long batch, for the index. */
  places: LogPlace[] | undefined
}

/** Only a single record makes a batch longer. */
const batchBytesMax = 4 * unsyncedBytesMax
/** Room for the offset in the first block, and for the zeros that the disk may add after the records. */
const marginBytes = 1_048_576
const sparesMax = 2
const placeShift = 18

export class TxnLog {
  readonly #disk: Disk
  readonly #directory: string
  readonly #options: TxnLogOptions
  readonly #preallocation: Preallocation
  #file: LogFile | undefined
  /** The records appended since the last sync began. There are several batches only after a roll, or when one is full. */
  #pending: Batch[] = []
  /** Reusable buffers of written batches. One buffer fills while another is being fsynced. */
  readonly #spares: Uint8Array[] = []
  #startsFile = true
  /** Where the last record ends in its batch. */
  #lastEnd = 0
  #lastZxid: Zxid = -1
  #bytesSinceRoll = 0
  #isSyncing = false
  #failure: LogError | undefined

  /** @param directory the version-2 folder of dataLogDir, which must exist */
  constructor(disk: Disk, directory: string, options: Partial<TxnLogOptions> = {}) {
    this.#disk = disk
    this.#directory = directory
    this.#options = { ...txnLogDefaults, ...options }
    this.#preallocation = new Preallocation(this.#options)
  }

  /** Bytes of records since the start or the last {@link roll}. */
  get bytesSinceRoll(): number {
    return this.#bytesSinceRoll
  }

  /** The bytes that have been written to the current file. */
  get filePosition(): number {
    return this.#file?.position ?? 0
  }

  /** The path of the file that takes the next record. Undefined if that record starts a new file. */
  get openPath(): string | undefined {
    return this.#startsFile || this.#hasNewFilePending() ? undefined : this.#file?.path
  }

  /** The error that makes the log reject appends, if any. */
  get failure(): LogError | undefined {
    return this.#failure
  }

  /**
   * Buffers a copy of a transaction, which the next {@link sync} writes.
   * @throws LogError LOG_FAILED after a failure, LOG_ORDER if `zxid` does not increase
   */
  append(zxid: Zxid, txn: Uint8Array): void {
    if (this.#failure !== undefined) throw this.#failure
    if (zxid <= this.#lastZxid) {
      throw new LogError('LOG_ORDER', `zxid ${zxid} was appended after ${this.#lastZxid}`)
    }
    this.#lastZxid = zxid
    const recordBytes = frameLength + txn.length
    const batch = this.#batchFor(zxid, recordBytes)
    const at = batch.end
    const end = at + recordBytes
    growPages(batch.bytes, end)
    writeRecord(batch.bytes, at, txn)
    if (at >>> placeShift !== end >>> placeShift) (batch.places ??= []).push({ zxid, offset: at })
    batch.end = end
    this.#lastEnd = end
    this.#bytesSinceRoll += recordBytes
  }

  /** Makes all appended records durable with one write and one fsync (more after a roll), then calls `done`. Calls must not overlap. */
  sync(done: Done): void {
    if (this.#failure !== undefined) return done(this.#failure)
    assertInvariant(!this.#isSyncing, 'syncs of the transaction log do not overlap')
    this.#isSyncing = true
    const batches = this.#pending
    this.#pending = []
    this.#writeBatches(batches, 0, done)
  }

  /** What is appended from now on goes to a new file. */
  roll(): void {
    if (this.#bytesSinceRoll === 0) return
    this.#startsFile = true
    this.#bytesSinceRoll = 0
  }

  /** Syncs the pending records and closes the file. No sync may be in flight. */
  close(done: Done): void {
    this.sync((error) => {
      const file = this.#file
      this.#file = undefined
      this.#failure ??= new LogError('LOG_CLOSED', 'the log was closed')
      // After a failure, the file is already closed.
      if (error !== undefined || file === undefined) done(error)
      else file.close(done)
    })
  }

  /** Closes the file without syncing, after a failure elsewhere. No sync may be in flight. */
  leave(): void {
    this.#failure ??= new LogError('LOG_CLOSED', 'the log was closed')
    this.#file?.leave()
    this.#file = undefined
  }

  #batchFor(zxid: Zxid, recordBytes: number): Batch {
    const startsFile = this.#startsFile
    const last = this.#pending.at(-1)
    if (last !== undefined && !startsFile && last.end + recordBytes <= batchBytesMax) return last
    const spare = recordBytes <= batchBytesMax ? this.#spares.pop() : undefined
    const bytes = spare ?? reservePages(Math.max(batchBytesMax, recordBytes) + marginBytes)
    const start = startsFile ? 0 : this.#lastEnd % blockBytes
    const batch: Batch = {
      firstZxid: zxid,
      startsFile,
      bytes,
      start,
      end: start,
      places: undefined,
    }
    if (startsFile) {
      growPages(bytes, logHeaderLength)
      writeLogHeader(bytes, 0)
      batch.end = logHeaderLength
      this.#startsFile = false
    }
    this.#pending.push(batch)
    return batch
  }

  #writeBatches(batches: readonly Batch[], index: number, done: Done): void {
    const batch = batches[index]
    if (batch === undefined) return this.#finishSync(done)
    this.#withFileFor(batch, (openError, file) => {
      if (file === undefined) return this.#fail(openError, done)
      const isNewFile = file.position === 0
      assertInvariant(batch.startsFile || !isNewFile, 'a log file begins with a header')
      const start = batch.startsFile && !isNewFile ? logHeaderLength : batch.start
      const offset = Math.max(file.position, logHeaderLength)
      file.append(batch.bytes, start, batch.end, (error) => {
        if (error !== undefined) return this.#fail(error, done)
        this.#options.places?.add(file.path, { zxid: batch.firstZxid, offset })
        for (const place of batch.places ?? [])
          this.#options.places?.add(file.path, {
            ...place,
            offset: file.position - batch.end + place.offset,
          })
        this.#makeNameDurable(isNewFile, (nameError) => {
          if (nameError !== undefined) return this.#fail(nameError, done)
          this.#keepSpare(batch.bytes)
          this.#writeBatches(batches, index + 1, done)
        })
      })
    })
  }

  #keepSpare(bytes: Uint8Array): void {
    // A larger buffer is rarely needed again, and would hold its memory.
    if (bytes.length <= unsyncedBytesMax && this.#spares.length < sparesMax)
      this.#spares.push(bytes)
  }

  #finishSync(done: Done): void {
    assertInvariant(this.#isSyncing, 'each sync of the log ends once')
    const { fileSizeMax } = this.#options
    if (fileSizeMax > 0 && this.filePosition > fileSizeMax && !this.#hasNewFilePending())
      this.roll()
    this.#isSyncing = false
    done()
    // Preallocate after `done`, so that any sync that `done` started goes first.
    if (this.#failure === undefined && !this.#startsFile) this.#file?.extend()
  }

  #hasNewFilePending(): boolean {
    return this.#pending.some((batch) => batch.startsFile)
  }

  /** Passes the batch's file to `ready`: the current file, or a new one that replaces it. */
  #withFileFor(batch: Batch, ready: (error: Error | undefined, file?: LogFile) => void): void {
    const before = this.#file
    if (!batch.startsFile) return ready(undefined, before)
    let file: LogFile
    try {
      file = this.#createFile(batch.firstZxid)
    } catch (error) {
      if (before === undefined || this.#isListed(before)) return ready(asError(error))
      this.#startsFile = true
      this.#options.rollFailed?.(asError(error))
      return ready(undefined, before)
    }
    this.#file = file
    if (before === undefined) return ready(undefined, file)
    before.close((error) => (error === undefined ? ready(undefined, file) : ready(error)))
  }

  #isListed({ path }: LogFile): boolean {
    const names = ifReadable(() => this.#disk.list(this.#directory)) ?? []
    return names.some((name) => path === `${this.#directory}/${name}`)
  }

  #createFile(zxid: Zxid): LogFile {
    const name = logName(zxid)
    const path = `${this.#directory}/${name}`
    if (this.#disk.list(this.#directory).includes(name))
      throw new LogError('LOG_FILE_EXISTS', 'a file with this name already exists', { file: path })
    return new LogFile(this.#disk, path, {
      isSyncForced: this.#options.isSyncForced,
      preallocation: this.#preallocation,
    })
  }

  #makeNameDurable(isNewFile: boolean, done: Done): void {
    if (!isNewFile || !this.#options.isSyncForced) done()
    else this.#disk.syncNames(this.#directory, done)
  }

  #fail(cause: Error | undefined, done: Done): void {
    codeProbe('log.writes-stopped')
    this.#failure ??= new LogError(
      'LOG_FAILED',
      `cannot write the transaction log (${cause?.message ?? 'no log file is open'}). Writes have stopped. Fix the disk error and restart the server`,
      { file: this.#file?.path ?? this.#directory, cause },
    )
    this.#file?.leave()
    this.#file = undefined
    done(this.#failure)
  }
}
