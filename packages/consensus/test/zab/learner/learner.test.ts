/** What a learner accepts from its leader, and what it answers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  decodeLearnerInfo,
  encodeAckEpoch,
  encodeDesignatedLeader,
  PeerCapability,
} from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { membershipOf } from '../../world/memberships.ts'
import {
  diskAt11,
  inEpoch1,
  reconfigTxn,
  txnOf,
  z11,
  z12,
  z13,
  z20,
  z21,
  z22,
  z23,
  z30,
} from '../../world/transactions.ts'
import { acceptEpoch, RoleFixture, servingLearner, snapshotOf } from '../role-fixture.ts'

const { heartbeats, reconfigurable, keeperWrites, cumulative } = PeerCapability

test('an early commit covers exactly what is both offered and durable', () => {
  for (const offered of [z20, z21, z22, z23])
    for (const durable of [z20, z21, z22, z23]) {
      const { fixture, leader } = servingLearner(cumulative)
      const zxids = [z21, z22, z23]
      for (const zxid of zxids) {
        leader.propose(zxid)
        if (zxid <= durable) fixture.completeAll()
      }
      fixture.endTurn()
      leader.send(PacketType.commitOffer, offered)
      fixture.endTurn()
      assert.deepEqual(
        fixture.delivered,
        zxids.filter((it) => it <= offered && it <= durable),
      )
      fixture.completeAll()
      assert.deepEqual(
        fixture.delivered,
        zxids.filter((it) => it <= offered),
      )
      for (const zxid of zxids) leader.sendCommitted(zxid)
      assert.deepEqual([fixture.delivered, fixture.end], [zxids, undefined])
    }
})

test('a learner asks for early commits only if it is a follower that serves no observers', () => {
  for (const isObserver of [false, true])
    for (const hasObserverMasters of [false, true]) {
      const leader = new RoleFixture({ options: { hasObserverMasters } }).learn(isObserver)
      const [{ data }] = leader.sent(PacketType[isObserver ? 'observerInfo' : 'followerInfo'])
      const asks =
        decodeLearnerInfo(data, 0, data.length)!.capabilities! & PeerCapability.earlyCommits
      assert.equal(asks === 0, isObserver || hasObserverMasters)
    }
})

for (const name of ['diff', 'trunc', 'fetchLedger'] as const)
  test(`a damaged learner has no vote, and refuses ${name} in place of a snapshot`, () => {
    const fixture = new RoleFixture({ disk: inEpoch1 })
    fixture.ledger.needsSnapshot = true
    const leader = fixture.learn()
    acceptEpoch(fixture, leader, z20)
    assert.equal(leader.packets.at(-1), 'ACKEPOCH epoch -1')
    leader.send(PacketType[name], 0)
    assert.equal(fixture.end?.code, 'LEADER_BROKEN')
  })

for (const [steps, name, zxid, text] of [
  [0, 'diff', z20],
  [1, 'newLeader', z20],
  [2, 'newLeader', z30],
  [2, 'newLeader', z20, 'server.1='],
  [2, 'upToDate', -1],
  [3, 'newLeader', z20],
  [4, 'trunc', z11],
] as const)
  test(`a learner leaves a leader that sends ${name} ${text ?? zxid} after ${steps} steps of the handshake`, () => {
    const fixture = new RoleFixture({ disk: diskAt11, options: { reconfigEnabled: true } })
    const leader = fixture.learn()
    if (steps > 0) acceptEpoch(fixture, leader, z20)
    if (steps > 1) leader.send(PacketType.diff, z11)
    if (steps > 2) leader.send(PacketType.newLeader, z20, new Uint8Array(0))
    if (steps > 3) leader.send(PacketType.upToDate, -1)
    fixture.completeAll()
    assert.equal(fixture.isOver, false)
    leader.send(PacketType[name], zxid, text === undefined ? null : utf8Encode(text))
    assert.deepEqual([fixture.end?.code, fixture.completeAll()], ['LEADER_BROKEN', []])
  })

test('an observer with a disk acknowledges at once if it can be promoted, and else once per ping to a leader that expects it', () => {
  for (const [capabilities, isDiskless, expected] of [
    [reconfigurable, false, 'ACK SYNC PING PING'],
    [keeperWrites, false, 'SYNC ACK PING PING'],
    [cumulative, false, 'SYNC PING PING'],
    [reconfigurable | keeperWrites, true, 'SYNC PING PING'],
  ] as const) {
    const { fixture, leader } = servingLearner(capabilities, { isDiskless }, true)
    leader.send(PacketType.inform, z21, txnOf(z21).bytes)
    fixture.completeAll()
    leader.packets.push('SYNC')
    leader.send(PacketType.ping, z21)
    leader.send(PacketType.ping, z21)
    fixture.endTurn()
    assert.equal(leader.packets.join(' ').replaceAll(' 2:1', ''), expected)
  }
})

test('a learner sends heartbeats only if both sides offer them, and unrequested pings only to a leader that ignores them', () => {
  for (const [capabilities, silentLeaderLimit, expected] of [
    [heartbeats, -1, [2, 0]],
    [heartbeats, 0, [0, 0]],
    [cumulative, -1, [0, 0]],
    [PeerCapability.unrequestedPings, -1, [0, 1]],
    [undefined, -1, [0, 1]],
  ] as const) {
    const { fixture, leader } = servingLearner(capabilities, { silentLeaderLimit })
    fixture.role.keepAlive()
    assert.deepEqual(
      [PacketType.heartbeat, PacketType.ping].map((it) => leader.sent(it).length),
      expected,
    )
  }
})

test('a learner and its leader exchange their backlogs', () => {
  const { fixture, leader } = servingLearner(PeerCapability.backlogs)
  leader.send(PacketType.backlog, 1)
  assert.equal(fixture.learnerTerm!.shareBacklog(true), true)
  fixture.learnerTerm!.turnEnded()
  assert.deepEqual(leader.packets, ['BACKLOG 0:1'])
})

const textAt = (version: number) => membershipOf({ voters: [1, 3], version }).text

test('a reconfiguration is activated only if it is enabled, valid and the next commit', () => {
  for (const isObserver of [false, true])
    for (const [reconfigEnabled, zxid, text, isLogged, isActive] of [
      [true, z21, textAt(z21), true, true],
      [false, z21, textAt(z21), true, false],
      [true, z21, 'server.1=', false, false],
      [true, z22, textAt(z22), false, false],
    ] as const) {
      const { fixture, leader } = servingLearner(cumulative, { reconfigEnabled }, isObserver)
      const next = encodeDesignatedLeader(3)
      const bytes = reconfigTxn(zxid, text)
      if (isObserver)
        leader.send(PacketType.informAndActivate, zxid, Uint8Array.of(...next, ...bytes))
      else {
        if (zxid === z21) leader.send(PacketType.proposal, zxid, bytes)
        leader.send(PacketType.commitAndActivate, zxid, next)
      }
      assert.equal(fixture.ledger.lastZxid, isLogged ? zxid : z11)
      assert.deepEqual(fixture.calls, isActive ? ['membershipChanged', 'activated'] : [])
    }
})

test('a proposed membership activates the previous one only if that has been applied', () => {
  for (const isApplied of [false, true]) {
    const { fixture, leader } = servingLearner(cumulative, { reconfigEnabled: true })
    leader.send(PacketType.proposal, z21, reconfigTxn(z21, textAt(z21)))
    if (isApplied) leader.send(PacketType.commit, z21)
    leader.send(PacketType.proposal, z22, reconfigTxn(z22, textAt(z22)))
    assert.deepEqual(fixture.calls, isApplied ? ['membershipChanged', 'activated'] : [])
  }
})

for (const failure of ['push', 'install', 'abort'] as const)
  test(`a snapshot that ends in ${failure} ends the role, and changes nothing`, (t) => {
    const fixture = new RoleFixture({ disk: diskAt11 })
    const leader = fixture.learn()
    acceptEpoch(fixture, leader, z20)
    fixture.ledger.append(fixture.window.push(z12, txnOf(z12).bytes, 0, txnOf(z12).bytes.length))
    leader.send(PacketType.snap, z13)
    const { mock } = t.mock.method(
      fixture.ledger.receiver!,
      failure,
      (done?: (error: Error) => void) => {
        if (failure === 'push') throw new Error('unreadable')
        done?.(new Error('unusable'))
      },
    )
    if (failure === 'abort') leader.hangUp()
    else leader.sendRaw(snapshotOf([z13]))
    assert.equal(fixture.end?.code, failure === 'abort' ? 'LEADER_LOST' : 'SNAP_UNREADABLE')
    assert.deepEqual([mock.callCount(), fixture.window.head?.zxid], [1, z12])
  })

test('a learner that finds grants enforced in its new history leaves a leader that cannot enforce them', () => {
  const fixture: RoleFixture = new RoleFixture({
    disk: diskAt11,
    enforcesGrants: () => fixture.ledger.lastZxid > z11,
  })
  const leader = fixture.learn()
  acceptEpoch(fixture, leader, z20)
  leader.send(PacketType.diff, z12)
  leader.sendCommitted(z12)
  leader.send(PacketType.newLeader, z20)
  assert.deepEqual([fixture.end?.code, fixture.operations], ['LEADER_LOST', []])
})

test('a truncated reconfiguration is forgotten before the next packet', () => {
  const fixture = new RoleFixture({
    disk: { log: [z11, z12].map(txnOf) },
    options: { reconfigEnabled: true },
  })
  fixture.memberships.lastSeen = membershipOf({ voters: [1], version: z12 })
  acceptEpoch(fixture, fixture.learn(), z20)
  fixture.peers[0].send(PacketType.trunc, z11)
  fixture.completeAll()
  assert.equal(fixture.memberships.lastSeen.version, 0)
})

test('a learner without a disk does not vote for an epoch', () => {
  const { leader } = servingLearner(0, { isDiskless: true }, true)
  assert.deepEqual([...leader.sent(PacketType.ackEpoch)[0].data], [...encodeAckEpoch(-1)])
})

test('a learner cancels the dial of a master that it passes over, and its last dial when its role ends', () => {
  const fixture = new RoleFixture({ options: { hasObserverMasters: true } })
  fixture.ports.dialMaster = () => ({ cancel: () => fixture.calls.push(`at ${fixture.nowMs}`) })
  fixture.learn(true)
  fixture.leaderLeft()
  fixture.run(1_300)
  fixture.role.end(() => {})
  assert.deepEqual(fixture.calls, ['at 1250', 'at 1300'])
})

test('the membership of NEWLEADER is adopted only with reconfiguration, and leaves a voter without a disk observing', () => {
  for (const reconfigEnabled of [false, true]) {
    const fixture = new RoleFixture({ options: { reconfigEnabled, isDiskless: true } })
    const leader = fixture.learn(true)
    acceptEpoch(fixture, leader, z20)
    leader.send(PacketType.diff, 0)
    leader.send(PacketType.newLeader, z20, utf8Encode(textAt(z20)))
    leader.send(PacketType.upToDate, -1)
    fixture.completeAll()
    assert.deepEqual(
      [fixture.isServing, fixture.memberships.lastSeen.version],
      [true, reconfigEnabled ? z20 : 0],
    )
  }
})

test('only a follower with an observer master port serves observers', () => {
  for (const isObserver of [false, true]) {
    const { fixture } = servingLearner(0, { hasObserverMasters: isObserver }, isObserver)
    assert.throws(() => fixture.connectObserver(), /no follower serves/)
  }
})

test('a report of session activity is followed by the request for its receipt', () => {
  const { fixture, leader } = servingLearner(undefined)
  fixture.learnerTerm!.reportTouches()
  fixture.endTurn()
  assert.match(leader.packets.join(), /^PING.*,REVALIDATE/)
})
