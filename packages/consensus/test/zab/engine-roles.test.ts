/** How server 1 votes, and what it does between its roles, among scripted peers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/create-engine.ts'
import { engineDefaults } from '../../src/engine/engine-options.ts'
import type { EnginePorts } from '../../src/engine/engine-ports.ts'
import type { LeaderTerm } from '../../src/engine/terms.ts'
import {
  decodeLearnerInfo,
  encodeDesignatedLeader,
  PeerCapability,
} from '@quorate/protocol/peer/learner-records'
import { noVote, PeerState } from '@quorate/protocol/peer/notification'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { isWellFormedTxn } from '@quorate/protocol/txn/txn-structure'
import { ZabShadow } from '../../src/zab/zab-shadow.ts'
import { membershipOf } from '../world/memberships.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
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
} from '../world/transactions.ts'
import {
  acceptEpoch,
  follow,
  introduce,
  join,
  RoleFixture,
  type RoleFixtureOptions,
  ScriptedPeer,
  serveLearner,
} from './role-fixture.ts'

const { hasData, needsRepair, grants, needsGrants } = PeerCapability

const started = (options: RoleFixtureOptions = {}) =>
  new RoleFixture({ disk: diskAt11, ...options }).startEngine()
const voteOf = (fixture: RoleFixture) => fixture.notifications.at(-1)!

function elect(fixture: RoleFixture, leader: number, capabilities = 0): void {
  for (const id of [2, 3])
    fixture.notify(id, {
      leader,
      capabilities,
      state: id === leader ? PeerState.leading : PeerState.following,
    })
}

function following(fixture = started()) {
  elect(fixture, 3)
  const leader = fixture.peers.at(-1)!
  acceptEpoch(fixture, leader, z20)
  serveLearner(fixture, leader)
  return { fixture, leader, engine: fixture.engine }
}

function remembering(peersWithData: readonly number[], options: RoleFixtureOptions = {}) {
  const fixture = new RoleFixture({ disk: diskAt11, ...options })
  fixture.ledger.peersWithData = peersWithData
  return fixture.startEngine()
}

test('a damaged voter hides its vote, and then follows in order to get the proposals in flight', () => {
  const fixture = new RoleFixture({ disk: inEpoch1, options: { reconfigEnabled: true } })
  fixture.ledger.needsSnapshot = true
  fixture.memberships.lastSeen = membershipOf({ voters: [1, 2, 3], version: z12 })
  fixture.startEngine().notify(2)
  for (const it of fixture.notifications)
    assert.deepEqual([it.leader, it.capabilities], [noVote, needsRepair])
  elect(fixture, 3)
  assert.match(fixture.peers[0].packets[0], /^FOLLOWERINFO/)
  assert.equal(fixture.memberships.lastSeen.version, z12)
})

test('beside a damaged voter, an empty server votes only for a server with data', () => {
  for (const [ledger, expected] of [
    [{}, noVote],
    [{ peerEpoch: 1 }, 3],
    [{ zxid: 5 }, 3],
  ] as const) {
    const fixture = started({ disk: {}, voters: [1, 2, 3, 4, 5] })
    fixture.notify(9, { capabilities: needsRepair })
    assert.equal(voteOf(fixture).leader, 1)
    fixture.notify(2, { leader: noVote, capabilities: needsRepair })
    fixture.notify(3, ledger)
    assert.equal(voteOf(fixture).leader, expected)
    fixture.notify(2, { leader: noVote })
    assert.equal(voteOf(fixture).leader, 1)
  }
  for (const disk of [inEpoch1, { log: [txnOf(5)] }]) {
    const fixture = started({ disk })
    fixture.notify(2, { leader: noVote, capabilities: needsRepair })
    assert.equal(voteOf(fixture).leader, 1)
  }
})

test('a server remembers each member that has had data, for as long as it is a member', () => {
  const fixture = remembering([8], { options: { reconfigEnabled: true } })
  for (const id of [2, 2, 9]) fixture.notify(id, { leader: noVote, capabilities: hasData })
  assert.deepEqual([fixture.ledger.peersWithData, voteOf(fixture).capabilities], [[8, 2], hasData])
  const { leader } = following(fixture)
  assert.deepEqual(fixture.ledger.peersWithData, [2])
  leader.send(
    PacketType.proposal,
    z21,
    reconfigTxn(z21, membershipOf({ voters: [1, 3], version: z21 }).text),
  )
  leader.send(PacketType.commitAndActivate, z21, encodeDesignatedLeader(3))
  assert.deepEqual([fixture.ledger.peersWithData, fixture.calls.at(-1)], [[], 'restart'])
})

test('a server announces its data only after its first synchronisation', () => {
  for (const currentEpoch of [0, 1]) {
    const { fixture } = following(remembering([], { disk: { ...diskAt11, currentEpoch } }))
    fixture.notifications.length = 0
    fixture.run(200)
    assert.deepEqual(
      fixture.notifications.map((it) => it.capabilities),
      currentEpoch === 0 ? [hasData, hasData] : [],
    )
  }
})

test('an emptied voter gets no vote', () => {
  const fixture = remembering([2], { disk: {} })
  fixture.notify(2)
  assert.equal(voteOf(fixture).leader, 1)
})

for (const lastZxid of [z11, z12])
  test(`an emptied voter counts only with all others, of which the last is ${lastZxid > z11 ? 'ahead' : 'emptied too'}`, () => {
    const fixture = remembering([2, 3])
    elect(fixture, 1)
    const emptied = { id: 2, lastZxid: 0, epoch: 0 }
    follow(fixture, fixture.engine, emptied)
    fixture.run(100)
    assert.deepEqual([fixture.ledger.currentEpoch, fixture.reports], [1, ['VOTER_EMPTIED']])
    const ahead = { lastZxid, epoch: 1, capabilities: PeerCapability.sendsLedger }
    follow(fixture, fixture.engine, { ...(lastZxid > z11 ? ahead : emptied), id: 3 })
    fixture.run(100)
    assert.deepEqual(
      [fixture.ledger.currentEpoch, fixture.engine.state],
      lastZxid > z11 ? [1, 'looking'] : [2, 'leading'],
    )
  })

/** A voter that has stored the epoch, and then lost its connection, withholds its vote when it returns. */
for (const [arrival, epoch] of [
  ['before', 0],
  ['after', 0],
  ['before', -1],
  ['after', -1],
] as const)
  test(`an emptied voter that ${epoch === 0 ? 'arrives' : 'returns'} ${arrival} the agreement is synchronised once the others have confirmed the leader`, () => {
    const fixture = remembering([2, 3])
    elect(fixture, 1)
    const connect = () => follow(fixture, fixture.engine, { id: 2, lastZxid: 0, epoch })
    const early = arrival === 'before' ? connect() : undefined
    const intact = follow(fixture, fixture.engine, { id: 3, lastZxid: z11, epoch: 1 })
    const emptied = early ?? connect()
    const isSynchronised = () => emptied.packets.some((it) => /^(?:DIFF|SNAP|NEWLEADER)/.test(it))
    fixture.run(50)
    assert.equal(isSynchronised(), false)
    intact.send(PacketType.ack, z20)
    fixture.run(50)
    assert.equal(isSynchronised(), false, 'the acknowledgement may be old')
    for (const _ of intact.packets.filter((it) => it.startsWith('PING')))
      intact.send(PacketType.ping, z20, new Uint8Array(0))
    fixture.run(10)
    fixture.completeAll()
    assert.equal(isSynchronised(), true)
  })

/** A voter that has lost its accepted epoch. It withholds its vote, and asks for a snapshot. */
const damaged = { id: 2, lastZxid: -1, epoch: -1, capabilities: needsRepair }
const hasSnapshot = ({ packets }: ScriptedPeer) => packets.some((it) => it.startsWith('SNAP'))

for (const arrival of ['before', 'after'])
  test(`a damaged voter that arrives ${arrival} the agreement is synchronised once the others have confirmed the leader`, () => {
    const fixture = remembering([2, 3])
    elect(fixture, 1)
    const early = arrival === 'before' ? follow(fixture, fixture.engine, damaged) : undefined
    const intact = follow(fixture, fixture.engine, { id: 3, lastZxid: z11, epoch: 1 })
    const repairing = early ?? follow(fixture, fixture.engine, damaged)
    fixture.run(50)
    assert.equal(hasSnapshot(repairing), false)
    intact.send(PacketType.ack, z20)
    fixture.run(50)
    assert.equal(hasSnapshot(repairing), false, 'the acknowledgement may be old')
    for (const _ of intact.packets.filter((it) => it.startsWith('PING')))
      intact.send(PacketType.ping, z20, new Uint8Array(0))
    fixture.run(10)
    fixture.completeAll()
    assert.equal(hasSnapshot(repairing), true)
  })

for (const isDamaged of [true, false])
  test(`a voter that returns for a snapshot ${isDamaged ? 'with damaged files gives the leader no' : 'with intact files gives the leader its'} quorum`, () => {
    const fixture = remembering([2, 3])
    elect(fixture, 1)
    follow(fixture, fixture.engine, { id: 2, lastZxid: z11, epoch: 1 }).hangUp()
    // Meanwhile, servers 2 and 3 may have committed writes in a later epoch, which only an intact server 2 would report.
    const intact = { ...damaged, capabilities: 0 }
    const returned = follow(fixture, fixture.engine, isDamaged ? damaged : intact)
    fixture.run(50)
    fixture.completeAll()
    if (hasSnapshot(returned)) returned.send(PacketType.ack, z20)
    fixture.run(50)
    assert.equal(
      returned.packets.some((it) => it.startsWith('UPTODATE')),
      !isDamaged,
    )
  })

for (const lostId of [2, 3])
  test(`a winner without followers ${lostId === 2 ? 'is excused if its elector' : 'avoids itself although its silent predecessor'} has disconnected`, () => {
    const { fixture, engine } = following()
    fixture.runUntil(() => engine.state === 'looking', 5_000)
    fixture.completeAll()
    fixture.notify(2, { leader: 1 })
    assert.equal(engine.state, 'leading')
    engine.voterDisconnected(lostId)
    fixture.run(600)
    fixture.notify(2, { electionEpoch: voteOf(fixture).electionEpoch + 1 })
    assert.ok(fixture.reports.includes('VOTER_LEFT'))
    assert.equal(fixture.reports.includes('LEADER_AVOIDED'), lostId === 3)
  })

test('a learner tells its leader whether its files are damaged', () => {
  for (const isDamaged of [true, false]) {
    const fixture = new RoleFixture({ disk: inEpoch1 })
    fixture.ledger.needsSnapshot = isDamaged
    const [{ data }] = fixture.learn().sent(PacketType.followerInfo)
    const { capabilities = 0 } = decodeLearnerInfo(data, 0, data.length)!
    assert.equal((capabilities & needsRepair) !== 0, isDamaged)
  }
})

test('a vote for a server that cannot enforce grants is withdrawn when a longer log needs them', () => {
  for (const [zxid, capabilities, expected] of [
    [z12, needsGrants, 1],
    [z11, needsGrants, 3],
    [z12, 0, 3],
  ]) {
    const fixture = started({ voters: [1, 2, 3, 4, 5], enforcesGrants: () => false })
    fixture.notify(3)
    fixture.notify(2, { leader: noVote, zxid, capabilities: capabilities | grants })
    assert.equal(voteOf(fixture).leader, expected)
  }
})

test('the tail of the log is applied on request only between roles', () => {
  const { fixture, leader, engine } = following()
  leader.propose(z21)
  engine.applyLog()
  leader.hangUp()
  engine.applyLog()
  fixture.completeAll()
  assert.deepEqual(fixture.ledger.appliedZxids, [z11])
  engine.applyLog()
  assert.deepEqual(fixture.ledger.appliedZxids, [z11, z21])
})

test('an offered membership is adopted only during an election, and only if it is newer', () => {
  const { fixture, leader, engine } = following()
  const offer = (version: number) =>
    engine.offerMembership(membershipOf({ voters: [1, 4], version }))
  offer(z11)
  leader.hangUp()
  offer(0)
  assert.deepEqual(fixture.calls.splice(0), ['termEnded'])
  offer(z11)
  assert.deepEqual(
    [fixture.calls, voteOf(fixture).to, fixture.memberships.lastSeen.version],
    [['membershipChanged', 'restart'], 4, z11],
  )
  fixture.memberships.lastSeen = membershipOf({ voters: [1, 4], version: z13 })
  offer(z12)
  assert.equal(fixture.memberships.lastSeen.version, z13)
})

const situations: Record<string, (fixture: RoleFixture) => unknown> = {
  looks: () => {},
  follows: following,
  leads: (it) => [elect(it, 1), join(it, it.engine, 2)],
  'gives way': (it) => [following(it).engine.giveWay(), it.peers[0].hangUp()],
  'has heard of a newer leader': (it) => [
    following(it).leader.hangUp(),
    it.notify(2, { state: PeerState.following, peerEpoch: 3 }),
  ],
  'joins a successor': (it) => following(it).leader.send(PacketType.stepDown, 2),
  'flushes its log for a successor': (it) => [
    following(it).leader.propose(z21),
    it.peers[0].send(PacketType.stepDown, 2),
  ],
}
for (const [name, enter] of Object.entries(situations))
  test(`an engine that stops while it ${name} leaves no timer or connection`, (t) => {
    const fixture = remembering([], {
      disk: { ...diskAt11, currentEpoch: name === 'follows' ? 0 : 1 },
    })
    enter(fixture)
    const done = t.mock.fn()
    fixture.engine.stop(done)
    fixture.completeAll()
    fixture.notify(2, { state: PeerState.following, peerEpoch: 3 })
    assert.deepEqual(
      [done.mock.callCount(), fixture.step(), fixture.calls.includes('restart')],
      [1, false, true],
    )
    assert.ok(fixture.peers.every((it) => it.isClosed))
  })

test('a follower waits 900 ms for the epoch of a successor, from when that last said that it leads', () => {
  for (const [senderId, expectedMs] of [
    [2, 1_500],
    [3, 900],
  ]) {
    const { fixture, leader, engine } = following()
    leader.send(PacketType.stepDown, 2)
    fixture.run(700)
    fixture.notify(senderId, { state: PeerState.leading })
    fixture.runUntil(() => engine.state === 'looking')
    assert.equal(fixture.nowMs, expectedMs)
  }
})

test('a successor with a quorum announces itself ten times while its disk is slow, and one without gives up', () => {
  for (const hasQuorum of [true, false]) {
    const { fixture, leader, engine } = following(started({ options: { initLimit: 50 } }))
    leader.send(PacketType.stepDown, 1)
    if (hasQuorum) introduce(fixture, fixture.connect(engine), { id: 2, lastZxid: z11, epoch: 2 })
    fixture.run(5_000)
    const { length } = fixture.notifications.filter((it) => it.state === PeerState.leading)
    assert.deepEqual([length, engine.state], hasQuorum ? [20, 'leading'] : [0, 'looking'])
  }
})

test('a server without an intact disk does not lead when it is named', () => {
  for (const isDiskless of [true, false]) {
    const { fixture, leader, engine } = following(started({ options: { isDiskless } }))
    fixture.ledger.needsSnapshot = !isDiskless
    leader.send(PacketType.stepDown, 1)
    assert.equal(engine.state, 'looking')
  }
})

test('a leader yields to the leader of a later epoch only until it has an epoch itself', () => {
  for (const [hasEpoch, peerEpoch, expected] of [
    [false, 2, 'looking'],
    [false, 1, 'leading'],
    [true, 3, 'leading'],
  ] as const) {
    const fixture = started()
    elect(fixture, 1)
    if (hasEpoch) join(fixture, fixture.engine, 2)
    fixture.notify(3, { state: PeerState.leading, peerEpoch })
    assert.equal(fixture.engine.state, expected)
  }
})

test('a new leader announces itself to the voters that are absent after a second', () => {
  const fixture = started({ options: { tickTimeMs: 2_000 } })
  elect(fixture, 1)
  join(fixture, fixture.engine, 2)
  fixture.notifications.length = 0
  fixture.run(1_000)
  assert.deepEqual(
    fixture.notifications.map((it) => [it.to, it.peerEpoch]),
    [[3, 2]],
  )
})

test('the host learns of a newer leader that others follow and this server cannot reach', () => {
  for (const state of [PeerState.following, PeerState.observing]) {
    const { fixture, leader } = following()
    leader.hangUp()
    fixture.notify(2, { state, leader: 3, peerEpoch: 3 })
    fixture.run(200)
    assert.equal(fixture.calls.includes('leaderUnreachable'), state === PeerState.following)
  }
})

test('an observer that has lost its leader looks for another after its delay, unless it stops', () => {
  for (const stops of [false, true]) {
    const { fixture, leader, engine } = following(
      started({ voters: [2, 3], observers: [1], options: { observerElectionDelayMs: 1_000 } }),
    )
    assert.equal(engine.observerMasterId, 3)
    leader.hangUp()
    if (stops) engine.stop(() => {})
    fixture.step()
    assert.deepEqual([fixture.nowMs, voteOf(fixture).electionEpoch], stops ? [0, 1] : [618, 2])
  }
})

test('a voter without a disk observes a successor, and waits for it as after an election', () => {
  const { fixture, leader, engine } = following(started({ options: { isDiskless: true } }))
  leader.send(PacketType.stepDown, 2)
  fixture.run(1_000)
  assert.deepEqual([engine.state, engine.leaderId], ['observing', 2])
})

test('a leader that begins no epoch loses this server’s vote, unless it may have crashed', () => {
  for (const hasCrashed of [false, true]) {
    const fixture = started()
    elect(fixture, 3)
    if (hasCrashed) fixture.engine.voterDisconnected(3)
    fixture.runUntil(() => fixture.engine.state === 'looking')
    fixture.notify(3)
    assert.equal(voteOf(fixture).leader, hasCrashed ? 3 : 1)
    following(fixture).leader.hangUp()
    fixture.notify(3)
    assert.equal(voteOf(fixture).leader, 3)
  }
})

test('while grants are enforced, a server that cannot enforce them neither casts nor gets a vote', () => {
  const fixture = started({ enforcesGrants: () => true })
  fixture.notify(3, { leader: 2 })
  fixture.notify(2, { leader: 3, capabilities: grants })
  assert.equal(voteOf(fixture).leader, 1)
  fixture.notify(2, { capabilities: grants })
  assert.equal(voteOf(fixture).leader, 2)
})

function enginePorts({ ports, ledger }: RoleFixture): EnginePorts {
  const stores = { log: ledger, snapshots: ledger, hardState: ledger }
  return {
    ...ports,
    ...stores,
    random: () => 0,
    isWellFormed: isWellFormedTxn,
    dial: (_port, id, listener) => ports.dial(id, listener),
  }
}

test('a member that gives way proposes nobody, and a stopped one accepts no connection', () => {
  const fixture = new RoleFixture({ disk: diskAt11, voters: [1] })
  const member = createEngine('zab', { ...engineDefaults, serverId: 1 }, enginePorts(fixture))
  fixture.ports.dial = () => ({ cancel: () => fixture.calls.push('cancelled') })
  member.giveWay()
  member.start()
  member.offerMembership(membershipOf({ voters: [1, 2], version: z11 }))
  member.stop(() => fixture.calls.push('stopped'))
  const peer = new ScriptedPeer()
  member.accept('election', peer)
  assert.deepEqual(
    [fixture.calls, peer.isClosed, fixture.step()],
    [['membershipChanged', 'cancelled', 'stopped'], true, false],
  )
})

test('a shadow logs what its leader commits, and leaves it at a malformed transaction', () => {
  const fixture = new RoleFixture({ disk: diskAt11 })
  const shadow = new ZabShadow({ ...engineDefaults, serverId: 9 }, enginePorts(fixture))
  shadow.observe(3)
  const [leader] = fixture.peers
  acceptEpoch(fixture, leader, z20)
  serveLearner(fixture, leader)
  leader.sendCommitted(z11)
  leader.send(PacketType.inform, z21, txnOf(z21).bytes)
  shadow.turnEnded()
  assert.deepEqual(fixture.completeAll(), ['syncs the log to 2:1'])
  leader.send(PacketType.inform, z22, txnOf(z22).bytes.subarray(0, -1))
  assert.ok(leader.isClosed)
  shadow.stop(() => fixture.calls.push('stopped'))
  assert.deepEqual([fixture.calls, fixture.ledger.lastZxid], [['termEnded', 'stopped'], z21])
})

test('the followers of createEngine log no malformed proposal', () => {
  const world = new MemoryEnsemble({ consensus: 'zab' })
  world.addAll([1, 2], membershipOf({ voters: [1, 2] }))
  world.serve()
  ;(world.leader!.term as LeaderTerm).submit({ zxid: z11, bytes: txnOf(z11).bytes.subarray(0, -1) })
  world.runUntil(() => world.hasReported('LEADER_BROKEN'), 10)
  assert.equal(world.server(1).ledger.lastZxid, 0)
})

test('an observer changes to the leader only if a master has failed to serve it, and knows of the change', () => {
  const fixture = started({ voters: [2, 3], observers: [1], options: { hasObserverMasters: true } })
  following(fixture).leader.hangUp()
  assert.equal(fixture.learnerTerm!.hasChangedMaster, false)
  elect(fixture, 3)
  acceptEpoch(fixture, fixture.peers[1], z20)
  fixture.peers[1].hangUp()
  following(fixture)
  assert.deepEqual(
    [fixture.dialled, fixture.learnerTerm!.hasChangedMaster],
    [['master 2', 'master 2', 'leader 3'], true],
  )
})

test('a server that awaits its first synchronisation observes the newest voters, if there are others', () => {
  for (const version of [0, 1]) {
    const fixture = new RoleFixture({ options: { syncsBeforeVoting: true } })
    fixture.memberships.committed = membershipOf({ voters: [2, 3], observers: [1], version })
    const { engine } = fixture.startEngine()
    for (const [id, offered] of [
      [4, z12],
      [5, z12],
      [6, z11],
      [1, z13],
    ])
      engine.offerMembership(membershipOf({ voters: [id], version: offered }))
    assert.deepEqual(fixture.memberships.committed.quorums.voterIds, [version === 0 ? 4 : 1])
    engine.stop(() => {})
    assert.equal(fixture.step(), false)
  }
})

test('a server answers no vote while it flushes its log, and then repeats its own after a lost connection', () => {
  const { fixture, leader, engine } = following(remembering([2]))
  leader.propose(z21)
  leader.hangUp()
  const { length } = fixture.notifications
  fixture.notify(2, { electionEpoch: 2 })
  assert.equal(fixture.notifications.length, length)
  fixture.completeAll()
  engine.voterDisconnected(2)
  assert.deepEqual([voteOf(fixture).to, voteOf(fixture).leader], [2, 2])
})

test('neither a damaged voter nor a follower of a later epoch ends a role that has begun', () => {
  const fixture = started({ disk: {} })
  elect(fixture, 1)
  fixture.notify(2, { state: PeerState.following, peerEpoch: 5, capabilities: needsRepair })
  assert.equal(fixture.engine.state, 'leading')
})
