/** Transactions for tests. They are complete records, because an engine may read a transaction's header. */
import type { Proposal } from '@quorate/consensus'
import { encode, OpCode, type SessionId, txn, type Zxid } from '@quorate/protocol'
import { textTransaction } from '../../../testkit/src/consensus-compliance/text-transaction.ts'

export {
  textOf,
  textTransaction,
} from '../../../testkit/src/consensus-compliance/text-transaction.ts'

/** The epoch files of a server that has been in sync in epoch 1. */
export const inEpoch1 = { currentEpoch: 1, acceptedEpoch: 1 }

export function txnOf(zxid: Zxid): Proposal {
  return { zxid, bytes: textTransaction(zxid, `t${zxid}`) }
}

export function reconfigTxn(zxid: Zxid, text: string): Uint8Array {
  const data = new TextEncoder().encode(text)
  return encode(txn, {
    header: { clientId: 1n as SessionId, cxid: 1, zxid, time: 0, type: OpCode.reconfig },
    body: { type: OpCode.reconfig, path: '/zookeeper/config', data, version: -1 },
    digest: undefined,
  })
}
