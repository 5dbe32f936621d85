/** The records of {@link OpCode.getSubtreeHistory}. Release 0.6.0 ignores the optional end of a request, and sends none in its reply. */
import {
  boolean,
  buffer,
  byte,
  type Codec,
  int,
  long,
  record,
  repeating,
  string,
  vector,
  zxid,
} from '../jute/codec.ts'
import type { JuteReader } from '../jute/jute-reader.ts'
import type { JuteWriter } from '../jute/jute-writer.ts'
import type { SessionId, Zxid } from '../txn/zxid.ts'
import { type Acl, acl } from './acl.ts'
import type { ChangeRecord } from './change-records.ts'
import { type GetNodeTypeResponse, getNodeTypeResponse } from './node-type.ts'
import { readPlainStat, stat } from './stat.ts'

/** string path · buffer before · int group · long sinceMs [· vector<long zxid · string path> wanted] */
export interface SubtreeHistoryRequest {
  readonly path: string
  /** The `next` of the group's previous page, or null to start with the newest change. */
  readonly before: Uint8Array | null
  /** 0, or one of a page's `groups`. */
  readonly group: number
  /** Asks for the state before each change after this time. −1 asks for the state after each write instead. */
  readonly sinceMs: number
  /**
   * Asks for a page with an `extent`.
   *
   * If the list is empty, the pages go back to the beginning of the history, and `sinceMs` only selects the `groups`. They include the
   * ephemeral nodes that other sessions than their owners have deleted, without values.
   *
   * Otherwise the page answers the first one or more of these changes, in their order, and takes missing values from the server's files.
   * Each is the first change of its path in that transaction. List them oldest first, without `before`.
   */
  readonly wanted?: readonly { readonly zxid: Zxid; readonly path: string }[] | undefined
}

/** A page answers no more of a request's `wanted` changes. */
export const wantedCountMax = 1_000

const plainRequest = record({ path: string, before: buffer, group: int, sinceMs: long })
const wantedChanges = vector(record({ zxid, path: string }))

export const subtreeHistoryRequest: Codec<SubtreeHistoryRequest> = {
  encode(writer, request) {
    plainRequest.encode(writer, request)
    if (request.wanted !== undefined) wantedChanges.encode(writer, request.wanted)
  },
  decode(reader) {
    const plain = plainRequest.decode(reader)
    return reader.remaining === 0 ? plain : { ...plain, wanted: wantedChanges.decode(reader) }
  },
}

/** byte type · byte flags · long zxid · string path · buffer value · Stat · vector<ACL> · int nodeType · long ttl */
export interface SubtreeRecord extends Pick<
  ChangeRecord,
  'type' | 'flags' | 'zxid' | 'path' | 'stat'
> {
  /** These two are of the requested state. */
  readonly value: Uint8Array | null
  readonly acl: readonly Acl[]
  /** Known only for a deletion, and otherwise of type −1. */
  readonly nodeType: GetNodeTypeResponse
  /** These two are set in a page with an `extent`. */
  readonly timeMs?: number | undefined
  /** 0 if the servers made the change. Otherwise {@link hiddenSession} if the client lacks the ADMIN permission on the node. */
  readonly session?: SessionId | undefined
}

/**
 * byte status · long beginsAtMs · long nowMs · boolean isComplete · boolean isDenied · buffer next · vector<int · long> · vector<record>
 * [· long zxid · long peakMs · long lastZxid · for each record: long timeMs · long session]
 */
export interface SubtreePage {
  /** A {@link ChangeStatus}. */
  readonly status: number
  /** All changes after this time are retained. 0 if it is unknown. */
  readonly beginsAtMs: number
  /** The time of the last transaction, by the leader's clock. */
  readonly nowMs: number
  /** Whether the page reaches the requested time. */
  readonly isComplete: boolean
  /** Whether the page lacks a change that the client may not learn of. */
  readonly isDenied: boolean
  /** Null at the beginning of the retained history. */
  readonly next: Uint8Array | null
  /** In a first page, the partition groups that also have a part of the history, and when a unit last left each, or 0. */
  readonly groups: readonly { readonly id: number; readonly leftAtMs: number }[]
  /** Newest first, without ephemeral nodes and `/zookeeper`. */
  readonly records: readonly SubtreeRecord[]
  readonly extent?:
    | {
        /** The pages so far have every change after this zxid. */
        readonly zxid: Zxid
        /** The latest time up to that zxid, as far as the journal's index shows it. A clock may have been set back since. */
        readonly peakMs: number
        /** The group's last transaction. */
        readonly lastZxid: Zxid
      }
    | undefined
}

/** It is −1 on the wire. */
export const hiddenSession = 0xffff_ffff_ffff_ffffn as SessionId

/** The start of a page, which is enough to ask for the next one. */
export type SubtreePageHead = Omit<SubtreePage, 'records' | 'extent'>

export const subtreePageHead: Codec<SubtreePageHead> = record({
  status: byte,
  beginsAtMs: long,
  nowMs: long,
  isComplete: boolean,
  isDenied: boolean,
  next: buffer,
  groups: vector(record({ id: int, leftAtMs: long })),
})
const extent = record({ zxid, peakMs: long, lastZxid: zxid })
const aclVector = vector(acl)

/** The records are coded by hand, because an undo reads several for each node, and `record` is several times slower. */
export const subtreePage: Codec<SubtreePage> = {
  encode(writer, page) {
    subtreePageHead.encode(writer, page)
    writeRecords(writer, page.records)
    if (page.extent === undefined) return
    extent.encode(writer, page.extent)
    for (const { timeMs, session } of page.records) {
      writer.writeLong(timeMs!)
      writer.writeSessionId(session!)
    }
  },
  decode(reader) {
    const head = subtreePageHead.decode(reader)
    const records = readRecords(reader)
    if (reader.remaining === 0) return { ...head, records }
    const page = { ...head, records, extent: extent.decode(reader) }
    for (const each of records) {
      each.timeMs = reader.readLong()
      each.session = reader.readSessionId()
    }
    return page
  },
}

type DecodedRecord = { -readonly [Field in keyof SubtreeRecord]: SubtreeRecord[Field] }

function writeRecords(writer: JuteWriter, records: readonly SubtreeRecord[]): void {
  const acls = repeating(aclVector)
  const nodeTypes = repeating(getNodeTypeResponse)
  writer.writeInt(records.length)
  for (const each of records) {
    writer.writeByte(each.type)
    writer.writeByte(each.flags)
    writer.writeLong(each.zxid)
    writer.writeString(each.path)
    writer.writeBuffer(each.value)
    stat.encode(writer, each.stat)
    acls.encode(writer, each.acl)
    nodeTypes.encode(writer, each.nodeType)
  }
}

function readRecords(reader: JuteReader): DecodedRecord[] {
  const acls = repeating(aclVector)
  const nodeTypes = repeating(getNodeTypeResponse)
  const records: DecodedRecord[] = []
  for (let left = reader.readCount(); left > 0; left--)
    records.push({
      type: reader.readByte(),
      flags: reader.readByte(),
      zxid: reader.readLong(),
      path: string.decode(reader),
      value: reader.readBuffer(),
      stat: readPlainStat(reader),
      acl: acls.decode(reader),
      nodeType: nodeTypes.decode(reader),
      timeMs: undefined,
      session: undefined,
    })
  return records
}

export function emptySubtreePage(status: number, beginsAtMs = 0): SubtreePage {
  const flags = { isComplete: false, isDenied: false }
  return { status, beginsAtMs, nowMs: 0, ...flags, next: null, groups: [], records: [] }
}

/**
 * The reply to {@link OpCode.forgetHistory}, whose request is a path:
 * string code · string message · long expiresAtMs · int snapshotCount [· long timeMs · long zxid, or −1]
 */
export interface ForgetReply {
  /** `ok`, `pending` if the client must repeat the request, or the code of the error that `message` describes. */
  readonly code: string
  readonly message: string
  /** When the values will have left every member's journal. */
  readonly expiresAtMs: number
  /** The most snapshots that a member's purge keeps, or 0 if a member never purges. */
  readonly snapshotCount: number
  /**
   * The values that were replaced or deleted up to this point are forgotten. A partitioned ensemble has no single zxid. It is absent unless
   * the request is known to be stored, and in the replies of release 0.8.0.
   */
  readonly until?: { readonly timeMs: number; readonly zxid: Zxid | undefined }
}

const plainForgetReply: Codec<ForgetReply> = record({
  code: string,
  message: string,
  expiresAtMs: long,
  snapshotCount: int,
})

const forgottenUntil = record({ timeMs: long, zxid })

export const forgetReply: Codec<ForgetReply> = {
  encode(writer, reply) {
    plainForgetReply.encode(writer, reply)
    const { until } = reply
    if (until !== undefined) forgottenUntil.encode(writer, { ...until, zxid: until.zxid ?? -1 })
  },
  decode(reader) {
    const plain = plainForgetReply.decode(reader)
    if (reader.remaining === 0) return plain
    const until = forgottenUntil.decode(reader)
    return { ...plain, until: { ...until, zxid: until.zxid < 0 ? undefined : until.zxid } }
  },
}
