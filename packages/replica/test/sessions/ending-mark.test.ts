import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn, type TxnBody } from '@quorate/protocol/txn/txn-records'
import { type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'
import { closeSession, create, type TestClient, TestReplica } from '../replica-fixture.ts'
import { EnginelessEnsemble, type TestServer } from '../roles/engineless-ensemble.ts'

const ephemeral = { flags: CreateMode.ephemeral }

/** A follower's session with three ephemerals, and the transactions with which a 0.7.0 leader begins to end it. */
function slicedEnd() {
  const world = new EnginelessEnsemble()
  const owner = world.servers[1].connectedClient()
  const id = owner.connection.sessionId
  for (const path of ['/a', '/b', '/c']) create(owner, path, ephemeral)
  const commit = (cxid: number, body: TxnBody): void => {
    const { tree } = world.leading
    const zxid = tree.lastZxid + 1
    const header = { clientId: id, cxid, zxid, time: world.wallMs, type: body.type }
    const bytes = encode(txn, { header, body, digest: undefined })
    tree.apply(bytes, 0, bytes.length)
    for (const follower of world.servers.slice(1)) follower.deliver({ zxid, bytes })
  }
  const mark = (timeOut = 0): void => commit(0, { type: OpCode.createSession, timeOut })
  const slice = (): void =>
    commit(-599, { type: OpCode.multi, txns: [{ type: OpCode.delete, path: '/a' }] })
  return { world, id, mark, slice }
}

function comeBack(server: TestServer, sessionId: SessionId): TestClient {
  const client = server.client()
  client.sendConnect({ sessionId, passwd: sessionPassword(sessionId) })
  return client
}

for (const [at, role] of ['leader', 'follower'].entries()) {
  test(`a large session of a ${role} ends in one transaction, without a mark`, () => {
    const server = new EnginelessEnsemble().servers[at]
    const owner = server.connectedClient()
    for (let i = 0; i < 5_001; i++) create(owner, `/${i}`, ephemeral)
    const { lastZxid } = server.tree
    assert.equal(closeSession(owner).err, ErrorCode.Ok)
    assert.deepEqual([server.tree.ephemeralCount, server.tree.lastZxid], [0, lastZxid + 1])
  })

  test(`a ${role} does not grant the timeout of the mark`, () => {
    const server = new EnginelessEnsemble({ minSessionTimeoutMs: 0 }).servers[at]
    const { sessionId, timeOut } = server.client().connect({ timeOut: 0 })
    assert.deepEqual([timeOut, server.tree.timeoutMsBySession.get(sessionId)], [1, 1])
  })

  for (const [end, timeoutMs] of Object.entries({ expired: 0, closed: -1 }))
    test(`a session marked as ${end} ends with a new term's first commit, before a ${role} answers its owner`, () => {
      const { world, id, mark, slice } = slicedEnd()
      mark(timeoutMs)
      slice()
      world.isCommitting = false
      world.elect(world.servers[2])
      const owner = comeBack(world.servers[2 - at], id)
      assert.deepEqual([owner.takeFrames(), world.leading.tree.ephemeralCount], [[], 2])
      world.commitOnce()
      for (const { tree } of world.servers)
        assert.deepEqual([tree.ephemeralCount, tree.endOf(id)], [0, end])
      assert.ok(owner.isClosed)
      const late = world.servers[2 - at].client()
      assert.equal(late.connect({ sessionId: id, passwd: sessionPassword(id) }).timeOut, 0)
    })
}

test('a forwarded session with the timeout 0 is not logged as a mark', () => {
  const world = new EnginelessEnsemble()
  const session = 7n as SessionId
  const request = { session, cxid: 0, type: OpCode.createSession, body: new Uint8Array(4) }
  world.leading.leader!.requestForwarded(world.servers[1], { ...request, identities: [] })
  world.settle()
  assert.equal(world.leading.tree.timeoutMsBySession.get(session), 1)
})

test('a server whose disk is full refuses a marked session', () => {
  const { world, id, mark } = slicedEnd()
  mark()
  const client = new TestReplica({}, world.leading.tree, { isDiskless: true }).client()
  assert.equal(client.connect({ sessionId: id, passwd: sessionPassword(id) }).timeOut, 0)
  assert.ok(client.isClosed)
})
