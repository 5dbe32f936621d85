import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SessionId } from '@quorate/protocol'
import { SessionExpiry } from '../../src/sessions/session-expiry.ts'
import { SessionTracker } from '../../src/sessions/session-tracker.ts'
import { create, TestReplica } from '../replica-fixture.ts'

test('a slice of expiries counts ephemerals, and waits for the commit of the one before', () => {
  const world = new TestReplica({ expirySliceCost: 20 })
  for (let owner = 0; owner < 6; owner++) {
    const client = world.connectedClient()
    for (let i = 0; i < 6; i++) create(client, `/e${owner}-${i}`, { flags: 1 })
  }
  world.isDiskImmediate = false
  world.advance(100_000)
  const counts: number[] = []
  while (world.isSyncing) {
    world.completeSync()
    counts.push(world.tree.ephemeralCount)
  }
  assert.deepEqual(counts, [24, 12, 0])
})

test('a slow slice does not make further sessions due, whose pings may be unread', () => {
  const sessions = new SessionTracker(100)
  const all = [100, 100, 1_000].map((timeoutMs, i) =>
    sessions.add(BigInt(i + 1) as SessionId, timeoutMs, 0),
  )
  const expiry = new SessionExpiry(
    sessions,
    { isInputPaused: () => false, expire: (session) => sessions.setClosing(session) },
    { sliceCost: 1 },
  )
  expiry.run(500)
  while (expiry.isUnfinished) expiry.resume(5_000)
  assert.deepEqual(
    all.map(({ isClosing }) => isClosing),
    [true, true, false],
  )
})
