/** Which learners get the tail that follows the snapshot of a SNAP. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { follow, RoleFixture } from './role-fixture.ts'
import { inEpoch1, txnOf, z11 } from '../world/transactions.ts'

/** How often a leader of epoch 2 asks its ledger for the tail of the snapshot that a learner gets. */
function tailsFor(capabilities: number | undefined): number {
  const disk = { ...inEpoch1, snapshot: [txnOf(z11)], snapshotZxid: z11 }
  const fixture = new RoleFixture({ disk })
  const peer = follow(fixture, fixture.lead(), { id: 2, lastZxid: 0, epoch: 0, capabilities })
  assert.ok(peer.packets.includes('(the state: 1 transactions)'))
  return fixture.ledger.tailCount
}

test('a learner with the capability gets the tail', () => {
  assert.equal(tailsFor(PeerCapability.outcomes | PeerCapability.cumulative), 1)
})

test('Apache’s learners, and Quorate learners without the capability, get no tail', () => {
  assert.equal(tailsFor(undefined), 0)
  assert.equal(tailsFor(PeerCapability.confirmedSync | PeerCapability.cumulative), 0)
})
