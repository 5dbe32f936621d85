import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { Healing } from '../../../src/checkers/recipes/healing.ts'
import type { JobChanged } from '../../../src/history/healing-observation.ts'
import type { Observation } from '../../../src/history/observation.ts'

const used: Observation = { type: 'recipeUsed', client: 'app', recipe: 'mutex' }

function job(state: JobChanged['state'], recipe: string): Observation {
  return { type: 'jobChanged', client: 'app', recipe, session: 1n as SessionId, state }
}

/** The first problem after the mutex has become due at time 0. */
function problemOf(
  timeline: readonly (readonly [atMs: number, Observation])[],
  delayMs = 0,
): string | undefined {
  const checker = new Healing()
  const delayMsByRecipe = new Map([['mutex', delayMs]])
  checker.observe({ type: 'recipesDue', cause: 'an outage', clients: ['app'], delayMsByRecipe }, 0)
  return timeline.map(([atMs, it]) => checker.observe(it, atMs * 1_000)).find(Boolean)
}

function problemAfterJob(
  state: JobChanged['state'],
  usedAtMs: number,
  recipe = 'mutex',
): string | undefined {
  return problemOf([
    [100, job(state, recipe)],
    [2_000, job('ended', recipe)],
    [usedAtMs, used],
  ])
}

test('healing: a recipe must work within 3 s plus its own delay', () => {
  assert.equal(problemOf([[3_000, used]]), undefined)
  assert.match(problemOf([[3_001, used]])!, /mutex does not work for app \(no error\), 3001 ms/)
  assert.equal(problemOf([[4_000, used]], 1_000), undefined)
})

test('healing: a recipe that only fails is reported with its last error', () => {
  const failed = [100, { ...used, error: 'SessionExpired' }] as const
  const ended = [300, { type: 'ended' }] as const
  assert.match(problemOf([failed, ended])!, /app \(SessionExpired\)/)
  assert.equal(problemOf([failed, [200, used], ended]), undefined)
})

test('healing: only a lost job of the same recipe postpones the deadline', () => {
  assert.equal(problemAfterJob('stopping', 5_000), undefined)
  assert.match(problemAfterJob('stopping', 5_001)!, /3001 ms after/)
  assert.match(problemAfterJob('running', 5_000)!, /5000 ms after/)
  assert.match(problemAfterJob('stopping', 5_000, 'queue')!, /5000 ms after/)
})
