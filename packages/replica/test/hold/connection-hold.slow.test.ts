import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { addWatchRequest, pathRecord } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import { type Codec, decode } from '@quorate/protocol/jute/codec'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import type { AuditEvent } from '../../src/audit/audit-event.ts'
import { type MemberMachine, MemberWorld, type MemberWorldOptions } from '../member/member-world.ts'
import {
  create,
  exists,
  noRecord,
  ping,
  sendCreate,
  sendExists,
  sendSetData,
  sendSync,
  takeEvents,
  TestClient,
} from '../replica-fixture.ts'

const { Ok, NoNode } = ErrorCode

function ensemble(options: MemberWorldOptions, count = 3) {
  const world = new MemberWorld(count, options)
  const leader = world.establish()
  const [one, two] = world.machines.filter((it) => it !== leader)
  /** Kills the leader, and runs until the others have answered what they held. */
  const replaceLeader = (): MemberMachine => {
    leader.crash()
    return settle()
  }
  const settle = (): MemberMachine => {
    const next = world.establish()
    world.run(50)
    return next
  }
  return { world, leader, one, two, replaceLeader, settle }
}

/** The reasons for which the server has released connections. */
function releases({ member }: MemberMachine): string[] {
  return Object.entries(member.inspection.counters()).flatMap(([name, count]) =>
    name.startsWith('connections_released_') && count > 0 ? [name.slice(21)] : [],
  )
}

function reconnect(client: TestClient, machine: MemberMachine): TestClient {
  const { sessionId } = client.connection
  return machine.connectedClient({ sessionId, passwd: sessionPassword(sessionId) })
}

const sendSequential = (client: TestClient): number =>
  sendCreate(client, '/q/n', { flags: CreateMode.persistentSequential })

/** A linearizable read of whether "/" exists. */
const rootExists: Codec<undefined> = {
  encode: (writer) => writer.writeBytes(Uint8Array.of(0, 0, 0, OpCode.exists, 0, 0, 0, 1, 0x2f, 0)),
  decode: () => undefined,
}

for (const consensus of consensusNames)
  describe(consensus, () => {
    for (const storedIds of [[], [1, 2, 3]])
      test(`writes in flight are applied once and in order, ${storedIds.length} trees stored`, () => {
        const { world, leader, one, two, replaceLeader } = ensemble({ consensus, storedIds })
        const clients = [one, two].map((machine) => machine.connectedClient())
        create(clients[0], '/q')
        for (const client of clients) exists(client, '/logged', true)
        const sent = clients.map(() => [] as number[])
        // The leader logs the first client's writes but cannot replicate them, and never receives the second's.
        world.block(two, leader)
        world.block(leader, one)
        world.block(leader, two)
        for (const [at, client] of clients.entries())
          sent[at].push(sendSequential(client), sendExists(client, '/q'), sendSequential(client))
        replaceLeader()
        const paths = clients.flatMap((client, at) => {
          const replies = client.takeReplies()
          assert.deepEqual(
            replies.map(({ xid }) => xid),
            sent[at],
          )
          assert.ok(replies.every(({ err }) => err === Ok))
          const own = [replies[0], replies[2]].map(({ body }) => decode(pathRecord, body).path)
          assert.deepEqual(own, own.toSorted())
          return own
        })
        assert.deepEqual(
          paths.toSorted(),
          [0, 1, 2, 3].map((n) => `/q/n000000000${n}`),
        )
        assert.equal(exists(clients[0], '/q/n0000000004').err, NoNode)
        create(clients[0], '/logged')
        assert.deepEqual(takeEvents(clients[1]), [`${EventType.nodeCreated} /logged`])
      })

    test('a write that the next leader inherits is answered from its result, and nothing is sent before', () => {
      const { world, leader, one, settle } = ensemble({ consensus }, 5)
      const client = one.connectedClient()
      exists(client, '/a', true)
      // All servers log the write, but the leader hears that from too few to commit it.
      const others = world.machines.filter((it) => it !== leader && it !== one)
      for (const other of others) world.block(other, leader)
      const sent = [sendCreate(client, '/a'), sendExists(client, '/a')]
      const heal = world.isolate(one)
      leader.crash()
      world.runUntil(() => !one.member.isServing)
      client.send(OpCode.ping, noRecord, {})
      world.run(500)
      assert.deepEqual([client.takeReplies(), client.isClosed], [[], false])
      heal()
      settle()
      assert.deepEqual(
        client.takeXidsAndErrors(),
        [Xid.notification, ...sent, Xid.ping].map((xid) => [xid, Ok]),
      )
      assert.equal(one.member.inspection.counters()['requests_resubmitted'], 0)
    })

    test('syncs and linearizable reads start again, and later writes wait for them', () => {
      const { world, leader, one, replaceLeader } = ensemble({ consensus })
      const client = one.connectedClient({ capabilities: Capability.linearizableReads })
      world.block(one, leader)
      const sent = [
        sendCreate(client, '/a'),
        sendSync(client),
        client.send(OpCode.linearizableRead, rootExists, undefined),
        sendExists(client, '/b'),
        sendCreate(client, '/b'),
      ]
      replaceLeader()
      const errors = [Ok, Ok, Ok, NoNode, Ok]
      assert.deepEqual(
        client.takeXidsAndErrors(),
        sent.map((xid, at) => [xid, errors[at]]),
      )
    })

    test('a leader that hands over keeps its own clients, and their sessions live on', () => {
      const { world, leader, settle } = ensemble({ consensus })
      const client = leader.connectedClient({ timeOut: 3_000 })
      create(client, '/mine', { flags: CreateMode.ephemeral })
      assert.ok(leader.member.transferLeadership())
      const xid = sendCreate(client, '/a')
      world.run(5)
      assert.notEqual(settle(), leader)
      assert.deepEqual(client.takeXidsAndErrors(), [[xid, Ok]])
      for (let second = 0; second < 5; second++) {
        world.run(1_000)
        ping(client)
      }
      assert.equal(exists(client, '/mine').err, Ok)
    })

    test('a follower that returns to the same leader keeps its clients', () => {
      const { world, leader, one, settle } = ensemble({ consensus })
      const client = one.connectedClient()
      create(client, '/q')
      const { epoch } = leader.member.engineStatus()!
      const heals = [world.block(leader, one)]
      const sent = [sendSequential(client)]
      heals.push(world.block(one, leader))
      sent.push(sendSequential(client))
      world.runUntil(() => !one.member.isServing)
      for (const heal of heals) heal()
      assert.equal(settle().member.engineStatus()!.epoch, epoch)
      assert.deepEqual(
        client.takeXidsAndErrors(),
        sent.map((xid) => [xid, Ok]),
      )
      assert.deepEqual(
        [1, 2].map((n) => exists(client, `/q/n000000000${n}`).err),
        [Ok, NoNode],
      )
    })

    test('a server that is cut off releases each client after a third of its session timeout', () => {
      for (const isLeader of [false, true]) {
        const { world, leader, one } = ensemble({ consensus })
        const machine = isLeader ? leader : one
        const [short, long] = [4_500, 9_000].map((timeOut) => machine.connectedClient({ timeOut }))
        world.isolate(machine)
        world.run(1_300)
        assert.equal(short.isClosed, false)
        world.run(200)
        assert.deepEqual([short.isClosed, long.isClosed], [true, false])
        world.run(1_500)
        assert.ok(long.isClosed)
        assert.deepEqual(releases(machine), ['timeout'])
      }
    })

    // With 30 writes, the point where the logs diverge has left the new leader's window.
    for (const [storedIds, missedCount] of [
      [[], 0],
      [[], 30],
      [[1, 2, 3], 30],
    ] as const)
      test(`a deposed leader keeps its tree and clients, ${missedCount} writes behind, ${storedIds.length} trees stored`, () => {
        const engine = { commitLogCount: 5 }
        const { world, leader, one, two, settle } = ensemble({ consensus, storedIds, engine })
        const [client, other] = [leader, one].map((it) => it.connectedClient({ timeOut: 60_000 }))
        const { tree } = leader.member
        create(client, '/q')
        // The next leader inherits the first write, and never receives the others.
        const heals = [world.block(one, leader), world.block(two, leader)]
        const sent = [sendSequential(client)]
        heals.push(world.block(leader, one), world.block(leader, two))
        sent.push(sendSequential(client), sendSequential(client))
        world.establish([one, two])
        for (let n = 0; n < missedCount; n++) sendSequential(other)
        world.run(100)
        for (const heal of heals) heal()
        settle()
        assert.deepEqual([releases(leader), leader.member.tree === tree], [[], true])
        assert.deepEqual(
          client
            .takeReplies()
            .map(({ xid, body }) => [xid, Number(decode(pathRecord, body).path.slice(4))]),
          [0, missedCount + 1, missedCount + 2].map((number, at) => [sent[at], number]),
        )
        assert.equal(leader.member.inspection.counters()['requests_resubmitted'], 2)
        leader.crash()
        leader.start()
        assert.deepEqual(settle().member.tree.digest, leader.member.tree.digest)
      })

    test('a read-only server shows its whole log, and reloads its tree if that is truncated', () => {
      const { world, leader, settle } = ensemble({ consensus, isReadOnlyModeEnabled: true })
      const client = leader.connectedClient({ timeOut: 60_000 })
      exists(client, '/lost', true)
      const heal = world.isolate(leader)
      sendCreate(client, '/lost')
      world.runUntil(() => leader.member.state === 'read-only')
      assert.deepEqual([client.takeReplies(), client.isClosed], [[], true])
      assert.equal(exists(leader.connectedClient({ readOnly: true }), '/lost').err, Ok)
      heal()
      settle()
      assert.equal(exists(leader.connectedClient(), '/lost').err, NoNode)
    })

    for (const place of ['leader', 'two'] as const)
      test(`a write is not sent again once its client has moved to the ${place === 'two' ? 'other follower' : place} and synced`, () => {
        const parts = ensemble({ consensus })
        const { world, leader, one, two, settle } = parts
        const stale = one.connectedClient()
        const heal = world.isolate(one)
        sendCreate(stale, '/late')
        const client = reconnect(stale, parts[place])
        client.ask(OpCode.sync, pathRecord, { path: '/' })
        assert.equal(exists(client, '/late').err, NoNode)
        leader.crash()
        heal()
        settle()
        assert.equal(exists(two.connectedClient(), '/late').err, NoNode)
        assert.deepEqual([stale.isClosed, releases(one), releases(two)], [true, ['moved'], []])
      })

    test('a connection that its client left long before the election is not resumed', () => {
      const { one, two, replaceLeader } = ensemble({ consensus })
      const stale = one.connectedClient()
      const client = reconnect(stale, two)
      create(client, '/a')
      replaceLeader()
      assert.deepEqual([stale.isClosed, releases(one)], [true, ['moved']])
      assert.equal(create(client, '/b').err, Ok)
    })

    test('resuming does not take the session from the server that its client has moved to', () => {
      const { world, leader, one, two, settle } = ensemble({ consensus }, 5)
      const stale = one.connectedClient()
      const heal = world.isolate(one)
      sendCreate(stale, '/late')
      leader.crash()
      world.establish(world.machines.filter((it) => it !== leader && it !== one))
      const client = reconnect(stale, two)
      heal()
      settle()
      assert.ok(stale.isClosed)
      assert.equal(create(client, '/late').err, Ok)
    })
  })

test('a close that the next leader inherits is answered, and so is one that it does not', () => {
  const { world, leader, one, two, replaceLeader } = ensemble({}, 5)
  const clients = [one, two].map((machine) => machine.connectedClient())
  for (const other of world.machines) if (other !== one) world.block(other, leader)
  const sent = clients.map((client) => client.send(OpCode.closeSession, noRecord, {}))
  const { member } = replaceLeader()
  assert.deepEqual(
    clients.flatMap((it) => it.takeXidsAndErrors()),
    sent.map((xid) => [xid, Ok]),
  )
  assert.ok(clients.every(({ isClosed }) => isClosed))
  assert.equal(member.tree.timeoutMsBySession.size, 0)
})

test('a session that has expired in the inherited log is not resumed', () => {
  const { world, leader, one, settle } = ensemble({})
  const client = one.connectedClient({ timeOut: 6_000 })
  world.run(5_500)
  const heal = world.isolate(one)
  world.runUntil(() => leader.member.tree.timeoutMsBySession.size === 0)
  heal()
  settle()
  assert.deepEqual([client.isClosed, releases(one)], [true, ['session']])
})

test('local sessions are kept, and can be upgraded afterwards', () => {
  const replica = { localSessionsEnabled: true, localSessionsUpgradingEnabled: true }
  const { one, two, replaceLeader } = ensemble({ replica })
  const clients = [one, two].map((machine) => machine.connectedClient())
  replaceLeader()
  for (const [at, client] of clients.entries())
    assert.equal(create(client, `/e${at}`, { flags: CreateMode.ephemeral }).err, Ok)
})

test('a local session that closes behind an inherited write gets both replies', () => {
  const { world, leader, one, replaceLeader } = ensemble(
    { replica: { localSessionsEnabled: true } },
    5,
  )
  const client = one.connectedClient()
  for (const other of world.machines) if (other !== one) world.block(other, leader)
  const sent = [sendCreate(client, '/a'), client.send(OpCode.closeSession, noRecord, {})]
  replaceLeader()
  assert.deepEqual(
    [client.takeXidsAndErrors(), client.isClosed],
    [sent.map((xid) => [xid, Ok]), true],
  )
})

test('a closed local session is not upgraded by a request that follows its close', () => {
  const replica = { localSessionsEnabled: true, localSessionsUpgradingEnabled: true }
  const { world, leader, one } = ensemble({ replica })
  for (const [at, machine] of [leader, one].entries()) {
    const client = machine.connectedClient()
    sendCreate(client, `/a${at}`)
    client.send(OpCode.closeSession, noRecord, {})
    sendCreate(client, `/e${at}`, { flags: CreateMode.ephemeral })
    world.runUntil(() => client.isClosed)
    assert.equal(exists(leader.connectedClient(), `/e${at}`).err, NoNode)
  }
})

test('held connections and their requests can be inspected', () => {
  const { world, one } = ensemble({})
  const client = one.connectedClient({ timeOut: 60_000 })
  world.isolate(one)
  sendCreate(client, '/a')
  world.runUntil(() => !one.member.isServing)
  const { inspection } = one.member
  assert.ok([...inspection.connections()].includes(client.connection))
  assert.ok(inspection.connectionOf(client.connection.sessionId) === client.connection)
  assert.equal(inspection.view().outstandingCount, 1)
})

test('a new leader loads the nodes of the writes that it submits again, without blocking', () => {
  const { world, leader, one, two, replaceLeader } = ensemble({ storedIds: [1, 2, 3] })
  const clients = [one, two].map((machine) => machine.connectedClient({ timeOut: 60_000 }))
  for (let n = 0; n < 200; n++) sendCreate(clients[0], `/cold${n % 2}-${n >> 1}`)
  world.run(500)
  clients[0].takeReplies()
  for (const machine of [one, two]) world.block(machine, leader)
  for (const [at, client] of clients.entries())
    for (let n = 0; n < 20; n++) sendSetData(client, `/cold${at}-${n}`, '')
  const blockingReads = (): number[] =>
    [one, two].map(({ member }) => member.tree.storage!.blockingReads)
  const before = blockingReads()
  replaceLeader()
  world.run(200)
  assert.deepEqual(
    clients.map((client) => client.takeReplies().length),
    [20, 20],
  )
  // The start of a term makes a few blocking reads of its own.
  assert.ok(blockingReads().every((count, at) => count - before[at] < 10))
})

test('a connection whose withheld events grow too large is released', () => {
  const { world, one, two, settle } = ensemble({ replica: { queuedReplyBytesMax: 1_048_576 } })
  const [watcher, writer] = [one, two].map((machine) => machine.connectedClient())
  const path = `/${'x'.repeat(300_000)}`
  create(writer, path)
  watcher.ask(OpCode.addWatch, addWatchRequest, { path: '/', mode: 1 })
  const heal = world.isolate(one)
  world.runUntil(() => !one.member.isServing)
  for (let i = 0; i < 5; i++) sendSetData(writer, path, '')
  heal()
  settle()
  assert.deepEqual([watcher.takeReplies(), releases(one)], [[], ['output']])
})

test('handshakes are released, and so are the clients of a leader that serves none', () => {
  const { one, two, replaceLeader } = ensemble({ replica: { leaderServes: false } })
  const clients = new Map([one, two].map((machine) => [machine, machine.connectedClient()]))
  const unfinished = new TestClient(one, '127.0.0.1')
  unfinished.connection = one.member.clientConnected(unfinished)!
  const next = replaceLeader()
  assert.ok(unfinished.isClosed && releases(one).includes('handshake'))
  for (const [machine, client] of clients) assert.equal(client.isClosed, machine === next)
  assert.ok(releases(next).includes('role'))
})

test('the audit log has each write once: with its result, or as invoked if its connection is released', () => {
  const events: AuditEvent[] = []
  const audit = (batch: readonly AuditEvent[]): void => void events.push(...batch)
  const { world, leader, one, two, settle } = ensemble({ replica: { audit } }, 5)
  const [inherited, resent] = [one, two].map((machine) => machine.connectedClient())
  const released = two.connectedClient({ timeOut: 400 })
  for (const other of world.machines) if (other !== one) world.block(other, leader)
  for (const [name, client] of Object.entries({ inherited, resent, released }))
    sendCreate(client, `/${name}`)
  const heal = world.isolate(two)
  leader.crash()
  world.runUntil(() => released.isClosed)
  heal()
  settle()
  assert.deepEqual(events.map(({ znode, result }) => `${znode} ${result}`).toSorted(), [
    '/inherited success',
    '/released invoked',
    '/resent success',
  ])
})

test('with holdsConnections off, every election closes every connection', () => {
  const { one, replaceLeader } = ensemble({ replica: { holdsConnections: false } })
  const client = one.connectedClient()
  replaceLeader()
  assert.deepEqual([client.isClosed, releases(one)], [true, []])
})
