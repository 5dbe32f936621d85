import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openAcl } from '@quorate/protocol/client/acl'
import {
  createRequest,
  createTtlRequest,
  pathVersionRequest,
  setAclRequest,
  setDataRequest,
} from '@quorate/protocol/client/client-records'
import { Capability, connectResponse } from '@quorate/protocol/client/connect-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { burstWritesMax, ordinaryWritesMax, windowNotice } from '@quorate/protocol/client/bursts'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import {
  type OutcomeAnswer,
  type OutcomeQuestion,
  outcomesRequest,
  outcomesResponse,
  OutcomeState,
} from '@quorate/protocol/client/outcome-records'
import { type Codec, decode } from '@quorate/protocol/jute/codec'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'
import { outcomeBytesMax } from '@quorate/tree/outcomes/outcome-table'
import { entriesOf } from '../../../tree/test/outcomes/outcome-entries.ts'
import {
  closeSession,
  create,
  createDefaults,
  noRecord,
  sendCreate,
  TestReplica,
  type TestClient,
} from '../replica-fixture.ts'
import { EnginelessEnsemble, type TestServer } from './engineless-ensemble.ts'

const capabilities = Capability.outcomes
const questionXid = 5_000

/** The session comes back on another connection. */
function moved(client: TestClient, server: TestServer): TestClient {
  const { sessionId } = client.connection
  return server.connectedClient({
    sessionId,
    passwd: sessionPassword(sessionId),
    capabilities,
  })
}

function sendQuestion(client: TestClient, questions: readonly OutcomeQuestion[]): void {
  sendAs(client, questionXid, OpCode.outcomes, outcomesRequest, { questions })
}

/** Sends the query from a new session of the client that had `session`. */
function sendQuestionOf(
  client: TestClient,
  session: SessionId,
  xid: number,
  passwd: Uint8Array = sessionPassword(session),
): void {
  sendAs(client, questionXid, OpCode.outcomes, outcomesRequest, {
    questions: [{ xid, after: 0 }],
    ended: { id: session, passwd },
  })
}

function stateOf(client: TestClient, session: SessionId, xid: number): number {
  sendQuestionOf(client, session, xid)
  const answer = takeAnswer(client)
  if (typeof answer === 'number') assert.fail(`the question failed with ${answer}`)
  return answer[0].state
}

function sendAs<T>(client: TestClient, xid: number, type: number, codec: Codec<T>, of: T): void {
  const writer = new JuteWriter()
  writer.writeInt(xid)
  writer.writeInt(type)
  codec.encode(writer, of)
  client.sendFrame(writer.copy())
}

function takeAnswer(client: TestClient): readonly OutcomeAnswer[] | number {
  const replies = client.takeReplies()
  assert.deepEqual(
    replies.map(({ xid }) => xid),
    [questionXid],
  )
  const [{ err, body }] = replies
  return err === 0 ? decode(outcomesResponse, body) : err
}

function askFor(client: TestClient, xids: readonly number[]): readonly OutcomeAnswer[] {
  sendQuestion(
    client,
    xids.map((xid) => ({ xid, after: 0 })),
  )
  const answer = takeAnswer(client)
  if (typeof answer === 'number') assert.fail(`the question failed with ${answer}`)
  return answer
}

/** Lets the session expire while the querying session stays alive. */
function expire(world: EnginelessEnsemble, session: SessionId, asker: TestClient): void {
  const { sessionId } = asker.connection
  for (let i = 0; i < 30; i++) {
    world.leading.leader!.sessionTouched(world.servers[1], sessionId)
    asker.send(OpCode.ping, noRecord, {})
    assert.equal(asker.takeReplies().length, 1)
    world.advance(1_000)
  }
  if (world.isCommitting) assert.ok(!world.leading.tree.timeoutMsBySession.has(session))
}

const ways = [
  { name: 'the leader', to: 0, isLeaderApache: false },
  { name: 'a learner', to: 1, isLeaderApache: false },
  { name: 'a learner of Apache’s leader', to: 1, isLeaderApache: true },
] as const

for (const { name, to, isLeaderApache } of ways) {
  test(`through ${name} the outcome of every kind of write is what its reply was`, () => {
    const world = new EnginelessEnsemble({ isLeaderApache })
    const client = world.servers[2].connectedClient({ capabilities })
    const data = Uint8Array.of(1, 2, 3)
    const acl = openAcl
    const set = { type: OpCode.setData, path: '/a', data, version: -1 } as const
    const writes: (() => number)[] = [
      () => sendCreate(client, '/a'),
      () => sendCreate(client, '/a'),
      () =>
        client.send(OpCode.create2, createRequest, {
          path: '/a/s-',
          ...createDefaults,
          flags: CreateMode.ephemeralSequential,
        }),
      () =>
        client.send(OpCode.createContainer, createRequest, {
          path: '/c',
          ...createDefaults,
          flags: CreateMode.container,
        }),
      () =>
        client.send(OpCode.createTTL, createTtlRequest, {
          path: '/t',
          ...createDefaults,
          flags: CreateMode.persistentWithTtl,
          ttl: 1_000,
        }),
      () => client.send(OpCode.setData, setDataRequest, { path: '/a', data, version: 0 }),
      () => client.send(OpCode.setData, setDataRequest, { path: '/a', data, version: 0 }),
      () => client.send(OpCode.setACL, setAclRequest, { path: '/a', acl, version: -1 }),
      () => client.send(OpCode.multi, multiRequest, [set, { ...set, data: null }]),
      () => client.send(OpCode.multi, multiRequest, [set, { ...set, path: '/none' }]),
      () => client.send(OpCode.delete, pathVersionRequest, { path: '/c', version: -1 }),
    ]
    const replies = writes.map((write) => {
      const xid = write()
      const [reply] = client.takeReplies()
      assert.equal(reply?.xid, xid)
      return reply
    })
    assert.deepEqual(
      replies.map(({ err }) => err),
      [0, ErrorCode.NodeExists, 0, 0, 0, 0, ErrorCode.BadVersion, 0, 0, 0, 0],
    )
    const answers = askFor(
      moved(client, world.servers[to]),
      replies.map(({ xid }) => xid),
    )
    assert.deepEqual(
      answers.map(({ zxid, err, body }) => ({ zxid, err, body })),
      replies.map(({ zxid, err, body }) => ({ zxid, err, body })),
    )
    assert.ok(answers.every(({ state }) => state === OutcomeState.applied))
  })

  test(`through ${name} a write that is still on its way is never applied, now and later`, () => {
    const world = new EnginelessEnsemble({ isLeaderApache })
    const client = world.servers[2].connectedClient()
    world.servers[2].isHeard = false
    const xid = sendCreate(client, '/late')
    const back = moved(client, world.servers[to])
    assert.equal(askFor(back, [xid])[0].state, OutcomeState.neverApplied)
    world.servers[2].isHeard = true
    world.settle()
    const again = moved(back, world.servers[to])
    assert.equal(askFor(again, [xid])[0].state, OutcomeState.neverApplied)
    assert.equal(create(again, '/late').err, ErrorCode.Ok, 'nobody had made it')
  })

  test(`through ${name} a query waits for writes that are proposed and not decided`, () => {
    const world = new EnginelessEnsemble({ isLeaderApache })
    const client = world.servers[2].connectedClient({ capabilities })
    world.isCommitting = false
    const xid = sendCreate(client, '/a')
    const back = moved(client, world.servers[to])
    sendQuestion(back, [{ xid, after: 0 }])
    assert.deepEqual(back.takeReplies(), [])
    world.isCommitting = true
    world.settle()
    const answer = takeAnswer(back)
    assert.ok(typeof answer !== 'number')
    assert.deepEqual([answer[0].state, answer[0].err], [OutcomeState.applied, ErrorCode.Ok])
  })

  test(`through ${name} a query is not answered by the fence of a query through another server`, () => {
    // Otherwise the write between the two would be reported as never applied, and be retried.
    for (const from of [0, 2]) {
      const world = new EnginelessEnsemble({ isLeaderApache })
      const client = world.servers[from].connectedClient({ capabilities })
      world.isCommitting = false
      sendAs(client, questionXid - 1, OpCode.outcomes, outcomesRequest, { questions: [] })
      // On the same connection, the write would wait for the query.
      const writer = moved(client, world.servers[[0, 1, 2].find((at) => at !== from && at !== to)!])
      const xid = sendCreate(writer, '/a')
      const back = moved(writer, world.servers[to])
      sendQuestion(back, [{ xid, after: 0 }])
      world.isCommitting = true
      world.settle()
      const answer = takeAnswer(back)
      assert.ok(typeof answer !== 'number')
      assert.equal(answer[0].state, OutcomeState.applied)
    }
  })

  test(`through ${name} nothing is answered without a quorum`, () => {
    const world = new EnginelessEnsemble({ isLeaderApache })
    const back = moved(world.servers[2].connectedClient(), world.servers[to])
    world.isCommitting = false
    sendQuestion(back, [{ xid: 1, after: 0 }])
    assert.deepEqual(back.takeReplies(), [])
    world.elect(world.servers[2])
    assert.deepEqual([back.takeReplies(), back.isClosed], [[], true])
  })

  test(`through ${name} a connection that the session has left learns nothing`, () => {
    const world = new EnginelessEnsemble({ isLeaderApache })
    const client = world.servers[to].connectedClient({ capabilities })
    world.leading.leader!.revalidationAsked(world.servers[2], client.connection.sessionId, 10_000)
    world.servers[2].fromLeader.length = 0
    sendQuestion(client, [{ xid: 1, after: 0 }])
    assert.deepEqual([client.takeReplies(), client.isClosed], [[], true])
  })
}

for (const { name, to, isLeaderApache } of ways) {
  test(`through ${name} another session can query an expired session with that session’s password`, () => {
    const world = new EnginelessEnsemble({ isLeaderApache })
    const lost = world.servers[2].connectedClient({ capabilities })
    const session = lost.connection.sessionId
    const xid = sendCreate(lost, '/a')
    lost.takeReplies()
    const asker = world.servers[to].connectedClient({ capabilities })
    expire(world, session, asker)
    sendQuestionOf(asker, session, xid, new Uint8Array(16))
    assert.equal(takeAnswer(asker), ErrorCode.NoAuth)
    assert.equal(stateOf(asker, session, xid), OutcomeState.applied)
    assert.equal(stateOf(asker, session, xid + 1), OutcomeState.neverApplied)
  })

  test(`through ${name} no write of another live session is reported as never applied`, () => {
    const world = new EnginelessEnsemble({ isLeaderApache })
    const lost = world.servers[2].connectedClient({ capabilities })
    const session = lost.connection.sessionId
    const asker = world.servers[to].connectedClient({ capabilities })
    const early = sendCreate(lost, '/early')
    world.servers[2].isHeard = false
    const late = sendCreate(lost, '/late')
    assert.equal(stateOf(asker, session, early), OutcomeState.applied)
    assert.equal(stateOf(asker, session, late), OutcomeState.undecided)
    world.servers[2].isHeard = true
    world.settle()
    assert.equal(stateOf(asker, session, late), OutcomeState.applied)
    assert.equal(create(lost, '/behind').err, ErrorCode.Ok, 'nobody has taken its session')
  })

  test(`through ${name} a write of an expired session that comes too late is never applied`, () => {
    const world = new EnginelessEnsemble({ isLeaderApache })
    const lost = world.servers[2].connectedClient()
    const session = lost.connection.sessionId
    const asker = world.servers[to].connectedClient({ capabilities })
    world.servers[2].isHeard = false
    const xid = sendCreate(lost, '/late')
    expire(world, session, asker)
    assert.equal(stateOf(asker, session, xid), OutcomeState.neverApplied)
    world.servers[2].isHeard = true
    world.settle()
    assert.equal(stateOf(asker, session, xid), OutcomeState.neverApplied)
    assert.equal(create(asker, '/late').err, ErrorCode.Ok, 'nobody had made it')
  })

  test(`through ${name} a query about an expired session waits for undecided writes`, () => {
    const world = new EnginelessEnsemble({ isLeaderApache })
    const lost = world.servers[2].connectedClient({ capabilities })
    const session = lost.connection.sessionId
    const asker = world.servers[to].connectedClient({ capabilities })
    world.isCommitting = false
    const xid = sendCreate(lost, '/a')
    expire(world, session, asker)
    sendQuestionOf(asker, session, xid)
    assert.deepEqual(asker.takeReplies(), [])
    world.isCommitting = true
    world.settle()
    const answer = takeAnswer(asker)
    assert.ok(typeof answer !== 'number')
    assert.equal(answer[0].state, OutcomeState.applied)
  })
}

test('with local sessions, a session of another server is never known to have ended', () => {
  const world = new EnginelessEnsemble({
    localSessionsEnabled: true,
    localSessionsUpgradingEnabled: true,
  })
  const local = world.servers[2].connectedClient()
  const session = local.connection.sessionId
  for (const server of [world.servers[0], world.servers[1]]) {
    const asker = server.connectedClient({ capabilities })
    assert.equal(stateOf(asker, session, 1), OutcomeState.undecided)
  }
})

test('the leader knows which of its own local sessions have ended', () => {
  const world = new EnginelessEnsemble({
    localSessionsEnabled: true,
    localSessionsUpgradingEnabled: true,
  })
  const local = world.leading.connectedClient()
  const session = local.connection.sessionId
  const askers = world.servers.map((server) => server.connectedClient({ capabilities }))
  for (const asker of askers) assert.equal(stateOf(asker, session, 1), OutcomeState.undecided)
  closeSession(local)
  for (const asker of askers) assert.equal(stateOf(asker, session, 1), OutcomeState.neverApplied)
})

test('a local session has not ended while its server, now the leader, still holds its connection', (t) => {
  const world = new EnginelessEnsemble({ localSessionsEnabled: true })
  const server = world.servers[1]
  const local = server.connectedClient({ capabilities })
  const load = { isDone: false, release: () => {} }
  t.mock.method(server.service, 'loadFor', () => load, { times: 1 })
  world.isCommitting = false
  const xid = sendCreate(local, '/a')
  world.suspend(0)
  world.elect(server)
  const askers = world.servers.map((each) => each.connectedClient({ capabilities }))
  for (const asker of askers)
    assert.equal(stateOf(asker, local.connection.sessionId, xid), OutcomeState.undecided)
  load.isDone = server.isTurnEndWanted = true
  world.settle()
  assert.deepEqual(local.takeErrors(), [ErrorCode.Ok])
})

test('queries keep their place in the order of replies, and leave no outcome themselves', () => {
  const world = new EnginelessEnsemble()
  const client = world.servers[1].connectedClient({ capabilities })
  world.isCommitting = false
  const xid = sendCreate(client, '/a')
  sendQuestion(client, [{ xid, after: 0 }])
  const after = sendCreate(client, '/b')
  world.isCommitting = true
  world.settle()
  assert.deepEqual(client.takeXids(), [xid, questionXid, after])
  for (const { tree } of world.servers) assert.equal(tree.outcomes.count, 2)
})

test('through an Apache observer master, no write is reported as never applied', () => {
  const world = new EnginelessEnsemble({ isLeaderApache: true, isMasterApache: true })
  const client = world.servers[2].connectedClient({ capabilities })
  const { xid } = create(client, '/there')
  world.servers[2].isHeard = false
  const late = sendCreate(client, '/late')
  const answers = askFor(moved(client, world.servers[1]), [xid, late])
  assert.deepEqual(
    answers.map(({ state }) => state),
    [OutcomeState.applied, OutcomeState.unknown],
  )
})

test('a query through an observer is not answered once its master reports that the session has moved', () => {
  // The master replaced its fence like any late write, so a write reported as never applied could still arrive by the other route.
  const world = new EnginelessEnsemble()
  const [, observer] = world.servers
  const client = observer.connectedClient({ capabilities })
  world.isLeaderHeard = false
  sendQuestion(client, [{ xid: 1, after: 0 }])
  observer.learner!.sessionMoved(client.connection.sessionId)
  world.isLeaderHeard = true
  world.settle()
  assert.deepEqual([client.takeReplies(), client.isClosed], [[], true])
})

test('all servers know the same outcomes', () => {
  const world = new EnginelessEnsemble()
  const clients = world.servers.map((server) => server.connectedClient())
  for (const [i, client] of clients.entries()) {
    create(client, `/${i}`)
    create(client, '/0')
  }
  const known = world.servers.map(({ tree }) => entriesOf(tree.outcomes))
  assert.equal(known[0].length, 6)
  assert.deepEqual(known[1], known[0])
  assert.deepEqual(known[2], known[0])
})

test('a client receives the outcome terms only if it announced the capability', () => {
  const world = new EnginelessEnsemble()
  const first = world.servers[1].connectedClient({ capabilities })
  create(first, '/a')
  const client = world.servers[1].client()
  client.sendConnect({ capabilities })
  const [frame] = client.takeFrames()
  assert.equal(frame.length, 37 + 8 + 12)
  assert.deepEqual(decode(connectResponse, frame).outcomes, {
    writesMax: ordinaryWritesMax,
    zxid: world.servers[1].tree.lastZxid,
  })
  const plain = world.servers[1].client()
  plain.sendConnect()
  assert.equal(plain.takeFrames()[0].length, 37)
  sendQuestion(plain, [])
  assert.deepEqual(plain.takeErrors(), [ErrorCode.Unimplemented])
})

test('a malformed query is refused', () => {
  const client = new EnginelessEnsemble().leading.connectedClient({ capabilities })
  assert.equal(client.ask(OpCode.outcomes, noRecord, {}).err, ErrorCode.MarshallingError)
  assert.deepEqual(askFor(client, []), [])
})

test('a reply is bounded, however often a query names a long result', () => {
  const client = new EnginelessEnsemble().leading.connectedClient({ capabilities })
  const ops = Array.from({ length: 3_000 }, (_, number) => {
    return { type: OpCode.create2, path: `/${number}`, ...createDefaults } as const
  })
  const xid = client.send(OpCode.multi, multiRequest, ops)
  const [{ body }] = client.takeReplies()
  assert.ok(body.length > 200_000)
  const answers = askFor(client, Array<number>(1_000).fill(xid))
  const applied = answers.filter(({ state }) => state === OutcomeState.applied)
  assert.ok(applied.length >= outcomeBytesMax / body.length)
  assert.ok(applied.length < outcomeBytesMax / body.length + 2)
  assert.equal(answers.at(-1)!.state, OutcomeState.unknown)
})

test('no outcome is looked up for a client that has stopped reading its replies', () => {
  // Otherwise thousands of queries for long results would keep the server busy for seconds after it disconnected the client.
  const world = new EnginelessEnsemble({ queuedReplyBytesMax: 1_000, queuedBytesMax: 100_000 })
  const client = world.leading.connectedClient({ capabilities })
  const ops = Array.from({ length: 300 }, (_, number) => {
    return { type: OpCode.create2, path: `/${number}`, ...createDefaults } as const
  })
  const xid = client.send(OpCode.multi, multiRequest, ops)
  const { outcomes } = world.leading.tree
  const find = outcomes.find.bind(outcomes)
  let count = 0
  outcomes.find = (...question) => {
    count++
    return find(...question)
  }
  client.isStuck = true
  world.isCommitting = false
  const questions = Array.from({ length: 5 }, () => ({ xid, after: 0 }))
  for (let i = 0; i < 50; i++) sendQuestion(client, questions)
  world.isCommitting = true
  world.settle()
  assert.ok(client.isClosed)
  assert.ok(count < 100, `${count} results were looked up`)
})

test('a client that marks its bursts is allowed them while the other members keep them', () => {
  let membersKeepBursts = true
  const world = new TestReplica({ membersKeepBursts: () => membersKeepBursts })
  const earlier = world.client()
  const marking = world.client()
  assert.equal(earlier.connect({ capabilities }).outcomes?.writesMax, ordinaryWritesMax)
  const response = marking.connect({ capabilities: capabilities | Capability.bursts })
  assert.equal(response.outcomes?.writesMax, burstWritesMax)
  const notices = [true, false, false, true].map((keep) => {
    membersKeepBursts = keep
    world.advance(100)
    return marking.takeReplies().map(({ xid, body }) => [xid, decode(windowNotice, body)])
  })
  assert.deepEqual(notices, [
    [],
    [[Xid.window, ordinaryWritesMax]],
    [],
    [[Xid.window, burstWritesMax]],
  ])
  assert.deepEqual(earlier.takeFrames(), [])
})

test('a server that would refuse the query about a burst allows none', () => {
  const client = new TestReplica({ juteMaxBuffer: 65_536 }).client()
  const response = client.connect({ capabilities: capabilities | Capability.bursts })
  assert.equal(response.outcomes?.writesMax, ordinaryWritesMax)
})
