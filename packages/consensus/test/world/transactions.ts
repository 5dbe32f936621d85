/** Transactions for tests. They are complete records, because an engine may read a transaction's header. */
import type { Proposal } from '../../src/engine/terms.ts'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import { makeZxid, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import { textTransaction } from '../../../testkit/test/consensus-compliance/suite/text-transaction.ts'

export {
  textOf,
  textTransaction,
} from '../../../testkit/test/consensus-compliance/suite/text-transaction.ts'

/** Zxids, named after their epoch and counter. */
export const [z11, z12, z13, z14, z15] = [1, 2, 3, 4, 5].map((counter) => makeZxid(1, counter))
export const [z20, z21, z22, z23] = [0, 1, 2, 3].map((counter) => makeZxid(2, counter))
export const [z30, z31] = [0, 1].map((counter) => makeZxid(3, counter))

/** The epoch files of a server that has been in sync in epoch 1. */
export const inEpoch1 = { currentEpoch: 1, acceptedEpoch: 1 }

/** The disk of such a server whose log holds only 1:1. */
export const diskAt11 = { ...inEpoch1, log: [txnOf(z11)] }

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
