import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Perms } from '@quorate/protocol/client/acl'
import { createRequest, saslToken } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { SaslServer } from '@quorate/protocol/sasl/sasl-mechanism'
import type { ReplicaOptions, SaslOptions } from '../../src/replica-options.ts'
import {
  closeSession,
  create,
  createDefaults,
  exists,
  joined,
  noRecord,
  setData,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'

/** A replica whose mechanism answers an empty token with a challenge, and then accepts any name but "intruder". */
function saslReplica(sasl: Partial<SaslOptions> = {}, options: Partial<ReplicaOptions> = {}) {
  const counts = { started: 0, disposed: 0 }
  const newExchange = (): SaslServer => {
    counts.started++
    return {
      evaluate(token) {
        if (token.length === 0) return { isComplete: false, token: utf8Encode('who?') }
        if (utf8Decode(token) === 'intruder') throw new Error('unknown name')
        return { isComplete: true, token: null, authorizationId: utf8Decode(token) }
      },
      dispose: () => counts.disposed++,
    }
  }
  const world = new TestReplica({
    aclSchemes: new Set(['sasl']),
    sasl: { newExchange, superUsers: ['admin'], allowsFailedClients: false, ...sasl },
    ...options,
  })
  const user = (name: string): TestClient => {
    const client = world.connectedClient()
    assert.equal(send(client, name).err, ErrorCode.Ok)
    return client
  }
  return { world, counts, user }
}

const tokenOf = (text: string) => ({ token: utf8Encode(text) })
const send = (client: TestClient, text: string) => client.ask(OpCode.sasl, saslToken, tokenOf(text))
const only = (id: string, perms: number = Perms.all) => ({
  acl: [{ perms, id: { scheme: 'sasl', id } }],
})

test('a client has its identity only after the exchange completes', () => {
  const { world, user } = saslReplica()
  assert.equal(create(user('bob'), '/a', only('bob')).err, ErrorCode.Ok)
  const client = world.connectedClient()
  assert.equal(utf8Decode(decode(saslToken, send(client, '').body).token!), 'who?')
  assert.equal(setData(client, '/a', 'x').err, ErrorCode.NoAuth)
  assert.equal(decode(saslToken, send(client, 'bob').body).token, null)
  assert.equal(setData(client, '/a', 'x').err, ErrorCode.Ok)
  assert.equal(setData(user('eve'), '/a', 'x').err, ErrorCode.NoAuth)
})

test('a superuser bypasses all ACLs, and the user "super" only has what sasl entries grant', () => {
  const { user } = saslReplica()
  create(user('bob'), '/a', only('bob', Perms.read))
  assert.equal(setData(user('admin'), '/a', 'x').err, ErrorCode.Ok)
  assert.equal(exists(user('super'), '/a').err, ErrorCode.Ok)
  assert.equal(setData(user('super'), '/a', 'x').err, ErrorCode.NoAuth)
})

test('letAnySaslUserDoX names an entry that applies to every SASL user', () => {
  const { world, user } = saslReplica({}, { anySaslUserId: 'anyone' })
  const eve = user('eve')
  create(eve, '/read', only('anyone', Perms.read))
  create(eve, '/write', only('anyone', Perms.write))
  create(eve, '/bob', only('bob'))
  assert.equal(exists(eve, '/read').err, ErrorCode.Ok)
  assert.equal(setData(eve, '/read', 'x').err, ErrorCode.NoAuth)
  assert.equal(setData(eve, '/write', 'x').err, ErrorCode.Ok)
  assert.equal(exists(eve, '/bob').err, ErrorCode.NoAuth)
  assert.equal(exists(world.connectedClient(), '/read').err, ErrorCode.NoAuth)
})

test('a failure closes the connection unless failed clients are allowed and SASL is optional', () => {
  for (const [allowsFailedClients, enforceAuthSchemes, err] of [
    [false, [], ErrorCode.AuthFailed],
    [true, [], ErrorCode.Ok],
    [false, ['sasl'], ErrorCode.SessionClosedRequireSaslAuth],
    [true, ['digest', 'sasl'], ErrorCode.SessionClosedRequireSaslAuth],
  ] as const) {
    const { world } = saslReplica({ allowsFailedClients }, { enforceAuthSchemes })
    const client = world.connectedClient()
    const reply = send(client, 'intruder')
    assert.deepEqual([reply.err, decode(saslToken, reply.body).token], [err, null])
    assert.equal(client.isClosed, err !== ErrorCode.Ok)
  }
})

test('a refusal waits for its delay, and no request is executed meanwhile', () => {
  const { world, user } = saslReplica({ refusalDelayMs: 100 })
  const client = world.connectedClient()
  client.sendRaw(client.frame(OpCode.sasl, saslToken, tokenOf('intruder')))
  client.sendRaw(client.frame(OpCode.create, createRequest, { ...createDefaults, path: '/a' }))
  world.runTimers(99)
  assert.deepEqual([client.takeErrors(), client.isClosed], [[], false])
  world.runTimers(1)
  assert.deepEqual([client.takeErrors(), client.isClosed], [[ErrorCode.AuthFailed], true])
  assert.equal(exists(user('bob'), '/a').err, ErrorCode.NoNode)
})

test('a connection has one exchange', () => {
  const { world, user } = saslReplica({ allowsFailedClients: true })
  const bob = user('bob')
  create(bob, '/a', only('carol'))
  const failed = world.connectedClient()
  send(failed, 'intruder')
  for (const client of [bob, failed]) {
    send(client, 'carol')
    assert.equal(exists(client, '/a').err, ErrorCode.NoAuth)
  }
})

test('a token that cannot be decoded is a failure', () => {
  const client = saslReplica().world.connectedClient()
  assert.equal(client.ask(OpCode.sasl, noRecord, {}).err, ErrorCode.AuthFailed)
})

test('replies keep their order, and nothing after a refused token is executed', () => {
  const { Ok, AuthFailed, NoNode } = ErrorCode
  for (const [name, errs, second] of [
    ['bob', [Ok, Ok, Ok], Ok],
    ['intruder', [Ok, AuthFailed], NoNode],
  ] as const) {
    const { world } = saslReplica()
    const client = world.connectedClient()
    const creating = (path: string) =>
      client.frame(OpCode.create, createRequest, { ...createDefaults, path })
    client.sendRaw(
      joined(creating('/1'), client.frame(OpCode.sasl, saslToken, tokenOf(name)), creating('/2')),
    )
    while (world.isSyncing) world.completeSync()
    assert.deepEqual(client.takeErrors(), errs)
    assert.equal(exists(world.connectedClient(), '/2').err, second)
  }
})

test('an exchange is released when it completes, fails or loses its connection', () => {
  const { world, user, counts } = saslReplica()
  user('bob')
  send(world.connectedClient(), 'intruder')
  const client = world.connectedClient()
  send(client, '')
  assert.deepEqual(counts, { started: 3, disposed: 2 })
  closeSession(client)
  assert.deepEqual(counts, { started: 3, disposed: 3 })
})
