import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LeaderMoves } from '../../../src/checkers/consensus/leader-moves.ts'
import type { Observation } from '../../../src/history/observation.ts'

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

test('a leader that an administrator has chosen stays for an hour, or until its term ends', () => {
  const server = 'server3'
  const started = { type: 'termStarted', server, role: 'leading', epoch: 1, lastZxid: 0 } as const
  const moveAt = (atMs: number, ...after: readonly Observation[]) => {
    const checker = new LeaderMoves()
    for (const it of [started, ...after]) checker.observe(it, 0)
    return checker.observe({ type: 'leaderMoved', server, to: 1, tickTimeMs: 200 }, atMs * 1_000)
  }
  const chosen = { type: 'leaderChosen', server } as const
  assert.match(moveAt(5_000, chosen)!, /5000 ms after an administrator chose it/)
  assert.equal(moveAt(3_600_000, chosen), undefined)
  assert.equal(moveAt(5_000, chosen, { ...started, epoch: 2 }), undefined)
  assert.equal(moveAt(5_000, { ...chosen, server: 'server2' }), undefined)
})
