import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SingleChangeQuorum } from '../../../src/checkers/consensus/single-change-quorum.ts'
import {
  appends,
  applies,
  ends,
  judge,
  leads,
  loads,
  logs,
  noOp,
  reconfiguration,
  type Steps,
  write,
  zxidOf,
} from './log-ledgers.ts'

const check = (...steps: Steps): string =>
  judge('raft', (chronicle) => new SingleChangeQuorum(chronicle, 'raft'), steps)

const started = [
  ...[1, 2, 3, 4].flatMap((id) => logs(id, noOp(1))),
  ...applies(1, noOp(1)),
  leads(1, 1, zxidOf(1, 1)),
]

test('a transaction is delivered only when a quorum holds that very entry', () => {
  const own = logs(1, write(1, 2))
  const delivers = applies(1, write(1, 2))
  assert.equal(check(started, own, logs(2, write(1, 2)), delivers), '')
  const lacking = /server1 treats 1:2 as committed, but it is durable only on server1 of/
  assert.match(check(started, own, appends(2, write(1, 2)), delivers), lacking)
  assert.match(check(started, own, logs(2, noOp(2)), delivers), lacking)
})

test('a Raft leader does not start with entries of older terms only', () => {
  assert.match(
    check(logs(1, noOp(1)), logs(2, noOp(1)), applies(1, noOp(1)), leads(1, 2, zxidOf(1, 1))),
    /server1 treats 1:1 as committed in term 2 without an entry of that term/,
  )
})

test('a configuration counts from when it is appended, and alone', () => {
  const next = reconfiguration(zxidOf(1, 2), [1, 2, 3, 4])
  const onTwo = [started, logs(1, next), logs(2, next)]
  assert.match(check(...onTwo, applies(1, next)), /only on server1, server2 of .* membership 1:2/)
  assert.equal(check(...onTwo, logs(4, next), applies(1, next)), '')
})

test('a configuration changes one voter, after the last change and the no-op are committed', () => {
  const first = reconfiguration(zxidOf(1, 2), [1, 2])
  assert.match(
    check(started, appends(1, reconfiguration(zxidOf(1, 2), [1, 2, 4]))),
    /changes the votes of server3, server4/,
  )
  assert.match(
    check(started, appends(1, first, reconfiguration(zxidOf(1, 3), [1]))),
    /1:3 while 1:2 is not committed/,
  )
  assert.match(check(appends(1, noOp(1), first)), /before its term has started/)
})

test('a lost log counts until its server logs again', () => {
  const lost = [started, logs(1, write(1, 2)), logs(2, write(1, 2)), ends(2, true), loads(2, 0)]
  assert.equal(check(...lost, applies(1, write(1, 2))), '')
  assert.match(check(...lost, logs(2, noOp(1)), applies(1, write(1, 2))), /only on server1 of/)
})
