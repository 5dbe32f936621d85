/** The schedule of the cleaner, with a driver that has timers and a clock that advances by single milliseconds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createTtlRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { txnType } from '@quorate/protocol/txn/txn-records'
import type { ReplicaOptions } from '../../src/replica-options.ts'
import { createAll, numbered } from '../cold/held-store.ts'
import { testGroupMode } from '../group/test-group-mode.ts'
import { create, createDefaults, remove, setData, TestReplica } from '../replica-fixture.ts'

/** The times of the deletions of TTL nodes that expire at once, in ms since the start. Ticks come once a second. */
function deletionTimes(
  options: Partial<ReplicaOptions>,
  run: { readonly createdAtMs: readonly number[]; readonly untilMs: number },
): number[] {
  const world = new TestReplica({ minSessionTimeoutMs: 40_000, ...options })
  const client = world.connectedClient()
  const times: number[] = []
  for (let nowMs = 0; nowMs < run.untilMs; nowMs++) {
    for (const _ of run.createdAtMs.filter((atMs) => atMs === nowMs))
      client.ask(OpCode.createTTL, createTtlRequest, {
        ...createDefaults,
        path: '/t',
        flags: 6,
        ttl: 1,
      })
    world.runTimers(1)
    if ((nowMs + 1) % 1_000 === 0) world.advance(0)
    for (const txn of world.txns.splice(0))
      if (txnType(txn) === OpCode.deleteContainer) times.push(nowMs + 1)
  }
  return times
}

test('an interval far below the tick time is honoured', () => {
  const run = { createdAtMs: [0, 25, 61], untilMs: 100 }
  assert.deepEqual(deletionTimes({ containerCheckIntervalMs: 10 }, run), [10, 30, 70])
})

test('the first pass comes one interval after the start, and the next ones an interval apart', () => {
  const run = { createdAtMs: [0, 4_400], untilMs: 9_000 }
  assert.deepEqual(deletionTimes({ containerCheckIntervalMs: 4_300 }, run), [4_300, 8_600])
})

test('a low rate spaces the deletions, also across passes', () => {
  const options = { containerCheckIntervalMs: 500, containerMaxPerMinute: 30 }
  const run = { createdAtMs: [0, 0, 2_600], untilMs: 6_000 }
  assert.deepEqual(deletionTimes(options, run), [500, 2_500, 4_500])
})

test('a high rate is reached between two ticks', () => {
  const options = { containerCheckIntervalMs: 100, containerMaxPerMinute: 120_000 }
  const run = { createdAtMs: [0, 0, 0, 0, 0], untilMs: 200 }
  assert.deepEqual(deletionTimes(options, run), [100, 101, 101, 102, 102])
})

test('a pass proposes only the nodes that are still due at their turn', () => {
  const world = new TestReplica({
    containerCheckIntervalMs: 100,
    containerMaxNeverUsedIntervalMs: 100,
    containerMaxPerMinute: 6_000,
  })
  const client = world.connectedClient()
  createAll(client, ['/first', '/parent', '/deleted', '/replaced', '/second'], { flags: 4 })
  for (const path of ['/ttl-parent', '/ttl-changed'])
    client.ask(OpCode.createTTL, createTtlRequest, { ...createDefaults, path, flags: 5, ttl: 100 })
  const proposedIn = (ms: number): number => {
    world.txns.length = 0
    for (let count = 0; count < ms; count++) world.runTimers(1)
    return world.txns.length
  }
  assert.deepEqual([proposedIn(199), proposedIn(1)], [0, 1])
  for (const path of ['/deleted', '/replaced']) assert.equal(remove(client, path).err, 0)
  for (const path of ['/parent/a', '/ttl-parent/a', '/replaced']) create(client, path)
  setData(client, '/ttl-changed', '')
  assert.deepEqual([proposedIn(10), proposedIn(80)], [1, 0])
})

test('one call deletes at most 1,000 nodes, and none that a group has frozen', () => {
  const before = new TestReplica()
  createAll(before.connectedClient(), numbered('/c', 1_001), { flags: 4 })
  const mode = testGroupMode()
  const frozen: typeof mode = {
    ...mode,
    leadingStarted: (it) => ({ ...mode.leadingStarted(it), mayClean: () => false }),
  }
  const counts = [frozen, undefined].map((group) => {
    const world = new TestReplica(
      {
        group,
        containerCheckIntervalMs: 100,
        containerMaxNeverUsedIntervalMs: 1,
        containerMaxPerMinute: 1e9,
      },
      before.tree,
    )
    world.advance(1_000)
    return world.txns.length
  })
  assert.deepEqual(counts, [0, 1_000])
})

test('the cleaner has at most one timer, for when it next has work', (t) => {
  const world = new TestReplica({
    containerCheckIntervalMs: 5_000,
    containerMaxNeverUsedIntervalMs: 1,
    containerMaxPerMinute: 60,
  })
  createAll(world.connectedClient(), ['/a', '/b'], { flags: 4 })
  const after = t.mock.method(world, 'after')
  for (let count = 0; count < 4; count++) world.advance(1_000)
  world.runTimers(1_000)
  assert.deepEqual(
    after.mock.calls.map((it) => it.arguments[0]),
    [2_000, 1_000],
  )
})
