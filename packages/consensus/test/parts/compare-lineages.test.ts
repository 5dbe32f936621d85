import assert from 'node:assert/strict'
import { test } from 'node:test'
import { makeZxid as z } from '@quorate/protocol/txn/zxid'
import { type LedgerRun, type Lineage, runCountMax } from '@quorate/protocol/peer/lineage'
import * as fc from 'fast-check'
import {
  haveForked,
  lacksStartOf,
  mayReplace,
  wouldLoseCommits,
} from '../../src/parts/peers/compare-lineages.ts'

const hourMs = 3_600_000

function run(firstZxid: number, previousZxid: number, timeMs: number): LedgerRun {
  return { firstZxid, previousZxid, timeMs }
}

function ledger(lastZxid: number, runs: LedgerRun[], more: Partial<Lineage> = {}): Lineage {
  return {
    lastZxid,
    committedZxid: lastZxid,
    hasCommits: lastZxid > 0,
    chosenEpoch: 0,
    runs,
    ...more,
  }
}

const origin = run(z(1, 1), 0, 5 * hourMs)
const own = ledger(z(2, 5), [origin, run(z(2, 1), z(1, 100), 6 * hourMs)])
const rolledBack = [origin, run(z(3, 1), z(1, 50), 7 * hourMs)]
const unmarked = ledger(z(7, 9), [], { committedZxid: 0 })
const alone = ledger(z(1, 150), [origin, run(z(1, 101), z(1, 100), 6 * hourMs)])

const pairs: [string, Lineage, Lineage, boolean][] = [
  ['another first epoch', own, ledger(z(1, 20), [run(z(1, 1), 0, 9 * hourMs)]), true],
  ['a lagging server', own, ledger(z(1, 20), [origin]), false],
  ['an empty server', own, ledger(0, []), false],
  ['a server that knows no run', own, ledger(z(9, 9), []), false],
  ['a history that began in a later epoch', own, ledger(z(3, 1), [run(z(3, 1), 0, 1)]), true],
  ['a rollback that has committed', own, ledger(z(3, 1), rolledBack), true],
  ['an abandoned term', own, ledger(z(3, 1), rolledBack, { committedZxid: z(1, 50) }), false],
  ['a rollback that was chosen', own, ledger(z(3, 1), rolledBack, { chosenEpoch: 3 }), false],
  ['a choice from before its commits', own, ledger(z(3, 1), rolledBack, { chosenEpoch: 2 }), true],
  [
    'a chosen history with the same zxids',
    own,
    ledger(z(1, 9), [run(z(1, 1), 0, 1)], { chosenEpoch: 9 }),
    true,
  ],
  [
    'a restored server',
    own,
    ledger(z(1_002, 1), [run(z(1_002, 1), z(1_002, 0), 9 * hourMs)]),
    false,
  ],
  ['a gap before a shared run', own, ledger(z(2, 5), [run(z(2, 1), z(1, 90), 6 * hourMs)]), false],
  [
    'a first epoch from long after its own',
    ledger(z(50, 1), [run(z(50, 1), z(49, 1), hourMs)]),
    ledger(z(1, 1), [origin]),
    true,
  ],
  [
    'a first epoch from a slightly fast clock',
    ledger(z(50, 1), [run(z(50, 1), z(49, 1), 5 * hourMs - 60_000)]),
    ledger(z(1, 1), [origin]),
    false,
  ],
  ['a later origin than its unmarked data', unmarked, ledger(z(8, 1), [run(z(8, 1), 0, 1)]), true],
  [
    'a later origin than data without commits',
    { ...unmarked, hasCommits: false },
    ledger(z(8, 1), [run(z(8, 1), 0, 1)]),
    false,
  ],
  [
    'an epoch that only its old log file has',
    ledger(z(4, 1), [run(z(2, 1), -1, 6 * hourMs)]),
    ledger(z(3, 1), rolledBack),
    false,
  ],
  [
    'an origin that only an old log file of each has',
    ledger(z(3, 9), [run(z(1, 1), -1, hourMs)]),
    ledger(z(3, 9), [run(z(1, 1), -1, 2 * hourMs)]),
    false,
  ],
  [
    'another origin in the log file that it still writes',
    ledger(z(3, 9), [run(z(1, 1), -1, hourMs)]),
    ledger(z(1, 9), [run(z(1, 1), -1, 2 * hourMs)]),
    true,
  ],
  [
    'another recorded origin than its old log file has',
    ledger(z(3, 9), [run(z(1, 1), -1, hourMs)]),
    ledger(z(3, 9), [origin]),
    true,
  ],
  [
    'another origin before a shared run',
    own,
    ledger(z(2, 5), [run(z(1, 1), -1, hourMs), run(z(2, 1), -1, 6 * hourMs)]),
    false,
  ],
  ['the ensemble that it left to run standalone', alone, ledger(z(1, 300), [origin]), true],
  ['a copy of its standalone log', alone, ledger(z(1, 150), [origin]), false],
  ['a copy from before it ran standalone', alone, ledger(z(1, 100), [origin]), false],
]

for (const [name, one, other, hasForked] of pairs)
  test(`a history ${hasForked ? 'has' : 'has not'} forked from ${name}`, () => {
    assert.deepEqual([haveForked(one, other), haveForked(other, one)], [hasForked, hasForked])
  })

test('a source may truncate or replace everything after the last commit, and nothing before it', () => {
  const tail = { ...own, committedZxid: z(2, 3) }
  const kept = [z(2, 4), z(2, 3), z(2, 2)].map((zxid) => wouldLoseCommits(tail, undefined, zxid))
  assert.deepEqual(kept, [false, false, true])
  assert.deepEqual(
    [z(1, 1), 0].map((it) => wouldLoseCommits(unmarked, undefined, it)),
    [false, true],
  )
})

test('the uncommitted end of a source counts, unless an operator has chosen that source', () => {
  const source = ledger(z(3, 1), rolledBack, { committedZxid: z(1, 50) })
  assert.equal(wouldLoseCommits(own, source), true)
  assert.equal(wouldLoseCommits(own, { ...source, chosenEpoch: 3 }, z(1, 50)), false)
  const informed = { ...own, chosenEpoch: 3 }
  assert.equal(wouldLoseCommits(informed, { ...source, chosenEpoch: 3 }, z(1, 50)), true)
})

test('a history may replace one whose last run it shares, and an empty one', () => {
  const earlier = [ledger(z(1, 20), [origin]), ledger(0, []), ledger(z(1, 20), [])]
  assert.deepEqual(
    earlier.map((it) => mayReplace(own, it)),
    [true, true, false],
  )
})

test('two prefixes of one history never conflict, whichever runs they know and whatever their clocks', () => {
  const epochs = fc.array(
    fc.record({
      gap: fc.integer({ min: 1, max: 3 }),
      length: fc.integer({ min: 1, max: 4 }),
      errorMs: fc.nat(300_000),
    }),
    { minLength: 1, maxLength: 20 },
  )
  const view = fc.record({
    last: fc.nat(),
    lag: fc.nat(3),
    known: fc.array(fc.boolean(), { minLength: 20 }),
  })
  fc.assert(
    fc.property(epochs, view, view, (drawn, ...views) => {
      const zxids = [0]
      let epoch = 0
      const runs = drawn.map(({ gap, length, errorMs }) => {
        epoch += gap
        const begun = run(z(epoch, 1), zxids.at(-1)!, hourMs + epoch + errorMs)
        for (let counter = 1; counter <= length; counter++) zxids.push(z(epoch, counter))
        return begun
      })
      const [one, other] = views.map(({ last, lag, known }) => {
        const at = last % zxids.length
        const committedZxid = zxids[Math.max(0, at - lag)]
        const kept = runs.filter(({ firstZxid }, index) => known[index] && firstZxid <= zxids[at])
        const hasCommits = committedZxid > 0
        return ledger(zxids[at], kept.slice(0, runCountMax), { committedZxid, hasCommits })
      })
      assert.equal(haveForked(one, other), false)
      assert.equal(wouldLoseCommits(one, other), false)
    }),
    { numRuns: 2_000 },
  )
})

test('a master that lacks the start of an epoch is in another one, and a lagging master is not', () => {
  assert.equal(lacksStartOf(2, ledger(z(1, 50), [origin]), own), true)
  assert.equal(lacksStartOf(2, ledger(z(1, 100), [origin]), own), false)
  assert.equal(lacksStartOf(3, ledger(z(1, 50), [origin]), own), false)
  const afterEmptyEpoch = ledger(z(3, 5), [origin, run(z(3, 1), z(2, 0), 6 * hourMs)])
  assert.equal(lacksStartOf(3, ledger(z(1, 100), [origin]), afterEmptyEpoch), false)
})
