/**
 * Reads a member's log after a zxid, for learners that are too far behind for the transactions in memory.
 *
 * 1. The records continue from `after` without a gap (ZOOKEEPER-2846). The reader stops at the first gap.
 * 2. The log alone does not show where an epoch ends. A snapshot whose zxid is not in the log indicates a possible gap.
 * 3. The reader stops at the last transaction that was durable when it was opened, and ignores anything written after it.
 */
import type { ProposalReader } from '@quorate/consensus/engine/engine-ports'
import { fileSize, listLogs, listSnapshots } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { isPlausibleSnapshot } from '@quorate/log/snapshot/snapshot-reader'
import { LogFileReader } from '@quorate/log/txn-log/log-file-reader'
import { isSuccessor } from '@quorate/log/txn-log/log-format'
import type { LogPlaces } from '@quorate/log/txn-log/log-places'
import { TxnLogReader } from '@quorate/log/txn-log/txn-log-reader'
import { indexAt } from '@quorate/log/directory/inventory'
import { counterOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { ifReadable } from '@quorate/protocol/platform/if-readable'

export interface LedgerLogOptions {
  readonly disk: Disk
  /** The version-2 folder of dataDir. */
  readonly dataDirectory: string
  /** The version-2 folder of dataLogDir. */
  readonly logDirectory: string
  readonly places?: LogPlaces
  /** The last transactions of recent epochs, which the log must not skip. */
  readonly expectedZxids?: readonly Zxid[]
}

export interface LedgerRange {
  readonly after: Zxid
  /** The last durable transaction. */
  readonly upTo: Zxid
}

/**
 * This limit bounds the time and the memory that the search for a zxid takes.
 *
 * Compatibility: a learner gets a snapshot if its last transaction is in a log file of more than 64 MiB that is not among the last 16 files
 * that the leader has written since it loaded its ledger. An Apache ZooKeeper leader may send a DIFF from disk in this case.
 */
const searchBytesMax = 64 * 1_048_576
export const indexSliceBytes: number = 4 * 1_048_576

/** Returns undefined if the log does not continue from `after`, or if the search would take too long. */
export function openLedgerLog(
  options: LedgerLogOptions,
  range: LedgerRange,
): LedgerLogReader | undefined {
  if (range.after > range.upTo || searchBytes(options, range.after) > searchBytesMax)
    return undefined
  const exact = new LedgerLogReader(options, { after: range.after - 1, upTo: range.upTo })
  if (exact.next() && exact.zxid === range.after) return exact
  exact.close()
  const reader = new LedgerLogReader(options, range)
  const isEnd = range.after === range.upTo
  if (isBase(options, range.after) && (isEnd || reader.peek() !== undefined)) return reader
  // A zxid with the counter 0 marks the start of an epoch and has no transaction. If the log has the epoch's first transaction, everything
  // before it is the ledger that the epoch's leader started with.
  if (counterOf(range.after) === 0 && !isEnd && reader.peek() === range.after + 1) return reader
  codeProbe('history.log-does-not-continue')
  reader.close()
  return undefined
}

/**
 * Indexes one more slice of the file that holds `zxid`, so that a reader which can wait finds it in a file of any size.
 * @returns false if there was nothing to do
 */
export function indexLedgerLog(options: LedgerLogOptions, zxid: Zxid): boolean {
  const { disk, logDirectory, places } = options
  let reader: LogFileReader | undefined
  try {
    if (places === undefined || searchBytes(options, zxid) <= searchBytesMax) return false
    const { path } = listLogs(disk, logDirectory).findLast((log) => log.zxid <= zxid)!
    const from = places.find(path, Infinity)
    reader = new LogFileReader(disk, path, from)
    const endOffset = (from?.offset ?? 0) + indexSliceBytes
    while (reader.offset < endOffset && reader.next()) places.add(path, reader)
    return places.find(path, Infinity) !== from
  } catch {
    // The file is damaged or has been purged, which the caller's next read reports as a gap.
    return false
  } finally {
    reader?.close()
  }
}

/** The most bytes that must be read to find `zxid`. */
export function searchBytes({ disk, logDirectory, places }: LedgerLogOptions, zxid: Zxid): number {
  const holder = listLogs(disk, logDirectory).findLast((log) => log.zxid <= zxid)
  if (holder === undefined) return 0
  const size = fileSize(disk, holder.path)
  // The reader starts just before `zxid`.
  return places?.searchBytes(holder.path, zxid - 1, size) ?? size
}

/**
 * Whether the log continues from a snapshot at `zxid`. The last transaction of the first snapshot, or of one received from a leader, is not
 * in the log.
 */
function isBase(options: LedgerLogOptions, zxid: Zxid): boolean {
  const { disk, dataDirectory } = options
  const snapshot = listSnapshots(disk, dataDirectory).find((one) => one.zxid === zxid)
  // Another program may have purged the file since it was listed.
  return snapshot !== undefined && ifReadable(() => isPlausibleSnapshot(disk, snapshot)) === true
}

/** The size of the newest snapshot, and of the log files after the one that holds the first transaction after `after`. */
export function ledgerSizes(
  options: LedgerLogOptions,
  after: Zxid,
): { readonly snapshotBytes: number; readonly logBytes: number } {
  const { disk, dataDirectory, logDirectory } = options
  const [newest] = listSnapshots(disk, dataDirectory)
  const logs = listLogs(disk, logDirectory)
  const behind = logs.slice(indexAt(logs, after + 1) + 1)
  return {
    snapshotBytes: newest === undefined ? 0 : fileSize(disk, newest.path),
    logBytes: behind.reduce((sum, log) => sum + fileSize(disk, log.path), 0),
  }
}

export class LedgerLogReader implements ProposalReader {
  zxid: Zxid
  #isOver = false
  /** Whether `peek` has read a record that `next` has not returned yet. */
  #isAhead = false
  readonly #upTo: Zxid
  readonly #reader: TxnLogReader
  /**
   * The zxids of the snapshots, in descending order; without purging there are thousands. A log that skips one of them has a gap. Apache
   * ZooKeeper also names snapshots with an epoch's counter-0 zxid, and can leave a snapshot that the preceding log does not lead up to.
   */
  readonly #snapshotZxids: Zxid[]

  constructor(options: LedgerLogOptions, range: LedgerRange) {
    this.zxid = range.after
    this.#upTo = range.upTo
    const { disk, dataDirectory, logDirectory: directory, places, expectedZxids } = options
    this.#snapshotZxids = listSnapshots(disk, dataDirectory).map(({ zxid }) => zxid)
    this.#reader = new TxnLogReader({
      disk,
      directory,
      places,
      expectedZxids,
      after: range.after,
    })
  }

  get bytes(): Uint8Array {
    return this.#reader.bytes
  }

  get start(): number {
    return this.#reader.start
  }

  get end(): number {
    return this.#reader.end
  }

  next(): boolean {
    if (this.#isOver) return false
    if (this.zxid >= this.#upTo || (!this.#isAhead && !this.#read())) {
      this.close()
      return false
    }
    this.#isAhead = false
    this.zxid = this.#reader.zxid
    return true
  }

  /** The zxid that {@link next} will advance to, or undefined if no record continues the log. */
  peek(): Zxid | undefined {
    this.#isAhead ||= this.#read()
    return this.#isAhead ? this.#reader.zxid : undefined
  }

  close(): void {
    this.#isOver = true
    this.#reader.close()
  }

  /** Advances to the next record, and returns whether it exists and follows the previous one without a gap. */
  #read(): boolean {
    try {
      return this.#reader.next() && this.#isNext(this.#reader.zxid)
    } catch {
      // The log has a gap or is damaged, or a file was purged in the meantime. The learner gets a snapshot instead.
      return false
    }
  }

  #isNext(next: Zxid): boolean {
    const zxids = this.#snapshotZxids
    while (zxids.length > 0 && zxids.at(-1)! <= this.zxid) zxids.pop()
    return isSuccessor(this.zxid, next) && (zxids.at(-1) ?? next) >= next
  }
}
