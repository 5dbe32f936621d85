/**
 * Lets chunks borrow their long values from the transaction log, while changes come so fast that they will expire within `logHoldMs` and
 * nobody reads them. Values that are retained for longer after all are then copied from the log (ADR 53).
 *
 * 1. The log is not purged after the `afterZxid` of a chunk that is still borrowing.
 * 2. A value is taken only from a durable record with the same zxid, time, path and value length.
 */
import { listLogs } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { LogError } from '@quorate/log/log-error'
import { LogPlaces } from '@quorate/log/txn-log/log-places'
import { TxnLogReader } from '@quorate/log/txn-log/txn-log-reader'
import { type FetchedDisk, whenRead } from '@quorate/log/disk/fetched-disk'
import { readInt32, readLong, spanEquals } from '@quorate/protocol/jute/bytes'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import {
  areValuesWhole,
  type BorrowedValue,
  borrowedValuesOf,
  writeValuesHead,
} from './borrowed-values.ts'
import { type Chunk, type ChunkContent, type Loan, readChunkContent } from './chunk.ts'
import type { JournalSettings } from './journal-settings.ts'
import type { SegmentFiles } from './segment-files.ts'

export interface LendingLog {
  /** The version-2 folder. */
  readonly directory: string
  readonly places: LogPlaces
  readonly writer: {
    readonly lastZxid: Zxid
    readonly durableZxid: Zxid
    sync(done: () => void): void
  }
}

export interface LogLoansParts {
  readonly settings: JournalSettings
  readonly disk: Disk
  readonly files: SegmentFiles
  readonly driver: { readonly monotonicMs: number; readonly wallMs: number }
}

/** A shorter burst at the rate of a heavy load is not one. */
const burstMs = 1_000
const cachedCountMax = 4
/** After so many disk errors in a row, changes are given up, because they keep the log from being purged. */
const failureCountMax = 16
const txnTimeAt = 20

export class LogLoans {
  log!: LendingLog
  /** False while the log is being truncated, replaced or replayed. */
  isLogOpen = false
  /** The total of the values that readers have asked the files for. */
  readBytes = 0
  readonly #parts: LogLoansParts
  /** How far the log was durable when each view began to read it. What the view has fetched may lack later records. */
  readonly #durableZxidByView = new WeakMap<FetchedDisk, Zxid>()
  readonly #cached = new Map<Loan, Uint8Array>()
  /** The recent bytes in excess of the rate of a heavy load. */
  #excessBytes = 0
  #sealedMs = 0
  #pausedUntilMs = -Infinity
  /** Infinity during a copy. */
  #nextCopyMs = -Infinity
  /** A read of the log is repeated after each miss. New buffers for every attempt would cause full collections. */
  #unfinished: { readonly loan: Loan; readonly values: Uint8Array } | undefined
  #failureCount = 0

  constructor(parts: LogLoansParts) {
    this.#parts = parts
  }

  /**
   * The loan of the next chunk, if the load is heavy.
   * @param sealedBytes the size of the previous chunk, with its values
   */
  next(sealedBytes: number, afterZxid: Zxid): Loan | undefined {
    const { settings, driver, files } = this.#parts
    if (!this.isLogOpen) return undefined
    const nowMs = driver.monotonicMs
    const bytesPerMs = settings.heavyBytesPerSecond / 1_000
    const excessBytes = this.#excessBytes + sealedBytes - (nowMs - this.#sealedMs) * bytesPerMs
    this.#excessBytes = Math.max(0, Math.min(excessBytes, 2 * burstMs * bytesPerMs))
    this.#sealedMs = nowMs
    if (excessBytes <= burstMs * bytesPerMs || nowMs < this.#pausedUntilMs) return undefined
    const place = { zxid: 0, offset: 0 }
    return {
      valuesLength: 0,
      valuesOffset: files.current('own')?.valuesBytes ?? 0,
      afterZxid,
      place,
    }
  }

  /** The log's index grows as its records become durable. */
  updatePlace(loan: Loan): void {
    const place = this.log.places.lastUpTo(loan.afterZxid)
    if (place !== undefined && place.zxid > loan.place.zxid) loan.place = place
  }

  /** Values are being read, which costs more from the log than their copies do. */
  pause(): void {
    this.#pausedUntilMs = this.#parts.driver.monotonicMs + this.#parts.settings.logHoldMs / 16
  }

  freeMemory(): void {
    this.#cached.clear()
  }

  readonly isBorrowing = ({ loan, place }: Chunk): boolean =>
    loan !== undefined && (place === undefined || !this.#parts.files.hasValues(place.segment))

  /** The chunks that borrow from a log which a received snapshot has replaced. Their files outlast a restart. */
  orphansAmong(chunks: readonly Chunk[]): readonly Chunk[] {
    const borrowing = chunks.filter(this.isBorrowing)
    if (borrowing.length === 0) return []
    try {
      const firstZxid = listLogs(this.#parts.disk, this.log.directory)[0]?.zxid ?? Infinity
      return borrowing.filter((chunk) => lastLogZxidMax(chunk) < firstZxid)
    } catch {
      // The recovery reports what is wrong with the directory.
      return borrowing
    }
  }

  /** Reads through the present view of the files. @returns undefined if the values are lost, or if the log is not open */
  valuesOf(chunk: Chunk, content: ChunkContent): Uint8Array | undefined {
    const loan = chunk.loan!
    const cached = this.#cached.get(loan)
    if (cached?.length === loan.valuesLength) return cached
    this.readBytes += loan.valuesLength
    const values = this.#read(chunk, borrowedValuesOf(chunk, content))
    if (this.#cached.size === cachedCountMax) this.#cached.delete(this.#cached.keys().next().value!)
    if (values !== undefined) this.#cached.set(loan, values)
    return values
  }

  /** The segment whose values are to be copied now, if any. */
  dueSegmentOf(chunks: readonly Chunk[]): number | undefined {
    const { settings, driver } = this.#parts
    const oldest =
      this.isLogOpen && driver.monotonicMs >= this.#nextCopyMs
        ? chunks.find(this.isBorrowing)
        : undefined
    const isDue =
      oldest !== undefined && Math.abs(driver.wallMs - oldest.lastMs) >= settings.logHoldMs
    return isDue ? oldest.place?.segment : undefined
  }

  /** Copies the values of a finished segment's borrowing chunks into a file of their own. */
  copyValues(chunks: readonly Chunk[], lost: () => void): void {
    const { disk, files, driver, settings } = this.#parts
    if (chunks.some(({ place }) => !place!.isWritten)) return
    const { place, loan } = chunks.at(-1)!
    const all = new Uint8Array(loan!.valuesOffset + loan!.valuesLength)
    const ended = (error?: Error): void => {
      this.#failureCount = error === undefined ? 0 : this.#failureCount + 1
      this.#nextCopyMs =
        error === undefined ? -Infinity : driver.monotonicMs + settings.logHoldMs / 16
      if (this.#failureCount >= failureCountMax) lost()
    }
    const copyFrom = (index: number): void => {
      const chunk = chunks[index]
      if (chunk === undefined) return files.writeValues(place!.segment, all, ended)
      whenRead(
        disk,
        (view) => chunk.place === undefined || this.#copy(view, chunk, all),
        (error, isCopied) => {
          if (isCopied === true && this.isLogOpen) return copyFrom(index + 1)
          if (error !== undefined && !(error instanceof LogError)) return ended(error)
          ended()
          lost()
        },
      )
    }
    this.#nextCopyMs = Infinity
    copyFrom(0)
  }

  #read(chunk: Chunk, borrowed: readonly BorrowedValue[]): Uint8Array | undefined {
    const { files } = this.#parts
    if (!this.isBorrowing(chunk)) {
      const values = files.readValues(chunk)
      return values && areValuesWhole(values, borrowed) ? values : undefined
    }
    try {
      return this.#readLog(files.view, chunk.loan!, borrowed)
    } catch (error) {
      if (files.view?.hasMissed === true) throw error
      return undefined
    }
  }

  #copy(view: FetchedDisk, chunk: Chunk, all: Uint8Array): boolean {
    const { files } = this.#parts
    const content = readChunkContent(files.readFrom(view, chunk), chunk)
    if (content === undefined) return false
    const borrowed = borrowedValuesOf(chunk, content)
    const values = this.#readLog(view, chunk.loan!, borrowed)
    if (values === undefined) return false
    writeValuesHead(values, borrowed)
    all.set(values, chunk.loan!.valuesOffset)
    return true
  }

  #readLog(
    view: FetchedDisk | undefined,
    loan: Loan,
    borrowed: readonly BorrowedValue[],
  ): Uint8Array | undefined {
    const { directory, writer } = this.log
    const lastZxid = borrowed.at(-1)?.zxid ?? 0
    if (!this.isLogOpen || lastZxid > writer.lastZxid) return undefined
    // A follower applies a transaction as soon as a quorum has it.
    if (lastZxid > writer.durableZxid) view?.waitFor((done) => writer.sync(done))
    if (view !== undefined && (this.#durableZxidByView.get(view) ?? -1) < lastZxid) {
      this.#durableZxidByView.set(view, writer.durableZxid)
      view.forget(directory)
    }
    this.updatePlace(loan)
    const { afterZxid: after, place, valuesLength } = loan
    const disk = view ?? this.#parts.disk
    const places = new LogPlaces()
    const file = listLogs(disk, directory).findLast(({ zxid }) => zxid <= place.zxid)
    if (file !== undefined) places.add(file.path, place)
    const log = new TxnLogReader({ disk, directory, after, places })
    if (this.#unfinished?.loan !== loan || this.#unfinished.values.length !== valuesLength)
      this.#unfinished = { loan, values: new Uint8Array(valuesLength) }
    const { values } = this.#unfinished
    try {
      const isWhole = borrowed.every((value) => copyValue(log, value, values))
      this.#unfinished = undefined
      return isWhole ? values : undefined
    } finally {
      log.close()
    }
  }
}

function copyValue(
  log: TxnLogReader,
  { zxid, timeMs, path, pathAtInTxn, start, length }: BorrowedValue,
  values: Uint8Array,
): boolean {
  while (log.zxid < zxid) if (!log.next()) return false
  const pathAt = log.start + pathAtInTxn
  const valueStart = pathAt + path.length + 4
  const isSame =
    log.zxid === zxid &&
    readLong(log.bytes, log.start + txnTimeAt) === timeMs &&
    spanEquals(path, log.bytes, pathAt, valueStart - 4) &&
    readInt32(log.bytes, valueStart - 4) === length
  if (isSame) values.set(log.bytes.subarray(valueStart, valueStart + length), start)
  return isSame
}

/** The journal of a partitioned group adds an offset to the zxids of the log. The loan shows how large that offset was at least. */
function lastLogZxidMax({ from, lastZxid, loan }: Chunk): Zxid {
  return lastZxid - Math.max(from.zxid - loan!.afterZxid, 0)
}
