/** `Engine.transferLeadership`, in virtual time and with the default tick. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '../../src/engine/engine.ts'
import type { LeaderTerm } from '../../src/engine/terms.ts'
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { Ensemble } from '../replication/ensemble.ts'
import { diskAt11, z11, z20 } from '../world/transactions.ts'
import { follow, RoleFixture } from '../zab/role-fixture.ts'

const tickTimeMs = 2_000

for (const engine of consensusNames) {
  for (const voters of [
    [1, 2],
    [1, 2, 3, 4, 5],
  ])
    test(`${engine}: each of ${voters.length} voters can be made the leader in quick succession, without losing a write`, () => {
      const ensemble = new Ensemble(engine, { tickTimeMs, voters, observers: [6] }).serve()
      for (const id of [...voters, ...voters.toReversed(), ...voters]) {
        const { leader, world } = ensemble
        if (leader.id === id) continue
        const { epoch } = leader.term!
        const zxid = leader.submit('in flight')
        assert.equal(leader.member?.transferLeadership(id), true)
        assert.equal(leader.member?.transferLeadership(id), false)
        world.runUntil(() => world.server(id).term?.role === 'leading', 60)
        assert.equal(leader.delivered.at(-1)?.zxid, zxid)
        world.runUntilServing(undefined, 30)
        assert.equal(ensemble.leader.term?.epoch, epoch + 1)
      }
    })

  test(`${engine}: the old leader is elected again at once if its successor fails and it has the longest log`, () => {
    const ensemble = new Ensemble(engine, { tickTimeMs }).serve()
    const { leader, world } = ensemble
    const [successor, behind] = ensemble.followers
    assert.equal(leader.member?.transferLeadership(successor.id), true)
    world.runUntil(() => successor.term?.role === 'leading')
    ensemble.serve()
    world.hold(successor.id, behind.id)
    ensemble.write([leader])
    ensemble.isolate(successor)
    // In Paxos, the other server may win too, and fetch that log.
    const winners = engine === 'paxos' ? [leader, behind] : [leader]
    world.runUntil(() => winners.some(({ term }) => term?.role === 'leading'), 1_200)
  })

  test(`${engine}: a leader that drops a proposal during a transfer confirms no later read`, () => {
    const ensemble = new Ensemble(engine, { tickTimeMs }).serve()
    const { leader, world, followers } = ensemble
    const [successor] = followers
    world.hold(leader.id, successor.id)
    leader.submit('in flight')
    assert.equal(leader.member?.transferLeadership(successor.id), true)
    leader.submit('dropped')
    let isConfirmed = false
    ;(leader.term as LeaderTerm).confirmLeadership(() => (isConfirmed = true))
    world.run(100)
    assert.equal(leader.term?.role, 'leading')
    assert.equal(isConfirmed, false)
  })

  test(`${engine}: a leader that is stopping hands over only if the other voters are a quorum`, () => {
    const ensemble = new Ensemble(engine, { tickTimeMs, observers: [4] }).serve()
    const { leader, followers, world } = ensemble
    const [successor, absent] = followers
    ensemble.isolate(absent)
    world.run(1_200)
    assert.equal(leader.member?.transferLeadership(successor.id, true), false)
    absent.crash()
    assert.equal(leader.member?.transferLeadership(successor.id, true), false)
    ensemble.reconnect(absent)
    ensemble.serve()
    world.run(300)
    assert.equal(leader.member?.transferLeadership(successor.id, true), true)
  })

  test(`${engine}: without a target, some other voter leads`, () => {
    const { leader, followers, world } = new Ensemble(engine, { tickTimeMs }).serve()
    assert.equal(leader.member?.transferLeadership(), true)
    world.runUntil(() => followers.some(({ term }) => term?.role === 'leading'), 60)
  })

  test(`${engine}: a target that is not a caught-up voter is refused, and the leader carries on`, () => {
    const options = { tickTimeMs, voters: [1, 2, 3, 4, 5, 6, 7], observers: [8] }
    const ensemble = new Ensemble(engine, options).serve()
    const { leader, world } = ensemble
    const [down, frozen, slow, healthy] = ensemble.followers
    down.crash()
    world.run(300)
    ensemble.isolate(frozen)
    world.run(1_100)
    assert.equal(leader.member?.transferLeadership(frozen.id), false)
    slow.isDiskHeld = true
    leader.submit('write')
    world.run(2 * tickTimeMs)
    for (const id of [leader.id, down.id, slow.id, 8, 9])
      assert.equal(leader.member?.transferLeadership(id), false, `server ${id}`)
    assert.equal(healthy.member?.transferLeadership(), false)
    ensemble.write([leader, healthy])
  })

  for (const failure of ['crashes', 'freezes'] as const)
    for (const inFlightCount of [0, 1])
      test(`${engine}: another server leads soon if the successor ${failure} with ${inFlightCount} writes in flight`, () => {
        const ensemble = new Ensemble(engine, { tickTimeMs }).serve()
        const { leader, world } = ensemble
        const { epoch } = leader.term!
        const [successor, other] = ensemble.followers
        world.run(300)
        if (inFlightCount > 0) leader.submit('in flight')
        assert.equal(leader.member?.transferLeadership(successor.id), true)
        if (failure === 'crashes') successor.crash()
        else ensemble.isolate(successor)
        world.runUntil(() => [leader, other].every(({ term }) => (term?.epoch ?? 0) > epoch), 1_300)
      })
}

test('a Zab leader whose followers do not know STEPDOWN steps down for an election', () => {
  for (const capabilities of [undefined, PeerCapability.confirmedSync]) {
    const fixture = new RoleFixture({ disk: diskAt11 })
    const leader = fixture.lead()
    const peers = [2, 3].map((id) =>
      follow(fixture, leader, { id, lastZxid: z11, epoch: 1, capabilities }),
    )
    for (const peer of peers) peer.send(PacketType.ack, z20)
    fixture.endTurn()
    assert.equal(leader.transfer(2), true)
    fixture.endTurn()
    assert.deepEqual([fixture.end?.givesWay, fixture.end?.designatedLeader], [true, undefined])
    for (const { packets } of peers) assert.equal(packets.at(-1), 'UPTODATE')
  }
})
