/**
 * The transaction of a partitioned ensemble (type 605), and the pages in which a unit (a movable subtree) is copied between groups.
 *
 *     txn     int version (1) · vector<string key · string json> · long zxidOffset · long cleanUp · string unit · buffer page ·
 *             int purgeCount · boolean keepsTop · string result
 *     page    entry*
 *     entry   boolean exists · buffer path · [buffer data · vector<ACL> · StatPersisted(60) · boolean isEphemeral]
 */
import {
  boolean,
  buffer,
  type Codec,
  int,
  long,
  nullableString,
  record,
  sessionId,
  string,
  vector,
} from '../jute/codec.ts'
import { JuteError } from '../jute/jute-error.ts'
import { JuteReader } from '../jute/jute-reader.ts'
import type { SessionId } from './zxid.ts'

const partitionTxnVersion = 1

export interface PartitionTxn {
  /** Changes to the group's replicated partitioning metadata (its control table). A null value deletes the key. */
  readonly changes: readonly { readonly key: string; readonly json: string | null }[]
  /** The amount added to the group's log zxids to get the zxids in Stats and watch events, from this transaction on. */
  readonly zxidOffset: number
  /** The session whose ephemerals are deleted, or 0. */
  readonly cleanUp: SessionId
  /** The root path of the movable subtree that `page` and `purgeCount` refer to, or empty. */
  readonly unit: string
  readonly page: Uint8Array | null
  /** The most nodes that this transaction deletes from the subtree at `unit`. */
  readonly purgeCount: number
  /** Whether deleting the subtree at `unit` leaves its root as an empty placeholder node. */
  readonly keepsTop: boolean
  /** The result, as JSON, for the sender of the command that produced this transaction. */
  readonly result: string
}

const fields: Codec<PartitionTxn> = record({
  changes: vector(record({ key: string, json: nullableString })),
  zxidOffset: long,
  cleanUp: sessionId,
  unit: string,
  page: buffer,
  purgeCount: int,
  keepsTop: boolean,
  result: string,
})

/** Decoding also checks the structure of the page. */
export const partitionTxn: Codec<PartitionTxn> = {
  encode(writer, value) {
    writer.writeInt(partitionTxnVersion)
    fields.encode(writer, value)
  },
  decode(reader) {
    const version = reader.readInt()
    if (version !== partitionTxnVersion)
      throw new JuteError(
        'JUTE_UNKNOWN_TYPE',
        `a partition transaction has version ${version}; expected ${partitionTxnVersion}. Run the release that wrote it`,
      )
    const value = fields.decode(reader)
    if (value.page !== null) countPageEntries(value.page)
    return value
  },
}

/** @throws JuteError when the bytes are not a page */
export function countPageEntries(page: Uint8Array): number {
  const entries = new PageReader(page)
  let count = 0
  while (entries.next()) count++
  return count
}

/** Steps through a page. Its fields describe the current entry, as spans of the page. */
export class PageReader {
  /** If false, the node and its subtree are deleted, and only the path is set. */
  exists = false
  pathStart = 0
  pathEnd = 0
  /** For null data, `dataEnd` is less than `dataStart`. */
  dataStart = 0
  dataEnd = -1
  aclStart = 0
  /** The offset of the stat, which is also the end of the ACL vector. */
  statAt = 0
  /** Whether the node's `ephemeralOwner` is a session id, even if its bits look like an encoded TTL. */
  isEphemeral = false
  readonly #reader: JuteReader

  constructor(page: Uint8Array) {
    this.#reader = new JuteReader(page, 0, page.length, { lengthMax: 0x7fff_ffff })
  }

  /**
   * Returns false at the end of the page.
   * @throws JuteError when the entry is cut short or out of range
   */
  next(): boolean {
    const reader = this.#reader
    if (reader.remaining === 0) return false
    this.exists = reader.readBoolean()
    this.pathStart = reader.position + 4
    this.#skipRequired()
    this.pathEnd = reader.position
    if (!this.exists) return true
    this.dataStart = reader.position + 4
    this.dataEnd = this.dataStart + reader.skipBuffer()
    this.aclStart = reader.position
    for (let left = reader.readCount(); left > 0; left--) {
      reader.readInt()
      this.#skipRequired()
      this.#skipRequired()
    }
    this.statAt = reader.position
    for (let field = 0; field < 4; field++) reader.readLong()
    for (let field = 0; field < 5; field++) reader.readInt()
    reader.readLong()
    this.isEphemeral = reader.readBoolean()
    return true
  }

  #skipRequired(): void {
    if (this.#reader.skipBuffer() < 0)
      throw new JuteError('JUTE_NULL', 'a page has a null path or ACL id')
  }
}
