import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { TxnResult } from '@quorate/tree/apply/txn-result'
import { fenceCxid, isClientTxn } from '../../src/requests/write.ts'

function showsOwner(cxid: number, err: number): boolean {
  const header = { clientId: 1n as SessionId, cxid, zxid: 1, time: 0, type: OpCode.error }
  const bytes = encode(txn, { header, body: { type: OpCode.error, err }, digest: undefined })
  return isClientTxn(bytes, { err, isMoved: false } as TxnResult)
}

test('the request that an observer master substitutes for a late write or fence does not show an owner of the session', () => {
  assert.equal(showsOwner(5, ErrorCode.BadArguments), false)
  assert.equal(showsOwner(5, ErrorCode.NoNode), true)
  assert.equal(showsOwner(fenceCxid(5), ErrorCode.BadArguments), true)
  assert.equal(showsOwner(fenceCxid(5), ErrorCode.InvalidACL), false)
})
