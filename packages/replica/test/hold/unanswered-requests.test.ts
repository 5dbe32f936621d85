import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Prng } from '../../../simulator/src/prng.ts'
import { UnansweredRequests } from '../../src/hold/unanswered-requests.ts'
import type { OrderedRequest } from '../../src/requests/write.ts'

test('take returns exactly the unanswered requests of open connections, with their bodies', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = new Prng(`journal ${seed}`)
    const kept = new UnansweredRequests()
    const connections = [0, 1, 2].map(() => ({
      isClosed: false,
      requests: { submittedCount: 0, answeredCount: 0 },
    }))
    const added = []
    for (let step = 0; step < 500; step++) {
      const connection = random.pick(connections)
      const { requests } = connection
      if (random.chance(0.2)) requests.answeredCount = requests.submittedCount
      const request = { connection, ordinal: ++requests.submittedCount } as OrderedRequest
      const frame = new Uint8Array(8 + random.below(3_000)).fill(step)
      kept.add(request, frame, 8, frame.length)
      added.push({ request, body: frame.slice(8) })
      frame.fill(0)
    }
    connections[0].isClosed = true
    const expected = added.filter(
      ({ request: { connection, ordinal } }) =>
        !connection.isClosed && ordinal > connection.requests.answeredCount,
    )
    assert.deepEqual(kept.take(), expected, `seed ${seed}`)
    assert.deepEqual(kept.take(), [])
  }
})

test('a large buffer keeps the bodies that are still unanswered', () => {
  const kept = new UnansweredRequests()
  const connection = { isClosed: false, requests: { answeredCount: 0 } }
  for (const [at, body] of [new Uint8Array(5 << 20), Uint8Array.of(7)].entries())
    kept.add({ connection, ordinal: at + 1 } as OrderedRequest, body, 0, body.length)
  connection.requests.answeredCount = 1
  kept.trim()
  assert.deepEqual(kept.take()[0].body, Uint8Array.of(7))
})
