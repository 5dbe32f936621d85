/** The schedule of the cleaner, with a driver that has timers and a clock that advances by single milliseconds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createTtlRequest, OpCode, txnType } from '@quorate/protocol'
import type { ReplicaOptions } from '@quorate/replica'
import { createDefaults, TestReplica } from '../replica-fixture.ts'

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
