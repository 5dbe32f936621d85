/** How soon a learner gives up a leader that has gone silent, and how soon a leader steps down when no follower answers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { acceptEpoch, follow, RoleFixture, servingLearner } from '../role-fixture.ts'
import { diskAt11, z11, z20 } from '../../world/transactions.ts'

const tickMs = 200
const syncTicks = 5

function serving(capabilities: number | undefined, silentLeaderLimit: number) {
  return servingLearner(capabilities, { syncLimit: syncTicks, silentLeaderLimit })
}

function msUntilLeft(fixture: RoleFixture): number {
  const sinceMs = fixture.nowMs
  while (!fixture.isOver && fixture.nowMs < sinceMs + 100 * tickMs) fixture.run(1)
  assert.equal(fixture.end?.code, 'LEADER_SILENT')
  return fixture.nowMs - sinceMs
}

test('a leader that pings whatever its disk does is given up when the limit is over, wherever in a tick that is', () => {
  for (const offsetMs of [0, 1, 37, tickMs / 2 - 1]) {
    const { fixture, leader } = serving(PeerCapability.steadyPings, 2)
    fixture.run(offsetMs)
    for (let pings = 0; pings < 10; pings++) {
      leader.send(PacketType.ping, z11)
      fixture.run(2 * tickMs - 1)
    }
    assert.equal(fixture.isOver, false)
    leader.send(PacketType.ping, z11)
    assert.equal(msUntilLeft(fixture), 2 * tickMs)
  }
})

test('a leader that pings twice a tick is given a whole one at least', () => {
  const { fixture, leader } = serving(PeerCapability.steadyPings, 0.2)
  leader.send(PacketType.ping, z11)
  assert.equal(msUntilLeft(fixture), tickMs)
})

test('a part of a packet is a sign of the leader when the limit is over', () => {
  const { fixture, leader } = serving(PeerCapability.steadyPings, 2)
  fixture.run(30)
  leader.send(PacketType.ping, z11)
  fixture.run(2 * tickMs - 10)
  leader.sendRaw(new Uint8Array([0, 0]))
  fixture.run(2 * tickMs)
  assert.equal(fixture.isOver, false)
  fixture.run(10)
  assert.equal(fixture.isOver, true)
})

test('a server’s own stall does not count as silence of its leader', () => {
  const { fixture, leader } = serving(PeerCapability.steadyPings, 2)
  leader.send(PacketType.ping, z11)
  fixture.run(tickMs)
  // As long as that takes: a leader in the same place has sent no pings meanwhile.
  fixture.stall(20 * tickMs)
  assert.equal(fixture.isOver, false)
  leader.send(PacketType.ping, z11)
  fixture.run(2 * tickMs - 1)
  assert.equal(fixture.isOver, false)
  fixture.run(1)
  assert.equal(fixture.isOver, true)
})

test('any other leader is given syncLimit, and so is this one where that is asked for', () => {
  for (const [capabilities, limit] of [
    [undefined, 2],
    [PeerCapability.confirmedSync, 2],
    [PeerCapability.steadyPings, 0],
    [PeerCapability.steadyPings, 9],
  ] as const) {
    const { fixture } = serving(capabilities, limit)
    assert.equal(msUntilLeft(fixture), syncTicks * tickMs)
  }
})

test('a stalled synchronisation restarts early only under a Quorate leader, and only if it has received little', () => {
  for (const [capabilities, receivedBytes, ticks] of [
    [PeerCapability.heartbeats, 0, 1.5],
    [PeerCapability.heartbeats, 1_048_576, 10],
    [undefined, 0, 10],
  ] as const) {
    const options = { initLimit: 10, silentLeaderLimit: -1 }
    const fixture = new RoleFixture({ disk: diskAt11, options })
    const leader = fixture.learn(false)
    acceptEpoch(fixture, leader, z20, capabilities)
    leader.send(PacketType.diff, z11)
    leader.send(PacketType.ping, z11, new Uint8Array(receivedBytes))
    assert.equal(msUntilLeft(fixture), ticks * tickMs)
  }
})

for (const offsetMs of [0, 7, tickMs / 2 + 7])
  test(`a leader that is partitioned ${offsetMs} ms after a tick stops serving when syncLimit is over`, () => {
    const fixture = new RoleFixture({ disk: diskAt11, options: { syncLimit: syncTicks } })
    const leader = fixture.lead()
    const peer = follow(fixture, leader, { id: 2, lastZxid: z11, epoch: 1 })
    peer.send(PacketType.ack, z20)
    fixture.endTurn()
    assert.ok(fixture.isServing)
    for (let halfTicks = 0; halfTicks < 4 * syncTicks; halfTicks++) {
      fixture.run(tickMs / 2)
      peer.send(PacketType.ping, z11)
    }
    assert.equal(fixture.isOver, false)
    fixture.run(offsetMs)
    peer.send(PacketType.ping, z11)
    // The connection stays open, as where a cable is pulled.
    const cutOffAtMs = fixture.nowMs
    while (!fixture.isOver) fixture.run(1)
    assert.equal(fixture.end?.code, 'LEADER_WITHOUT_QUORUM')
    assert.equal(fixture.nowMs - cutOffAtMs, syncTicks * tickMs)
  })

test('an observer waits for its whole reconnect delay, however long that is', () => {
  const fixture = new RoleFixture({ options: { initLimit: 2, observerReconnectDelayMs: 10_000 } })
  fixture.learn(true)
  fixture.run(10_000)
  assert.deepEqual(fixture.dialled, ['leader 3'])
})
