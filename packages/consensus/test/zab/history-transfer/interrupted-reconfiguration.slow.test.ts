import assert from 'node:assert/strict'
import { test } from 'node:test'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { Prng } from '../../../../simulator/src/prng.ts'
import { MemoryEnsemble } from '../../world/memory-ensemble.ts'
import { ensembleOf, settle, type Situation } from './interrupted-reconfiguration.ts'

/** The end of the longest prefix that may have been committed, given that a server that is down may hold anything. */
function possiblyCommitted({ active, proposed, logLengthById }: Situation): number {
  const isHeld = (voters: readonly number[], length: number): boolean =>
    2 * voters.filter((id) => (logLengthById[id] ?? Infinity) >= length).length > voters.length
  if (!isHeld(active, 2) || !isHeld(proposed, 2)) return 1
  let length = 2
  while (isHeld(proposed, length + 1)) length++
  return length
}

test('quorums of both configurations elect a leader, whatever their logs and start order', () => {
  const seedCount = Number(process.env['RECONFIG_SEEDS'] ?? 150)
  for (let seed = 1; seed <= seedCount; seed++) {
    const prng = new Prng(`${seed}`)
    const below = (count: number): number => prng.below(count)
    const situation = drawSituation(below)
    const { world, servers } = ensembleOf(
      situation,
      new MemoryEnsemble({ delayMs: () => 1 + below(8) }),
    )
    for (const server of servers) world.after(below(2) * below(8_000), () => server.start())
    assert.doesNotThrow(() => settle(world, servers), `seed ${seed}: ${JSON.stringify(situation)}`)
    for (const { ledger } of servers)
      assert.ok(ledger.lastZxid >= makeZxid(1, possiblyCommitted(situation)), `seed ${seed}`)
  }
})

/** Two configurations among six servers, and logs for servers that form a majority of both. */
function drawSituation(below: (count: number) => number): Situation {
  const ids = [1, 2, 3, 4, 5, 6]
  for (;;) {
    const [active, proposed] = [0, 1].map(() => ids.filter(() => below(2) === 0))
    const running = [...new Set([...active, ...proposed])].filter(() => below(5) > 0)
    const hasMajority = (voters: readonly number[]): boolean =>
      2 * voters.filter((id) => running.includes(id)).length > voters.length
    const logLengthById = Object.fromEntries(running.map((id) => [id, 1 + below(4)]))
    if (hasMajority(active) && hasMajority(proposed)) return { active, proposed, logLengthById }
  }
}
