import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type HandlerParts, LearnerHandler } from '../../../src/zab/leader/learner-handler.ts'

test('the progress of a transfer excuses a learner’s silence, but is no contact with it', () => {
  const owner = { nowMs: 100 }
  const parts = { link: {}, owner, accepts: 'learners', queueBytesMax: 1_000 }
  const handler = new LearnerHandler(parts as HandlerParts)
  handler.beginPhase('syncing')
  Object.defineProperty(handler.channel, 'takenBytes', { value: 1 })
  owner.nowMs = 900
  assert.ok(handler.noteProgress())
  assert.equal(handler.watch.silentMs, 0)
  assert.equal(handler.lastContactMs, 100)
})
