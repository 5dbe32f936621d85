/** Reads committed transactions from a replica's log in pages, for the archive of scheduled backups. */
import type { ProposalReader } from '@quorate/consensus/engine/engine-ports'
import { type FetchedDisk, whenRead } from '@quorate/log/disk/fetched-disk'
import { frameLength, txnZxid, writeRecord } from '@quorate/log/txn-log/log-format'
import { readUint32 } from '@quorate/protocol/jute/bytes'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { adler32 } from '@quorate/protocol/platform/adler32'
import { counterOf, type Zxid } from '@quorate/protocol/txn/zxid'
import {
  type LedgerLogOptions,
  indexLedgerLog,
  indexSliceBytes,
  openLedgerLog,
  searchBytes,
} from './ledger-log-reader.ts'

/** A place in a log. The checksum is that of the transaction with this zxid, if the log has it. */
export interface LogCursor {
  readonly zxid: Zxid
  readonly checksum?: number | undefined
}

export type LogPageHead =
  | {
      readonly type: 'records'
      /** It is before `committedZxid` if the page is full, or if later transactions are not durable here yet. */
      readonly tail: LogCursor
      readonly committedZxid: Zxid
      /** That of the requested transaction, if the log has it. */
      readonly checksum?: number | undefined
      /** The requested transaction cannot be read yet, and has not been compared. Ask again. */
      readonly isPending?: true
    }
  /** The log does not reach back to the requested place, which may or may not be in this replica's history. */
  | { readonly type: 'gap' }
  /** The requested place is not in this replica's history. */
  | { readonly type: 'foreign' }

export interface LogPage {
  readonly head: LogPageHead
  /** Framed as in a log file. */
  readonly records: Uint8Array
}

export interface PagedLog {
  readonly durableZxid: Zxid
  readAfter(after: Zxid): ProposalReader | undefined
  /** See `indexLedgerLog`. */
  indexToward(zxid: Zxid): boolean
}

/** A page ends with the record that reaches this size. It is built in one event-loop iteration. */
const pageBytes = 512 * 1_024
const noRecords = new Uint8Array(0)

/** Reads a page in the disk's background. `done` receives undefined if the directories cannot be listed. */
export function fetchLogPage(
  files: LedgerLogOptions,
  range: { readonly after: LogCursor; readonly committedZxid: Zxid; readonly durableZxid: Zxid },
  done: (page: LogPage | undefined) => void,
): void {
  const { durableZxid } = range
  let searchBytesAtStart = 0
  const logOn = (disk: FetchedDisk): PagedLog => ({
    durableZxid,
    readAfter: (after) =>
      disk.hasMissed ? undefined : openLedgerLog({ ...files, disk }, { after, upTo: durableZxid }),
    // Each attempt continues the index, so a slice is counted over all of them.
    indexToward(zxid) {
      const leftBytes = searchBytes({ ...files, disk }, zxid)
      searchBytesAtStart = Math.max(searchBytesAtStart, leftBytes)
      return (
        searchBytesAtStart - leftBytes >= indexSliceBytes ||
        indexLedgerLog({ ...files, disk }, zxid)
      )
    },
  })
  whenRead(
    files.disk,
    (disk) => readLogPage(logOn(disk), range),
    (_error, page) => done(page),
  )
}

/** @param committedZxid the last committed transaction, after a barrier */
export function readLogPage(
  log: PagedLog,
  { after, committedZxid }: { readonly after: LogCursor; readonly committedZxid: Zxid },
): LogPage {
  // A zxid with the counter 0 marks the start of an epoch, and other replicas may not have it.
  if (after.zxid > committedZxid && counterOf(after.zxid) > 0) return emptyPage({ type: 'foreign' })
  const last = Math.min(committedZxid, log.durableZxid)
  const unmoved = { type: 'records', tail: after, committedZxid } as const
  if (after.zxid > last ? counterOf(after.zxid) > 0 : log.indexToward(after.zxid))
    return emptyPage({ ...unmoved, isPending: true })
  const reader = after.zxid > last ? undefined : log.readAfter(after.zxid)
  try {
    // The reader starts on the requested transaction, if the log has it.
    const checksum =
      reader !== undefined && txnZxid(reader.bytes, reader.start, reader.end) === after.zxid
        ? adler32(1, reader.bytes, reader.start, reader.end)
        : undefined
    if (checksum !== undefined && checksum !== (after.checksum ?? checksum))
      return emptyPage({ type: 'foreign' })
    if (after.zxid >= last) return emptyPage({ ...unmoved, checksum })
    const page = reader && fill(reader, last)
    if (page === undefined)
      return emptyPage({ type: beginsAfter(log, after.zxid) ? 'foreign' : 'gap' })
    return { head: { ...unmoved, tail: page.tail, checksum }, records: page.records }
  } finally {
    reader?.close()
  }
}

/** Whether the tree was still empty after this transaction, as it is after a wipe that has left the epochs. */
function beginsAfter(log: PagedLog, zxid: Zxid): boolean {
  const reader = counterOf(zxid) > 0 ? log.readAfter(0) : undefined
  try {
    return reader?.next() === true && reader.zxid > zxid
  } finally {
    reader?.close()
  }
}

function fill(
  reader: ProposalReader,
  last: Zxid,
): { readonly tail: LogCursor; readonly records: Uint8Array } | undefined {
  const writer = new JuteWriter(4_096)
  const frame = new Uint8Array(frameLength)
  let zxid = -1
  let checksumAt = 0
  while (writer.position < pageBytes && zxid < last && reader.next() && reader.zxid <= last) {
    const txn = reader.bytes.subarray(reader.start, reader.end)
    const at = writer.position
    // These two writes only make room for the record.
    writer.writeBytes(frame)
    writer.writeBytes(txn)
    writeRecord(writer.bytes, at, txn)
    zxid = reader.zxid
    checksumAt = at + 4
  }
  if (zxid < 0) return undefined
  return {
    tail: { zxid, checksum: readUint32(writer.bytes, checksumAt) },
    records: writer.written(),
  }
}

function emptyPage(head: LogPageHead): LogPage {
  return { head, records: noRecords }
}
