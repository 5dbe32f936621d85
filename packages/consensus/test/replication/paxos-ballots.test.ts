/** Ballots are finite, so a proposer that cannot succeed must not use them up. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Ensemble } from './ensemble.ts'
import { membershipOf, serverLine } from '../world/memberships.ts'

const reconfigurable = { reconfigEnabled: true, standaloneEnabled: false }

test('a proposer with an old configuration spends no ballot without a majority of the new one', () => {
  const ensemble = new Ensemble('paxos', reconfigurable).serve()
  const { world, leader } = ensemble
  const [stale, informed] = ensemble.followers
  stale.crash()
  const joiners = [4, 5].map((id) =>
    world.add(id, membershipOf({ voters: [1, 2, 3] }), reconfigurable),
  )
  ensemble.serve(joiners)
  for (const { id } of joiners) {
    assert.ok(leader.reconfigure({ joining: serverLine(id) }) > 0)
    ensemble.write([leader, informed, ...joiners])
  }
  world.run(50)
  for (const server of [leader, ...joiners]) server.crash()
  const { epoch } = informed.ledger.hardState!
  stale.start()
  world.run(10_000)
  assert.equal(informed.ledger.hardState?.epoch, epoch)
  ensemble.serve([stale, informed, joiners[0]])
})

test('a proposer whose fetch keeps failing backs off', () => {
  const ensemble = new Ensemble('paxos').serve()
  const { world, leader } = ensemble
  const [stale, holder] = ensemble.followers
  stale.crash()
  ensemble.write([leader, holder])
  world.run(50)
  world.brokenQuorumPorts.set(holder.id, 'closes')
  leader.crash()
  const { epoch } = holder.ledger.hardState!
  stale.start()
  // 100 ticks.
  world.run(20_000)
  const spent = holder.ledger.hardState!.epoch - epoch
  assert.ok(spent < 80, `${spent} ballots`)
  world.brokenQuorumPorts.clear()
  ensemble.serve([stale, holder])
})
