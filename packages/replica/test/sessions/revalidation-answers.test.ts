import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { RevalidationAnswers } from '../../src/sessions/revalidation-answers.ts'

/** Asks about the sessions in order, and lets the answers become ready in reverse. @returns the positions, in the order sent */
function sentOrder(needsOrderedRevalidations: boolean, sessions: readonly bigint[]) {
  const answers = new RevalidationAnswers()
  const learner = { serverId: 1, needsOrderedRevalidations }
  const sent: number[] = []
  const reserved = sessions.map((id, at) =>
    answers.reserve(learner, id as SessionId, () => sent.push(at)),
  )
  for (const ready of reserved.toReversed()) ready()
  return sent
}

test('an answer waits only for earlier answers about its session', () => {
  assert.deepEqual(sentOrder(false, [7n, 8n, 7n, 0n]), [3, 1, 0, 2])
})

test('an Apache learner gets all answers in request order', () => {
  assert.deepEqual(sentOrder(true, [7n, 8n, 7n, 0n]), [0, 1, 2, 3])
})
