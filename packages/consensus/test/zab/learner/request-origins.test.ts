import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type RequestOrigin, RequestOrigins } from '../../../src/zab/learner/request-origins.ts'
import type { LearnerHandler } from '../../../src/zab/leader/learner-handler.ts'

const observer = { isGone: false } as LearnerHandler

test('syncs are answered in request order, and an unsolicited answer has no origin', () => {
  const origins = new RequestOrigins(true)
  const asked: RequestOrigin[] = ['self', observer, 'self']
  assert.equal(origins.syncAnswered(), undefined)
  for (const origin of asked) origins.syncAsked(origin)
  assert.deepEqual([origins.syncAnswered(), origins.syncAnswered()], asked.slice(0, 2))
  origins.syncAsked(observer)
  assert.deepEqual([origins.syncAnswered(), origins.syncAnswered()], ['self', observer])
  assert.equal(origins.syncAnswered(), undefined)
})
