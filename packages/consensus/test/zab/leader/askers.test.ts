import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Asker, Askers } from '../../../src/zab/leader/askers.ts'
import type { LearnerHandler } from '../../../src/zab/leader/learner-handler.ts'

const observer = { isGone: false } as LearnerHandler

test('syncs are answered in the order of the questions, and an answer to none is nobody’s', () => {
  const askers = new Askers(true)
  const asked: Asker[] = ['self', observer, 'self']
  assert.equal(askers.syncAnswered(), undefined)
  for (const asker of asked) askers.syncAsked(asker)
  assert.deepEqual([askers.syncAnswered(), askers.syncAnswered()], asked.slice(0, 2))
  askers.syncAsked(observer)
  assert.deepEqual([askers.syncAnswered(), askers.syncAnswered()], ['self', observer])
  assert.equal(askers.syncAnswered(), undefined)
})
