import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TxnLogReader } from '@quorate/log/txn-log/txn-log-reader'
import {
  getDataResponse,
  pathRecord,
  pathWatchRequest,
  reconfigRequest,
} from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { type Codec, decode } from '@quorate/protocol/jute/codec'
import { juteMaxBufferDefault } from '@quorate/protocol/jute/jute-reader'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import { committedPath } from '../../../simulator/src/server/simulated-memberships.ts'
import { holdSyncs } from '../persistence/disk-ledger-fixture.ts'
import { closeSession, create, createDefaults, exists, sendCreate } from '../replica-fixture.ts'
import { MemberWorld } from './member-world.ts'

test('members elect a leader, and every one of them serves reads and writes', () => {
  const world = new MemberWorld(3)
  const leader = world.establish()
  assert.deepEqual(world.machines.map(({ member }) => member.state).toSorted(), [
    'following',
    'following',
    'leading',
  ])
  for (const machine of world.machines) {
    const client = machine.connectedClient()
    assert.equal(create(client, `/of-${machine.serverId}`).err, ErrorCode.Ok)
  }
  world.run(20)
  const { lastZxid, tree } = leader.member
  for (const { member } of world.machines) {
    assert.equal(member.lastZxid, lastZxid)
    assert.deepEqual(member.tree.digest, tree.digest)
  }
})

test('a sync is pending at the leader until a quorum has confirmed it', () => {
  const world = new MemberWorld(3)
  const leader = world.establish()
  const client = leader.connectedClient()
  const frame = client.frame(OpCode.sync, pathRecord, { path: '/' })
  leader.member.serveInput(client.connection, frame, 0, frame.length)
  assert.equal(leader.member.engineStatus()?.pendingSyncCount, 1)
  world.runUntil(() => client.takeReplies().length > 0)
  assert.equal(leader.member.engineStatus()?.pendingSyncCount, 0)
})

/** A codec that writes these raw bytes. */
function recordOf(bytes: readonly number[]): Codec<undefined> {
  return {
    encode: (writer) => writer.writeBytes(Uint8Array.from(bytes)),
    decode: () => undefined,
  }
}

test('a sync and a linearizable read are answered once a quorum has confirmed the leader, not with the next tick', () => {
  const world = new MemberWorld(3)
  const leader = world.establish()
  const follower = world.machines.find((it) => it !== leader)!
  for (const machine of [leader, follower]) {
    const client = machine.connectedClient({ capabilities: Capability.linearizableReads })
    world.run(1_000)
    for (const [type, body] of [
      [OpCode.sync, [0, 0, 0, 1, 0x2f]],
      [OpCode.linearizableRead, [0, 0, 0, OpCode.exists, 0, 0, 0, 1, 0x2f, 0]],
    ] as const) {
      const before = world.nowMs
      client.send(type, recordOf(body), undefined)
      const [reply] = client.takeReplies()
      assert.equal(reply?.err, ErrorCode.Ok)
      assert.ok(world.nowMs - before < 10, 'a tick has passed')
    }
  }
})

test('every member shows the membership in its node', () => {
  const world = new MemberWorld(3)
  world.establish()
  for (const machine of world.machines) {
    const read = { path: '/zookeeper/config', watch: false }
    const reply = machine.connectedClient().ask(OpCode.getData, pathWatchRequest, read)
    const { data } = decode(getDataResponse, reply.body)
    assert.equal(new TextDecoder().decode(data!), machine.memberships.committed.text)
  }
})

test('a server keeps the latest membership in its tree even if it does not know that it is active', () => {
  // If it stored the previous one there, a later proposal that is lost would make it forget the latest.
  const world = new MemberWorld(3, { isReadOnlyModeEnabled: true, reconfigEnabled: true })
  const leader = world.establish()
  const follower = world.machines.find((it) => it !== leader)!
  const { committed: before } = follower.memberships
  const request = { joiningServers: null, leavingServers: null, newMembers: null, curConfigId: -1 }
  const third = world.machines.find((it) => it !== leader && it !== follower)!
  const change = { ...request, leavingServers: `${third.serverId}` }
  const reply = leader.connectedClient().ask(OpCode.reconfig, reconfigRequest, change)
  assert.equal(reply.err, ErrorCode.Ok)
  world.run(50)
  const { committed: last } = follower.memberships
  assert.ok(last.version > before.version)
  for (const machine of world.machines) machine.crash()
  // The follower was killed before it had written its configuration file.
  follower.disk.install(committedPath, utf8Encode(before.text))
  follower.start()
  world.runUntil(() => follower.member.state === 'read-only')
  assert.equal(new TextDecoder().decode(follower.member.tree.membership()!), last.text)
})

test('when the process of the leader ends, another one serves within a few ms', () => {
  const world = new MemberWorld(3)
  const leader = world.establish()
  world.run(1_000)
  leader.crash()
  world.run(50)
  const [first, second] = world.machines.filter(({ isUp }) => isUp)
  assert.deepEqual([first.member.state, second.member.state].toSorted(), ['following', 'leading'])
  assert.ok(first.member.isServing && second.member.isServing)
})

test('when the leader is lost, the others elect a new one, and keep sessions and ephemerals', () => {
  const world = new MemberWorld(3)
  const leader = world.establish()
  const follower = world.machines.find((it) => it !== leader)!
  const client = follower.connectedClient({ timeOut: 20_000 })
  assert.equal(create(client, '/mine', { flags: CreateMode.ephemeral }).err, ErrorCode.Ok)
  leader.crash()
  const next = world.establish()
  assert.notEqual(next, leader)
  const { sessionId } = client.connection
  const back = next.connectedClient({ sessionId, passwd: sessionPassword(sessionId) })
  assert.equal(back.connection.sessionId, sessionId)
  assert.equal(exists(back, '/mine').err, ErrorCode.Ok)
  leader.start()
  world.establish()
  assert.equal(exists(leader.connectedClient(), '/mine').err, ErrorCode.Ok)
})

test('a member without a quorum serves no clients, or only reads after two seconds in read-only mode', () => {
  for (const isReadOnlyModeEnabled of [false, true]) {
    const world = new MemberWorld(3, { isReadOnlyModeEnabled })
    world.establish()
    const [first, second, third] = world.machines
    assert.equal(create(first.connectedClient(), '/a').err, ErrorCode.Ok)
    second.crash()
    third.crash()
    world.runUntil(() => first.member.state === 'looking')
    assert.throws(() => first.connectedClient(), /nobody serves/)
    world.run(1_900)
    assert.equal(first.member.isServing, false)
    world.run(400)
    assert.equal(first.member.state, isReadOnlyModeEnabled ? 'read-only' : 'looking')
    if (!isReadOnlyModeEnabled) continue
    const client = first.connectedClient({ readOnly: true })
    assert.equal(exists(client, '/a').err, ErrorCode.Ok)
    assert.equal(create(client, '/b').err, ErrorCode.NotReadOnly)
    second.start()
    world.establish()
    assert.ok(client.isClosed, 'a leader was found')
  }
})

test('ZOOKEEPER-3526: a server that has served read-only leads with its earlier history, and truncates no learner', () => {
  // In that bug, the sessions of a read-only server counted as its newest ledger, and learners were truncated to it.
  const world = new MemberWorld(3, { isReadOnlyModeEnabled: true })
  world.establish()
  const [behind, level, last] = world.machines
  const client = last.connectedClient()
  create(client, '/a')
  world.run(50)
  behind.crash()
  create(client, '/b')
  world.run(50)
  level.crash()
  world.runUntil(() => last.member.state === 'read-only')
  for (let count = 0; count < 3; count++) {
    const reader = last.connectedClient({ readOnly: true })
    assert.equal(exists(reader, '/b').err, ErrorCode.Ok)
    assert.equal(closeSession(reader).err, ErrorCode.Ok)
  }
  last.reports.length = 0
  for (const machine of [behind, level]) {
    machine.start()
    assert.equal(world.establish(), last)
  }
  const syncs = last.reports.filter(({ code }) => code === 'LEARNER_SYNC')
  assert.deepEqual(
    syncs.map(({ fields }) => [fields?.['serverId'], fields?.['kind']]),
    [
      [behind.serverId, 'diff'],
      [level.serverId, 'diff'],
    ],
  )
  for (const { member } of world.machines)
    assert.deepEqual(member.tree.digest, last.member.tree.digest)
  assert.equal(exists(behind.connectedClient(), '/b').err, ErrorCode.Ok)
})

test('ZOOKEEPER-4306: closing a session with over a megabyte of ephemeral paths works on following, catching-up and recovering servers', () => {
  const world = new MemberWorld(3)
  const leader = world.establish()
  const [follower, late] = world.machines.filter((it) => it !== leader)
  const client = follower.connectedClient({ timeOut: 20_000 })
  create(client, '/services')
  const flags = CreateMode.ephemeral
  for (let first = 0; first < 5_000; first += 1_000) {
    const ops = Array.from({ length: 1_000 }, (_, i) => ({
      type: OpCode.create,
      path: `/services/${'long-'.repeat(50)}${first + i}`,
      ...createDefaults,
      flags,
    }))
    assert.equal(client.ask(OpCode.multi, multiRequest, ops).err, ErrorCode.Ok)
  }
  world.run(100)
  late.crash()
  assert.equal(leader.member.tree.ephemeralCount, 5_000)
  assert.equal(closeSession(client).err, ErrorCode.Ok)
  late.start()
  world.establish()
  world.run(100)
  follower.crash()
  follower.start()
  world.establish()
  world.run(100)
  for (const { member } of world.machines) {
    assert.equal(member.lastZxid, leader.member.lastZxid)
    assert.equal(member.tree.ephemeralCount, 0)
    assert.deepEqual(member.tree.digest, leader.member.tree.digest)
  }
  const reader = new TxnLogReader({
    disk: leader.disk,
    directory: '/data/version-2',
    after: 0,
  })
  let longest = 0
  while (reader.next()) longest = Math.max(longest, reader.end - reader.start)
  assert.ok(longest > 900_000 && longest < juteMaxBufferDefault, 'a server of Apache reads it too')
})

test('members take snapshots, and restart from a snapshot and the log after it', () => {
  const world = new MemberWorld(3, { snapCount: 10 })
  const leader = world.establish()
  const client = leader.connectedClient()
  for (let i = 0; i < 40; i++) assert.equal(create(client, `/n${i}`).err, ErrorCode.Ok)
  for (const machine of world.machines) assert.ok(machine.snapshotCount >= 2)
  for (const machine of world.machines) machine.crash()
  for (const machine of world.machines) machine.start()
  const next = world.establish()
  assert.equal(exists(next.connectedClient(), '/n39').err, ErrorCode.Ok)
})

test('a member that stops has fsynced its log, and serves no clients', () => {
  const world = new MemberWorld(1)
  const leader = world.establish()
  const client = leader.connectedClient()
  create(client, '/a')
  let isStopped = false
  leader.member.stop(() => (isStopped = true))
  world.run(50)
  assert.ok(isStopped && client.isClosed)
  assert.throws(() => leader.connectedClient(), /nobody serves/)
})

test('a member that loses its leader during a truncation serves nothing until the truncation is complete', () => {
  // Otherwise read-only clients would see an empty tree for as long as there is no leader.
  const world = new MemberWorld(3, { isReadOnlyModeEnabled: true })
  const leader = world.establish()
  const others = world.machines.filter((it) => it !== leader)
  const client = leader.connectedClient()
  create(client, '/a')
  world.run(50)
  // Only the leader has logged one more transaction when all servers lose power.
  for (const machine of others) machine.crash()
  sendCreate(client, '/lost')
  leader.crash()
  for (const machine of others) machine.start()
  create(world.establish().connectedClient(), '/b')
  const syncs = holdSyncs(leader.disk)
  leader.start()
  world.runUntil(() => syncs.length > 0)
  while (leader.reports.at(-1)?.fields?.['kind'] !== 'TRUNC') {
    syncs.shift()?.()
    world.run(5)
  }
  // The log file is truncated, and the remainder is loaded.
  syncs.shift()?.()
  for (const machine of others) machine.crash()
  world.run(3_000)
  assert.deepEqual([leader.member.state, leader.member.isServing], ['looking', false])
  for (; syncs.length > 0; world.run(500)) syncs.shift()!()
  const reader = leader.connectedClient({ readOnly: true })
  assert.equal(exists(reader, '/a').err, ErrorCode.Ok)
  assert.equal(exists(reader, '/lost').err, ErrorCode.NoNode)
})
