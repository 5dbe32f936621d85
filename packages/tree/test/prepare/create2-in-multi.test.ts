import assert from 'node:assert/strict'
import { test } from 'node:test'
import { multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { decodeTxn, findNode, freshTree, Leader } from '../tree-fixture.ts'
import { openList } from '../tree-steps.ts'

/** What DataTree.processTxn of Apache 3.5 to 3.8.1 knows within a multi; at another type it gives up the rest, and goes on. */
const typesBefore382: readonly number[] = [
  OpCode.create,
  OpCode.createTTL,
  OpCode.createContainer,
  OpCode.delete,
  OpCode.deleteContainer,
  OpCode.setData,
  OpCode.error,
  OpCode.check,
]

test('ZOOKEEPER-4026: an Apache follower of before 3.8.2 applies all of a multi with a create2', () => {
  const leader = new Leader()
  const { proposed } = leader.prepareMulti(
    [
      { type: OpCode.create, path: '/a', acl: openList },
      { type: OpCode.create2, path: '/b', acl: openList, data: utf8Encode('b') },
      { type: OpCode.create, path: '/c', acl: openList },
    ],
    { session: 1n, timeMs: 1, identities: [], zxid: 1 },
  )
  const { body } = decodeTxn(proposed.bytes)
  assert.ok(body.type === OpCode.multi)
  assert.deepEqual(
    body.txns.filter(({ type }) => !typesBefore382.includes(type)),
    [],
  )

  const follower = freshTree()
  follower.apply(proposed.bytes, 0, proposed.bytes.length)
  assert.notEqual(findNode(follower, '/b'), -1)
  const { result } = follower
  const reply = new JuteReader(result.body.bytes, result.start, result.body.position)
  const types = multiResponse.decode(reply).map(({ type }) => type)
  assert.deepEqual(types, [OpCode.create, OpCode.create2, OpCode.create], 'its Stat is answered')
})
