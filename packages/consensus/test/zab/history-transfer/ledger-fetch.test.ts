/** Both ends of the transfer of a ledger to a prospective leader. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeAckEpoch, PeerCapability } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { membershipOf } from '../../world/memberships.ts'
import { diskAt11, txnOf, z11, z12, z13, z20, z30 } from '../../world/transactions.ts'
import { acceptEpoch, follow, introduce, RoleFixture, snapshotOf } from '../role-fixture.ts'

const ahead = { id: 2, lastZxid: z12, epoch: 2, capabilities: PeerCapability.sendsLedger }
const pending = membershipOf({ voters: [1, 2], version: z12 })

function fetching({
  reconfigEnabled = true,
  capabilities = ahead.capabilities,
  failedFetchCount = 0,
} = {}) {
  const fixture = new RoleFixture({
    disk: diskAt11,
    options: { reconfigEnabled },
    failedFetchCount,
  })
  const leader = fixture.lead()
  const source = follow(fixture, leader, { ...ahead, capabilities })
  fixture.runUntil(() => source.packets.includes('FETCHLEDGER'))
  assert.deepEqual([fixture.nowMs, leader.progress], [200, 'transfer'])
  const snap = () => {
    source.send(PacketType.snap, z12)
    source.sendRaw(snapshotOf([z11, z12]))
  }
  const finish = (text = pending.text, zxid = z20, type: number = PacketType.newLeader) =>
    source.send(type, zxid, utf8Encode(text))
  return { fixture, leader, source, snap, finish }
}

for (const reconfigEnabled of [true, false])
  test(`a fetched history is stored before its epoch, and nothing interrupts it (reconfigEnabled=${reconfigEnabled})`, () => {
    const { fixture, leader, source, snap, finish } = fetching({ reconfigEnabled })
    leader.voterLeft(3, false)
    const late = follow(fixture, leader, { id: 3, lastZxid: z11, epoch: 1 })
    snap()
    finish(pending.text + '\n'.repeat(2_000))
    source.send(PacketType.ack, z20)
    assert.equal(fixture.operations.length, 1)
    assert.deepEqual(fixture.completeAll(), ['installs the state at 1:2', 'writes currentEpoch 2'])
    assert.equal(fixture.end?.code, 'HISTORY_FETCHED')
    assert.equal(fixture.memberships.lastSeen.version, reconfigEnabled ? z12 : 0)
    assert.deepEqual(late.packets, ['LEADERINFO 3:0'])
  })

test('each step of a fetch from a voter without heartbeats may take initLimit', () => {
  const { fixture, source, finish } = fetching()
  const stream = snapshotOf([z11, z12])
  for (const step of [
    () => source.send(PacketType.ping, -1),
    () => source.send(PacketType.snap, z12),
    () => source.sendRaw(stream),
    () => fixture.complete(),
    () => finish(membershipOf({ voters: [7] }).text),
    () => fixture.complete(),
  ]) {
    fixture.run(1_999)
    step()
  }
  assert.equal(fixture.end?.code, 'HISTORY_FETCHED')
  assert.equal(fixture.memberships.lastSeen, fixture.memberships.committed)
})

const beating = PeerCapability.sendsLedger | PeerCapability.heartbeats
const chunkBytes = 50_000

for (const [when, sentBytes, limitMs, failedFetchCount = 0] of [
  ['before its snapshot', 0, 300],
  ['early in its snapshot', chunkBytes, 300],
  ['after more than 1 MiB', 1_100_000, 2_000],
  ['after two others have failed', chunkBytes, 300, 2],
  ['after three others have failed', chunkBytes, 2_000, 3],
] as const)
  test(`a fetch that stalls ${when} is given up after ${limitMs} ms`, () => {
    const { fixture, source } = fetching({ capabilities: beating, failedFetchCount })
    const stream = snapshotOf(Array.from({ length: 30_000 }, (_, at) => z11 + at))
    assert.ok(stream.length > sentBytes)
    if (sentBytes > 0) source.send(PacketType.snap, z12)
    for (let at = 0; at < sentBytes; at += chunkBytes)
      source.sendRaw(stream.subarray(at, at + chunkBytes))
    fixture.run(limitMs - 1)
    assert.equal(fixture.end, undefined)
    fixture.run(201)
    assert.notEqual(fixture.end, undefined)
    assert.deepEqual([fixture.ledger.lastZxid, fixture.ledger.currentEpoch], [z11, 1])
  })

test('a fetch waits for a late snapshot, a slow link and its own slow disk', () => {
  const { fixture, source, finish } = fetching({ capabilities: beating })
  for (let count = 0; count < 10; count++) {
    fixture.run(100)
    source.send(PacketType.ping, -1)
  }
  source.send(PacketType.snap, z12)
  for (const byte of snapshotOf([z11, z12])) {
    fixture.run(250)
    source.sendRaw(Uint8Array.of(byte))
  }
  fixture.run(1_900)
  fixture.complete()
  fixture.run(250)
  finish()
  fixture.run(1_900)
  fixture.complete()
  assert.equal(fixture.end?.code, 'HISTORY_FETCHED')
})

const failures: Record<string, (it: ReturnType<typeof fetching>) => unknown> = {
  'another snapshot than it reported': (it) => it.source.send(PacketType.snap, z11),
  'a DIFF': (it) => it.source.send(PacketType.diff, z12),
  'a snapshot that cannot be loaded': ({ fixture, source, finish }) => {
    source.send(PacketType.snap, z12)
    fixture.ledger.receiver!.install = (done: (refusal: Error) => void) => done(new Error())
    source.sendRaw(snapshotOf([z12]))
    finish()
  },
  'no snapshot': (it) => it.finish(),
  'two snapshots': (it) => [it.snap(), it.snap()],
  'another epoch than it reported': (it) => [it.snap(), it.finish(pending.text, z30)],
  'another last packet': (it) => [it.snap(), it.finish(pending.text, z20, PacketType.ack)],
  'an invalid configuration': (it) => [it.snap(), it.finish('server.1=')],
}
for (const [name, play] of Object.entries(failures))
  test(`a leader does not adopt the epoch of a voter that sends ${name}`, () => {
    const it = fetching()
    play(it)
    it.fixture.completeAll()
    assert.deepEqual(
      [it.fixture.end?.code, it.fixture.ledger.currentEpoch],
      ['HISTORY_FETCH_FAILED', 1],
    )
  })

test('a fetched snapshot that breaks off is discarded', (t) => {
  const { fixture, source } = fetching()
  source.send(PacketType.snap, z12)
  const abort = t.mock.method(fixture.ledger.receiver!, 'abort')
  source.hangUp()
  assert.deepEqual([fixture.end?.code, abort.mock.callCount()], ['HISTORY_FETCH_FAILED', 1])
})

test('a learner that is ahead is dismissed unless it is a voter that can send its history', () => {
  const { fixture, leader } = fetching()
  for (const learner of [{ id: 3, capabilities: 0 }, { id: 9 }])
    assert.ok(follow(fixture, leader, { ...ahead, ...learner }).isClosed)
})

for (const [name, learners, sourceAt] of [
  ['the longest log', [{}, { id: 3, lastZxid: z13 }], 2],
  ['the latest epoch', [{ lastZxid: z13, epoch: 1 }, { id: 3 }], 2],
  ['nothing without a quorum', [{}], -1],
  [
    'a history if the others have answered without a vote',
    [
      {},
      { id: 3, lastZxid: -1, epoch: 1 },
      { id: 4, lastZxid: -1, epoch: 1 },
      { id: 7, lastZxid: -1, epoch: 1 },
    ],
    1,
  ],
] as const)
  test(`a leader fetches ${name}`, () => {
    const fixture = new RoleFixture({
      disk: { ...diskAt11, acceptedEpoch: 2 },
      voters: [1, 2, 3, 4, 5, 6, 7],
    })
    const leader = fixture.lead()
    const [first, ...others] = [5, 6, 7].map((id) => {
      const peer = fixture.connect(leader)
      introduce(fixture, peer, { ...ahead, id })
      return peer
    })
    for (const peer of others) peer.hangUp()
    const peers = [first, ...learners.map((it) => follow(fixture, leader, { ...ahead, ...it }))]
    fixture.run(500)
    assert.equal(
      peers.findIndex((it) => it.packets.includes('FETCHLEDGER')),
      sourceAt,
    )
  })

test('a leader fetches nothing while another voter may complete its quorum, but does once that one is damaged', () => {
  const fixture = new RoleFixture({ disk: diskAt11 })
  const leader = fixture.lead()
  const source = follow(fixture, leader, ahead)
  const other = fixture.connect(leader)
  introduce(fixture, other, { id: 3, lastZxid: z11, epoch: 1 })
  fixture.run(500)
  assert.ok(!source.packets.includes('FETCHLEDGER'))
  other.send(PacketType.ackEpoch, -1, encodeAckEpoch(-1))
  fixture.run(200)
  assert.ok(source.packets.includes('FETCHLEDGER'))
})

function sending() {
  const fixture = new RoleFixture({ disk: diskAt11 })
  fixture.ledger.isImageLate = true
  // The last role has left this transaction undelivered.
  const { bytes } = txnOf(z12)
  fixture.ledger.append(fixture.window.push(z12, bytes, 0, bytes.length))
  const leader = fixture.learn()
  acceptEpoch(fixture, leader, z20, PeerCapability.heartbeats)
  leader.packets.length = 0
  leader.send(PacketType.fetchLedger, -1)
  return { fixture, leader }
}

test('a learner pings until its snapshot is open, and sends it as the link drains', () => {
  const { fixture, leader } = sending()
  fixture.run(200)
  leader.queuedBytes = 2 ** 30
  fixture.completeAll()
  fixture.run(1_000)
  leader.queuedBytes = 0
  leader.listener!.drained()
  fixture.endTurn()
  assert.deepEqual(leader.packets, [
    'PING',
    'PING',
    'SNAP 1:2',
    '(the state: 2 transactions)',
    'NEWLEADER 1:0 version 0:0',
  ])
  leader.hangUp()
  assert.deepEqual([fixture.end?.code, fixture.role.progress], ['HISTORY_SENT', 'transfer'])
})

for (const isOpen of [false, true])
  test(`a learner that loses its leader ${isOpen ? 'closes' : 'does not open'} its snapshot`, () => {
    const { fixture, leader } = sending()
    leader.queuedBytes = 2 ** 30
    if (isOpen) fixture.completeAll()
    leader.hangUp()
    fixture.completeAll()
    assert.deepEqual(
      [fixture.end?.code, fixture.images],
      ['LEADER_LOST', isOpen ? ['opened', 'closed'] : []],
    )
  })

test('a learner stops sending its history when the elected server starts a new election', () => {
  const { fixture, leader } = sending()
  leader.queuedBytes = 2 ** 30
  fixture.completeAll()
  fixture.leaderLeft()
  assert.deepEqual([fixture.end?.code, fixture.images], ['LEADER_LOST', ['opened', 'closed']])
})

test('a learner that sends its history accepts no synchronisation', () => {
  const { fixture, leader } = sending()
  leader.send(PacketType.diff, z11)
  assert.equal(fixture.end?.code, 'LEADER_BROKEN')
})
