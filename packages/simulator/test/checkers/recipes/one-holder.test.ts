import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { OneHolder } from '../../../src/checkers/recipes/one-holder.ts'
import type { Observation } from '../../../src/history/observation.ts'
import { applied, createBody, createSessionBody, judged, txnOf } from '../wrong-chronicle.ts'

const path = '/lock'
const begin = txnOf(1, createSessionBody, 0)
const session = begin.header.clientId
const creation = txnOf(2, { ...createBody(path), ephemeral: true } as TxnBody)
const expiry = applied(txnOf(3, { type: OpCode.closeSession, paths2Delete: [path] }, 0))
const close = applied(txnOf(3, { type: OpCode.closeSession, paths2Delete: [path] }))

function holding(isBelieved: boolean, { isWorking = false, isInStep = false } = {}): Observation {
  return {
    type: 'holding',
    client: 'c',
    session,
    pathPrefix: path,
    isBelieved: () => isBelieved,
    isWorking: () => isWorking,
    isInStep: () => isInStep,
  }
}

function deletionBy(clientId: SessionId): Observation {
  const txn = txnOf(3, { type: OpCode.delete, path })
  return applied({ ...txn, header: { ...txn.header, clientId } })
}

function problemOf(...observations: Observation[]): string | undefined {
  const chronicle = [applied(begin), applied(creation), ...observations]
  return judged((_chronicle, committed) => new OneHolder(committed), chronicle)
}

test('one-holder: a holder gives up before its expiry commits', () => {
  assert.equal(problemOf(holding(false), expiry), undefined)
  assert.match(problemOf(holding(true), expiry)!, /its session has expired/)
})

test('one-holder: a grant that is reported after the expiry is already lost', () => {
  assert.equal(problemOf(expiry, holding(false)), undefined)
  assert.match(problemOf(expiry, holding(true))!, /its session has expired/)
})

test('one-holder: only a deletion by another client may surprise a holder', () => {
  assert.equal(problemOf(holding(true), deletionBy((session + 1n) as SessionId)), undefined)
  assert.match(problemOf(holding(true), deletionBy(session))!, /it has deleted that node/)
})

test('one-holder: a job that outlives its loss keeps the node while the session lives', () => {
  const working = holding(false, { isWorking: true })
  assert.match(problemOf(working, deletionBy(session))!, /its job is still running/)
  assert.equal(problemOf(working, expiry), undefined)
  assert.equal(problemOf(holding(false), deletionBy(session)), undefined)
})

test('one-holder: a holder gives up before its own close commits, but its job may still run', () => {
  assert.match(problemOf(holding(true), close)!, /it has closed its session/)
  assert.equal(problemOf(holding(false, { isWorking: true }), close), undefined)
})

test('one-holder: a step ends before the node is deleted, unless another client deletes it', () => {
  const inStep = holding(false, { isInStep: true })
  assert.match(problemOf(inStep, expiry)!, /is still in a step/)
  assert.equal(problemOf(inStep, deletionBy((session + 1n) as SessionId)), undefined)
})

test('one-holder: a holder is judged by its newest node, not by that of an abandoned attempt', () => {
  const chronicle = [
    applied(txnOf(3, { ...createBody('/lock2'), ephemeral: true } as TxnBody)),
    applied(txnOf(4, { type: OpCode.delete, path })),
    holding(true),
  ]
  assert.equal(problemOf(...chronicle), undefined)
  const deletion = applied(txnOf(5, { type: OpCode.delete, path: '/lock2' }))
  assert.match(problemOf(...chronicle, deletion)!, /holds \/lock2, although it has deleted/)
})
