/**
 * Reads the transaction log: the records after a given zxid, across all files of a directory.
 *
 * 1. Every returned record is intact, and its zxid is greater than the previous one.
 * 2. The first record continues from `after`, and every file continues the previous file, with the next counter or the start of a later
 *    epoch. A gap is rejected.
 * 3. Normally only the last file may end in a torn record. Apache ZooKeeper leaves a torn record in place and starts a new file, so a torn
 *    earlier file is accepted if the next file starts with the next zxid, or starts a later epoch and a crash explains the tear.
 */
import { type Platform, purePlatform, type Zxid } from '@quorate/protocol'
import { type DataFile, listLogs } from '../disk/data-directories.ts'
import type { Disk } from '../disk/disk.ts'
import { LogError } from '../log-error.ts'
import { LogFileReader } from './log-file-reader.ts'
import { isSuccessor } from './log-format.ts'
import type { LogPlaces } from './log-places.ts'
import { isUnreadableWrite, RepeatedRecords } from './repeated-records.ts'
import type { LoadProgress } from '../recovery/sliced-load.ts'
import type { LogTail } from './torn-tail.ts'

export interface TxnLogReaderOptions {
  readonly disk: Disk
  /** The version-2 folder of dataLogDir. */
  readonly directory: string
  /** Records with larger zxids are read. */
  readonly after: Zxid
  readonly platform?: Platform
  /** An index of record offsets from earlier readers. This reader adds the records that it skips. */
  readonly places?: LogPlaces | undefined
}

export class TxnLogReader {
  zxid: Zxid
  /** The current record's txn is `bytes[start, end)`, valid until the next {@link next}. */
  bytes: Uint8Array = new Uint8Array(0)
  start = 0
  end = 0
  /** The tails of the files that have been read to the end. */
  readonly tails: LogTail[] = []
  readonly #disk: Disk
  readonly #after: Zxid
  readonly #platform: Platform
  readonly #files: readonly DataFile[]
  readonly #places: LogPlaces | undefined
  #fileIndex = 0
  #current: LogFileReader | undefined
  #repeated: RepeatedRecords | undefined
  /** Whether no record of the current file has been returned yet. */
  #isFirst = true

  constructor(options: TxnLogReaderOptions) {
    this.#disk = options.disk
    this.#after = options.after
    this.zxid = options.after
    this.#places = options.places
    this.#platform = options.platform ?? purePlatform
    this.#files = listLogs(options.disk, options.directory)
    const first = this.#files.findLastIndex((file) => file.zxid <= options.after + 1)
    this.#fileIndex = Math.max(first, 0)
  }

  /** The file and offset of the current record. */
  get place(): { readonly file: string; readonly offset: number } {
    return { file: this.#current?.path ?? '', offset: this.#current?.offset ?? 0 }
  }

  /** How far the current file has been read. */
  get progress(): LoadProgress {
    const { file, offset } = this.place
    return { file, doneBytes: offset, totalBytes: this.#current?.size ?? 0 }
  }

  /**
   * Advances to the next record. Returns false if there is none.
   * @throws LogError LOG_DAMAGED, LOG_CUT, LOG_HOLE, and all that a LogFileReader throws
   */
  next(): boolean {
    for (;;) {
      const file = this.#current ?? this.#open()
      if (file === undefined) return false
      if (!file.next()) this.#closeFile(file)
      else if (this.#mayBeInPreviousFile(file)) this.#openEarlier(file)
      else if (file.zxid <= this.#after) this.#places?.add(file.path, file)
      else if (!this.#isRepeated(file)) return this.#take(file)
    }
  }

  close(): void {
    this.#repeated?.close()
    this.#current?.close()
    this.#current = undefined
    this.#fileIndex = this.#files.length
  }

  #open(): LogFileReader | undefined {
    const file = this.#files[this.#fileIndex]
    if (file === undefined) return undefined
    const from = this.#places?.find(file.path, this.#after)
    this.#current = new LogFileReader(this.#disk, file.path, this.#platform, from)
    this.#isFirst = true
    return this.#current
  }

  /** Whether the very first record read is a no-op error that may reuse a zxid. The real transaction is then in the previous file. */
  #mayBeInPreviousFile(file: LogFileReader): boolean {
    const isFirstRecord = this.#isFirst && this.tails.length === 0 && this.#fileIndex > 0
    const isNamedFor = this.#files[this.#fileIndex]?.zxid === file.zxid
    return isFirstRecord && isNamedFor && file.zxid === this.#after + 1 && isUnreadableWrite(file)
  }

  #openEarlier(file: LogFileReader): void {
    file.close()
    this.#current = undefined
    this.#fileIndex--
  }

  #closeFile(file: LogFileReader): void {
    const tail = file.tail!
    file.close()
    this.#repeated?.close()
    this.#repeated = undefined
    this.#current = undefined
    this.#fileIndex++
    this.tails.push(tail)
    if (tail.kind === 'damaged') {
      throw new LogError(
        'LOG_DAMAGED',
        `${tail.reason}. The log is damaged before its end. Restore the file from a backup or, in an ensemble, empty this server's data directories so that it resynchronises`,
        tail,
      )
    }
    const next = this.#files[this.#fileIndex]
    if (tail.kind === 'torn' && next !== undefined && !isContiguous(file.zxid, tail, next.zxid)) {
      throw new LogError(
        'LOG_CUT',
        `${tail.reason}, and the next file starts at ${hex(next.zxid)}, so records may be missing; only the last log file may end in an incomplete record`,
        tail,
      )
    }
  }

  /** Whether the record duplicates one in the previous file, as happens when Apache ZooKeeper logs it again in a new file. */
  #isRepeated(file: LogFileReader): boolean {
    const before = this.#files[this.#fileIndex - 1]
    if (file.zxid > this.zxid || before === undefined) return false
    if (file.zxid === this.zxid && isUnreadableWrite(file)) return true
    this.#repeated ??= new RepeatedRecords(
      () => new LogFileReader(this.#disk, before.path, this.#platform),
    )
    return this.#repeated.hold(file)
  }

  #take(file: LogFileReader): true {
    const before = this.zxid
    if (this.#isFirst && !isSuccessor(before, file.zxid)) this.#refuse(file, before)
    this.#isFirst = false
    this.zxid = file.zxid
    this.bytes = file.bytes
    this.start = file.start
    this.end = file.end
    return true
  }

  #refuse(file: LogFileReader, before: Zxid): never {
    if (file.zxid <= before) {
      throw new LogError('LOG_ORDER', `zxid ${hex(file.zxid)} follows ${hex(before)}`, this.place)
    }
    throw new LogError(
      'LOG_HOLE',
      `the log jumps from zxid ${hex(before)} to ${hex(file.zxid)}; the transactions in between are missing. Restore the missing log file or, in an ensemble, empty this server's data directories so that it resynchronises`,
      this.place,
    )
  }
}

/** Whether nothing is missing between the last intact record and the next file. */
function isContiguous(last: Zxid, { isUnexplained }: LogTail, next: Zxid): boolean {
  return next === last + 1 || (isUnexplained !== true && isSuccessor(last, next))
}

function hex(zxid: Zxid): string {
  return `0x${zxid.toString(16)}`
}
