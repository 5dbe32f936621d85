/** What a leader accepts from its learners, and what it sends to each kind. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeAckEpoch, encodeLearnerInfo, PacketType, PeerCapability } from '@quorate/protocol'
import { unrequestedPing } from '../../../src/parts/liveness/touch-reports.ts'
import { serverLine } from '../../world/memberships.ts'
import { diskAt11, txnOf, z11, z20, z21, z22, z30 } from '../../world/transactions.ts'
import {
  follow,
  join,
  RoleFixture,
  type RoleFixtureOptions,
  ScriptedPeer,
} from '../role-fixture.ts'

const { heartbeats, reconfigurable, followsSuccessor } = PeerCapability
const at11 = { lastZxid: z11, epoch: 1 }

/** Server 1 leads server 2 in epoch 2. */
function leading(options: RoleFixtureOptions = {}, capabilities?: number) {
  const fixture = new RoleFixture({ disk: diskAt11, ...options })
  const leader = fixture.lead()
  const peer = join(fixture, leader, 2, { capabilities })
  const submit = (zxid: number, ...acknowledging: ScriptedPeer[]) => {
    fixture.term!.submit(txnOf(zxid))
    for (const it of acknowledging) it.send(PacketType.ack, zxid)
    fixture.completeAll()
  }
  return { fixture, leader, peer, submit, term: fixture.term! }
}

test('a follower that asks for a snapshot gets the proposals in flight before NEWLEADER, and has not acknowledged them', () => {
  const { fixture, leader, submit } = leading()
  submit(z21)
  const { packets } = join(fixture, leader, 3, { lastZxid: -1, capabilities: 0 })
  assert.match(packets.join(), /SNAP 1:1,.*,PROPOSAL 2:1.*,NEWLEADER.*,UPTODATE$/)
  assert.deepEqual(fixture.delivered, [])
})

test('only a Quorate follower keeps a proposal in flight when it reconnects', () => {
  for (const [learner, keeps] of [
    [{ capabilities: 0 }, true],
    [{}, false],
    [{ capabilities: 0, isObserver: true }, false],
  ] as const) {
    const { fixture, leader, peer, submit } = leading()
    submit(z21, peer)
    submit(z22)
    const { packets } = join(fixture, leader, 3, { ...learner, lastZxid: z22 })
    assert.deepEqual(
      [packets[1], fixture.delivered.at(-1)],
      keeps ? ['DIFF 2:2', z22] : ['TRUNC 2:1', z21],
    )
  }
})

test('an acknowledgement counts only once its sender is in sync, and is never taken back', () => {
  const { fixture, leader, submit } = leading()
  const peer = follow(fixture, leader, { id: 3, ...at11 })
  submit(z21)
  submit(z22, peer)
  peer.send(PacketType.ack, z21)
  assert.deepEqual(fixture.delivered, [])
  peer.send(PacketType.ack, z20)
  fixture.endTurn()
  assert.deepEqual(fixture.delivered, [z21, z22])
})

const info = (serverId: number, protocolVersion = 0x1_0000) =>
  encodeLearnerInfo({ serverId, protocolVersion, configVersion: 0, capabilities: undefined })
const hello = [PacketType.followerInfo, 0, info(3)] as const
const ackEpoch = [PacketType.ackEpoch, z11, encodeAckEpoch(1)] as const
const violations: Record<string, (readonly [number, number, Uint8Array?])[]> = {
  'begins with another packet': [[PacketType.ack, 0, info(3)]],
  'names no ID': [[PacketType.followerInfo, 0]],
  'speaks the protocol of 3.3': [[PacketType.followerInfo, 0, info(3, 1)]],
  'has the leader’s ID': [[PacketType.followerInfo, z30, info(1)]],
  'lacks the credentials for its ID': [[PacketType.followerInfo, 0, info(2)]],
  'skips ACKEPOCH': [hello, [PacketType.ack, z11, encodeAckEpoch(1)]],
  'acknowledges another NEWLEADER': [hello, ackEpoch, [PacketType.ack, z30]],
  'answers NEWLEADER with another packet': [hello, ackEpoch, [PacketType.ping, z20]],
}
for (const [name, packets] of Object.entries(violations))
  test(`a learner that ${name} is dismissed, and disturbs no other`, () => {
    const { fixture, leader, peer } = leading()
    const other = Object.assign(fixture.connect(leader), { mayClaim: (id: number) => id !== 2 })
    for (const [type, zxid, data] of packets) other.send(type, zxid, data)
    assert.deepEqual([other.isClosed, peer.isClosed, fixture.calls], [true, false, ['learnerLeft']])
  })

test('a learner that sends a packet while it waits for the epoch is dismissed', () => {
  const fixture = new RoleFixture()
  const peer = fixture.connect(fixture.lead())
  peer.send(...hello)
  peer.send(...ackEpoch)
  assert.ok(peer.isClosed)
})

test('heartbeats go only to serving learners, if both sides offer them; a busy leader pings the others', () => {
  for (const capabilities of [0, heartbeats])
    for (const silentLeaderLimit of [-1, 0]) {
      const { fixture, leader, peer } = leading({ options: { silentLeaderLimit } }, capabilities)
      const syncing = follow(fixture, leader, { id: 3, ...at11, capabilities })
      fixture.run(50)
      leader.keepAlive()
      const counts = [peer, syncing].flatMap((it) =>
        [PacketType.heartbeat, PacketType.ping].map((type) => it.sent(type).length),
      )
      assert.deepEqual(
        counts,
        capabilities > 0 && silentLeaderLimit < 0 ? [2, 0, 0, 0] : [0, 1, 0, 0],
      )
    }
})

test('an unrequested ping confirms no leadership', (t) => {
  const { fixture, peer, term } = leading()
  const confirmed = t.mock.fn()
  term.confirmLeadership(confirmed)
  fixture.endTurn()
  peer.send(PacketType.ping, unrequestedPing)
  assert.equal(confirmed.mock.callCount(), 0)
  peer.send(PacketType.ping, z11)
  assert.equal(confirmed.mock.callCount(), 1)
})

test('an observer can provide the quorum of its promotion only if it serves, can vote and has promised no later epoch', () => {
  for (const [connect, learner, isPlanned] of [
    [join, { epoch: 2 }, true],
    [join, { epoch: 3 }, false],
    [join, { capabilities: 0 }, false],
    [join, { id: 5 }, false],
    [undefined, {}, false],
  ] as const) {
    const { fixture, leader, term } = leading({
      observers: [4, 5],
      options: { reconfigEnabled: true },
    })
    const observer = { id: 4, ...at11, isObserver: true, capabilities: reconfigurable, ...learner }
    if (connect) connect(fixture, leader, 4, observer)
    else follow(fixture, leader, observer)
    const plan = term.planReconfiguration({
      joining: serverLine(4),
      leaving: '2,3',
      newMembers: undefined,
      currentVersion: -1,
      newVersion: z21,
    })
    assert.equal(typeof plan === 'string', isPlanned)
  }
})

test('a successor is named only to serving learners that understand it', () => {
  const { fixture, leader, peer } = leading({}, followsSuccessor)
  const others = [
    join(fixture, leader, 3),
    follow(fixture, leader, { id: 4, ...at11, capabilities: followsSuccessor }),
  ]
  fixture.run(200)
  assert.ok(leader.transfer(2))
  fixture.endTurn()
  assert.deepEqual(
    [peer, ...others].map((it) => it.sent(PacketType.stepDown).length),
    [1, 0, 0],
  )
})

test('a leader gives way only if a quorum has just left it with proposals in flight', () => {
  for (const [isInFlight, agoMs, expectedMs] of [
    [true, 0, 400],
    [false, 0, 0],
    [true, 300, 0],
  ] as const) {
    const { fixture, leader, peer, submit } = leading()
    join(fixture, leader, 3).hangUp()
    fixture.run(agoMs)
    peer.send(PacketType.ping, unrequestedPing)
    if (isInFlight) submit(z21)
    peer.hangUp()
    fixture.runUntil(() => fixture.isOver)
    assert.equal(fixture.end?.givesWayMs, expectedMs)
  }
})

for (const isOpen of [false, true])
  test(`a leader ${isOpen ? 'closes' : 'does not open'} the snapshot of a learner that has left`, () => {
    const { fixture, leader } = leading()
    fixture.history.isImageLate = !isOpen
    const peer = fixture.connect(leader)
    peer.queuedBytes = 2 ** 21
    peer.send(...hello)
    peer.send(PacketType.ackEpoch, -1, encodeAckEpoch(-1))
    peer.hangUp()
    fixture.completeAll()
    assert.deepEqual(fixture.images, isOpen ? ['opened', 'closed'] : [])
  })
