import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { NeedlessWaits } from '../../../src/checkers/sessions/needless-waits.ts'
import type { Observation } from '../../../src/history/observation.ts'
import {
  applied,
  client,
  connected,
  createSessionBody,
  invoked,
  judged,
  newLeader,
  proposed,
  replied,
  setBody,
  setX,
  txnOf,
} from '../wrong-chronicle.ts'

const other = 0x200n as SessionId
const created = txnOf(1, createSessionBody, 0)
const stalled = proposed(txnOf(2, setBody('/x', 1), 1, other))
const asked = { type: 'resumeAsked', ...client, server: 'server1' } as const
const read = { type: 'exists', path: '/x', watch: false } as const

function idle(length: number, connections = [1]): Observation[] {
  return Array.from({ length }, () => ({ type: 'linksIdle', leader: 'server1', connections }))
}

function judge(...observations: Observation[]) {
  const begun = [{ ...newLeader, lastZxid: 0 }, proposed(created), applied(created), stalled]
  return judged((chronicle) => new NeedlessWaits(chronicle), [...begun, ...observations])
}

test('needless-waits: a handshake may take some round trips, but not wait for another’s write', () => {
  assert.equal(judge(asked, ...idle(10), connected(), ...idle(20)), undefined)
  assert.match(judge(asked, ...idle(20))!, /the handshake of client1/)
})

test('needless-waits: a handshake may wait for its link, its own transaction, a refusal or a leader', () => {
  assert.equal(judge(asked, ...idle(20, [])), undefined)
  const reasons: Observation[] = [
    proposed(txnOf(3, createSessionBody, 0)),
    proposed(txnOf(3, { type: OpCode.closeSession, paths2Delete: [] }, 0)),
    { ...asked, session: 0x300n as SessionId },
    { type: 'termEnded', server: 'server1' },
  ]
  for (const reason of reasons) assert.equal(judge(asked, reason, ...idle(20)), undefined)
})

test('needless-waits: a plain read does not wait for another’s write', () => {
  const sent = [connected(), invoked(1, read), invoked(2, read), ...idle(10)]
  assert.equal(judge(...sent, replied(1, 1, read), ...idle(10)), undefined)
  assert.match(judge(...sent, ...idle(10))!, /read 1 of client1/)
})

test('needless-waits: a read may wait after a write, a sync or a linearizable read', () => {
  for (const first of [
    setX,
    { type: 'sync', path: '/' },
    { ...read, isLinearizable: true },
  ] as const)
    assert.equal(judge(connected(), invoked(1, first), invoked(2, read), ...idle(20)), undefined)
})

test('needless-waits: a full store of the leader excuses only a handshake with a learner', () => {
  const server = 'server2'
  const following = { ...newLeader, server, role: 'following', lastZxid: 1 } as const
  const full = idle(20).map((it) => Object.assign(it, { isStoreFull: true }))
  assert.equal(judge(following, { ...asked, server }, ...full), undefined)
  assert.match(judge(following, { ...asked, server }, ...idle(20))!, /server2 leaves the handshake/)
  assert.match(judge(following, { ...asked, server }, ...full, ...idle(20))!, /the handshake/)
  assert.match(judge(asked, ...full)!, /server1 leaves the handshake/)
  assert.match(judge(connected(), invoked(1, read), ...full)!, /server1 leaves read 1/)
  const atLearner = [following, { ...connected(), server }, invoked(1, read)]
  assert.match(judge(...atLearner, ...full)!, /server2 leaves read 1/)
})
