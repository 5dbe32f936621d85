import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { PartitionShares } from '../../../src/checkers/recipes/partition-shares.ts'
import type { Observation } from '../../../src/history/observation.ts'
import {
  applied,
  createBody,
  createSessionBody,
  judged,
  type Subject,
  txnOf,
} from '../wrong-chronicle.ts'

const shares: Subject = (_chronicle, committed) =>
  new PartitionShares(committed, { path: '/p', items: ['x', 'y'] })

const one = 1n as SessionId
const two = 2n as SessionId
const nodeOf = (item: string, number: number): string =>
  `/p/locks/${item}/id__lock__${String(number).padStart(10, '0')}`

/** Sessions one and two, and who of them stands in which line, first come first. */
function lines(
  ...standing: readonly (readonly [item: string, session: SessionId])[]
): Observation[] {
  const sessions = [one, two].map((session, at) =>
    applied(txnOf(at + 1, createSessionBody, 0, session)),
  )
  const nodes = standing.map(([item, session], at) =>
    applied(txnOf(at + 3, createBody(nodeOf(item, at), true), 0, session)),
  )
  return [...sessions, ...nodes]
}

function taken(
  client: string,
  session: SessionId,
  item: string,
  zxid: number,
  token = zxid,
): Observation {
  return { type: 'shareTaken', client, session, items: [item], tokens: [token], zxid }
}

function rested(client: string, items: readonly string[] | undefined): Observation {
  return { type: 'rested', client, views: new Map(), items, config: undefined }
}

const ended: Observation = { type: 'ended' }

test('partition-shares: who is given an item is first in the line for its lock', () => {
  const chronicle = lines(['x', one], ['x', two])
  assert.equal(judged(shares, [...chronicle, taken('a', one, 'x', 4)]), undefined)
  assert.match(judged(shares, [...chronicle, taken('b', two, 'x', 4)])!, /without being first/)
  assert.match(judged(shares, [...chronicle, taken('a', one, 'y', 4)])!, /without being first/)
})

test('partition-shares: nobody is given what another one has not given back', () => {
  const start = [...lines(['x', one], ['x', two]), taken('a', one, 'x', 4)]
  const removal = applied(txnOf(5, { type: OpCode.delete, path: nodeOf('x', 0) }))
  const late = taken('b', two, 'x', 5)
  assert.match(judged(shares, [...start, removal, late])!, /which a has not released/)
  const back: Observation = { type: 'shareEnded', client: 'a' }
  assert.equal(judged(shares, [...start, back, removal, late]), undefined)
  const over = applied(
    txnOf(5, { type: OpCode.closeSession, paths2Delete: [nodeOf('x', 0)] }, 0, one),
  )
  assert.equal(judged(shares, [...start, over, late]), undefined)
})

test('partition-shares: the tokens of an item rise from one owner to the next', () => {
  const back: Observation = { type: 'shareEnded', client: 'a', items: ['x'] }
  const start = [...lines(['x', one], ['x', two]), taken('a', one, 'x', 4, 3), back]
  assert.equal(judged(shares, [...start, taken('a', one, 'x', 4, 3)]), undefined)
  const removal = applied(txnOf(5, { type: OpCode.delete, path: nodeOf('x', 0) }))
  assert.equal(judged(shares, [...start, removal, taken('b', two, 'x', 5, 4)]), undefined)
  assert.match(judged(shares, [...start, removal, taken('b', two, 'x', 5, 3)])!, /after a had/)
})

test('partition-shares: in the end each item is in exactly one share', () => {
  const right = [rested('a', ['x']), rested('b', ['y']), rested('c', undefined), ended]
  assert.equal(judged(shares, right), undefined)
  assert.equal(judged(shares, [rested('a', undefined), ended]), undefined)
  assert.match(judged(shares, [rested('a', ['x']), ended])!, /y has 0 owners/)
  const both = [rested('a', ['x', 'y']), rested('b', ['y']), ended]
  assert.match(judged(shares, both)!, /y has 2 owners at the end: a, b/)
})
