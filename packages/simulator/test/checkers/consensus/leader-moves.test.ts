import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LeaderMoves } from '../../../src/checkers/consensus/leader-moves.ts'

test('a move into the leader zone is reported if it is early, or repeated without a longer wait', () => {
  const checker = new LeaderMoves()
  const server = 'server3'
  const move = (to: number, ledMs: number) => {
    checker.observe({ type: 'termStarted', server, role: 'leading', epoch: 1, lastZxid: 0 }, 0)
    return checker.observe({ type: 'leaderMoved', server, to, tickTimeMs: 1_500 }, ledMs * 1_000)
  }
  assert.deepEqual([move(1, 3_000), move(1, 12_000)], [undefined, undefined])
  assert.match(move(1, 12_000)!, /hands over after 12000 of/)
  assert.match(move(2, 1_000)!, /hands over after 1000 of/)
})
