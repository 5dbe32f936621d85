import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createRequest, pathVersionRequest } from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'
import {
  closeSession,
  create,
  createDefaults,
  exists,
  noRecord,
  ping,
  sendCreate,
  sendSync,
  type TestClient,
} from '../replica-fixture.ts'
import { EnginelessEnsemble, type TestServer } from '../roles/engineless-ensemble.ts'

const ephemeral = { flags: CreateMode.ephemeral }

function comeBack(server: TestServer, sessionId: SessionId, timeOut = 10_000): TestClient {
  const client = server.client()
  const answer = client.connect({ sessionId, passwd: sessionPassword(sessionId), timeOut })
  assert.equal(answer.sessionId, sessionId)
  return client
}

test('every server makes ids of its own', () => {
  const world = new EnginelessEnsemble()
  for (const server of world.servers) {
    const { sessionId } = server.client().connect()
    assert.equal(sessionId >> 56n, BigInt(server.serverId))
  }
})

test('a session that moves leaves its old server: a write there closes the connection without a reply', () => {
  for (const [from, to] of [
    [1, 2],
    [0, 1],
    [1, 0],
  ] as const) {
    const world = new EnginelessEnsemble()
    const old = world.servers[from].connectedClient()
    create(old, '/before')
    const now = comeBack(world.servers[to], old.connection.sessionId)
    assert.equal(exists(old, '/before').err, ErrorCode.Ok, 'reads there are still answered')
    sendCreate(old, '/late')
    assert.deepEqual(old.takeReplies(), [])
    assert.ok(old.isClosed)
    assert.equal(exists(now, '/late').err, ErrorCode.NoNode)
    assert.equal(create(now, '/new').err, ErrorCode.Ok)
  }
})

test('a server that learns that a session has moved closes its connection, and sends no result of its writes', () => {
  const world = new EnginelessEnsemble()
  const [, observer] = world.servers
  const old = observer.connectedClient()
  const other = observer.connectedClient()
  world.isLeaderHeard = false
  // Like the delete of the root that an observer master sends in place of a write.
  old.send(OpCode.delete, pathVersionRequest, { path: '/', version: -1 })
  observer.learner!.sessionMoved(old.connection.sessionId)
  world.isLeaderHeard = true
  world.settle()
  assert.deepEqual([old.takeReplies(), old.isClosed], [[], true])
  assert.equal(create(other, '/new').err, ErrorCode.Ok)
})

test('only the server that a session came to last can close it', () => {
  const world = new EnginelessEnsemble()
  const old = world.servers[1].connectedClient()
  const now = comeBack(world.servers[2], old.connection.sessionId)
  create(now, '/mine', ephemeral)
  old.send(OpCode.closeSession, noRecord, {})
  assert.deepEqual([old.takeReplies(), old.isClosed], [[], true])
  assert.equal(exists(now, '/mine').err, ErrorCode.Ok)
  assert.equal(closeSession(now).err, ErrorCode.Ok)
  assert.ok(now.isClosed)
  assert.equal(exists(world.leading.connectedClient(), '/mine').err, ErrorCode.NoNode)
})

test('a reconnect to a learner does not scan the requests in flight of other sessions', () => {
  const world = new EnginelessEnsemble()
  const [, server] = world.servers
  const away = Array.from({ length: 20 }, () => world.leading.connectedClient())
  const busy = Array.from({ length: 20 }, () => server.connectedClient())
  world.isLeaderHeard = false
  let looks = 0
  for (const [i, client] of busy.entries()) {
    sendCreate(client, `/${i}`)
    const { id } = client.connection.session!
    Object.defineProperty(client.connection.session, 'id', { get: () => (looks++, id) })
  }
  const back = away.map(({ connection }) => {
    const client = server.client()
    const { sessionId } = connection
    client.sendConnect({ sessionId, passwd: sessionPassword(sessionId) })
    return client
  })
  assert.equal(looks, 0)
  world.isLeaderHeard = true
  world.settle()
  assert.ok(back.every(({ connection }) => connection.session !== undefined))
})

test('a session that nobody knows, or with a wrong password, is refused by a learner', () => {
  const world = new EnginelessEnsemble()
  const id = 0x0123n as SessionId
  const refuse = (sessionId: SessionId, passwd: Uint8Array): void => {
    const client = world.servers[1].client()
    assert.deepEqual(client.connect({ sessionId, passwd }).timeOut, 0)
    assert.ok(client.isClosed)
  }
  refuse(id, sessionPassword(id))
  const healthy = world.servers[1].connectedClient()
  refuse(healthy.connection.sessionId, new Uint8Array(16))
  assert.ok(!healthy.isClosed)
})

test('a leader refuses a session only when a quorum has confirmed that it leads', () => {
  // A deposed leader does not know its successor's sessions, and would report them to their clients as expired.
  const world = new EnginelessEnsemble()
  const follower = world.servers[1]
  world.isConfirming = world.isLeaderHeard = false
  world.leading.leader!.revalidationAsked(follower, 0x0123n as SessionId, 10_000)
  world.settle()
  assert.equal(follower.fromLeader.length, 0)
  world.isConfirming = true
  world.settle()
  assert.equal(follower.fromLeader.length, 1)
})

test('a session that reconnects to the same learner replaces its old connection, with the new timeout', () => {
  const world = new EnginelessEnsemble()
  const [, follower] = world.servers
  const old = follower.connectedClient()
  const { sessionId } = old.connection
  ping(comeBack(follower, sessionId, 5_000))
  assert.ok(old.isClosed)
  assert.equal(world.ping().get(sessionId), 5_000)
})

test('a write on the old connection is not forwarded while the leader is asked for the session', () => {
  const world = new EnginelessEnsemble()
  const [, follower] = world.servers
  const old = follower.connectedClient()
  const { sessionId } = old.connection
  const askForIt = (): TestClient => {
    const client = follower.client()
    client.sendConnect({ sessionId, passwd: sessionPassword(sessionId) })
    return client
  }
  world.forwarded.length = 0
  world.isLeaderHeard = false
  const first = askForIt()
  sendCreate(old, '/late')
  const second = askForIt()
  // The reply to the first arrives a few event-loop iterations earlier.
  follower.fromLeader.shift()!()
  sendCreate(first, '/late')
  world.isLeaderHeard = true
  world.settle()
  assert.deepEqual(world.forwarded, [])
  assert.deepEqual([old.isClosed, first.isClosed, second.isClosed], [true, true, false])
  assert.equal(second.connection.session?.id, sessionId)
})

test('a session on a learner lives while the learner receives its traffic, and then expires with its ephemerals', () => {
  const world = new EnginelessEnsemble()
  const client = world.servers[1].connectedClient({ timeOut: 6_000 })
  create(client, '/mine', ephemeral)
  for (let i = 0; i < 10; i++) {
    ping(client)
    world.ping()
    world.advance(1_000)
  }
  assert.ok(!client.isClosed)
  ping(client)
  assert.equal(world.ping().size, 1)
  assert.equal(world.ping().size, 0, 'each time it is told once')
  world.advance(1_000, 9)
  assert.ok(client.isClosed)
  assert.equal(exists(world.servers[2].connectedClient(), '/mine').err, ErrorCode.NoNode)
})

test('a silent connection whose session has moved to another server is closed', () => {
  // If the client's close is lost, the connection would otherwise keep its watches and count against its address's limit.
  for (const [from, to] of [
    [1, 2],
    [0, 1],
  ] as const) {
    const world = new EnginelessEnsemble()
    const old = world.servers[from].connectedClient({ timeOut: 4_000 })
    exists(old, '/watched', true)
    const now = comeBack(world.servers[to], old.connection.sessionId, 4_000)
    for (let i = 0; i < 12; i++) {
      ping(now)
      world.ping()
      world.advance(1_000)
    }
    assert.deepEqual([old.isClosed, now.isClosed], [true, false])
    assert.equal(world.servers[from].tree.watches.watchCount, 0)
  }
})

test('a session that has moved keeps its latest timeout, whatever its old server still reports', () => {
  // Otherwise it would expire after the old, shorter timeout while its client relies on the longer one.
  const world = new EnginelessEnsemble()
  const old = world.servers[2].connectedClient({ timeOut: 4_000 })
  const now = comeBack(world.servers[1], old.connection.sessionId, 30_000)
  world.ping()
  world.advance(1_000, 20)
  assert.ok(!now.isClosed)
  world.advance(1_000, 13)
  assert.ok(now.isClosed)
})

test('after a pause of the leader, sessions that may be active on learners get their full timeout', () => {
  const world = new EnginelessEnsemble()
  const client = world.servers[1].connectedClient({ timeOut: 6_000 })
  world.advance(1_000)
  world.advance(30_000)
  assert.ok(!client.isClosed)
  world.advance(1_000, 9)
  assert.ok(client.isClosed)
})

for (const pauseMs of [2_001, 4_000, 30_000])
  for (const stepsBetween of [0, 3, 7])
    test(`pauses of ${pauseMs} ms that are ${stepsBetween} s apart expire only a silent session`, () => {
      const world = new EnginelessEnsemble()
      const [live, dead] = [1, 2].map((at) => world.servers[at].connectedClient({ timeOut: 6_000 }))
      create(live, '/live', ephemeral)
      create(dead, '/dead', ephemeral)
      const { sessionId } = live.connection
      for (let step = 0; step < 24; step++) {
        if (step % 4 === 3) comeBack(world.servers[1], sessionId, 6_000)
        world.ping()
        world.advance(step % (stepsBetween + 1) === 0 ? pauseMs : 1_000)
      }
      const reader = world.servers[0].connectedClient()
      assert.equal(exists(reader, '/live').err, ErrorCode.Ok)
      assert.equal(exists(reader, '/dead').err, ErrorCode.NoNode)
    })

test('at a failover clients are disconnected, reconnect with their sessions and find their ephemerals', () => {
  const world = new EnginelessEnsemble()
  const [first, second, third] = world.servers
  const client = third.connectedClient()
  const gone = third.connectedClient()
  create(client, '/mine', ephemeral)
  create(gone, '/gone', ephemeral)
  world.advance(1_000, 9)
  world.elect(second)
  assert.ok(client.isClosed && gone.isClosed)
  world.advance(1_000, 5)
  const back = comeBack(first, client.connection.sessionId)
  for (const path of ['/mine', '/gone']) assert.equal(exists(back, path).err, ErrorCode.Ok)
  for (let i = 0; i < 9; i++) {
    ping(back)
    world.ping()
    world.advance(1_000)
  }
  assert.equal(exists(back, '/gone').err, ErrorCode.NoNode, 'its client did not come in time')
  assert.equal(exists(back, '/mine').err, ErrorCode.Ok)
})

test('after a failover a session has its latest timeout, not its initial one', () => {
  // Otherwise a client that took it over with a longer timeout could reconnect in time and find it expired.
  const world = new EnginelessEnsemble()
  const { sessionId } = world.servers[1].connectedClient({ timeOut: 4_000 }).connection
  for (const at of [2, 0]) {
    comeBack(world.servers[at], sessionId, 30_000)
    world.elect(world.servers[1])
    world.advance(1_000, 20)
    comeBack(world.servers[at], sessionId, 30_000)
  }
})

test('requests of a session that has expired meanwhile fail', () => {
  const world = new EnginelessEnsemble()
  const client = world.servers[1].connectedClient({ timeOut: 4_000 })
  world.isCommitting = false
  world.advance(1_000, 8)
  sendCreate(client, '/late')
  world.isCommitting = true
  world.settle()
  assert.ok(client.isClosed)
  assert.equal(exists(world.leading.connectedClient(), '/late').err, ErrorCode.NoNode)
})

test('the close of a session is not mistaken for the reply to a request with xid 0', () => {
  // The leader's own transactions have cxid 0. A client that starts at xid 0 could otherwise hold a lock whose node was never created.
  const world = new EnginelessEnsemble()
  const client = world.servers[1].connectedClient({ timeOut: 4_000 })
  world.isCommitting = false
  world.advance(1_000, 8)
  const request = encode(createRequest, { path: '/lock', ...createDefaults })
  client.sendFrame(Uint8Array.of(0, 0, 0, 0, 0, 0, 0, OpCode.create, ...request))
  world.isCommitting = true
  world.settle()
  assert.deepEqual(client.takeReplies(), [])
  assert.ok(client.isClosed)
})

test('every server of a term accepts a client that has seen the start of the epoch, but not one that has seen more', () => {
  const world = new EnginelessEnsemble()
  for (const server of world.servers) {
    assert.ok(server.client().connect({ lastZxidSeen: 0x1_0000_0000 }).timeOut > 0)
    const ahead = server.client()
    ahead.sendConnect({ lastZxidSeen: 0x1_0000_1000 })
    assert.deepEqual([ahead.takeFrames(), ahead.isClosed], [[], true])
  }
})

test('a learner revalidates a session after the requests that it forwarded for it earlier', () => {
  const world = new EnginelessEnsemble()
  const [, follower] = world.servers
  const old = follower.connectedClient()
  const { sessionId } = old.connection
  follower.isHeard = false
  sendCreate(old, '/late')
  const client = follower.client()
  client.sendConnect({ sessionId, passwd: sessionPassword(sessionId) })
  assert.equal(follower.toLeader.length, 1, 'the write alone')
  follower.isHeard = true
  world.settle()
  assert.equal(client.connection.session?.id, sessionId)
})

/** Delays the server's notice that a connection it has closed is gone, as if the client had vanished. */
function vanish(client: TestClient): void {
  client.close = () => {
    client.isClosed = true
  }
}

test('a session that reconnects with a longer timeout keeps it while its old connection is closing', () => {
  const world = new EnginelessEnsemble()
  const [, follower] = world.servers
  const old = follower.connectedClient({ timeOut: 4_000 })
  vanish(old)
  const now = comeBack(follower, old.connection.sessionId, 30_000)
  world.ping()
  // The server pauses the connection for a while, and reports the session as active.
  world.isConfirming = false
  sendSync(now)
  sendCreate(now, '/a')
  world.ping()
  world.isConfirming = true
  world.settle()
  assert.equal(now.takeReplies().length, 2)
  world.advance(1_000, 20)
  assert.ok(!now.isClosed)
})

test('a connection that was closed while a request waited does not keep its session alive', () => {
  for (const at of [0, 1]) {
    const world = new EnginelessEnsemble()
    const server = world.servers[at]
    const client = server.connectedClient({ timeOut: 4_000 })
    create(client, '/mine', ephemeral)
    vanish(client)
    // With a recent confirmation, the third server can answer a handshake while confirmations are held.
    comeBack(world.servers[2], server.connectedClient().connection.sessionId)
    world.isConfirming = false
    sendSync(client)
    sendCreate(client, '/a')
    // The client moves to another server, and then its machine fails.
    const gone = comeBack(world.servers[2], client.connection.sessionId, 4_000)
    if (at === 0) client.connection.close()
    else server.learner!.sessionMoved(client.connection.sessionId)
    assert.ok(client.isClosed)
    for (let second = 0; second < 10; second++) {
      world.ping()
      world.advance(1_000)
    }
    assert.ok(gone.isClosed)
    assert.ok(!world.leading.tree.timeoutMsBySession.has(gone.connection.sessionId))
  }
})

test('a client that moved to another server while its previous one waited for the leader keeps its session', () => {
  const world = new EnginelessEnsemble()
  const [, left, server] = world.servers
  const old = left.connectedClient()
  const { sessionId } = old.connection
  left.isHeard = false
  sendCreate(old, '/late')
  const given = left.client()
  given.sendConnect({ sessionId, passwd: sessionPassword(sessionId) })
  assert.ok(!given.isPaused, 'the end of a socket that is not read is not told')
  given.close()
  const now = comeBack(server, sessionId)
  left.isHeard = true
  world.settle()
  assert.equal(create(now, '/new').err, ErrorCode.Ok)
  // No stale request remains that would consume the next reply.
  assert.equal(comeBack(left, sessionId).isClosed, false)
})

test('a session that reconnects with a longer timeout keeps it although its server still reports the previous one', () => {
  const world = new EnginelessEnsemble()
  const [, follower] = world.servers
  const old = follower.connectedClient({ timeOut: 4_000 })
  const { sessionId } = old.connection
  ping(old)
  world.isLeaderHeard = false
  const now = follower.client()
  now.sendConnect({ sessionId, passwd: sessionPassword(sessionId), timeOut: 30_000 })
  // The answer is on its way.
  world.ping()
  world.isLeaderHeard = true
  world.settle()
  assert.equal(now.connection.sessionTimeoutMs, 30_000)
  // The server fails before it reports anything else.
  world.advance(1_000, 20)
  assert.ok(!now.isClosed)
})

test('a learner does not report the shorter timeout of a closed connection that was throttled', () => {
  // An Apache ZooKeeper leader expires the session by the timeout that was reported last.
  const world = new EnginelessEnsemble({ globalOutstandingLimit: 1 })
  const [, follower] = world.servers
  const { sessionId } = follower.connectedClient({ timeOut: 30_000 }).connection
  const old = comeBack(follower, sessionId, 4_000)
  const busy = follower.connectedClient()
  vanish(old)
  world.isConfirming = false
  for (const client of [old, busy]) {
    sendSync(client)
    sendSync(client)
  }
  const now = comeBack(follower, sessionId, 30_000)
  assert.ok(old.isClosed && !now.isClosed)
  assert.equal(world.ping().get(sessionId), 30_000)
  world.isConfirming = true
  world.settle()
  assert.equal(world.ping().get(sessionId) ?? 30_000, 30_000)
})

test('a longer timeout is granted only when it is committed', () => {
  for (const at of [0, 1]) {
    const world = new EnginelessEnsemble()
    const { sessionId } = world.servers[2].connectedClient({ timeOut: 4_000 }).connection
    const client = world.servers[at].client()
    world.isCommitting = false
    client.sendConnect({ sessionId, passwd: sessionPassword(sessionId), timeOut: 30_000 })
    world.settle()
    assert.equal(client.connection.sessionTimeoutMs, 0)
    world.isCommitting = true
    world.settle()
    assert.equal(client.connection.sessionTimeoutMs, 30_000)
  }
})
