import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { LockWarnings } from '../../../src/checkers/sessions/lock-warnings.ts'
import type { Observation } from '../../../src/history/observation.ts'
import {
  applied,
  connected,
  createSessionBody,
  judged,
  proposed,
  seconds,
  txnOf,
} from '../wrong-chronicle.ts'

const at = { server: 'server1', connection: 1 }
const sent: Observation = { type: 'serverSent', ...at }
const ping: Observation[] = [{ type: 'arrived', isFromDialler: true, connection: 1 }, sent]

function expiryAfter(before: Observation[], after: Observation[] = []) {
  const begin = txnOf(1, createSessionBody, 0)
  const end = txnOf(2, { type: OpCode.closeSession, paths2Delete: [] }, 0)
  return judged(
    (chronicle) => new LockWarnings(chronicle),
    [
      { type: 'accepted', client: 'client1', ...at },
      proposed(begin),
      applied(begin),
      connected(),
      ...seconds(0.5),
      ...before,
      proposed(end),
      applied(end),
      ...after,
    ],
  )
}

test('lock-warnings: a close or a long silence precedes an expiry', () => {
  assert.match(expiryAfter([...ping, ...seconds(0.6)])!, /still believes/)
  assert.equal(expiryAfter([...ping, ...seconds(0.7)]), undefined)
  assert.equal(expiryAfter([...ping, { type: 'serverClosed', isLost: false, ...at }]), undefined)
})

test('lock-warnings: a running server warns a client that receives but does not ping', () => {
  assert.equal(expiryAfter([sent, ...seconds(0.5)]), undefined)
  assert.match(
    expiryAfter([sent, ...seconds(0.5)], [{ type: 'ticked', server: 'server1' }])!,
    /still believes/,
  )
})
