/** Compares one log file, while it is read, with the files before it. Only Apache ZooKeeper's files overlap; see repeated-records.ts. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { DataFile } from '../disk/data-directories.ts'
import type { Disk } from '../disk/disk.ts'
import { isUnreadable } from '../disk/read-file.ts'
import { LogError } from '../log-error.ts'
import { LogFileReader, repeatedRecordsIn } from './log-file-reader.ts'
import { isUnreadableWrite, type LoggedRecord, type RepeatedRecords } from './repeated-records.ts'

export interface OverlapParts {
  readonly disk: Disk
  /** All log files, and the index of the one that is read. */
  readonly files: readonly DataFile[]
  readonly index: number
  /** Records up to this zxid are not replayed, and the files with their first copies may have been purged. */
  readonly after: Zxid
}

/**
 * Searches backwards from the file before `index`, for as long as each file has a record after `after`.
 * @returns the first such record of the earliest of those files
 */
export function findEarlierCopy(
  parts: OverlapParts,
): { readonly index: number; readonly offset: number } | undefined {
  const index = parts.index - 1
  const offset = index < 0 ? undefined : offsetAfter({ ...parts, index })
  return offset === undefined
    ? undefined
    : (findEarlierCopy({ ...parts, index }) ?? { index, offset })
}

function offsetAfter({ disk, files, index, after }: OverlapParts): number | undefined {
  let reader: LogFileReader | undefined
  try {
    reader = new LogFileReader(disk, files[index]!.path, undefined, () => true)
    while (reader.next()) if (reader.zxid > after) return reader.offset
  } catch (error) {
    // Nothing shows that this file is needed, so its damage must not prevent a start.
    if (!(error instanceof LogError) && !isUnreadable(error)) throw error
  } finally {
    reader?.close()
  }
  return undefined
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
    const { files, disk } = this.#parts
    return repeatedRecordsIn(files.slice(0, fileCount), disk)
  }
}
