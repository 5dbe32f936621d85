/** What a backup records about its cut, so that each group's log can be replayed on top of it. It is stored as JSON. */
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { DigestHalves } from '@quorate/tree/snapshot/snapshot-image'
import type { GroupId } from '../model/records.ts'

/** The state of one group after a transaction of its log. */
export interface LogPoint {
  readonly zxid: Zxid
  readonly zxidOffset: number
  /** Of the group's own tree. */
  readonly digest: DigestHalves
}

export interface GroupCut extends LogPoint {
  readonly id: GroupId
  /** The units that it owns. The root group lists none, and owns the rest. */
  readonly units: readonly string[]
}

export interface CutRecord {
  readonly patterns: readonly string[]
  /** The root group, and each group that owns a unit. */
  readonly groups: readonly GroupCut[]
}

export function encodeCutRecord(record: CutRecord): Uint8Array {
  return utf8Encode(JSON.stringify(record))
}

/** @param bytes have been verified by the snapshot's seal */
export function decodeCutRecord(bytes: Uint8Array): CutRecord {
  return JSON.parse(utf8Decode(bytes, 0, bytes.length)) as CutRecord
}
