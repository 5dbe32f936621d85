import assert from 'node:assert/strict'
import { test } from 'node:test'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { formatMembership, type Membership } from '../../src/quorum/membership.ts'
import { alignMembershipWithLedger } from '../../src/zab/ledger-membership.ts'
import { membershipOf, MemoryMemberships } from '../world/memberships.ts'
import { MemoryLedger } from '../world/memory-ledger.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { diskAt11 } from '../world/transactions.ts'

function lastSeenAfter(lastZxid: number, lastSeen: Membership, text?: string): Membership {
  const memberships = new MemoryMemberships(membershipOf({ voters: [1, 2, 3] }), lastSeen)
  const ledger = new MemoryLedger((_what, run) => run())
  ledger.plant({ log: [{ zxid: lastZxid, bytes: new Uint8Array(1) }] })
  ledger.membershipText = text
  alignMembershipWithLedger({ ledger, memberships })
  return memberships.lastSeen
}

const proposed = membershipOf({ voters: [1, 2, 3, 4], version: makeZxid(1, 50) })

test('a proposed membership counts as long as its transaction may be in the history', () => {
  assert.equal(lastSeenAfter(makeZxid(1, 50), proposed), proposed)
})

test('a proposed membership does not count when the history ends before its transaction', () => {
  assert.equal(lastSeenAfter(makeZxid(1, 49), proposed).version, 0)
})

test('the first membership of an ensemble has a version with a zero counter, which belongs to no transaction', () => {
  const first = membershipOf({ voters: [1, 2, 3], version: makeZxid(2, 0) })
  assert.equal(lastSeenAfter(makeZxid(1, 7), first), first)
})

test('a membership that came with a snapshot is seen', () => {
  const nothing = membershipOf({ voters: [1, 2, 3] })
  const text = formatMembership(membershipOf({ voters: [3, 4, 5], version: makeZxid(1, 8) }))
  assert.equal(lastSeenAfter(makeZxid(1, 9), nothing, text).version, makeZxid(1, 8))
  assert.equal(lastSeenAfter(makeZxid(1, 60), proposed, text), proposed)
})

test('an ensemble that was stopped and given other server lines does not go back to its first ones', () => {
  // The state shows the active membership, and snapshots keep that.
  const before = formatMembership(membershipOf({ voters: [1, 2, 3], version: makeZxid(1, 0) }))
  const after = membershipOf({ voters: [1, 2, 3, 4, 5] })
  const world = new MemoryEnsemble()
  const servers = world.addAll([1, 2, 3, 4, 5], after, { reconfigEnabled: true })
  for (const { id, ledger } of servers) {
    if (id > 3) continue
    ledger.plant(diskAt11)
    ledger.membershipText = before
  }
  world.serve(servers)
  for (const { committed } of servers) assert.equal(committed.memberById.size, 5)
})
