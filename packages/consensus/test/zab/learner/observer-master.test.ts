/** A follower that serves observers, and an observer that looks for one. What they say to each other is in the transcripts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode, sessionId } from '@quorate/protocol/jute/codec'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import {
  encodeAckEpoch,
  encodeLearnerInfo,
  PeerCapability,
  revalidationReply,
  revalidationRequest,
  writeRequestPacket,
} from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { txn, type TxnBody } from '@quorate/protocol/txn/txn-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { takeoverFenceCxid } from '../../../src/parts/log/takeover-fence.ts'
import {
  acceptEpoch,
  RoleFixture,
  type ScriptedPeer,
  serveLearner,
  servingLearner,
} from '../role-fixture.ts'
import { MemoryEnsemble } from '../../world/memory-ensemble.ts'
import { membershipOf } from '../../world/memberships.ts'
import { diskAt11, inEpoch1, txnOf, z11, z20, z21, z30, z31 } from '../../world/transactions.ts'

const options = { hasObserverMasters: true }
const observerOptions = { ...options, serverId: 4 }

function introduce(
  fixture: RoleFixture,
  type: number,
  lastZxid: Zxid,
  serverId = 4,
  capabilities?: number,
): ScriptedPeer {
  const observer = fixture.connectObserver()
  const info = { serverId, protocolVersion: 0x10000, configVersion: 0, capabilities }
  observer.send(type, z20, encodeLearnerInfo(info))
  fixture.endTurn()
  if (observer.isClosed) return observer
  observer.send(PacketType.ackEpoch, lastZxid, encodeAckEpoch(-1))
  fixture.endTurn()
  return observer
}

function observerInSync(fixture: RoleFixture, serverId = 4, capabilities?: number): ScriptedPeer {
  const observer = introduce(fixture, PacketType.observerInfo, z11, serverId, capabilities)
  observer.send(PacketType.ack, z20)
  fixture.endTurn()
  observer.packets.length = 0
  return observer
}

test('an observer is brought to the follower’s own history, and served at once', () => {
  const { fixture } = servingLearner(undefined, options)
  const observer = introduce(fixture, PacketType.observerInfo, z11)
  observer.send(PacketType.ack, z20)
  fixture.endTurn()
  assert.deepEqual(observer.packets, [
    'LEADERINFO 2:0',
    'DIFF 1:1',
    'NEWLEADER 2:0 version 0:0',
    'UPTODATE',
  ])
})

test('an observer hears of what is committed only', () => {
  const { fixture, leader } = servingLearner(undefined, options)
  const observer = observerInSync(fixture)
  leader.propose(z21)
  fixture.completeAll()
  assert.deepEqual(observer.packets, [])
  leader.send(PacketType.commit, z21)
  fixture.endTurn()
  assert.equal(observer.packets.length, 1)
  assert.match(observer.packets[0], /^INFORM 2:1/)
})

test('only observers are served', () => {
  const { fixture } = servingLearner(undefined, options)
  const voter = introduce(fixture, PacketType.followerInfo, z11, 2)
  assert.ok(voter.isClosed)
  assert.deepEqual(voter.packets, [])
})

test('an observer whose history is of a later epoch is disconnected, because there is another leader', () => {
  const { fixture } = servingLearner(undefined, options)
  assert.ok(introduce(fixture, PacketType.observerInfo, z31).isClosed)
})

test('an answer for an observer that has left goes to no other server', () => {
  const { fixture, leader } = servingLearner(undefined, options)
  const gone = observerInSync(fixture, 4)
  const there = observerInSync(fixture, 5)
  const writer = new JuteWriter(64)
  const body = new Uint8Array(0)
  const sync = { session: 7n as SessionId, cxid: 1, type: OpCode.sync, body }
  writeRequestPacket(writer, sync, [])
  const request = writer.copy()
  for (const observer of [gone, there]) {
    observer.sendRaw(request)
    fixture.endTurn()
  }
  gone.hangUp()
  leader.send(PacketType.sync, 0)
  fixture.endTurn()
  assert.deepEqual(there.packets, [])
  leader.send(PacketType.sync, 0)
  fixture.endTurn()
  assert.deepEqual(there.packets, ['SYNC 0:0'])
})

test('a Quorate observer learns that a session has moved before the substituted write fails; an Apache observer does not', () => {
  for (const [capabilities, told] of [
    [PeerCapability.fencesMoves, ['SESSIONMOVED session 7']],
    [undefined, []],
  ] as const) {
    const { fixture, leader } = servingLearner(undefined, options)
    const old = observerInSync(fixture, 4, capabilities)
    const now = observerInSync(fixture, 5)
    const session = 7n as SessionId
    now.send(PacketType.revalidate, -1, encode(revalidationRequest, { session, timeoutMs: 1_000 }))
    const writer = new JuteWriter(64)
    const body = new Uint8Array(0)
    writeRequestPacket(writer, { session, cxid: 1, type: OpCode.create, body }, [])
    old.sendRaw(writer.copy())
    fixture.endTurn()
    assert.equal(leader.packets.at(-1), `REQUEST of session 7, type ${OpCode.delete}`)
    assert.deepEqual(old.packets, told)
    assert.deepEqual(now.packets, [])
  }
})

test('a session that two observers have held belongs to the first that fences it, also after that one reconnects', () => {
  const { fixture, leader } = servingLearner(undefined, options)
  const join = (id: number) => observerInSync(fixture, id, PeerCapability.fencesMoves)
  const forward = (observer: ReturnType<typeof join>, cxid: number, type: number) => {
    const writer = new JuteWriter(64)
    writeRequestPacket(
      writer,
      { session: 7n as SessionId, cxid, type, body: new Uint8Array(0) },
      [],
    )
    observer.sendRaw(writer.copy())
    fixture.endTurn()
    return leader.packets.at(-1)
  }
  const first = join(4)
  const second = join(5)
  forward(first, takeoverFenceCxid(4, 0), OpCode.delete)
  const refused = forward(second, takeoverFenceCxid(5, 0), OpCode.delete)
  assert.equal(refused, `REQUEST of session 7, type ${OpCode.setACL}`)
  assert.deepEqual([first.packets, second.packets], [[], ['SESSIONMOVED session 7']])
  assert.equal(forward(second, 1, OpCode.create), `REQUEST of session 7, type ${OpCode.delete}`)
  assert.equal(forward(join(4), 1, OpCode.create), `REQUEST of session 7, type ${OpCode.create}`)
})

test('an observer tells its replica that a session has moved', () => {
  const { fixture, leader: master } = servingLearner(
    PeerCapability.fencesMoves,
    observerOptions,
    true,
  )
  master.send(PacketType.sessionMoved, -1, encode(sessionId, 7n as SessionId))
  assert.deepEqual(fixture.moved, [7n])
  assert.equal(fixture.end, undefined)
})

test('an observer tries the next master when one rejects it, and finally the leader', () => {
  const fixture = new RoleFixture({ disk: inEpoch1, options: observerOptions })
  fixture.learn(true)
  for (let count = 0; count < 16; count++) {
    fixture.peers.at(-1)!.hangUp()
    fixture.run(100)
  }
  assert.deepEqual(fixture.dialled.slice(0, 3), ['master 1', 'master 2', 'master 1'])
  assert.deepEqual(fixture.dialled.slice(14, 16), ['master 1', 'leader 3'])
})

test('a master that keeps an observer waiting until its leader is lost is followed by the leader, which may need it', () => {
  const fixture = new RoleFixture({ disk: inEpoch1, options: observerOptions })
  const master = fixture.learn(true)
  fixture.run(1_000)
  master.hangUp()
  fixture.run(100)
  assert.deepEqual(fixture.dialled, ['master 1', 'leader 3'])
})

/** An observer with the id 4 that its leader serves in epoch 2, as none of the masters 1 and 2 answered. */
function observerAtLeader(): { fixture: RoleFixture; leader: ScriptedPeer } {
  const disk = diskAt11
  const fixture = new RoleFixture({ disk, options: observerOptions })
  fixture.learn(true)
  for (let count = 0; count < 15; count++) {
    fixture.peers.at(-1)!.hangUp()
    fixture.run(100)
  }
  const leader = fixture.peers.at(-1)!
  acceptEpoch(fixture, leader, z20)
  serveLearner(fixture, leader)
  fixture.dialled.length = 0
  return { fixture, leader }
}

/** Lets time pass until the observer dials somebody. @returns how long that took, ms */
function untilDialled(fixture: RoleFixture, leader: ScriptedPeer): number {
  const startMs = fixture.nowMs
  const count = fixture.dialled.length
  while (fixture.dialled.length === count && !fixture.isOver) {
    leader.send(PacketType.ping, z11)
    fixture.run(100)
  }
  return fixture.nowMs - startMs
}

test('an observer knows whether writes of sessions that have moved are kept back', () => {
  assert.equal(observerAtLeader().fixture.learnerTerm?.fencesMoves, true)
  for (const [capabilities, expected] of [
    [undefined, false],
    [PeerCapability.fencesMoves, true],
  ] as const) {
    const { fixture } = servingLearner(capabilities, observerOptions, true)
    assert.equal(fixture.learnerTerm?.fencesMoves, expected)
  }
})

const leaderInfo = Uint8Array.of(0, 1, 0, 0)

test('an observer that its leader serves looks for a master after some minutes, and restarts when there is one', () => {
  const { fixture, leader } = observerAtLeader()
  const elapsedMs = untilDialled(fixture, leader)
  assert.ok(elapsedMs >= 60_000 && elapsedMs <= 120_000, `${elapsedMs} ms`)
  assert.match(fixture.dialled[0], /^master/)
  const master = fixture.peers.at(-1)!
  assert.match(master.packets[0], /^OBSERVERINFO/)
  assert.equal(fixture.isOver, false)
  master.send(PacketType.leaderInfo, z20, leaderInfo)
  assert.equal(fixture.end?.code, 'MASTER_FOUND')
  assert.ok(master.isClosed)
})

test('it stays with its leader while no master serves it, or only one that follows another leader', () => {
  const { fixture, leader } = observerAtLeader()
  for (const answer of ['closes', 'of another epoch', 'pings', 'is silent'] as const) {
    untilDialled(fixture, leader)
    const master = fixture.peers.at(-1)!
    if (answer === 'closes') master.hangUp()
    else if (answer === 'of another epoch') master.send(PacketType.leaderInfo, z30, leaderInfo)
    else if (answer === 'pings') master.send(PacketType.ping, z20)
    else
      while (!master.isClosed) {
        leader.send(PacketType.ping, z11)
        fixture.run(100)
      }
    assert.deepEqual([fixture.isOver, master.isClosed], [false, true])
  }
  assert.deepEqual(new Set(fixture.dialled), new Set(['master 1', 'master 2']))
  untilDialled(fixture, leader)
  leader.hangUp()
  assert.ok(fixture.peers.at(-1)!.isClosed)
})

test('an observer leaves a master whose epoch is behind what it has accepted', () => {
  const disk = { currentEpoch: 2, acceptedEpoch: 3, log: [txnOf(z11)] }
  const fixture = new RoleFixture({ disk, options: observerOptions })
  const master = fixture.learn(true)
  master.send(PacketType.leaderInfo, z20, Uint8Array.of(0, 1, 0, 0))
  fixture.run(10)
  assert.ok(master.isClosed)
  assert.equal(fixture.end, undefined)
  assert.deepEqual(fixture.dialled, ['master 1', 'master 2'])
})

test('the leader itself may be of such an epoch: an accepted epoch binds votes, and an observer has none', () => {
  const disk = { currentEpoch: 2, acceptedEpoch: 3, log: [txnOf(z11)] }
  const fixture = new RoleFixture({ voters: [3], disk, options: observerOptions })
  const leader = fixture.learn(true)
  leader.send(PacketType.leaderInfo, z20, Uint8Array.of(0, 1, 0, 0))
  fixture.endTurn()
  assert.deepEqual(fixture.dialled, ['leader 3'])
  assert.match(leader.packets[1], /^ACKEPOCH/)
})

test('a follower that loses its leader disconnects its observers', () => {
  const { fixture, leader } = servingLearner(undefined, options)
  const observer = observerInSync(fixture)
  leader.hangUp()
  assert.equal(fixture.end?.code, 'LEADER_LOST')
  assert.ok(observer.isClosed)
})

test('a silent observer is dismissed after syncLimit', () => {
  const { fixture, leader } = servingLearner(undefined, options)
  const observer = observerInSync(fixture)
  for (let count = 0; count < 11; count++) {
    leader.send(PacketType.ping, z30)
    fixture.run(100)
  }
  assert.equal(observer.isClosed, true)
  assert.ok(fixture.reports.includes('LEARNER_LEFT'))
  assert.equal(fixture.end, undefined)
})

test('an observer that its leader needs is not kept for long by a follower that waits for that leader', () => {
  const active = membershipOf({ voters: [1, 2], observers: [4] })
  const world = new MemoryEnsemble()
  const servers = [1, 2, 4].map((id) => {
    const server = world.add(id, active, { ...options, reconfigEnabled: true })
    // Only server 2 knows what was proposed last.
    const log = id === 2 ? [txnOf(z11), txnOf(z21)] : [txnOf(z11)]
    server.ledger.plant({ currentEpoch: 2, acceptedEpoch: 2, log })
    if (id === 2) server.lastSeen = membershipOf({ voters: [2, 4], version: z21 })
    return server
  })
  for (const server of servers) server.start()
  // Before initLimit is over, which is 10 ticks.
  world.runUntil(() => world.leader?.id === 2, 1_000)
})

test('only an Apache observer may close a session that has moved, and its location ends with it', () => {
  for (const capabilities of [undefined, 0]) {
    const { fixture, leader } = servingLearner(undefined, options)
    const observer = observerInSync(fixture, 4, capabilities)
    const session = 7n as SessionId
    const type = OpCode.closeSession
    const isForwarded = () => {
      const writer = new JuteWriter(64)
      writeRequestPacket(writer, { session, cxid: 1, type, body: new Uint8Array(0) }, [])
      observer.sendRaw(writer.copy())
      fixture.endTurn()
      return leader.packets.at(-1)!.endsWith(`type ${type}`)
    }
    const commit = (zxid: Zxid, body: TxnBody) => {
      const header = { clientId: session, cxid: 1, zxid, time: 0, type: body.type }
      leader.send(PacketType.inform, zxid, encode(txn, { header, body, digest: undefined }))
    }
    fixture.learnerTerm!.revalidate(session, 1_000)
    leader.send(PacketType.revalidate, -1, encode(revalidationReply, { session, isValid: true }))
    commit(z21, { type: OpCode.delete, path: '/a' })
    assert.equal(isForwarded(), capabilities === undefined)
    commit(z21 + 1, { type: OpCode.closeSession, paths2Delete: [] })
    assert.ok(isForwarded())
    leader.send(PacketType.sync, 0)
    fixture.endTurn()
    assert.deepEqual(observer.sent(PacketType.sync), [])
  }
})

test('an observer waits for its master only if it has delivered more of the present epoch', () => {
  for (const lastZxid of [z11 + 1, z20, z21]) {
    const { fixture, leader } = servingLearner(undefined, options)
    const observer = introduce(fixture, PacketType.observerInfo, lastZxid)
    assert.equal(observer.packets.length === 1, lastZxid === z21)
    observer.send(PacketType.ack, z30)
    leader.sendCommitted(z21)
    assert.ok(observer.isClosed)
  }
})

test('a master sends the heartbeats that it offers, also while it is busy, and does not blame an observer for its own stall', () => {
  for (const silentLeaderLimit of [-1, 0]) {
    const { fixture } = servingLearner(undefined, { ...options, silentLeaderLimit })
    const observer = observerInSync(fixture, 4, PeerCapability.heartbeats)
    fixture.run(100)
    fixture.role.keepAlive()
    assert.equal(observer.sent(PacketType.heartbeat).length, silentLeaderLimit < 0 ? 2 : 0)
    fixture.stall(2_000)
    assert.equal(observer.isClosed, false)
  }
})

test('a master that has its epoch keeps observers waiting until it serves, and then admits only valid ones', () => {
  const fixture = new RoleFixture({ disk: diskAt11, options })
  const leader = fixture.learn()
  const silent = fixture.connectObserver()
  const observer = fixture.connectObserver()
  fixture.run(300)
  acceptEpoch(fixture, leader, z20)
  const info = { serverId: 4, protocolVersion: 0x10000, configVersion: 0, capabilities: 0 }
  observer.send(PacketType.observerInfo, z20, encodeLearnerInfo(info))
  fixture.run(1_200)
  serveLearner(fixture, leader)
  assert.deepEqual(
    [silent.isClosed, silent.packets, observer.packets],
    [false, [], ['LEADERINFO 2:0']],
  )
  assert.deepEqual(introduce(fixture, PacketType.observerInfo, z11, 1).packets, [])
})
