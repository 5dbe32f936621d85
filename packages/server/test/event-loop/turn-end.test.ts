import assert from 'node:assert/strict'
import { createServer } from 'node:net'
import { it, type TestContext } from 'node:test'
import { acceptFrom } from '../../src/network/sockets/acceptance.ts'
import { atTurnEnd } from '../../src/event-loop/turn-end.ts'

/** Offers one connection per iteration, and counts those accepted by the end of the turn. */
async function countAtTurnEnd(
  t: TestContext,
  burst: { readonly size: number; readonly iterationMs: number },
): Promise<number> {
  let count = 0
  t.mock.method(performance, 'now', () => count * burst.iterationMs)
  const server = createServer()
  acceptFrom(server, () => count++, assert.fail)
  const ended = new Promise<number>((resolve) => atTurnEnd(() => resolve(count)))
  for (let round = 0; round < burst.size; round++) {
    server.emit('connection')
    await new Promise((resolve) => setImmediate(resolve))
  }
  return await ended
}

it('a turn is extended while connections arrive', async (t) => {
  assert.equal(await countAtTurnEnd(t, { size: 20, iterationMs: 0 }), 20)
})

it('a turn ends after a millisecond, however many are still to come', async (t) => {
  assert.equal(await countAtTurnEnd(t, { size: 20, iterationMs: 0.25 }), 5)
})
