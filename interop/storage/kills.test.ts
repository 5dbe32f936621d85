/** One kill in each phase. `npm run interop -- storage` runs 200. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runKillRounds } from './kill-rounds.ts'

test(
  'kill -9 loses no acknowledged write in any phase of the store',
  { timeout: 400_000 },
  async () => {
    const { kills, acknowledgedCount } = await runKillRounds(5, 1)
    for (const [phase, { hits }] of kills) assert.equal(hits, 1, phase)
    assert.ok(acknowledgedCount > 0)
  },
)
