/** The rules of total-order that differ for Raft and Paxos. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Observation, Synchronised } from '../../../src/history/observation.ts'
import {
  applies,
  judge,
  leads,
  loads,
  logs,
  noOp,
  type Steps,
  write,
  zxidOf,
} from './log-ledgers.ts'

const check = (...steps: Steps): string => judge('raft', undefined, steps)

const cut = (zxid: number): Observation => ({ type: 'ledgerTruncated', server: 'server2', zxid })

/** Nothing is committed. The logs agree up to 1:2, and server1 begins to synchronise server2 a second time. */
function diverged(kind: Synchronised['kind']): readonly Observation[] {
  return [
    { type: 'syncPlanned', server: 'server1', learner: 'server2', committedZxid: 0 },
    ...logs(2, noOp(1), write(1, 2), write(1, 3)),
    ...logs(1, noOp(1), write(1, 2), noOp(2)),
    { type: 'syncPlanned', server: 'server1', learner: 'server2', committedZxid: 0 },
    { type: 'synchronised', server: 'server2', by: 'server1', kind },
  ]
}

test('a log is truncated at the conflict, not at the commit point', () => {
  assert.equal(check(diverged('TRUNC'), cut(zxidOf(1, 2))), '')
  assert.match(check(diverged('TRUNC'), cut(0)), /matches its leader's history up to 1:2/)
})

test('a server may find that it cannot truncate, and keep its log as it is', () => {
  assert.equal(check(diverged('TRUNC'), cut(zxidOf(1, 3))), '')
})

test('a snapshot erases nothing that the leader has in its log', () => {
  assert.equal(check(diverged('SNAP'), loads(2, zxidOf(1, 2), 'replaced')), '')
  assert.match(
    check(diverged('SNAP'), loads(2, zxidOf(1, 1), 'replaced')),
    /server2 replaces its log with a snapshot at 1:1, although it matches .* up to 1:2/,
  )
})

test('a server that repeats its repair may get an older snapshot', () => {
  const distrusts: Observation = { type: 'ledgerDistrusted', server: 'server2' }
  assert.equal(check(diverged('SNAP'), distrusts, loads(2, zxidOf(1, 1), 'replaced')), '')
})

test('only a Raft leader starts with an entry of its own epoch, and only with its no-op', () => {
  const starts = leads(1, 1, zxidOf(1, 1))
  const withNoOp = [logs(1, noOp(1)), applies(1, noOp(1)), starts]
  assert.equal(check(...withNoOp), '')
  assert.match(judge('paxos', undefined, withNoOp), /with 1:1 in its history/)
  assert.match(check(logs(1, write(1, 1)), applies(1, write(1, 1)), starts), /with 1:1 in its/)
})
