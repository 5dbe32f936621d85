import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ownSessionXidMin } from '@quorate/protocol/client/xid-ranges'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { endedFenceCxid } from '../../../src/parts/log/takeover-fence.ts'
import { type RequestOrigin, RequestOrigins } from '../../../src/zab/learner/request-origins.ts'
import type { LearnerHandler } from '../../../src/zab/leader/learner-handler.ts'

const observer = { isGone: false } as LearnerHandler

test('syncs are answered in request order, and an unsolicited answer has no origin', () => {
  const origins = new RequestOrigins(true)
  const asked: RequestOrigin[] = ['self', observer, 'self']
  assert.equal(origins.syncAnswered(), undefined)
  for (const origin of asked) origins.syncAsked(origin)
  assert.deepEqual([origins.syncAnswered(), origins.syncAnswered()], asked.slice(0, 2))
  origins.syncAsked(observer)
  assert.deepEqual([origins.syncAnswered(), origins.syncAnswered()], ['self', observer])
  assert.equal(origins.syncAnswered(), undefined)
})

test("a late write of Quorate's client does not disconnect it while it asks for outcomes", () => {
  const session = 1n as SessionId
  const request = { session, type: 0, body: new Uint8Array(0), identities: [] }
  const origins = new RequestOrigins(true)
  origins.claim(session, 'self')
  origins.forwarded({ ...request, cxid: -600 }, 'self')
  assert.equal(origins.originThatMayAwait({ ...request, cxid: 5 }), 'self')
  assert.equal(origins.originThatMayAwait({ ...request, cxid: ownSessionXidMin + 5 }), undefined)
})

test('a question whether a session has ended does not disconnect it, unlike a late fence of its own', () => {
  const session = 1n as SessionId
  const request = { session, type: 0, body: new Uint8Array(0), identities: [] }
  const origins = new RequestOrigins(true)
  origins.claim(session, observer)
  origins.forwarded({ ...request, cxid: 5 }, observer)
  assert.equal(origins.originThatMayAwait({ ...request, cxid: endedFenceCxid }), undefined)
  assert.equal(origins.originThatMayAwait({ ...request, cxid: endedFenceCxid - 6 }), observer)
})
