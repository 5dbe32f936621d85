import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { SessionSuccession } from '../../../src/checkers/recipes/session-succession.ts'
import type { JobChanged } from '../../../src/history/healing-observation.ts'
import type { Connected, Observation } from '../../../src/history/observation.ts'
import {
  applied,
  connected,
  createBody,
  createSessionBody,
  invoked,
  judged,
  txnOf,
} from '../wrong-chronicle.ts'

const path = '/node'
const first = connected() as Connected
const renewed = (first.session + 1n) as SessionId
const rival = (first.session + 2n) as SessionId
const deletion: TxnBody = { type: OpCode.delete, path }
const replacement = { type: OpCode.multi, txns: [deletion, createBody(path, true)] } as TxnBody
const sessionEnd = applied(txnOf(3, { type: OpCode.closeSession, paths2Delete: [path] }, 0))
const close = invoked(9, { type: 'closeSession' })
const kept: Observation = { type: 'nodesKept', client: first.client, path }

function job(state: JobChanged['state'], session = first.session): Observation {
  return { type: 'jobChanged', client: first.client, recipe: 'mutex', session, state }
}

function writeBy(session: SessionId, body: TxnBody): Observation {
  return applied(txnOf(3, body, 3, session))
}

function problemOf(...observations: Observation[]): string | undefined {
  return judged(
    (_chronicle, committed) => new SessionSuccession(committed),
    [
      first,
      { ...first, session: renewed },
      { ...first, session: rival, client: 'rival' },
      applied(txnOf(1, createSessionBody, 0)),
      applied(txnOf(2, createBody(path, true))),
      ...observations,
    ],
  )
}

test('session-succession: a kept node is replaced in one transaction', () => {
  assert.equal(problemOf(kept, writeBy(renewed, replacement)), undefined)
  assert.match(problemOf(kept, writeBy(renewed, deletion))!, /has left a gap/)
  assert.equal(problemOf(writeBy(renewed, deletion)), undefined)
})

test('session-succession: a kept node may end with an expiry, but not with a close', () => {
  assert.equal(problemOf(kept, sessionEnd), undefined)
  assert.match(problemOf(kept, close, sessionEnd)!, /has left a gap/)
})

test("session-succession: a client does not replace another client's node", () => {
  assert.match(problemOf(kept, writeBy(rival, replacement))!, /rival has deleted/)
})

test('session-succession: a session is closed only after its own jobs have ended', () => {
  assert.match(problemOf(job('stopping'), close)!, /is still running/)
  assert.equal(problemOf(job('stopping'), job('ended'), close), undefined)
  assert.equal(problemOf(job('running', renewed), close), undefined)
})
