/** Loading a large state may outlast initLimit: the learner reports its progress, and a Quorate leader waits. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { acceptEpoch, follow, RoleFixture } from './role-fixture.ts'
import { inEpoch1, txnOf, z11, z12 } from '../world/transactions.ts'

const initMs = 2_000

test('a leader waits for a voter that reports its load, and drops it when the reports stop', () => {
  const disk = { ...inEpoch1, snapshot: [txnOf(z11)], snapshotZxid: z11 }
  const fixture = new RoleFixture({ voters: [1, 2, 3], disk })
  const peer = follow(fixture, fixture.lead(), { id: 2, lastZxid: 0, epoch: 0 })
  for (let ms = 0; ms < 3 * initMs; ms += 200) {
    peer.send(PacketType.ack, -1)
    fixture.run(200)
  }
  assert.equal(fixture.isOver, false)
  assert.equal(peer.isClosed, false)
  assert.ok(!peer.packets.some((packet) => packet.startsWith('UPTODATE')))
  fixture.run(initMs + 400)
  assert.equal(fixture.end?.code, 'LEADER_WITHOUT_QUORUM')
})

for (const [kind, capabilities, expected] of [
  ['a Quorate leader once every half tick', PeerCapability.steadyPings, 10],
  ['an Apache leader never', undefined, 0],
] as const)
  test(`a learner reports its load to ${kind}`, () => {
    const fixture = new RoleFixture({ disk: { ...inEpoch1, log: [txnOf(z11), txnOf(z12)] } })
    let progressed: (() => void) | undefined
    fixture.ledger.truncate = (_zxid, _done, report?: () => void) => void (progressed = report)
    const leader = fixture.learn()
    acceptEpoch(fixture, leader, makeZxid(2, 0), capabilities)
    leader.send(PacketType.trunc, z11)
    for (let ms = 0; ms < 1_000; ms += 10) {
      fixture.run(10)
      progressed?.()
      fixture.endTurn()
    }
    fixture.run(initMs)
    assert.equal(leader.packets.filter((packet) => packet === 'ACK').length, expected)
  })
