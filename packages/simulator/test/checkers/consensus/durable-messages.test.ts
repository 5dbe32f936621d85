import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DurableMessages } from '../../../src/checkers/consensus/durable-messages.ts'
import type { Observation } from '../../../src/history/observation.ts'
import { appends, ends, judge, logs, type Steps, stores, write, zxidOf } from './log-ledgers.ts'

const check = (consensus: 'raft' | 'paxos', ...steps: Steps): string =>
  judge(consensus, (chronicle) => new DurableMessages(chronicle, consensus), steps)

const votesFor = (id: number): Observation => ({
  type: 'voteSent',
  server: 'server2',
  candidate: `server${id}`,
  epoch: 4,
})
const acknowledges: Observation = {
  type: 'ackSent',
  server: 'server2',
  epoch: 1,
  zxid: zxidOf(1, 1),
}

test('a vote is sent only when it or a later epoch is on disk', () => {
  assert.equal(check('raft', stores(2, { epoch: 4, votedFor: 1 }), votesFor(1)), '')
  assert.equal(check('raft', stores(2, { epoch: 5 }), votesFor(1)), '')
  assert.match(check('raft', stores(2, { epoch: 4 }), votesFor(1)), /is not on its disk/)
  assert.match(check('raft', votesFor(1)), /server2 sends a vote for server1 in epoch 4/)
})

test('a server sends votes for one candidate per epoch, unless it loses its disk', () => {
  const later = stores(2, { epoch: 5 })
  assert.equal(check('raft', later, votesFor(1), ends(2), votesFor(1)), '')
  assert.match(check('raft', later, votesFor(1), ends(2), votesFor(3)), /both server1 and server3/)
  assert.equal(check('raft', later, votesFor(1), ends(2, true), later, votesFor(3)), '')
})

test('an acknowledgement follows the entry and the epoch or accepted ballot to disk', () => {
  const epoch = stores(2, { epoch: 1 })
  const entry = logs(2, write(1, 1))
  assert.equal(check('raft', epoch, entry, acknowledges), '')
  assert.match(check('raft', epoch, appends(2, write(1, 1)), acknowledges), /durable up to 0/)
  assert.match(check('raft', entry, acknowledges), /in epoch 1 with 0 on its disk/)
  assert.match(check('paxos', epoch, entry, acknowledges), /in epoch 1 with 0 on its disk/)
  assert.equal(check('paxos', entry, stores(2, { epoch: 1, acceptedEpoch: 1 }), acknowledges), '')
})
