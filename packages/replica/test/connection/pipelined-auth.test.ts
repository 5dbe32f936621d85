import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Perms } from '@quorate/protocol/client/acl'
import { authPacket } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { create, sendCreate, TestReplica } from '../replica-fixture.ts'

const creators = [{ perms: Perms.all, id: { scheme: 'auth', id: '' } }]

test('an identity applies to a later write while an earlier write is in flight', () => {
  const world = new TestReplica()
  const client = world.connectedClient()
  world.isDiskImmediate = false
  const first = sendCreate(client, '/a')
  const auth = client.send(OpCode.auth, authPacket, {
    type: 0,
    scheme: 'digest',
    auth: utf8Encode('bob:secret'),
  })
  const second = sendCreate(client, '/b', { acl: creators })
  assert.deepEqual(client.takeReplies(), [], 'the answers wait for their turn')
  world.completeSync()
  world.completeSync()
  assert.deepEqual(client.takeXidsAndErrors(), [
    [first, ErrorCode.Ok],
    [auth, ErrorCode.Ok],
    [second, ErrorCode.Ok],
  ])
})

test('no request after a refused auth packet is executed', () => {
  const world = new TestReplica()
  const client = world.connectedClient()
  world.isDiskImmediate = false
  sendCreate(client, '/a', { data: null })
  client.send(OpCode.auth, authPacket, { type: 0, scheme: 'nonsense', auth: null })
  sendCreate(client, '/b', { data: null })
  world.completeSync()
  assert.deepEqual(client.takeErrors(), [ErrorCode.Ok, ErrorCode.AuthFailed])
  assert.equal(client.isClosed, true)
  assert.equal(world.tree.znodes.find(utf8Encode('/b'), 0, 2), -1)
})

test('a failed multi that set many ACLs on one node is rolled back', () => {
  const world = new TestReplica()
  const client = world.connectedClient()
  const ops = Array.from({ length: 40 }, (_, i) => [
    {
      type: 1 as const,
      path: '/a',
      data: null,
      acl: [{ perms: 31, id: { scheme: 'digest', id: `u${i}:x` } }],
      flags: 0,
    },
    { type: 2 as const, path: '/a', version: -1 },
  ]).flat()
  const failing = [...ops, { type: 13 as const, path: '/missing', version: 0 }]
  assert.equal(client.ask(OpCode.multi, multiRequest, failing).err, ErrorCode.Ok)
  assert.equal(client.ask(OpCode.multi, multiRequest, ops).err, ErrorCode.Ok)
  const created = create(client, '/a')
  assert.equal(created.err, ErrorCode.Ok)
})
