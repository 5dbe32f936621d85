import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reconfigRequest } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { outcomesResponse, OutcomeState } from '@quorate/protocol/client/outcome-records'
import { decode } from '@quorate/protocol/jute/codec'
import { txnType } from '@quorate/protocol/txn/txn-records'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import { threadHooks } from '@quorate/protocol/platform/thread-hooks'
import type { LeaderRules } from '../../src/group/leader-rules.ts'
import type { ServiceObserver, SessionEnding } from '../../src/monitoring/service-observer.ts'
import { agentIdentity } from '@quorate/tree/acl/identity'
import { SessionIds } from '../../src/sessions/session-ids.ts'
import { testGroupMode } from '../group/test-group-mode.ts'
import {
  closeSession,
  create,
  exists,
  noRecord,
  ping,
  sendClose,
  sendCreate,
  sendOutcomesQuery,
  sendSync,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'
import { EnginelessEnsemble } from '../roles/engineless-ensemble.ts'

const ephemeral = { flags: CreateMode.ephemeral }
const change = { joiningServers: null, leavingServers: '3', newMembers: null, curConfigId: -1 }
const reconfigure = (client: TestClient) => client.send(OpCode.reconfig, reconfigRequest, change)

function observed(localSessionsEnabled = false) {
  const endings: SessionEnding[] = []
  const observer: ServiceObserver = {
    slowRequestMs: Infinity,
    requestSlow() {},
    sessionConnected() {},
    sessionDisconnected() {},
    sessionEnding: (it) => endings.push(it),
  }
  return { world: new EnginelessEnsemble({ observer, localSessionsEnabled }), endings }
}

for (const [at, role] of ['leader', 'learner'].entries()) {
  for (const isLocal of [false, true])
    for (const end of ['closes', 'expires', 'is ended'])
      test(`a ${isLocal ? 'local' : 'global'} session of a ${role} that ${end} is reported once`, () => {
        const { world, endings } = observed(isLocal)
        const client = world.servers[at].connectedClient()
        const { service, stats } = world.servers[isLocal ? at : 0]
        const endSession = () => service.authority.endSession(client.connection.sessionId)
        world.isCommitting = false
        sendCreate(client, '/a')
        if (end === 'closes') for (const _ of [1, 2]) sendClose(client)
        if (end === 'is ended') assert.ok(endSession())
        world.advance(1_000, end === 'expires' ? 12 : 1)
        assert.equal(endSession(), !isLocal)
        world.commitOnce()
        const holders = isLocal ? [undefined] : [['here', 'learner'][at], undefined, undefined]
        assert.deepEqual(
          endings.map((it) => [it.isLocal, it.isExpired, it.holder?.kind]),
          holders.map((it) => [isLocal, end !== 'closes', it]),
        )
        assert.deepEqual(
          [client.isClosed, endSession(), stats.counters.stale_sessions_expired],
          [true, false, Number(end === 'expires')],
        )
        for (const { appliedBytes } of world.servers)
          assert.equal(appliedBytes, Buffer.concat(world.committed).length)
      })

  test(`a local session of a ${role} reconnects with a new timeout, which cannot undo its end`, () => {
    const world = new EnginelessEnsemble({ localSessionsEnabled: true })
    const server = world.servers[at]
    const short = server.connectedClient()
    const ended = server.connectedClient()
    server.service.authority.endSession(ended.connection.sessionId)
    const clients = [short, ended].map((it) => server.reconnect(it, { timeOut: 4_000 }))
    world.advance(1_000, 5)
    assert.deepEqual(
      clients.map((it) => it.isClosed),
      [false, true],
    )
    world.advance(1_000)
    assert.ok(clients[0].isClosed)
  })

  test(`a local session of a ${role} writes nothing after its close`, () => {
    const world = new EnginelessEnsemble({ localSessionsEnabled: true })
    const client = world.servers[at].connectedClient()
    world.isCommitting = false
    sendCreate(client, '/a')
    sendClose(client)
    sendCreate(client, '/late')
    world.commitOnce()
    assert.equal(exists(world.leading.connectedClient(), '/late').err, ErrorCode.NoNode)
  })

  for (const cause of ['is closed', 'moves on', 'is ended'])
    test(`a ${role} grants no longer timeout if the connection ${cause} during the wait`, () => {
      const world = new EnginelessEnsemble()
      const first = world.servers[2].connectedClient()
      world.isCommitting = false
      const client = world.servers[at].reconnect(first, { timeOut: 20_000 })
      if (cause === 'is closed') client.connection.close()
      else if (cause === 'moves on') world.servers[1].reconnect(first)
      else world.leading.leader!.endSession(first.connection.sessionId)
      world.advance(0)
      world.commitOnce()
      assert.deepEqual([client.isClosed, client.connection.session], [true, undefined])
    })

  test(`a ${role} closes a connection as asked after its reply, and is then idle`, (t) => {
    const world = new EnginelessEnsemble()
    const server = world.servers[at]
    const client = server.reconnect(server.connectedClient())
    const close = t.mock.method(client, 'close')
    sendSync(client)
    closeSession(client)
    server.service.ticked()
    assert.deepEqual(
      [close.mock.calls.map((it) => it.arguments), server.isTurnEndWanted],
      [[['asked']], false],
    )
  })

  test(`a ${role} that restarts at the same time of day reuses no live session's ID`, () => {
    const world = new EnginelessEnsemble()
    const server = world.servers[at]
    const { sessionId } = server.connectedClient().connection
    Object.assign(server, {
      sessionIds: new SessionIds({ serverId: server.serverId, wallMs: world.wallMs }),
    })
    world.elect(world.leading)
    assert.notEqual(server.connectedClient().connection.sessionId, sessionId)
  })

  test(`an upgraded session of a ${role} lives while it pings`, () => {
    const world = new EnginelessEnsemble({
      localSessionsEnabled: true,
      localSessionsUpgradingEnabled: true,
    })
    const client = world.servers[at].connectedClient()
    for (let count = 0; count < 16; count++) {
      if (count === 8) create(client, '/e', ephemeral)
      world.advance(2_000)
      ping(client)
    }
  })

  test(`a ${role} gives no session to a connection that has closed`, () => {
    const world = new EnginelessEnsemble()
    const client = world.servers[at].client()
    world.isCommitting = false
    client.sendConnect()
    client.connection.close()
    world.commitOnce()
    assert.equal(client.connection.session, undefined)
  })

  for (const state of ['live', 'local', 'closing', 'moved'])
    test(`only a live session reconfigures through a ${role}: ${state}`, () => {
      const world = new EnginelessEnsemble({ localSessionsEnabled: state === 'local' })
      const client = world.servers[at].connectedClient()
      client.connection.addIdentity(agentIdentity)
      world.plan = () => 'members'
      world.isCommitting = false
      if (state === 'closing') sendClose(client)
      if (state === 'moved') world.servers[2].reconnect(client)
      reconfigure(client)
      world.commitOnce()
      const isLive = ['live', 'local'].includes(state)
      assert.deepEqual([world.memberships.length, client.isClosed], [Number(isLive), !isLive])
    })

  test(`a group's rules can refuse the reconfiguration, close and expiry of a ${role}'s session`, (t) => {
    const mode = testGroupMode()
    const rules = {
      admit: () => -601,
      admitClose: () => -602,
      applied: t.mock.fn(),
    } satisfies Partial<LeaderRules>
    const world = new EnginelessEnsemble({
      group: {
        ...mode,
        isRoot: true,
        leadingStarted: (it) => ({ ...mode.leadingStarted(it), ...rules }),
      },
    })
    const client = world.servers[at].connectedClient()
    reconfigure(client)
    sendClose(client)
    assert.deepEqual(client.takeErrors(), [-601, -602])
    const isTracked = () =>
      world.leading.leader!.trackedSession(client.connection.sessionId) !== undefined
    world.advance(60_000)
    assert.ok(isTracked(), 'a gateway passes pings on only after the tick that follows a pause')
    world.advance(2_000, 8)
    assert.deepEqual(
      [isTracked(), world.committed.length, rules.applied.mock.callCount()],
      [false, 3, 3],
    )
  })

  test(`a session of a ${role} stays alive while the server does not read its pings`, () => {
    for (const localSessionsEnabled of [false, true]) {
      const world = new EnginelessEnsemble({ localSessionsEnabled })
      const [client, ended] = [0, 1].map(() => world.servers[at].connectedClient())
      world.servers[at].client()
      for (const it of [client, ended]) it.connection.flow.throttle()
      for (const { service } of world.servers)
        service.authority.endSession(ended.connection.sessionId)
      for (let count = 0; count < 30; count++) {
        world.advance(500)
        assert.ok(world.ping().size === 0 || !localSessionsEnabled)
      }
      assert.deepEqual([client.isClosed, ended.isClosed], [false, true])
    }
  })
}

for (const [at, role] of ['leader', 'learner', 'read-only server'].entries())
  test(`a ${role} expires any number of local sessions within one tick`, () => {
    const world = new EnginelessEnsemble({ localSessionsEnabled: true })
    world.isolate(world.servers[2])
    const server = world.servers[at]
    for (let count = 0; count < 260; count++)
      server.connectedClient({ readOnly: true }).connection.close()
    world.settle()
    world.advance(12_000)
    assert.equal(server.service.authority.sessionCount, 0)
  })

test('a session that no client has used since the election has no holder', () => {
  const { world, endings } = observed()
  world.leading.connectedClient()
  world.elect(world.leading)
  world.advance(2_000, 6)
  assert.deepEqual(endings[0].holder, { kind: 'nobody' })
})

test('an Apache learner can close a session that has moved', () => {
  const world = new EnginelessEnsemble()
  const client = world.servers[2].connectedClient()
  const request = {
    session: client.connection.sessionId,
    cxid: 1,
    type: OpCode.closeSession,
    identities: [],
  }
  world.leading.leader!.requestForwarded(world.servers[1], { ...request, body: Uint8Array.of(1) })
  world.settle()
  assert.ok(client.isClosed)
})

test('a learner that connects again keeps its sessions', () => {
  const world = new EnginelessEnsemble()
  const client = world.servers[1].connectedClient()
  const request = {
    session: client.connection.sessionId,
    cxid: 1,
    type: OpCode.closeSession,
    identities: [],
  }
  world.leading.leader!.requestForwarded(
    { serverId: 2, needsOrderedRevalidations: false },
    { ...request, body: new Uint8Array(0) },
  )
  world.settle()
  assert.equal(txnType(world.committed.at(-1)!), OpCode.closeSession)
})

test('a learner reports an upgraded session at once, and a closed one no more', () => {
  const world = new EnginelessEnsemble({
    localSessionsEnabled: true,
    localSessionsUpgradingEnabled: true,
  })
  const client = world.servers[1].connectedClient()
  create(client, '/e', ephemeral)
  assert.equal(world.ping().size, 1)
  ping(client)
  closeSession(client)
  assert.equal(world.ping().size, 0)
})

test('a leader proposes no fence for a session that is closing', () => {
  const world = new EnginelessEnsemble()
  const client = world.leading.connectedClient({ capabilities: Capability.outcomes })
  world.isCommitting = false
  sendClose(client)
  sendOutcomesQuery(client)
  world.commitOnce()
  assert.equal(txnType(world.committed.at(-1)!), OpCode.closeSession)
})

test('a leader refuses forwarded requests that are not writes', () => {
  const world = new EnginelessEnsemble()
  const session = world.servers[1].connectedClient().connection.sessionId
  for (const type of [OpCode.sync, OpCode.deleteContainer, OpCode.check]) {
    world.leading.leader!.requestForwarded(world.servers[1], {
      session,
      cxid: 1,
      type,
      body: new Uint8Array(8),
      identities: [],
    })
    world.settle()
    assert.equal(world.leading.tree.result.err, ErrorCode.Unimplemented)
  }
})

test('a leader tells a learner of no session that has ended while the answer waited', (t) => {
  const world = new EnginelessEnsemble()
  const client = world.leading.connectedClient()
  const answers = t.mock.method(world.servers[1].learner!, 'revalidated')
  world.isConfirming = false
  world.servers[1].reconnect(client, { timeOut: 20_000 })
  world.leading.leader!.endSession(client.connection.sessionId)
  world.advance(0)
  world.isConfirming = true
  world.settle()
  assert.equal(answers.mock.calls[0].arguments[1], false)
})

test('a handshake restarts the timeout, even if its learner then falls silent', () => {
  const world = new EnginelessEnsemble()
  const client = world.leading.connectedClient()
  world.advance(2_000, 4)
  world.isLeaderHeard = false
  world.servers[1].reconnect(client)
  world.advance(2_000, 5)
  assert.equal(world.leading.tree.timeoutMsBySession.size, 1)
})

test('a shorter timeout does not replace one that another server or process has granted', () => {
  const world = new EnginelessEnsemble()
  const client = world.servers[1].connectedClient()
  world.servers[1].isHeard = false
  world.leading.reconnect(client, { timeOut: 4_000 })
  world.advance(2_000, 5)
  const { sessionId } = client.connection
  const standalone = new TestReplica({}, world.leading.tree)
  standalone.client().connect({ sessionId, passwd: sessionPassword(sessionId), timeOut: 4_000 })
  standalone.advance(10_000)
  assert.ok(standalone.tree.timeoutMsBySession.has(sessionId))
})

test('a read-only server resumes its own sessions, audits their writes, and refuses them once ended', (t) => {
  const audit = t.mock.fn()
  const world = new EnginelessEnsemble({ audit })
  const server = world.servers[1]
  world.isolate(server)
  const client = server.reconnect(server.connectedClient({ readOnly: true }), { readOnly: true })
  create(client, '/a')
  assert.equal(audit.mock.callCount(), 1)
  assert.equal(client.ask(OpCode.deleteContainer, noRecord, {}).err, ErrorCode.NotReadOnly)
  assert.equal(closeSession(client).err, ErrorCode.Ok)
  const refused = server.reconnect(client, { readOnly: true })
  assert.deepEqual([refused.isClosed, refused.takeFrames().length], [true, 1])
})

test('a learner answers no query of a session whose close is postponed', () => {
  const mode = testGroupMode()
  const world = new EnginelessEnsemble({
    group: {
      ...mode,
      isRoot: true,
      leadingStarted: (it) => ({ ...mode.leadingStarted(it), admitClose: () => -602 }),
    },
  })
  const client = world.servers[1].connectedClient({ capabilities: Capability.outcomes })
  world.leading.leader!.endSession(client.connection.sessionId)
  world.advance(0)
  sendOutcomesQuery(client)
  assert.deepEqual(client.takeErrors(), [ErrorCode.SessionExpired])
})

test('a close with the xid 0 is not an expiry on its own learner, which ignores a later notice of a move', () => {
  const { world, endings } = observed()
  const client = world.servers[1].connectedClient()
  const frame = client.frame(OpCode.closeSession, noRecord, {})
  client.sendRaw(frame.fill(0, 4, 8))
  world.servers[1].learner!.sessionMoved(client.connection.sessionId)
  assert.equal(endings[1].isExpired, false)
})

test('a leader expires slice after slice within one tick, and reports progress when it takes over', (t) => {
  const progressed = t.mock.method(threadHooks, 'progressed')
  const world = new EnginelessEnsemble({
    expirySliceCost: 4,
  })
  for (const server of world.servers) server.connectedClient()
  progressed.mock.resetCalls()
  world.elect(world.leading)
  assert.equal(progressed.mock.callCount(), 3)
  world.advance(2_000, 6)
  assert.equal(world.leading.tree.timeoutMsBySession.size, 0)
})

test('the record of ended sessions is no promise about one that may be local to another server', () => {
  const world = new EnginelessEnsemble({
    localSessionsEnabled: true,
    localSessionsUpgradingEnabled: true,
  })
  const [ended, client] = [0, 1].map(() =>
    world.servers[1].connectedClient({ capabilities: Capability.outcomes }),
  )
  create(ended, '/e', ephemeral)
  closeSession(ended)
  sendOutcomesQuery(client, ended.connection.sessionId)
  assert.equal(
    decode(outcomesResponse, client.takeReplies()[0].body)[0].state,
    OutcomeState.undecided,
  )
})
