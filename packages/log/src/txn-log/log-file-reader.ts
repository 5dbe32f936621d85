/**
 * Reads the records of one log file in order, through a sliding buffer. Only the zxid and type of each record are decoded.
 *
 * Exact duplicates of earlier records, and no-op error records that reuse a zxid, are skipped (see repeated-records.ts), so the returned
 * zxids always increase.
 */
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { txnType } from '@quorate/protocol/txn/txn-records'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { chunkBytesDefault, ChunkReader, fileSource } from '../disk/chunk-reader.ts'
import type { Disk, DiskFile } from '../disk/disk.ts'
import { LogError } from '../log-error.ts'
import {
  frameLength,
  frameStartLength,
  isFrameValid,
  isKnownTxnType,
  isLogHeader,
  type LogHeader,
  logHeaderLength,
  readLogHeader,
  txnZxid,
  unsyncedBytesMax,
} from './log-format.ts'
import type { LogPlace } from './log-places.ts'
import {
  isUnreadableWrite,
  type LoggedRecord,
  RepeatedRecords,
  type SearchedFile,
} from './repeated-records.ts'
import { classifyTail, type LogTail } from './torn-tail.ts'

export class LogFileReader {
  readonly path: string
  /** The zxid of the current record, or −1 before the first. */
  zxid: Zxid = -1
  /** The current record's txn is `bytes[start, end)`, valid until the next {@link next}. */
  bytes: Uint8Array = new Uint8Array(0)
  start = 0
  end = 0
  /** Where the current record starts in the file. */
  offset = 0
  readonly #disk: Disk
  readonly #file: DiskFile
  readonly #size: number
  readonly #chunks: ChunkReader
  #tail: LogTail | undefined
  #header: LogHeader | undefined
  readonly #maySkip: (record: LoggedRecord) => boolean
  #repeated: RepeatedRecords | undefined
  #firstZxid: Zxid | undefined

  /**
   * @param from the position of a previously read record at which to start reading
   * @param maySkip decides about each record whose zxid does not increase. By default, the record must have a copy in this file, unless it
   *   is older than the first record that was read.
   */
  constructor(
    disk: Disk,
    path: string,
    from?: LogPlace,
    maySkip?: (record: LoggedRecord) => boolean,
  ) {
    this.#maySkip = maySkip ?? (() => this.#isRepeated())
    this.path = path
    this.#disk = disk
    this.#file = disk.openForRead(path)
    const offset = from?.offset ?? 0
    try {
      this.#size = this.#file.size()
      this.#chunks = new ChunkReader(fileSource(this.#file, offset), {
        offset,
        chunkBytes: Math.min(chunkBytesDefault, this.#size + 1),
      })
      if (offset === 0) this.#readHeader()
    } catch (error) {
      this.#file.close()
      throw error
    }
  }

  /** Undefined if a crash destroyed the header, and all records with it, or if reading started after the header. */
  get header(): LogHeader | undefined {
    return this.#header
  }

  /** The size of the file in bytes. */
  get size(): number {
    return this.#size
  }

  /** How the file ends; undefined until {@link next} has returned false. */
  get tail(): LogTail | undefined {
    return this.#tail
  }

  /**
   * Advances to the next intact record. Returns false if there is none; {@link tail} then describes what follows the last one.
   * @throws LogError LOG_BAD_RECORD, LOG_UNKNOWN_TYPE, LOG_ORDER: the record is intact but invalid
   */
  next(): boolean {
    const before = this.zxid
    while (this.#step()) {
      if (this.zxid > before) return true
      this.#skipRepeatedRecords(before)
    }
    return false
  }

  #step(): boolean {
    if (this.#tail !== undefined) return false
    const chunks = this.#chunks
    const remaining = this.#size - chunks.offset
    if (!chunks.ensure(Math.min(frameStartLength, remaining)) || remaining < frameStartLength) {
      return this.#finish('the file ends inside a record')
    }
    const length = readInt32(chunks.bytes, chunks.position + 8)
    if (length <= 0) return this.#finish(`a record has an invalid length of ${length}`)
    const span = frameLength + length
    if (span > remaining || !chunks.ensure(span)) {
      return this.#finish(`a record of ${span} bytes extends past the end of the file`)
    }
    if (!isFrameValid(chunks.bytes, chunks.position, length)) {
      return this.#finish("a record's checksum or end marker is wrong")
    }
    this.#take(length)
    return true
  }

  close(): void {
    this.#repeated?.close()
    this.#file.close()
  }

  /** @throws LogError LOG_ORDER if the record is not a duplicate of an earlier one */
  #skipRepeatedRecords(before: Zxid): void {
    if (!isUnreadableWrite(this) && !this.#maySkip(this))
      this.#refuse('LOG_ORDER', `zxid 0x${formatZxid(this.zxid)} follows 0x${formatZxid(before)}`)
    this.zxid = before
  }

  #isRepeated(): boolean {
    if (this.zxid < this.#firstZxid!) return true
    this.#repeated ??= repeatedRecordsIn([{ path: this.path, zxid: 0 }], this.#disk)
    return this.#repeated.hold(this)
  }

  #readHeader(): void {
    const chunks = this.#chunks
    if (this.#size < logHeaderLength || !chunks.ensure(logHeaderLength)) {
      this.#tail = {
        file: this.path,
        offset: 0,
        kind: 'torn',
        reason: `the file has ${this.#size} bytes; its header needs ${logHeaderLength}`,
        discardedBytes: this.#size,
      }
      return
    }
    if (isLogHeader(chunks.bytes, chunks.position)) {
      this.#header = readLogHeader(chunks.bytes, chunks.position)
      chunks.position += logHeaderLength
      return
    }
    // The header is written together with the first records, so a torn write can lose it too.
    const tail = this.#judge('the file does not have a valid log header')
    const isHeaderLost = chunks.bytes.subarray(0, logHeaderLength).every((byte) => byte === 0)
    if (!isHeaderLost || tail.kind === 'damaged' || tail.discardedBytes > unsyncedBytesMax) {
      throw new LogError(
        'LOG_BAD_HEADER',
        'the file does not start with "ZKLG"; it is not a transaction log, or its header is damaged',
        { file: this.path, offset: 0 },
      )
    }
    this.#tail = { ...tail, kind: 'torn' }
  }

  #take(length: number): void {
    const chunks = this.#chunks
    const start = chunks.position + frameStartLength
    this.offset = chunks.offset
    this.bytes = chunks.bytes
    this.start = start
    this.end = start + length
    this.zxid = txnZxid(chunks.bytes, start, this.end)
    this.#firstZxid ??= this.zxid
    chunks.position += frameLength + length
    if (this.zxid < 0) {
      this.#refuse(
        'LOG_BAD_RECORD',
        `a record of ${length} bytes is not a valid transaction, or its epoch is 2^21 or more`,
      )
    }
    const type = txnType(chunks.bytes, start)
    if (!isKnownTxnType(type)) {
      this.#refuse(
        'LOG_UNKNOWN_TYPE',
        `transaction 0x${formatZxid(this.zxid)} has type ${type}, which this version does not support`,
      )
    }
  }

  #finish(reason: string): false {
    this.#tail = this.#judge(reason)
    return false
  }

  #judge(reason: string): LogTail {
    return classifyTail({
      file: this.#file,
      path: this.path,
      offset: this.#chunks.offset,
      reason,
      lastZxid: this.zxid,
    })
  }

  #refuse(code: 'LOG_BAD_RECORD' | 'LOG_ORDER' | 'LOG_UNKNOWN_TYPE', message: string): never {
    throw new LogError(code, message, { file: this.path, offset: this.offset })
  }
}

/** A search for first copies in these files. */
export function repeatedRecordsIn(files: readonly SearchedFile[], disk: Disk): RepeatedRecords {
  return new RepeatedRecords(files, (path) => new LogFileReader(disk, path, undefined, () => true))
}
