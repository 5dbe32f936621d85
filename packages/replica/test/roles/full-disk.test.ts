/** A standalone server whose log cannot be written. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathRecord } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { outcomesResponse, OutcomeState } from '@quorate/protocol/client/outcome-records'
import { decode } from '@quorate/protocol/jute/codec'
import { type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'
import {
  closeSession,
  create,
  exists,
  ping,
  remove,
  sendLinearizableRead,
  sendOutcomesQuery,
  setData,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'
import { EnginelessEnsemble } from './engineless-ensemble.ts'

const { NotReadOnly } = ErrorCode

/** A server that has a node and a session with an ephemeral, after its disk has become full. */
function fullServer(): { readonly server: TestReplica; readonly sessionId: SessionId } {
  const before = new TestReplica()
  const client = before.connectedClient()
  create(client, '/a')
  create(client, '/ephemeral', { flags: 1 })
  const server = new TestReplica({}, before.tree, { isDiskless: true })
  return { server, sessionId: client.connection.sessionId }
}

function comeBack(server: TestReplica, sessionId: SessionId): TestClient {
  const client = server.client()
  const { sessionId: found } = client.connect({ sessionId, passwd: sessionPassword(sessionId) })
  assert.equal(found, sessionId)
  return client
}

test('a server whose disk is full serves reads to everybody, and refuses writes', () => {
  const { server, sessionId } = fullServer()
  for (const client of [server.connectedClient(), comeBack(server, sessionId)]) {
    assert.equal(exists(client, '/a').err, ErrorCode.Ok)
    assert.equal(create(client, '/b').err, NotReadOnly)
    assert.equal(setData(client, '/a', 'x').err, NotReadOnly)
    assert.equal(remove(client, '/a').err, NotReadOnly)
    assert.equal(client.ask(OpCode.multi, multiRequest, []).err, NotReadOnly)
    assert.equal(exists(client, '/a').err, ErrorCode.Ok)
    assert.equal(exists(client, '/b').err, ErrorCode.NoNode)
  }
  assert.deepEqual(server.txns, [])
})

test('a server whose disk is full answers a sync at once, because nothing changes', () => {
  const { server } = fullServer()
  const client = server.connectedClient()
  assert.equal(client.ask(OpCode.sync, pathRecord, { path: '/a' }).err, ErrorCode.Ok)
})

test('on a full disk, existing sessions never expire, and new ones expire when they are silent', () => {
  const { server, sessionId } = fullServer()
  const fresh = server.connectedClient()
  for (let i = 0; i < 60; i++) server.advance(1_000)
  assert.ok(fresh.isClosed)
  assert.equal(exists(comeBack(server, sessionId), '/ephemeral').err, ErrorCode.Ok)
  const stranger = server.client()
  const unknown = 0x77n as SessionId
  const answer = stranger.connect({ sessionId: unknown, passwd: sessionPassword(unknown) })
  assert.deepEqual([answer.sessionId, stranger.isClosed], [0n, true])
})

test('on a full disk, a global session cannot be closed, and its nodes stay', () => {
  const { server, sessionId } = fullServer()
  const client = comeBack(server, sessionId)
  assert.equal(closeSession(client).err, NotReadOnly)
  assert.ok(client.isClosed)
  assert.equal(exists(comeBack(server, sessionId), '/ephemeral').err, ErrorCode.Ok)
  const fresh = server.connectedClient()
  assert.equal(closeSession(fresh).err, ErrorCode.Ok)
  assert.ok(fresh.isClosed)
})

for (const isDiskFull of [true, false])
  test(`a ${isDiskFull ? 'full' : 'read-only'} server answers barriers at once, and promises only what it knows`, () => {
    const { server: full, sessionId } = fullServer()
    const world = new EnginelessEnsemble()
    world.isolate(world.servers[1])
    const server = isDiskFull ? full : world.servers[1]
    const client = server.client()
    const closed = server.client()
    for (const it of [client, closed]) it.connect({ readOnly: true })
    client.connection.capabilities = Capability.outcomes | Capability.linearizableReads
    assert.deepEqual([closeSession(closed).err, closed.isClosed], [ErrorCode.Ok, true])
    sendLinearizableRead(client)
    sendOutcomesQuery(client)
    assert.deepEqual(client.takeErrors(), Array(2).fill(isDiskFull ? ErrorCode.Ok : NotReadOnly))
    for (const id of [sessionId, client.connection.sessionId, closed.connection.sessionId])
      sendOutcomesQuery(client, id)
    const states = client.takeReplies().map(({ body }) => decode(outcomesResponse, body)[0].state)
    assert.deepEqual(
      states.map((it) => it === OutcomeState.neverApplied),
      [false, false, isDiskFull],
    )
  })

test('on a full disk, a new session lives while it pings and can reconnect, unlike an unknown one', () => {
  const { server } = fullServer()
  const client = comeBack(server, server.connectedClient().connection.sessionId)
  for (let count = 0; count < 8; count++) {
    server.advance(2_000)
    ping(client)
  }
  const sessionId = 7n as SessionId
  assert.equal(
    server.client().connect({ sessionId, passwd: sessionPassword(sessionId) }).timeOut,
    0,
  )
})
