/** Compares one log file, while it is read, with the files before it. Only Apache ZooKeeper's files overlap; see repeated-records.ts. */
import type { Platform, Zxid } from '@quorate/protocol'
import type { DataFile } from '../disk/data-directories.ts'
import type { Disk } from '../disk/disk.ts'
import { repeatedRecordsIn } from './log-file-reader.ts'
import { isUnreadableWrite, type LoggedRecord, type RepeatedRecords } from './repeated-records.ts'

export interface OverlapParts {
  readonly disk: Disk
  readonly platform: Platform
  /** All log files, and the index of the one that is read. */
  readonly files: readonly DataFile[]
  readonly index: number
  /** Records up to this zxid are not replayed, and the files with their first copies may have been purged. */
  readonly after: Zxid
}

export class FileOverlap {
  /** The latest record that was older than an earlier record of this file. */
  lastRepeatedZxid: Zxid | undefined
  /** Whether {@link repeatsEarlierFile} has found every record so far. */
  hasFoundAll = true
  readonly #parts: OverlapParts
  #inEarlierFiles: RepeatedRecords | undefined
  #inAllFiles: RepeatedRecords | undefined

  constructor(parts: OverlapParts) {
    this.#parts = parts
  }

  /** Whether a record may be skipped that is the newest of this file so far, but not newer than the earlier files. */
  repeatsEarlierFile(record: LoggedRecord): boolean {
    const { index, after } = this.#parts
    const isReplayed = record.zxid > after
    if (isUnreadableWrite(record) || (!isReplayed && !this.hasFoundAll)) return true
    const isFound = (this.#inEarlierFiles ??= this.#search(index)).hold(record)
    this.hasFoundAll &&= isFound
    return isFound || !isReplayed
  }

  /** Whether a record may be skipped that is not the newest of this file so far. */
  repeatsAnyFile(record: LoggedRecord): boolean {
    const { index, after } = this.#parts
    this.lastRepeatedZxid = record.zxid
    return record.zxid <= after || (this.#inAllFiles ??= this.#search(index + 1)).hold(record)
  }

  close(): void {
    this.#inEarlierFiles?.close()
    this.#inAllFiles?.close()
  }

  #search(fileCount: number): RepeatedRecords {
    const { files, disk, platform } = this.#parts
    return repeatedRecordsIn(files.slice(0, fileCount), disk, platform)
  }
}
