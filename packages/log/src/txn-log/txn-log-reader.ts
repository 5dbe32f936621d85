/**
 * Reads the transaction log: the records after a given zxid, across all files of a directory.
 *
 * 1. Every returned record is intact, and its zxid is greater than the previous one.
 * 2. The first record continues from `after`, and every file continues the previous file, with the next counter or the start of a later
 *    epoch. A gap is rejected.
 * 3. Normally only the last file may end in a torn record. Apache ZooKeeper leaves a torn record in place and starts a new file, so a torn
 *    earlier file is accepted if the next file starts with the next zxid, or leaves no gap and a crash explains the tear.
 * 4. A record that Apache ZooKeeper has logged several times is returned once, in whichever files its copies are.
 */
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { indexAt } from '../directory/inventory.ts'
import { isLogGap } from '../directory/log-continuity.ts'
import { type DataFile, listLogs } from '../disk/data-directories.ts'
import type { Disk } from '../disk/disk.ts'
import { LogError } from '../log-error.ts'
import { FileOverlap, findEarlierCopy, type OverlapParts } from './file-overlap.ts'
import { LogFileReader } from './log-file-reader.ts'
import { isSuccessor } from './log-format.ts'
import type { LogPlaces } from './log-places.ts'
import { isUnreadableWrite } from './repeated-records.ts'
import type { LoadProgress } from '../recovery/sliced-load.ts'
import type { LogTail } from './torn-tail.ts'

export interface TxnLogReaderOptions {
  readonly disk: Disk
  /** The version-2 folder of dataLogDir. */
  readonly directory: string
  /** Records with larger zxids are read. */
  readonly after: Zxid
  /** An index of record offsets from earlier readers. This reader adds the records that it skips. */
  readonly places?: LogPlaces | undefined
  /** Whether Apache ZooKeeper may have written the files. Like its recovery, the reader then also searches the file that holds `after`. */
  readonly mayOverlap?: boolean
  /** Transactions that the log must not skip. The zxids alone do not show that the last records of an epoch are missing. */
  readonly expectedZxids?: readonly Zxid[] | undefined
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
  readonly #files: readonly DataFile[]
  readonly #places: LogPlaces | undefined
  readonly #expectedZxids: readonly Zxid[]
  #fileIndex = 0
  #current: LogFileReader | undefined
  #overlap: FileOverlap | undefined
  /** The highest zxid in the files of {@link tails}. */
  #earlierZxid: Zxid = -1
  /** Whether no record of the current file has been returned yet. */
  #isFirst = true

  constructor(options: TxnLogReaderOptions) {
    this.#disk = options.disk
    this.#after = options.after
    this.zxid = options.after
    this.#places = options.places
    this.#expectedZxids = options.expectedZxids ?? []
    this.#files = listLogs(options.disk, options.directory)
    const first = (this.#fileIndex = indexAt(this.#files, options.after + 1))
    const mayRepeat = options.mayOverlap === true && this.#files[first]?.zxid === options.after + 1
    if (mayRepeat && findEarlierCopy(this.#overlapParts) !== undefined) this.#fileIndex--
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
      else if (file.zxid <= this.#earlierZxid) this.#skipRepeated(file)
      else if (file.zxid <= this.zxid) this.#places?.add(file.path, file)
      else return this.#take(file)
    }
  }

  close(): void {
    this.#overlap?.close()
    this.#current?.close()
    this.#current = undefined
    this.#fileIndex = this.#files.length
  }

  get #overlapParts(): OverlapParts {
    return {
      disk: this.#disk,
      files: this.#files,
      index: this.#fileIndex,
      after: this.#after,
    }
  }

  #open(): LogFileReader | undefined {
    const file = this.#files[this.#fileIndex]
    if (file === undefined) return undefined
    const from = this.#places?.find(file.path, this.#after)
    const overlap = (this.#overlap = new FileOverlap(this.#overlapParts))
    this.#current = new LogFileReader(this.#disk, file.path, from, (record) =>
      overlap.repeatsAnyFile(record),
    )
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
    const overlap = this.#overlap!
    file.close()
    overlap.close()
    this.#current = undefined
    this.#fileIndex++
    const isSuperseded = file.zxid >= 0 && file.zxid < this.#earlierZxid && overlap.hasFoundAll
    this.tails.push(isSuperseded ? { ...tail, isSuperseded } : tail)
    this.#earlierZxid = Math.max(this.#earlierZxid, file.zxid)
    if (tail.kind === 'damaged') {
      throw new LogError('LOG_DAMAGED', `${tail.reason}. The log is damaged before its end`, tail)
    }
    if (this.#restartsEarlier(overlap)) return
    const next = this.#files[this.#fileIndex]
    const last = file.zxid < 0 ? file.zxid : this.#earlierZxid
    if (tail.kind === 'torn' && next !== undefined && !isContiguous(last, tail, next.zxid)) {
      throw new LogError(
        'LOG_CUT',
        `${tail.reason}, and the next file starts at 0x${formatZxid(next.zxid)}, so records may be missing; only the last log file may end in an incomplete record`,
        tail,
      )
    }
  }

  /** If a repetition continues in a file that is named before all those read so far, reads on from there: it can hold newer records. */
  #restartsEarlier({ lastRepeatedZxid }: FileOverlap): boolean {
    if (lastRepeatedZxid === undefined) return false
    const unread = this.#files.slice(0, this.#fileIndex - this.tails.length)
    const index = unread.findIndex(({ zxid }) => zxid === lastRepeatedZxid + 1)
    if (index < 0) return false
    this.#fileIndex = index
    this.#earlierZxid = -1
    this.tails.length = 0
    return true
  }

  #skipRepeated(file: LogFileReader): void {
    if (!this.#overlap!.repeatsEarlierFile(file)) this.#refuse(file)
  }

  #take(file: LogFileReader): true {
    if (isLogGap(this.zxid, file.zxid, this.#isFirst, this.#expectedZxids)) this.#refuse(file)
    this.#isFirst = false
    this.zxid = file.zxid
    this.bytes = file.bytes
    this.start = file.start
    this.end = file.end
    return true
  }

  #refuse(file: LogFileReader): never {
    const before = this.zxid
    if (file.zxid <= before) {
      throw new LogError(
        'LOG_ORDER',
        `zxid 0x${formatZxid(file.zxid)} follows 0x${formatZxid(before)}`,
        this.place,
      )
    }
    throw new LogError(
      'LOG_HOLE',
      `the log jumps from zxid 0x${formatZxid(before)} to 0x${formatZxid(file.zxid)}; the transactions in between are missing`,
      this.place,
    )
  }
}

/** Whether nothing is missing between the last intact record and the next file. */
function isContiguous(last: Zxid, { isUnexplained }: LogTail, next: Zxid): boolean {
  return next === last + 1 || (isUnexplained !== true && (next <= last || isSuccessor(last, next)))
}
