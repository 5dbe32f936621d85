import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Acl, openAcl, Perms } from '@quorate/protocol/client/acl'
import {
  authPacket,
  pathWatchRequest,
  saslToken,
  whoAmIResponse,
} from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest, multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import {
  authenticate,
  create,
  exists,
  noRecord,
  setData,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'

const bobs: readonly Acl[] = [
  { perms: Perms.all, id: { scheme: 'digest', id: digestId('bob:secret') } },
]

/** An auth packet as clients send it, with the xid −4. */
function auth(client: TestClient, scheme: string, secret: Uint8Array | null): void {
  const frame = client.frame(OpCode.auth, authPacket, { type: 0, scheme, auth: secret })
  frame.set([255, 255, 255, 252], 4)
  client.sendRaw(frame)
}

function authEntry(perms: number): Acl {
  return { perms, id: { scheme: 'auth', id: '' } }
}

function whoAmI(client: TestClient): string[] {
  const { clientInfo } = decode(whoAmIResponse, client.ask(OpCode.whoAmI, noRecord, {}).body)
  return clientInfo.map(({ authScheme, user }) => `${authScheme} ${user}`).toSorted()
}

test('identities add up: the address first, users without their passwords', () => {
  const world = new TestReplica()
  const client = world.client('10.1.2.3')
  client.connect()
  assert.deepEqual(whoAmI(client), ['ip 10.1.2.3'])
  for (let i = 0; i < 2; i++) auth(client, 'digest', utf8Encode('bob:secret'))
  auth(client, 'digest', utf8Encode('amy:x'))
  auth(client, 'digest', utf8Encode('nocolon'))
  auth(client, 'ip', null)
  const replies = client.takeReplies()
  assert.deepEqual(
    replies.map(({ xid, zxid, err, body }) => [xid, zxid, err, body.length]),
    Array.from({ length: 5 }, () => [Xid.auth, 0, 0, 0]),
  )
  assert.deepEqual(whoAmI(client), ['digest amy', 'digest bob', 'digest nocolon', 'ip 10.1.2.3'])
})

test('rejected credentials get an error and close the connection', () => {
  for (const [scheme, secret, options] of [
    ['kerberos', utf8Encode('x'), {}],
    ['world', utf8Encode('anyone'), {}],
    ['super', utf8Encode(''), {}],
    ['digest', null, {}],
    ['digest', utf8Encode('bob:secret'), { isDigestAuthEnabled: false }],
  ] as const) {
    const client = new TestReplica(options).connectedClient()
    auth(client, scheme, secret)
    assert.deepEqual(client.takeXidsAndErrors(), [[Xid.auth, ErrorCode.AuthFailed]], scheme)
    assert.equal(client.isClosed, true)
  }
})

test('identities are bounded: each write that is forwarded carries them all', () => {
  const world = new TestReplica()
  const long = world.connectedClient()
  assert.equal(authenticate(long, `${'u'.repeat(16_300)}:secret`), ErrorCode.Ok)
  assert.equal(authenticate(long, `${'u'.repeat(16_300)}:secret`), ErrorCode.Ok)
  assert.equal(authenticate(long, 'alice:secret'), ErrorCode.AuthFailed)
  assert.equal(long.isClosed, true)
  const many = world.connectedClient()
  let count = 0
  while (authenticate(many, `${count}:secret`) === ErrorCode.Ok) count++
  assert.ok(count > 400 && count < 1_000, `${count} identities`)
})

test('expanding auth in an ACL may not exceed the request size limit', () => {
  const world = new TestReplica({ juteMaxBuffer: 100_000 })
  const client = world.connectedClient()
  authenticate(client, `${'u'.repeat(10_000)}:secret`)
  const acl = Array.from({ length: 20 }, (_, perms) => authEntry(perms))
  assert.equal(create(client, '/a', { acl }).err, ErrorCode.InvalidACL)
  assert.equal(create(client, '/a', { acl: acl.slice(0, 9) }).err, ErrorCode.Ok)
  assert.equal(create(client, '/b', { acl: acl.slice(0, 9) }).err, ErrorCode.Ok)
  const ops = acl.map((_, number) => {
    const path = `/m${number}`
    return { type: OpCode.create, path, data: null, acl: [authEntry(Perms.all)], flags: 0 } as const
  })
  const answer = decode(multiResponse, client.ask(OpCode.multi, multiRequest, ops).body)
  assert.equal(
    answer.findIndex((it) => it.type === OpCode.error && it.err !== ErrorCode.Ok),
    9,
  )
  assert.ok(world.txns.every(({ length }) => length < 200_000))
})

test('auth in ACLs may not make a transaction out of proportion to its request', () => {
  const client = new TestReplica().connectedClient()
  authenticate(client, `${'u'.repeat(10_000)}:secret`)
  const acl = Array.from({ length: 50 }, (_, perms) => authEntry(perms))
  assert.equal(create(client, '/a', { acl }).err, ErrorCode.InvalidACL)
  assert.equal(create(client, '/a', { acl, data: new Uint8Array(20_000) }).err, ErrorCode.Ok)
})

test('expanded auth entries count in bytes, so no transaction exceeds what Apache ZooKeeper accepts', () => {
  const juteMaxBuffer = 100_000
  for (const [users, entryCount, dataLength] of [
    [['日'.repeat(5_000)], 19, 0],
    [Array.from({ length: 30 }, (_, i) => `u${i}`), 90, 98_000],
  ] as const) {
    const world = new TestReplica({ juteMaxBuffer })
    const client = world.connectedClient()
    for (const user of users) assert.equal(authenticate(client, `${user}:secret`), ErrorCode.Ok)
    const acl = Array.from({ length: entryCount }, (_, perms) => authEntry(perms))
    create(client, '/a', { acl, data: new Uint8Array(dataLength) })
    assert.ok(world.txns.every(({ length }) => length < 2 * juteMaxBuffer))
  }
})

test('the sequence numbers of nodes in the same transaction count towards that limit', () => {
  const juteMaxBuffer = 100_000
  const world = new TestReplica({ juteMaxBuffer })
  const client = world.connectedClient()
  authenticate(client, `${'u'.repeat(10_000)}:secret`)
  const acl = Array.from({ length: 9 }, (_, perms) => authEntry(perms))
  const node = { type: OpCode.create, path: '/', data: null } as const
  const sequential = { ...node, acl: openAcl, flags: CreateMode.persistentSequential }
  const numbered = Array.from({ length: 1_900 }, () => sequential)
  const ops = [{ ...node, path: '/a', acl, flags: 0 }, ...numbered]
  client.ask(OpCode.multi, multiRequest, ops)
  assert.ok(world.txns.every(({ length }) => length < 2 * juteMaxBuffer))
})

test('an identity lasts as long as its connection', () => {
  const world = new TestReplica()
  const owner = world.client()
  const { sessionId, passwd } = owner.connect()
  authenticate(owner, 'bob:secret')
  create(owner, '/a', { acl: bobs })
  assert.equal(setData(owner, '/a', 'x').err, ErrorCode.Ok)
  const again = world.client()
  again.connect({ sessionId, passwd: passwd! })
  assert.equal(setData(again, '/a', 'x').err, ErrorCode.NoAuth)
  authenticate(again, 'bob:secret')
  assert.equal(setData(again, '/a', 'x').err, ErrorCode.Ok)
})

test('an identity applies to the next request in the same packet', () => {
  const world = new TestReplica()
  const owner = world.connectedClient()
  authenticate(owner, 'bob:secret')
  create(owner, '/a', { acl: bobs })
  const other = world.connectedClient()
  world.isDiskImmediate = false
  // A write in flight, the auth packet after it, and the request that needs the identity are answered in this order.
  const write = { path: '/a', watch: false }
  other.send(OpCode.create, noRecord, {})
  auth(other, 'digest', utf8Encode('bob:secret'))
  other.send(OpCode.getData, pathWatchRequest, write)
  world.isDiskImmediate = true
  assert.deepEqual(other.takeErrors(), [ErrorCode.MarshallingError, ErrorCode.Ok, ErrorCode.Ok])
})

test('the super user may do everything; skipAcl lets everyone', () => {
  const superDigest = digestId('super:admin')
  const world = new TestReplica({ superDigest })
  const owner = world.connectedClient()
  authenticate(owner, 'bob:secret')
  create(owner, '/a', { acl: bobs })
  const client = world.connectedClient()
  assert.equal(exists(client, '/a').err, ErrorCode.NoAuth)
  authenticate(client, 'super:wrong')
  assert.equal(exists(client, '/a').err, ErrorCode.NoAuth)
  authenticate(client, 'super:admin')
  assert.equal(exists(client, '/a').err, ErrorCode.Ok)
  assert.equal(setData(client, '/zookeeper/config', '').err, ErrorCode.Ok)

  const lax = new TestReplica({ skipAcl: true })
  const first = lax.connectedClient()
  const second = lax.connectedClient()
  authenticate(first, 'bob:secret')
  create(first, '/a', { acl: bobs })
  assert.equal(setData(second, '/a', 'x').err, ErrorCode.Ok)
  assert.equal(exists(second, '/a').err, ErrorCode.Ok)
})

test('addresses are matched as networks', () => {
  const world = new TestReplica()
  const owner = world.connectedClient()
  create(owner, '/a', { acl: [{ perms: Perms.all, id: { scheme: 'ip', id: '10.0.0.0/8' } }] })
  assert.equal(exists(owner, '/a').err, ErrorCode.NoAuth)
  const inside = world.client('10.9.8.7')
  inside.connect()
  assert.equal(exists(inside, '/a').err, ErrorCode.Ok)
})

test('with enforced schemes, a request before authentication closes the connection', () => {
  const world = new TestReplica({ enforceAuthSchemes: ['digest', 'sasl'] })
  const hasty = world.connectedClient()
  const refused = exists(hasty, '/')
  assert.deepEqual([refused.zxid, refused.err], [0, ErrorCode.SessionClosedRequireSaslAuth])
  assert.equal(hasty.isClosed, true)
  const writer = world.connectedClient()
  const before = world.txns.length
  assert.equal(create(writer, '/a').err, ErrorCode.SessionClosedRequireSaslAuth)
  assert.equal(writer.isClosed, true)
  assert.equal(world.txns.length, before)
  const polite = world.connectedClient()
  assert.equal(authenticate(polite, 'bob:secret'), ErrorCode.Ok)
  assert.equal(create(polite, '/a').err, ErrorCode.Ok)
})

test('without SASL a token gets an empty reply, and the connection stays open', () => {
  const client = new TestReplica().connectedClient()
  const reply = client.ask(OpCode.sasl, saslToken, { token: utf8Encode('hello') })
  assert.deepEqual([reply.zxid, reply.err], [0, ErrorCode.Ok])
  assert.equal(decode(saslToken, reply.body).token, null)
  assert.equal(client.isClosed, false)
})
