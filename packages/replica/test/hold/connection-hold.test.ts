import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Capability } from '@quorate/protocol/client/connect-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { txnType } from '@quorate/protocol/txn/txn-records'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import type { AuditEvent } from '../../src/audit/audit-event.ts'
import { agentIdentity } from '@quorate/tree/acl/identity'
import { openLane, testGroupMode } from '../group/test-group-mode.ts'
import {
  create,
  exists,
  ping,
  sendClose,
  sendCreate,
  sendExists,
  sendLinearizableRead,
  sendOutcomesQuery,
  sendSync,
  type TestClient,
} from '../replica-fixture.ts'
import { EnginelessEnsemble, type TestServer } from '../roles/engineless-ensemble.ts'

const { Ok } = ErrorCode
const capabilities = Capability.outcomes | Capability.linearizableReads
const releases = ({ reports }: TestServer) =>
  reports.flatMap(({ code, fields }) =>
    code === 'CONNECTIONS_RELEASED' ? Object.keys(fields!) : [],
  )

function scene(at: number, options: ConstructorParameters<typeof EnginelessEnsemble>[0] = {}) {
  const world = new EnginelessEnsemble(options)
  const server = world.servers[at]
  return { world, server, client: server.connectedClient({ capabilities }) }
}

const senders: Record<string, (client: TestClient, path: string) => number> = {
  create: sendCreate,
  exists: (client) => sendExists(client, '/'),
  sync: sendSync,
  read: sendLinearizableRead,
  query: (client) => sendOutcomesQuery(client),
  close: sendClose,
}
const pipelines = [
  'create exists create',
  'create sync read create',
  'query create',
  'create close',
  'close',
]

// A server may lead before the election, after it, both or neither.
for (const [at, nextAt] of [
  [0, 0],
  [0, 1],
  [1, 1],
  [1, 2],
])
  for (const kind of ['global', 'local', 'reconnected'])
    test(`a ${kind} session on server ${at} has each request executed once, whatever server ${nextAt} inherits`, () => {
      for (const names of pipelines.map((it) => it.split(' ')))
        for (const inheritedCount of [0, 1, Infinity]) {
          const audited: AuditEvent[] = []
          const {
            world,
            server,
            client: first,
          } = scene(at, {
            localSessionsEnabled: kind === 'local',
            audit: (it) => audited.push(...it),
          })
          const client = kind === 'reconnected' ? server.reconnect(first, { capabilities }) : first
          client.takeFrames()
          world.isCommitting = world.isConfirming = false
          const expected = names.map((name, n) => [senders[name](client, `/${n}`), Ok])
          const early = client.takeXidsAndErrors()
          world.suspend(inheritedCount)
          world.settle()
          assert.deepEqual([client.takeFrames(), audited], [[], []])
          world.elect(world.servers[nextAt])
          const isClosed = names.includes('close')
          // A local session ends when its close arrives, so its lost write is refused.
          const isRefused = kind === 'local' && names[1] === 'close' && inheritedCount === 0
          if (isRefused) expected[0][1] = ErrorCode.SessionExpired
          assert.deepEqual([...early, ...client.takeXidsAndErrors()], expected, names.join())
          assert.deepEqual(
            audited.map((it) => it.result),
            names.filter((it) => it === 'create').map(() => (isRefused ? 'failure' : 'success')),
          )
          assert.deepEqual(
            [client.isClosed, server.service.authority.sessionCount, releases(server)],
            [isClosed, isClosed ? 0 : 1, []],
          )
          world.advance(2_000, 8)
          assert.deepEqual([client.isClosed, server.service.authority.sessionCount], [true, 0])
        }
    })

type Scene = ReturnType<typeof scene>
const move = ({ world, client }: Scene, timeOut = 10_000) =>
  world.servers[2].reconnect(client, { timeOut, capabilities })
const stall = ({ world }: Scene) => (world.isCommitting = false)
const suspend = ({ world }: Scene) => world.suspend()
const endSession = ({ world, client }: Scene) => {
  world.leading.leader!.endSession(client.connection.sessionId)
  world.advance(0)
}
const unfenced = (client: TestClient) => (
  (client.connection.session!.needsTakeoverFence = false),
  client
)
const write = ({ client }: Scene) => sendCreate(client, '/late')
const reconnect = (it: Scene) => (it.client = it.server.reconnect(it.client)).takeFrames()

// prettier-ignore
const causes: [cause: string, reason: string, places: number[], ...steps: ((it: Scene) => unknown)[]][] = [
  ['its session has synced elsewhere', 'moved', [0, 1], (it) => sendSync(move(it))],
  ['the inherited log shows a move', 'moved', [0, 1], stall, (it) => sendSync(move(it))],
  ['its session has a multi without a fence, as on an Apache learner', 'moved', [1], (it) => unfenced(move(it)).send(OpCode.multi, multiRequest, [])],
  ['its inherited write came after a move', 'moved', [0, 1], move, stall, write],
  ['its inherited fence came after a move', 'moved', [1], reconnect, move, stall, (it) => sendSync(it.client)],
  ['its session has expired', 'session', [0, 1], stall, endSession, write],
  ['its session ends during the election', 'session', [1], stall, endSession, suspend, (it) => assert.ok(it.client.isClosed)],
  ['its session has another timeout', 'session', [1], (it) => move(it, 20_000)],
  ['it has no session yet', 'handshake', [0, 1], (it) => (it.client = it.server.client())],
  ['no leader is reachable', 'unreachable', [1], suspend, (it) => it.server.service.hold.releaseAll('unreachable'), (it) => assert.equal(releases(it.server).length, 1)],
]
for (const [cause, reason, places, ...steps] of causes)
  test(`a connection is released without a reply if ${cause}`, () => {
    for (const at of places)
      for (const nextAt of [at, 2]) {
        const it = scene(at)
        for (const step of [...steps, suspend]) step(it)
        it.world.elect(it.world.servers[nextAt])
        assert.deepEqual(
          [it.client.isClosed, it.client.takeFrames(), releases(it.server)],
          [true, [], [reason]],
        )
      }
  })

for (const send of [sendSync, sendLinearizableRead, sendOutcomesQuery])
  test(`a leader logs a takeover once, at ${send.name}, unless the session has moved on`, () => {
    const { world, client } = scene(1)
    const moved = world.leading.reconnect(client, { capabilities })
    const loggedCounts = [0, 1].map(() => {
      world.committed.length = 0
      send(moved)
      return world.committed.length
    })
    assert.deepEqual(loggedCounts, send === sendOutcomesQuery ? [2, 1] : [1, 0])
    for (const server of world.servers.slice(0, 2)) {
      const abandoned = server.reconnect(client, { capabilities })
      world.servers[2].reconnect(client)
      send(abandoned)
      assert.deepEqual([abandoned.isClosed, abandoned.takeFrames().length], [true, 1])
    }
  })

test('an inherited write of the previous owner does not answer a write with the same xid', () => {
  const { world, client } = scene(2)
  world.isCommitting = false
  sendCreate(client, '/theirs')
  const moved = world.servers[1].reconnect(client)
  moved.takeFrames()
  sendCreate(moved, '/ours')
  world.suspend(1)
  world.elect(world.leading)
  assert.deepEqual([moved.isClosed, moved.takeFrames()], [true, []])
})

test('each hold lasts a third of the timeout from the last contact with a leader', () => {
  const { world, server } = scene(1)
  const clients = [6_000, 9_000, 9_000].map((timeOut) => server.connectedClient({ timeOut }))
  const closedAfter = (ms: number) => (world.advance(ms), clients.map((it) => it.isClosed))
  server.suspend(world.nowMs - 2_000)
  assert.deepEqual(releases(server), ['timeout'])
  world.rejoin(server)
  server.suspend()
  world.isConfirming = false
  world.rejoin(server)
  assert.deepEqual(closedAfter(2_999), [true, false, false])
  server.suspend()
  assert.deepEqual([closedAfter(1), releases(server).length], [[true, true, true], 2])
})

test('a learner that rejoins its leader sends again only what a barrier shows to be lost', (t) => {
  const { world, server, client } = scene(1)
  const journalNotes = t.mock.method(client.connection, 'wrote')
  exists(client, '/a', true)
  world.isCommitting = false
  const xids = [sendCreate(client, '/a')]
  server.isHeard = false
  xids.push(sendCreate(client, '/b'))
  server.suspend()
  server.isHeard = true
  world.rejoin(server)
  world.isCommitting = true
  world.settle()
  assert.deepEqual(client.takeXids(), [Xid.notification, ...xids])
  assert.equal(journalNotes.mock.callCount(), 2)
  const { createSession, create: created, error: fence } = OpCode
  assert.deepEqual(
    world.committed.map((it) => txnType(it)),
    [createSession, created, fence, created],
  )
  assert.partialDeepStrictEqual(server.stats.counters, {
    connections_resumed: 1,
    requests_resubmitted: 1,
  })
})

test('a connection resumes only under a leader that can fence it and has its operations', () => {
  for (const term of [
    {},
    { epoch: 0 },
    { hasConfirmedSync: false },
    { fencesMoves: false },
    { hasChangedMaster: true },
    { hasKeeperWrites: false },
  ]) {
    const { world, server, client } = scene(1)
    client.connection.keeperFlags = { check_not_exists: true }
    server.suspend()
    world.rejoin(server, { hasKeeperWrites: true, ...term })
    assert.deepEqual(
      releases(server),
      Object.keys(term).map(() => 'leader'),
    )
  }
})

test('a leader that serves no clients keeps only agents, through any number of idle terms', () => {
  const { world, server, client } = scene(1, { leaderServes: false })
  const agent = server.connectedClient()
  agent.connection.addIdentity(agentIdentity)
  for (const epoch of [2, 3]) {
    world.suspend()
    world.elect(server)
    assert.deepEqual(
      [client.isClosed, agent.isClosed, releases(server)],
      [true, false, ['role']],
      `${epoch}`,
    )
  }
  assert.equal(create(agent, '/e', { flags: CreateMode.ephemeral }).zxid, makeZxid(3, 2))
})

// prettier-ignore
const interruptions: [string, (it: Scene) => unknown, errors: number[], releases: string[]][] = [
  ['nothing happens', () => {}, [Ok], []],
  ['it is closed', ({ client }) => client.connection.close(), [], []],
  ['its session moves', move, [], ['moved']],
  ['its session is closing', (it) => (stall(it), endSession(it)), [], ['moved']],
  ['the term ends', ({ world }) => (world.suspend(), world.elect(world.servers[2])), [Ok], []],
]
for (const [event, interrupt, ...expected] of interruptions)
  test(`a new leader holds a connection while it loads its nodes, and ${event}`, (t) => {
    const it = scene(1)
    const { world, server, client } = it
    const load = { isDone: false, release: t.mock.fn() }
    t.mock.method(server.service, 'loadFor', () => load, { times: 1 })
    stall(it)
    write(it)
    world.suspend(0)
    world.elect(server)
    assert.deepEqual(client.takeFrames(), [])
    interrupt(it)
    load.isDone = server.isTurnEndWanted = true
    world.settle()
    assert.deepEqual([client.takeErrors(), releases(server)], expected)
    assert.equal(load.release.mock.callCount(), event === 'the term ends' ? 0 : 1)
  })

for (const generations of [
  [1, 2],
  [2, 1],
  [1, 1],
])
  test(`of two writing lanes with the generations ${generations.join(' and ')}, the later one is kept`, () => {
    for (const at of [0, 1]) {
      const world = new EnginelessEnsemble({ group: testGroupMode(), leaderServes: false })
      const lanes = generations.map((it) => openLane(world.servers[at], it))
      const [stale, kept] = generations[0] > generations[1] ? lanes.toReversed() : lanes
      for (const path of ['/a', '/b']) create(stale, path)
      world.isCommitting = false
      for (const [n, lane] of lanes.entries())
        for (const path of ['/a/', '/b/']) sendCreate(lane, path + n)
      world.suspend()
      world.elect(world.leading)
      assert.deepEqual([stale.isClosed, kept.takeErrors()], [true, [Ok, Ok]])
      const later = openLane(world.servers[at], 1)
      world.isCommitting = false
      sendCreate(later, '/later')
      world.suspend()
      world.elect(world.leading)
      assert.deepEqual(later.takeErrors(), [Ok])
    }
  })

test('a held client may read its backlog before the new term has taken over its session', () => {
  const world = new EnginelessEnsemble({ localSessionsEnabled: true, queuedReplyBytesMax: 50 })
  const server = world.servers[1]
  const client = server.connectedClient()
  client.isStuck = true
  sendExists(client, '/')
  server.suspend()
  world.isConfirming = false
  world.rejoin(server)
  client.queuedBytes--
  world.advance(2_000)
  world.isConfirming = true
  client.drain()
  assert.equal(client.takeReplies().length, 1)
  ping(client)
})

test('a later epoch resumes a connection at once, whatever the previous owner tried meanwhile', () => {
  const { world, client } = scene(2)
  const server = world.servers[1]
  const moved = server.reconnect(client)
  const closed = server.connectedClient()
  world.isCommitting = false
  sendCreate(client, '/refused')
  closed.connection.close()
  world.suspend()
  world.isConfirming = false
  world.elect(world.leading)
  moved.takeFrames()
  ping(moved)
})

test('nothing that follows an inherited close is submitted again', () => {
  const { world, client } = scene(1)
  world.isCommitting = false
  const xid = sendClose(client)
  sendClose(client)
  sendCreate(client, '/late')
  world.suspend(2)
  world.elect(world.leading)
  assert.deepEqual([client.takeXids(), world.committed.length], [[xid], 1])
})

test('a session that a former leader had decided to expire lives on if that was not committed', () => {
  const it = scene(0)
  stall(it)
  endSession(it)
  it.world.suspend(0)
  it.world.elect(it.world.servers[1])
  ping(it.client)
})

test('a lane resumes without a takeover fence, and reports activity when it does', () => {
  const world = new EnginelessEnsemble({ group: testGroupMode() })
  const lanes = world.servers.map((it) => openLane(it, 1))
  world.suspend()
  world.elect(world.leading)
  assert.equal(world.ping().size, 1)
  for (const lane of lanes) sendSync(lane)
  assert.deepEqual([lanes.flatMap((it) => it.takeErrors()), world.committed], [[Ok, Ok, Ok], []])
})

test('a new client is served while the held ones wait for their barrier', () => {
  const { world, server } = scene(1)
  server.suspend()
  world.isConfirming = false
  world.rejoin(server)
  assert.equal(create(server.connectedClient(), '/a').err, Ok)
})
