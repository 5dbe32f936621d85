/**
 * Checks whether records whose zxid goes backwards are duplicates of records that were read earlier.
 *
 * Apache ZooKeeper followers write such logs. When a synchronisation is interrupted, transactions reach the log but not the in-memory state
 * (ZOOKEEPER-4541, ZOOKEEPER-4712), and the next leader sends them again. Apache ZooKeeper replays both copies. The second copy changes
 * nothing, because all records between the two are repeated too, so it is skipped. A different record with a zxid that was already read
 * means that the ledger has forked, and is rejected.
 *
 * The follower can start a new file at any point of a repetition, and names it after its first record. So the first copy can be in any
 * earlier file, and the order of the names can differ from the order in which the files were written.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'
import { txnDigestLength, txnHeaderLength, txnType } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** A record, as `bytes[start, end)`. */
export interface LoggedRecord {
  readonly zxid: Zxid
  readonly bytes: Uint8Array
  readonly start: number
  readonly end: number
}

/** A log file, and the zxid of its first record. */
export interface SearchedFile {
  readonly path: string
  readonly zxid: Zxid
}

/** A second reader over the earlier records, starting at the beginning of their file. */
interface EarlierRecords extends LoggedRecord {
  next(): boolean
  close(): void
}

/**
 * Whether a record reports that the leader could not parse a write request. Apache ZooKeeper 3.9 logs this error under the last zxid that
 * it assigned, after the transaction that owns that zxid. The record changes nothing.
 */
export function isUnreadableWrite({ bytes, start, end }: LoggedRecord): boolean {
  return (
    txnType(bytes, start) === OpCode.error &&
    end - start >= txnHeaderLength + 4 &&
    readInt32(bytes, start + txnHeaderLength) === ErrorCode.MarshallingError
  )
}

export class RepeatedRecords {
  readonly #files: readonly SearchedFile[]
  readonly #open: (path: string) => EarlierRecords
  #earlier: EarlierRecords | undefined

  /** @param files the files that may hold a first copy, in the order of their names */
  constructor(files: readonly SearchedFile[], open: (path: string) => EarlierRecords) {
    this.#files = files
    this.#open = open
  }

  /** Whether a file has the same transaction. Duplicates come in ascending runs, so the search first continues from the previous match. */
  hold(record: LoggedRecord): boolean {
    if (this.#earlier !== undefined && reaches(this.#earlier, record)) return true
    for (const { path, zxid } of this.#files.toReversed()) {
      if (zxid > record.zxid) continue
      this.close()
      this.#earlier = this.#open(path)
      if (reaches(this.#earlier, record)) return true
    }
    return false
  }

  close(): void {
    this.#earlier?.close()
    this.#earlier = undefined
  }
}

function reaches(earlier: EarlierRecords, record: LoggedRecord): boolean {
  while (earlier.zxid < record.zxid) if (!earlier.next()) return false
  return earlier.zxid === record.zxid && isSameTxn(comparable(earlier), comparable(record))
}

/** A leader that does not know digests sends its copy without one. */
function isSameTxn(one: Uint8Array, other: Uint8Array): boolean {
  if (one.length > other.length) return isSameTxn(other, one)
  const extraLength = other.length - one.length
  if (extraLength !== 0 && extraLength !== txnDigestLength) return false
  for (let i = 0; i < one.length; i++) if (one[i] !== other[i]) return false
  return true
}

/**
 * When Apache ZooKeeper applies a failed multi, it changes the type of each operation to `error`, and logs or sends that form from then on.
 *
 *     multi = TxnHeader · int count · {int type · buffer body} × count
 */
function comparable({ bytes, start, end }: LoggedRecord): Uint8Array {
  const txn = bytes.subarray(start, end)
  if (txnType(txn) !== OpCode.multi) return txn
  const applied = new Uint8Array(txn)
  let hasFailed = false
  let at = txnHeaderLength + 4
  for (let left = readInt32(txn, txnHeaderLength); left > 0 && at + 8 <= txn.length; left--) {
    hasFailed ||= readInt32(txn, at) === OpCode.error
    writeInt32(applied, at, OpCode.error)
    at += 8 + Math.max(0, readInt32(txn, at + 4))
  }
  return hasFailed ? applied : txn
}
