/** A membership that was proposed, and is activated by the next leader, which cannot stay leader in it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { membershipOf } from '../world/memberships.ts'
import { inEpoch1, txnOf } from '../world/transactions.ts'

const proposedAt = makeZxid(1, 2)

test('a promoted observer looks for a leader at once, instead of asking the one that has left', () => {
  const leaders: { readonly id: number; readonly atMs: number }[] = []
  const world: MemoryEnsemble = new MemoryEnsemble({
    observer: {
      termStarted: (id, { role }) => {
        if (role === 'leading') leaders.push({ id, atMs: world.nowMs })
      },
    },
  })
  const active = membershipOf({ voters: [2, 3], observers: [1] })
  for (const id of [1, 2, 3]) {
    const server = world.add(id, active, { reconfigEnabled: true })
    const log = [txnOf(makeZxid(1, 1)), txnOf(proposedAt)]
    server.ledger.plant({ ...inEpoch1, log })
    server.lastSeen = membershipOf({ voters: [1, 2], version: proposedAt })
    server.start()
  }
  world.runUntil(() => leaders.length === 2)
  const [first, second] = leaders
  assert.deepEqual([first.id, second.id], [3, 2])
  // Server 1 had observed server 3, and is needed.
  assert.ok(second.atMs - first.atMs < 500, `it took ${second.atMs - first.atMs} ms`)
})
