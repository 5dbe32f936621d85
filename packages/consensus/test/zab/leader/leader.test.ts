/** What a leader accepts from its learners, and what it sends to each kind. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encode } from '@quorate/protocol/jute/codec'
import {
  encodeAckEpoch,
  encodeLearnerInfo,
  PeerCapability,
  revalidationRequest,
} from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { unrequestedPing } from '../../../src/parts/liveness/touch-reports.ts'
import { serverLine } from '../../world/memberships.ts'
import {
  diskAt11,
  reconfigTxn,
  txnOf,
  z11,
  z12,
  z20,
  z21,
  z22,
  z23,
  z30,
} from '../../world/transactions.ts'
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

const fenceCount = (capabilities: number | undefined, session: bigint): number => {
  const { fixture, peer } = leading({}, capabilities)
  const request = { session: session as SessionId, timeoutMs: 1_000 }
  peer.send(PacketType.revalidate, -1, encode(revalidationRequest, request))
  return fixture.calls.filter((call) => call === 'requestForwarded').length
}

test('a takeover fence is submitted for a session that reconnects to an Apache learner', () => {
  // Session 0 is an observer's request for a receipt.
  assert.deepEqual(
    [fenceCount(undefined, 7n), fenceCount(undefined, 0n), fenceCount(0, 7n)],
    [1, 0, 0],
  )
})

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
    fixture.ledger.isImageLate = !isOpen
    const peer = fixture.connect(leader)
    peer.queuedBytes = 2 ** 21
    peer.send(...hello)
    peer.send(PacketType.ackEpoch, -1, encodeAckEpoch(-1))
    peer.hangUp()
    fixture.completeAll()
    assert.deepEqual(fixture.images, isOpen ? ['opened', 'closed'] : [])
  })

test('a confirmation precedes the commit of a later proposal, whether its pings are unsent, unanswered or answered', () => {
  for (const stage of [0, 1, 2]) {
    const { fixture, peer, term, submit } = leading()
    const seen: number[] = []
    submit(z21)
    if (stage === 0) term.confirmQuorum!(() => {})
    fixture.endTurn()
    term.confirmLeadership(() => seen.push(...fixture.delivered))
    submit(z22)
    if (stage === 2) peer.send(PacketType.ping, z21)
    submit(z23, peer)
    assert.deepEqual(seen, [z21])
  }
})

test('a learner gets no transaction before its synchronisation, and keeps no pending reconfiguration', () => {
  const { fixture, leader, peer, term, submit } = leading({ options: { reconfigEnabled: true } })
  const early = fixture.connect(leader)
  submit(z21, peer)
  const text = term.planReconfiguration({
    joining: undefined,
    leaving: '3',
    newMembers: undefined,
    currentVersion: -1,
    newVersion: z22,
  }) as string
  term.submit({ zxid: z22, bytes: reconfigTxn(z22, text) }, text)
  assert.equal(join(fixture, leader, 3, { lastZxid: z22, capabilities: 0 }).packets[1], 'TRUNC 2:1')
  fixture.calls.length = 0
  submit(z23, peer)
  assert.deepEqual(
    [early.packets, fixture.calls, [...leader.learners()].length],
    [[], ['membershipChanged', 'activated'], 2],
  )
})

test('a log that has diverged before the window is truncated there', () => {
  for (const commitLogCount of [1, 2]) {
    const { fixture, leader, peer, submit } = leading({ options: { commitLogCount } })
    for (const zxid of [z21, z22]) submit(zxid, peer)
    assert.equal(
      join(fixture, leader, 3, { lastZxid: z12, capabilities: 0 }).packets[1],
      'TRUNC 1:1',
    )
  }
})

test('a learner gets a snapshot only after the log on disk has turned out to have a gap', () => {
  const { fixture, leader, peer, submit } = leading({ options: { commitLogCount: 1 } })
  for (const zxid of [z21, z22]) submit(zxid, peer)
  const sync = () => join(fixture, leader, 3).packets[1]
  assert.deepEqual([sync(), sync()], ['DIFF 2:2', 'DIFF 2:2'])
  const reader = fixture.ledger.readAfter(z11)!
  fixture.ledger.readAfter = () => ({ ...reader, next: () => false })
  assert.deepEqual([sync(), sync()], ['DIFF 2:2', 'SNAP 2:2'])
})

test('a leader that is short of memory dismisses a learner with a backlog, unless the quorum needs it', () => {
  for (const [id, hasOther, isDismissed] of [
    [3, true, true],
    [3, false, false],
    [9, false, true],
  ] as const) {
    const { fixture, leader, peer, submit } = leading()
    Object.assign(fixture.ports.host, { backlogBytesMax: 1_000 })
    const slow = join(fixture, leader, id)
    submit(z21, peer)
    if (!hasOther) peer.hangUp()
    slow.queuedBytes = 2_000
    leader.turnEnded()
    assert.equal(slow.isClosed, isDismissed)
  }
})

test('a learner that cannot enforce grants is not admitted while they are enforced', () => {
  const { fixture, leader, peer } = leading({ enforcesGrants: () => true }, PeerCapability.grants)
  assert.deepEqual([peer.isClosed, join(fixture, leader, 3).packets], [false, []])
})

test('writes slow down while a follower that the quorum needs reports a backlog', () => {
  const { peer, term } = leading({}, PeerCapability.backlogs)
  peer.send(PacketType.backlog, 1)
  assert.equal(term.shareBacklog(false), true)
})

test('a leader gives up a handover after a tick, and a lost quorum after 100 ms', () => {
  for (const isHandover of [true, false]) {
    const { fixture, leader, peer, submit } = leading(
      { options: { tickTimeMs: 2_000 } },
      followsSuccessor,
    )
    fixture.run(2_000)
    submit(z21)
    if (isHandover) leader.transfer()
    else peer.hangUp()
    fixture.runUntil(() => fixture.isOver)
    assert.equal(fixture.nowMs, isHandover ? 4_000 : 2_100)
  }
})

test('each stored epoch gives a quorum another initLimit, and a connected quorum outweighs a lost elector', () => {
  const fixture = new RoleFixture({ disk: diskAt11 })
  const leader = fixture.lead()
  const peer = fixture.connect(leader)
  peer.send(...hello)
  leader.voterLeft(2, false)
  for (const answer of [() => peer.send(...ackEpoch), () => peer.send(PacketType.ack, z20)]) {
    fixture.run(900)
    fixture.completeAll()
    fixture.run(1_150)
    answer()
  }
  assert.ok(fixture.isServing)
})

test('a leader does not blame its links for learners that leave early in their synchronisation, or before it', () => {
  for (const hasBegun of [true, false]) {
    const fixture = new RoleFixture({ disk: diskAt11 })
    const leader = fixture.lead()
    const peers = [2, 3].map((id) =>
      follow(fixture, leader, { id, ...at11, lastZxid: hasBegun ? z11 : -1 }),
    )
    fixture.run(hasBegun ? 200 : 300)
    for (const peer of peers) peer.hangUp()
    fixture.run(1)
    assert.equal(fixture.isOver, false)
  }
})

test('a longer log of an earlier epoch is not ahead of the leader', () => {
  const fixture = new RoleFixture({ disk: { ...diskAt11, currentEpoch: 2, acceptedEpoch: 2 } })
  assert.equal(
    follow(fixture, fixture.lead(), { id: 2, lastZxid: z12, epoch: 1 }).packets[1],
    'TRUNC 1:1',
  )
})

test('a leader that leaves the membership names no successor of weight 0', () => {
  const { fixture, leader, peer, term, submit } = leading({ options: { reconfigEnabled: true } })
  const other = join(fixture, leader, 3)
  const newMembers = [serverLine(2), serverLine(3), 'group.1=2:3', 'weight.2=0'].join()
  const text = term.planReconfiguration({
    joining: undefined,
    leaving: undefined,
    newMembers,
    currentVersion: -1,
    newVersion: z21,
  }) as string
  term.submit({ zxid: z21, bytes: reconfigTxn(z21, text) }, text)
  submit(z22, peer, other)
  assert.deepEqual([fixture.end?.designatedLeader, fixture.delivered], [3, [z21]])
})

test('a voter that observes, or has not begun to synchronise, is no contact with a quorum and allows no handover', () => {
  for (const isObserver of [true, false]) {
    const { fixture, leader } = leading()
    fixture.run(200)
    if (isObserver) join(fixture, leader, 3, { isObserver })
    else fixture.connect(leader).send(...hello)
    assert.deepEqual([leader.contactMs, leader.transfer()], [0, false])
  }
})

test('a leader outlasts a non-voter with a later epoch, its own stall and a brief loss of its follower', () => {
  const { fixture, leader, peer } = leading()
  join(fixture, leader, 9, { epoch: 3 })
  fixture.stall(2_000)
  peer.send(PacketType.ping, unrequestedPing)
  peer.hangUp()
  leader.voterLeft(2, false)
  assert.deepEqual([fixture.end, leader.contactMs], [undefined, 2_000])
})

test('a follower that acknowledges nothing for syncLimit is dismissed, unless it says that it is busy', () => {
  for (const [name, zxid, isDismissed] of [
    ['heartbeat', 0, true],
    ['backlog', 1, true],
    ['heartbeat', 1, false],
  ] as const) {
    const { fixture, peer, submit } = leading()
    submit(z21)
    for (let count = 0; count < 11; count++) {
      peer.send(PacketType[name], zxid)
      fixture.run(100)
    }
    assert.equal(fixture.isOver, isDismissed)
  }
})

test('a confirmation also uses a follower that joins meanwhile, and ends with the delivery that it awaits', (t) => {
  const { fixture, leader, term, submit } = leading()
  const late = follow(fixture, leader, { id: 3, ...at11 })
  const confirmed = t.mock.fn()
  submit(z21)
  term.confirmLeadership(confirmed)
  leader.keepAlive()
  fixture.endTurn()
  late.send(PacketType.ack, z20)
  fixture.run(100)
  for (const { zxid } of late.sent(PacketType.ping)) late.send(PacketType.ping, zxid)
  late.send(PacketType.ack, z21)
  fixture.endTurn()
  assert.equal(confirmed.mock.callCount(), 1)
})

test('only the snapshot of an Apache learner that is ahead is delayed, or labelled with the new epoch', () => {
  const options = { forceSnapshotSync: true }
  for (const [learner, expected] of [
    [{}, 'SNAP 1:1'],
    [{ lastZxid: z12, capabilities: 0 }, 'SNAP 1:1'],
    [{ lastZxid: z12 }, undefined],
  ] as const) {
    const fixture = new RoleFixture({ disk: diskAt11, options })
    const peer = follow(fixture, fixture.lead(), { id: 2, ...at11, epoch: 0, ...learner })
    peer.hangUp()
    fixture.run(200)
    assert.deepEqual([peer.packets[1], fixture.images.length], [expected, expected ? 2 : 0])
  }
  const { fixture, leader } = leading({ options })
  assert.equal(join(fixture, leader, 3).packets[1], 'SNAP 1:1')
})

test('the log on disk is surveyed only for a learner before the window, and not read if that has left', (t) => {
  const { fixture, leader, peer, submit } = leading({ options: { commitLogCount: 1 } })
  const surveyAfter = t.mock.fn()
  const readAfter = t.mock.method(Object.assign(fixture.ledger, { surveyAfter }), 'readAfter')
  for (const zxid of [z21, z22]) submit(zxid, peer)
  for (const lastZxid of [z21, z11]) follow(fixture, leader, { id: 3, ...at11, lastZxid }).hangUp()
  surveyAfter.mock.calls[0].arguments[1](fixture.ledger)
  assert.deepEqual([surveyAfter.mock.callCount(), readAfter.mock.callCount()], [1, 0])
})
