/** The entry with which a Raft leader starts its term: an error transaction of session 0, which changes nothing and which Apache ZooKeeper can load. */
import {
  encode,
  ErrorCode,
  OpCode,
  readInt32,
  type SessionId,
  txn,
  txnHeaderLength,
  type Zxid,
} from '@quorate/protocol'

export function noOpTxn(zxid: Zxid): Uint8Array {
  const { error: type } = OpCode
  const header = { clientId: 0n as SessionId, cxid: 0, zxid, time: 0, type }
  return encode(txn, { header, body: { type, err: ErrorCode.SystemError }, digest: undefined })
}

/** Whether an engine wrote the transaction for itself. Such a transaction is applied, but never delivered in a term. */
export function isNoOp(bytes: Uint8Array): boolean {
  return (
    bytes.length >= txnHeaderLength &&
    readInt32(bytes, txnHeaderLength - 4) === OpCode.error &&
    readInt32(bytes, 0) === 0 &&
    readInt32(bytes, 4) === 0
  )
}
