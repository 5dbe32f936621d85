import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode, encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { freshTree } from '../tree-fixture.ts'

test('a failed multi keeps its results after Apache ZooKeeper has relabelled its operations', () => {
  const header = { clientId: 1n as SessionId, cxid: 1, zxid: 1, time: 1_000, type: OpCode.multi }
  const txns = [
    { type: OpCode.delete, path: '/a' },
    { type: OpCode.error, err: ErrorCode.BadVersion },
  ] as const
  const bytes = Buffer.from(
    encode(txn, { header, body: { type: OpCode.multi, txns }, digest: undefined }),
  )
  bytes.writeInt32BE(OpCode.error, 36)
  const tree = freshTree()
  tree.apply(bytes, 0, bytes.length)
  assert.deepEqual(decode(multiResponse, tree.result.body.written()), [
    { type: OpCode.error, err: ErrorCode.Ok },
    { type: OpCode.error, err: ErrorCode.BadVersion },
  ])
})
