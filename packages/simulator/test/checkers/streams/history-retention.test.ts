import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HistoryRetention } from '../../../src/checkers/streams/history-retention.ts'
import type { Observation } from '../../../src/history/observation.ts'
import { newLeader, seconds, verdict } from '../wrong-chronicle.ts'

const server = 'server2'
const snapshot: Observation = { type: 'synchronised', server, by: 'server1', kind: 'SNAP' }
const following: Observation = {
  type: 'termStarted',
  server,
  role: 'following',
  epoch: 1,
  lastZxid: 9,
}

function retained(beginZxid: number, isBounded = false): Observation {
  return { type: 'retained', server, beginZxid, isBounded }
}

function ended(losesPower: boolean): Observation {
  return { type: 'serverEnded', server, losesPower, losesDisk: false }
}

function loaded(cause: 'replaced' | 'truncated'): Observation {
  return { type: 'loaded', server, cause } as Observation
}

function check(...observations: Observation[]): string {
  return verdict(new HistoryRetention(), observations) ?? 'correct'
}

test('a server loses history only to retention, a power failure, its disk or a snapshot', () => {
  assert.equal(check(retained(9, true)), 'correct')
  for (const cause of [ended(true), snapshot, { type: 'ledgerUnwritable', server } as const])
    assert.equal(check(cause, retained(9)), 'correct')
  assert.equal(check(loaded('replaced'), retained(9)), 'correct')
  assert.match(check(loaded('truncated'), retained(9)), /without a reason/)
  assert.match(check(ended(false), retained(9)), /without a reason/)
  assert.match(check(snapshot, following, retained(9)), /without a reason/)
})

test('a crash during a write may lose the copied history, but no more', () => {
  const copied = [snapshot, retained(9), following, retained(0)]
  const crash = { ...ended(false), wasWriting: true }
  assert.equal(check(...copied, crash, retained(9)), 'correct')
  assert.match(check(...copied, crash, retained(10)), /without a reason/)
  assert.match(check(...copied, ended(false), retained(9)), /without a reason/)
})

test('after the faults, a member copies the history that another has never lost', () => {
  const gap = [newLeader, snapshot, retained(9), following]
  const calm: Observation[] = [
    { type: 'faultsEnded', clients: [] },
    ...seconds(7),
    { type: 'ticked', server },
  ]
  assert.match(check(...gap, ...calm), /still lacks the history up to 9, which server1 has/)
  assert.equal(check(...gap, retained(0), ...calm), 'correct')
  const lost = { type: 'retained', server: 'server1', beginZxid: 9, isBounded: false } as const
  assert.equal(check({ ...snapshot, server: 'server1' }, lost, ...gap, ...calm), 'correct')
})
