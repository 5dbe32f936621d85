/** Reads committed transactions from a replica's log in pages, for the archive of scheduled backups. */
import type { ProposalReader } from '@quorate/consensus'
import { frameLength, txnZxid, writeRecord } from '@quorate/log/internal'
import { counterOf, JuteWriter, type Platform, readUint32, type Zxid } from '@quorate/protocol'

/** A place in a log. The checksum is that of the transaction with this zxid, if the log has it. */
export interface LogCursor {
  readonly zxid: Zxid
  readonly checksum?: number | undefined
}

export type LogPageHead =
  /** `tail` is before `committedZxid` if the page is full, or if later transactions are not durable here yet. */
  | { readonly type: 'records'; readonly tail: LogCursor; readonly committedZxid: Zxid }
  /** The log does not reach back to the requested place. */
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
}

/** A page ends with the record that reaches this size. It is read in one event-loop iteration. */
const pageBytes = 512 * 1_024
const noRecords = new Uint8Array(0)

/** @param committedZxid the last committed transaction, after a barrier */
export function readLogPage(
  log: PagedLog,
  { after, committedZxid }: { readonly after: LogCursor; readonly committedZxid: Zxid },
  platform: Platform,
): LogPage {
  // A zxid with the counter 0 marks the start of an epoch, and other replicas may not have it.
  if (after.zxid > committedZxid && counterOf(after.zxid) > 0) return emptyPage({ type: 'foreign' })
  const last = Math.min(committedZxid, log.durableZxid)
  const reader = after.zxid > last ? undefined : log.readAfter(after.zxid)
  try {
    // The reader starts on the requested transaction, if the log has it.
    const isOnTail = reader && txnZxid(reader.bytes, reader.start, reader.end) === after.zxid
    if (isOnTail === true && after.checksum !== undefined)
      if (platform.adler32(1, reader.bytes, reader.start, reader.end) !== after.checksum)
        return emptyPage({ type: 'foreign' })
    if (after.zxid >= last) return emptyPage({ type: 'records', tail: after, committedZxid })
    const page = reader && fill(reader, last, platform)
    if (page === undefined) return emptyPage({ type: 'gap' })
    return { head: { type: 'records', tail: page.tail, committedZxid }, records: page.records }
  } finally {
    reader?.close()
  }
}

function fill(
  reader: ProposalReader,
  last: Zxid,
  platform: Platform,
): { readonly tail: LogCursor; readonly records: Uint8Array } | undefined {
  const writer = new JuteWriter(4_096, platform)
  const frame = new Uint8Array(frameLength)
  let [zxid, checksumAt] = [-1, 0]
  while (writer.position < pageBytes && zxid < last && reader.next() && reader.zxid <= last) {
    const txn = reader.bytes.subarray(reader.start, reader.end)
    const at = writer.position
    // These two writes only make room for the record.
    writer.writeBytes(frame)
    writer.writeBytes(txn)
    writeRecord(writer.bytes, at, txn, platform)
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
