import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StoredTransactions } from '../../../src/checkers/consensus/stored-transactions.ts'
import type { StoreChanged } from '../../../src/history/observation.ts'
import { applies, judge, leads, logs, type Steps, write, zxidOf } from './log-ledgers.ts'

const check = (...steps: Steps): string =>
  judge('paxos', (chronicle) => new StoredTransactions(chronicle), steps)

function holds(
  id: number,
  cause: StoreChanged['cause'],
  counter: number,
  mayOverflow = false,
): StoreChanged {
  return {
    type: 'storeChanged',
    server: `server${id}`,
    cause,
    zxid: zxidOf(1, counter),
    mayOverflow,
  }
}

/** 1:1 is committed and durable on servers 1 and 2. Only server 1 has 1:2. */
const chronicle = [
  leads(1, 1, 0),
  logs(1, write(1, 1)),
  logs(2, write(1, 1)),
  applies(1, write(1, 1)),
  logs(1, write(1, 2)),
]

test('a flush must be durable in the local log', () => {
  assert.equal(check(...chronicle, holds(2, 'flushed', 1)), '')
  assert.match(check(...chronicle, holds(3, 'flushed', 1)), /its log is durable only up to 0/)
})

test('a flush must be committed, unless the cache of a server without a leader may overflow', () => {
  assert.match(check(...chronicle, holds(1, 'flushed', 2, true)), /not committed/)
  const logged = [...chronicle, logs(2, write(1, 2))]
  assert.match(check(...logged, holds(2, 'flushed', 2)), /not committed/)
  assert.equal(check(...logged, holds(2, 'flushed', 2, true)), '')
  assert.match(
    check(...logged, holds(2, 'flushed', 2, true), applies(2, write(1, 1)), {
      type: 'termStarted',
      server: 'server2',
      role: 'following',
      epoch: 1,
      lastZxid: zxidOf(1, 1),
    }),
    /serves with 1:2 in its store/,
  )
})

test('a checkpoint must be committed, unless it is the snapshot that the store was built from', () => {
  assert.match(check(...chronicle, holds(1, 'checkpointed', 2)), /saves a checkpoint at 1:2/)
  assert.equal(check(...chronicle, holds(2, 'replaced', 2), holds(2, 'checkpointed', 2)), '')
})
