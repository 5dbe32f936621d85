/** Transactions that carry a text. They are complete records, because an engine may read a transaction's header. */
import {
  decode,
  encode,
  JuteError,
  OpCode,
  type SessionId,
  txn,
  type Zxid,
} from '@quorate/protocol'
import { unlessThrown } from '@quorate/protocol/internal'

export function textTransaction(zxid: Zxid, text: string): Uint8Array {
  const { delete: type } = OpCode
  const header = { clientId: 1n as SessionId, cxid: 1, zxid, time: 0, type }
  return encode(txn, { header, body: { type, path: text }, digest: undefined })
}

/** A faulty engine may deliver any bytes. They yield a text that was never submitted. */
export function textOf(bytes: Uint8Array): string {
  const body = unlessThrown(() => decode(txn, bytes).body, JuteError)
  if (body?.type === OpCode.delete) return body.path
  return `no transaction: ${bytes.join()}`
}
