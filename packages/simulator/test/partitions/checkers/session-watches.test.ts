import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EventType } from '@quorate/protocol/client/watch-event'
import { SessionWatches } from '../../../src/partitions/checkers/clients/session-watches.ts'

/** How many of three events the checker accepts, for a node that changed at the indexes 10, 20 and 30. */
function acceptedCount({ setAt, isWithheld }: { setAt: number; isWithheld: boolean }): number {
  const event = EventType.nodeDataChanged
  const changes = [10, 20, 30].map((index, ordinal) => ({ event, path: '/a', index, ordinal }))
  const rights = { mayWithhold: ({ index }) => isWithheld && index === 10 }
  const watches = new SessionWatches({ changesOf: () => changes }, rights)
  watches.byKind.data.set('/a', { mayAfter: 5, mustAfter: setAt, setAt })
  return changes.filter(() => watches.report(event, '/a', false).length > 0).length
}

test('a held-back event does not use up a one-shot watch that was set again after its change', () => {
  assert.equal(acceptedCount({ setAt: 15, isWithheld: true }), 2)
})

test('any other event uses up a one-shot watch', () => {
  assert.equal(acceptedCount({ setAt: 15, isWithheld: false }), 1)
  assert.equal(acceptedCount({ setAt: 5, isWithheld: true }), 1)
})
