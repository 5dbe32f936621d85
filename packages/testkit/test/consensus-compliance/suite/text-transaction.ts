/** Transactions that carry a text. They are complete records, because an engine may read a transaction's header. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode, encode } from '@quorate/protocol/jute/codec'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { unlessThrown } from '@quorate/protocol/platform/if-readable'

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
