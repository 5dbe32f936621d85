import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import { contentsOf } from '../persistence/disk-ledger-fixture.ts'
import { create, exists } from '../replica-fixture.ts'
import { type MemberMachine, MemberWorld } from './member-world.ts'

function startWithoutDisk(machine: MemberMachine): void {
  machine.crash()
  machine.isDiskless = true
  machine.start()
}

function startAgain(machine: MemberMachine): void {
  machine.crash()
  machine.isDiskless = false
  machine.start()
}

test('a voter without a disk serves reads, passes writes on and keeps sessions, and writes nothing', () => {
  const world = new MemberWorld(3)
  const leader = world.establish()
  const machine = world.machines.find((it) => it !== leader)!
  const client = machine.connectedClient({ timeOut: 20_000 })
  assert.equal(create(client, '/mine', { flags: CreateMode.ephemeral }).err, ErrorCode.Ok)
  startWithoutDisk(machine)
  world.establish()
  assert.equal(machine.member.state, 'observing')
  assert.ok(machine.reports.some(({ code }) => code === 'SERVING_WITHOUT_DISK'))
  const before = contentsOf(machine.disk, '/data/version-2')
  const { sessionId } = client.connection
  const back = machine.connectedClient({ sessionId, passwd: sessionPassword(sessionId) })
  assert.equal(back.connection.sessionId, sessionId)
  assert.equal(exists(back, '/mine').err, ErrorCode.Ok)
  assert.equal(create(back, '/through').err, ErrorCode.Ok)
  assert.equal(exists(leader.connectedClient(), '/through').err, ErrorCode.Ok)
  world.run(30_000)
  assert.equal(exists(machine.connectedClient(), '/through').err, ErrorCode.Ok)
  assert.deepEqual(contentsOf(machine.disk, '/data/version-2'), before)
  startAgain(machine)
  world.establish()
  assert.equal(machine.member.state, 'following')
  assert.equal(exists(machine.connectedClient(), '/through').err, ErrorCode.Ok)
})

test('a voter without a disk counts towards no quorum, so it and one other server neither commit nor elect', () => {
  const world = new MemberWorld(3)
  const leader = world.establish()
  const [machine, other] = world.machines.filter((it) => it !== leader)
  startWithoutDisk(machine)
  world.establish()
  other.crash()
  world.runUntil(() => leader.member.state === 'looking')
  world.run(10_000)
  assert.equal(leader.member.isServing, false)
  assert.equal(machine.member.isServing, false)
  assert.equal(machine.member.state, 'looking')
  other.start()
  world.establish()
  assert.equal(machine.member.state, 'observing')
})

test('a voter without a disk replaces its uncommitted transactions with a snapshot', () => {
  const world = new MemberWorld(3)
  const leader = world.establish()
  const [machine, other] = world.machines.filter((it) => it !== leader)
  const client = leader.connectedClient()
  // Only the leader logs this write, and it is never committed.
  other.crash()
  machine.crash()
  assert.throws(() => create(client, '/lost'))
  leader.crash()
  other.start()
  machine.start()
  const next = world.establish()
  assert.equal(create(next.connectedClient(), '/kept').err, ErrorCode.Ok)
  leader.isDiskless = true
  leader.start()
  world.establish()
  assert.equal(leader.member.state, 'observing')
  const kinds = leader.reports.map(({ fields }) => fields?.['kind'])
  assert.ok(kinds.includes('SNAP'))
  const reader = leader.connectedClient()
  assert.equal(exists(reader, '/kept').err, ErrorCode.Ok)
  assert.equal(exists(reader, '/lost').err, ErrorCode.NoNode)
})
