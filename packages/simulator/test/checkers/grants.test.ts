import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { accessPath, formatAccess, noRules } from '@quorate/replica/access/access-rules'
import { Grants } from '../../src/checkers/access/grants.ts'
import type { Observation } from '../../src/history/observation.ts'
import {
  applied,
  client,
  connected,
  invoked,
  ping,
  replied,
  setBody,
  setX,
  txnOf,
  verdict,
} from './wrong-chronicle.ts'

function grant(path: string, server = 'server1'): Observation {
  const grants = [{ subject: 'everyone', path, allow: 'write' } as const]
  const data = utf8Encode(formatAccess({ ...noRules, mode: 'enforce', grants })).slice()
  return { ...applied(txnOf(1, setBody(accessPath, 1, data))), server }
}

/** The tenant starts with a grant on `/x`. */
function judge(...chronicle: readonly Observation[]): string | undefined {
  const start = [grant('/x'), { ...connected(), client: 'tenant1' } as Observation]
  return verdict(new Grants(() => {}), [...start, ...chronicle])
}

const request = invoked(1, setX)
const success = replied(1, 1, setX)
const refusal = replied(1, 1, setX, { err: ErrorCode.NoAuth })

test('a request that overlaps the loss of its grant may have either result', () => {
  for (const reply of [success, refusal])
    assert.equal(judge(request, grant('/y'), reply), undefined)
})

test('a request that is sent after the loss of its grant must be refused', () => {
  assert.equal(judge(grant('/y'), request, refusal), undefined)
  assert.match(judge(grant('/y'), request, success)!, /rules forbid/)
})

test('the rules of another server justify no refusal', () => {
  assert.match(judge(grant('/y', 'server2'), request, refusal)!, /rules allow/)
})

test('an event may follow the loss of its grant, but not the reply to a later request', () => {
  const event: Observation = {
    type: 'notified',
    ...client,
    event: EventType.nodeDataChanged,
    path: '/x',
    zxid: 1,
  }
  assert.equal(judge(grant('/y'), event), undefined)
  assert.match(judge(grant('/y'), invoked(1, ping), replied(1, 1, ping), event)!, /rules forbid/)
})
