import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { ReplyLeases } from '../../../src/checkers/sessions/reply-leases.ts'
import type { Observation } from '../../../src/history/observation.ts'
import {
  applied,
  connected,
  createSessionBody,
  invoked,
  judged,
  ping,
  proposed,
  replied,
  seconds,
  txnOf,
} from '../wrong-chronicle.ts'

const end = txnOf(2, { type: OpCode.closeSession, paths2Delete: [] }, 0)
const expiry = [proposed(end), applied(end)]
const request = invoked(1, ping)
const reply = replied(1, 1, ping)

function problemOf(...observations: Observation[]): string | undefined {
  const begin = [applied(txnOf(1, createSessionBody, 0)), connected()]
  return judged((chronicle) => new ReplyLeases(chronicle), [...begin, ...observations])
}

test('reply-leases: a reply promises two thirds of the timeout from the sending of its request', () => {
  assert.match(problemOf(request, reply, ...seconds(0.6), ...expiry)!, /end of the lease/)
  assert.equal(problemOf(request, ...seconds(0.7), reply, ...expiry), undefined)
})

test('reply-leases: a request promises nothing until it is answered, even after the expiry', () => {
  assert.equal(problemOf(request, ...expiry), undefined)
  assert.match(problemOf(request, ...expiry, reply)!, /end of the lease/)
})
