/** The rules of the memberships checker that differ for Raft and Paxos. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Memberships } from '../../../src/checkers/consensus/memberships.ts'
import { reconfigurationIn } from '../../../src/history/electorate.ts'
import type { Observation } from '../../../src/history/observation.ts'
import {
  appends,
  applies,
  judge,
  leads,
  logs,
  reconfiguration,
  type Steps,
  write,
  zxidOf,
} from './log-ledgers.ts'

const check = (...steps: Steps): string =>
  judge('paxos', (chronicle) => new Memberships(chronicle, 'paxos'), steps)

test('a removed leader delivers what is in flight, but proposes nothing more', () => {
  const txns = [reconfiguration(zxidOf(1, 1), [2, 3]), write(1, 2)]
  const removed = [leads(1, 1, 0), logs(1, ...txns), applies(1, ...txns)]
  assert.equal(check(...removed), '')
  assert.match(check(...removed, appends(1, write(1, 3))), /proposes 1:3 after losing its vote/)
})

test('a server that is elected without a vote proposes nothing', () => {
  assert.equal(check(leads(4, 1, 0)), '')
  assert.match(check(leads(4, 1, 0), appends(4, write(1, 1))), /server4 proposes 1:1 after losing/)
})

test('only a leader that starts at once may activate an uncommitted membership', () => {
  const txn = reconfiguration(zxidOf(1, 1), [1, 2])
  const { text } = reconfigurationIn(txn)!
  const activates: Observation = { type: 'membershipChanged', server: 'server1', text }
  const activated = [logs(1, txn), applies(1, txn), activates]
  assert.equal(check(...activated, leads(1, 2, zxidOf(1, 1))), '')
  assert.match(
    check(...activated, logs(2, txn)),
    /server1 has activated membership 1:1, which is not/,
  )
})
