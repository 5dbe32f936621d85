/** What an engine reads from the bytes of a transaction, and the one transaction that it writes itself. */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32, readLong } from '@quorate/protocol/jute/bytes'
import { encode } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { decodeTxnBody, txn, txnHeaderLength } from '@quorate/protocol/txn/txn-records'
import { counterOf, epochOf, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'

/** The offset of the zxid in a TxnHeader, after clientId and cxid. */
const headerZxidAt = 12

/** The zxid in the header of the transaction `bytes[start, end)`; undefined if the header is incomplete. */
export function zxidIn(bytes: Uint8Array, start: number, end: number): Zxid | undefined {
  return end - start < txnHeaderLength ? undefined : readLong(bytes, start + headerZxidAt)
}

/** Whether `zxid` may come directly after `last` in a log. */
export function directlyFollows(zxid: Zxid, last: Zxid): boolean {
  return zxid === last + 1 || (epochOf(zxid) > epochOf(last) && counterOf(zxid) === 1)
}

/** The text of the membership in the transaction `bytes[start, end)`, if it is a reconfiguration. */
export function membershipTextIn(
  bytes: Uint8Array,
  start: number,
  end: number,
): string | undefined {
  if (
    end - start < txnHeaderLength ||
    readInt32(bytes, start + txnHeaderLength - 4) !== OpCode.reconfig
  )
    return undefined
  const body = decodeTxnBody(OpCode.reconfig, new JuteReader(bytes, start + txnHeaderLength, end))
  if (body.type !== OpCode.reconfig || body.data === null) return undefined
  return utf8Decode(body.data, 0, body.data.length)
}

/** The entry with which a Raft leader starts its term: an error transaction of session 0, which changes nothing and which Apache ZooKeeper can load. */
export function noOpTxn(zxid: Zxid): Uint8Array {
  const { error: type } = OpCode
  const header = { clientId: 0n as SessionId, cxid: 0, zxid, time: 0, type }
  return encode(txn, { header, body: { type, err: ErrorCode.SystemError }, digest: undefined })
}

/** Whether an engine wrote the transaction for itself. It is applied before the server starts to serve, and never delivered. */
export function isNoOp(bytes: Uint8Array): boolean {
  return (
    bytes.length >= txnHeaderLength &&
    readInt32(bytes, txnHeaderLength - 4) === OpCode.error &&
    readInt32(bytes, 0) === 0 &&
    readInt32(bytes, 4) === 0
  )
}
