import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NeedlessLosses } from '../../../src/checkers/sessions/needless-losses.ts'
import type { Observation } from '../../../src/history/observation.ts'
import { applied, createSessionBody, txnOf } from '../wrong-chronicle.ts'

const begin = txnOf(1, createSessionBody, 0)
const session = begin.header.clientId

function isNeedless(atMs: number, earlier: readonly Observation[], checker = new NeedlessLosses()) {
  for (const observation of earlier) checker.observe(observation, 0)
  const lost = { type: 'lost', client: 'c', session, what: '/lock', timeoutMs: 6_000 } as const
  return checker.observe(lost, atMs * 1_000) !== undefined
}

test('needless-losses: only a long and recent outage of the same client is a cause', () => {
  const outage = { type: 'outage', onlyFor: 'c', durationMs: 3_000 } as const
  assert.ok(!isNeedless(15_000, [outage]))
  assert.ok(isNeedless(15_001, [outage]))
  assert.ok(isNeedless(4_000, []))
  assert.ok(isNeedless(4_000, [{ ...outage, durationMs: 2_999 }]))
  assert.ok(isNeedless(4_000, [{ ...outage, onlyFor: 'd' }]))
})

test('needless-losses: the random faults are a cause until soon after their end', () => {
  const faults = { type: 'outage', durationMs: Infinity } as const
  assert.ok(!isNeedless(20_000, [faults]))
  assert.ok(isNeedless(20_000, [faults, { type: 'faultsEnded', clients: [] }]))
})

test('needless-losses: a local session needs a cause once it is upgraded', () => {
  assert.ok(!isNeedless(0, [], new NeedlessLosses(true)))
  assert.ok(isNeedless(0, [applied(begin)], new NeedlessLosses(true)))
})
