import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ColdReads } from '../../src/cold/cold-reads.ts'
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

test('ephemerals are loaded once, within the budget, and stay loaded until their session has expired', () => {
  const sessions = new SessionTracker(100)
  const all = [1n, 2n, 3n].map((id) => sessions.add(id as SessionId, 100, 0))
  const loads: { isDone: boolean; releaseCount: number; release(): void }[] = []
  let hasBudget = false
  const cold = {
    tree: { znodes: { ephemeralCountOf: () => 1, ephemeralPaths: () => [] } },
    waitsForBudget: () => !hasBudget,
    load() {
      loads.push({
        isDone: false,
        releaseCount: 0,
        release() {
          this.releaseCount++
        },
      })
      return loads.at(-1)
    },
  } as unknown as ColdReads
  const expiry = new SessionExpiry(
    sessions,
    { isInputPaused: () => false, expire: (session) => sessions.setClosing(session) },
    { cold, sliceCost: 4 },
  )
  const released = () => (expiry.resume(500), loads.map((it) => it.releaseCount).join())
  expiry.run(500)
  assert.equal(loads.length, 0)
  hasBudget = true
  for (let count = 0; count < 9 && expiry.isUnfinished; count++) expiry.resume(500)
  for (const load of loads) load.isDone = true
  sessions.touch(all[2], 500)
  assert.deepEqual([released(), released(), released()], ['1,0,0', '1,1,0', '1,1,1'])
  assert.equal(all[2].isClosing, false)
})

test('a session whose pings were not read gets its whole timeout again', () => {
  const sessions = new SessionTracker(100)
  sessions.add(1n as SessionId, 100, 0)
  new SessionExpiry(sessions, { isInputPaused: () => true, expire: () => assert.fail() }).run(200)
  assert.deepEqual(
    [399, 400].map((nowMs) => sessions.expired(nowMs, 1).length),
    [0, 1],
  )
})
