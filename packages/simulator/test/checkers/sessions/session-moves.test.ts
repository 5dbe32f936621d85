import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { SessionMoves } from '../../../src/checkers/sessions/session-moves.ts'
import type { Observation, TermStarted } from '../../../src/history/observation.ts'
import { TxnChronicle } from '../../../src/history/txn-chronicle.ts'
import {
  client,
  connected,
  createBody,
  createSessionBody,
  invoked,
  proposed,
  replied,
  session,
  setX,
  txnOf,
  verdict,
} from '../wrong-chronicle.ts'

const leads: TermStarted = {
  type: 'termStarted',
  server: 'server1',
  role: 'leading',
  epoch: 1,
  lastZxid: 0,
}
const asked: Observation = { type: 'invoked', ...client, xid: 7, operation: setX }
const sync = { type: 'sync', path: '/' } as const
const created = proposed(txnOf(1, createSessionBody, 0))
const moved: Observation = connected(2)
const movedElsewhere = { ...moved, server: 'server2' } as Observation
const follows: TermStarted = { ...leads, server: 'server2', role: 'following' }
const election: readonly Observation[] = [leads, follows].map((term) => ({ ...term, epoch: 2 }))

/** What is said when the transaction that follows these observations is committed. */
function outcome(before: readonly Observation[], txn: Txn): string | undefined {
  const chronicle = new TxnChronicle()
  const checker = new SessionMoves(chronicle)
  for (const observation of [leads, follows, connected(), asked, ...before, proposed(txn)])
    assert.equal(checker.observe(observation, 0), undefined, 'it is not yet committed')
  chronicle.commit(chronicle.add(chronicle.root, txn, undefined))
  return checker.observe(leads, 0)
}

test('session-moves: what was asked for on a connection that the session has left is not carried out', () => {
  const carriedOut = txnOf(2, createBody('/x'), 7)
  assert.equal(outcome([created], carriedOut), undefined)
  assert.match(outcome([created, moved], carriedOut)!, /that the session had left/)
  assert.match(outcome([created, movedElsewhere], carriedOut)!, /that the session had left/)
  const refused = txnOf(2, { type: OpCode.error, err: -118 }, 7)
  assert.equal(outcome([created, moved], refused), undefined)
})

test('session-moves: a leader that was replaced does not take a session away from its successor', () => {
  const carriedOut = txnOf(2, createBody('/x'), 7)
  const old: Observation = { ...leads, server: 'server2', epoch: 0 }
  assert.equal(outcome([created, old, movedElsewhere], carriedOut), undefined)
  assert.match(outcome([created, old, follows, movedElsewhere], carriedOut)!, /had left/)
})

test('session-moves: what a local session asked its server for may be carried out after it came back there', () => {
  const carriedOut = txnOf(2, createBody('/x'), 7)
  assert.equal(outcome([moved], carriedOut), undefined)
  assert.match(outcome([movedElsewhere], carriedOut)!, /that the session had left/)
  assert.match(outcome([moved, created], carriedOut)!, /that the session had left/, 'upgraded')
})

test('session-moves: a later leader may apply a write from an earlier connection, until the client has written or synced', () => {
  const late = txnOf(2, createBody('/x'), 7)
  assert.equal(outcome([created, movedElsewhere, ...election], late), undefined)
  for (const operation of [setX, sync]) {
    const fence = replied(8, 1, operation, { connection: 2 })
    const problem = outcome([created, movedElsewhere, fence, ...election], late)
    assert.match(problem!, /request 7 of client1 is applied as 2, .* synced on n2 at 1/)
  }
})

test('session-moves: a connection is not resumed after its client has synced on a later one in an earlier epoch', () => {
  const move = [leads, follows, connected(), created, movedElsewhere, ...election]
  const resumed: Observation = { type: 'resumed', server: 'server1', connection: 1 }
  const after = (...events: readonly Observation[]): string | undefined =>
    verdict(new SessionMoves(new TxnChronicle()), [...move, ...events, resumed])
  const [earlier, current] = [1, 2].map((epoch) =>
    replied(8, makeZxid(epoch, 5), sync, { connection: 2 }),
  )
  assert.match(after(earlier)!, /server1 resumes n1, .* synced on n2 at 1:5/)
  assert.equal(after(current), undefined, 'the new leader knows the owner')
  assert.equal(after(), undefined, 'the log does not show the move')
})

/** The verdict on a sync whose reply arrives after a write of the old connection was committed as 2. */
function afterSyncAt(zxid: number): string | undefined {
  const chronicle = new TxnChronicle()
  const checker = new SessionMoves(chronicle)
  verdict(checker, [leads, follows, connected(), invoked(7, setX), created, movedElsewhere])
  chronicle.commit(chronicle.add(chronicle.root, txnOf(2, createBody('/x'), 7), undefined))
  return checker.observe(replied(8, zxid, sync, { connection: 2 }), 0)
}

test('session-moves: a late write is found if the reply to the sync arrives after its commit', () => {
  assert.equal(afterSyncAt(2), undefined)
  assert.match(afterSyncAt(1)!, /request 7 of client1 is applied as 2/)
})

test('session-moves: a session is not taken from the connection that its client uses', () => {
  const moment = { server: 'server1', connection: 1 }
  const taken: Observation = { type: 'dropped', ...moment, code: 'SESSION_MOVED' }
  const visits = [connected(0), connected(1)]
  const after = (...events: readonly Observation[]): string | undefined =>
    verdict(new SessionMoves(new TxnChronicle()), [leads, follows, ...visits, ...events, taken])
  assert.match(after()!, /server1 closes n1 .* but client1 uses that connection/)
  assert.match(after(replied(1, 1, sync), ...election)!, /client1 uses that connection/)
  assert.equal(after(...election), undefined, 'the new leader cannot know of the connection')
  assert.equal(after({ type: 'disconnected', ...client }), undefined)
  const handshake = { server: 'server2', client: 'client1', connection: 9 }
  assert.equal(after({ type: 'accepted', ...handshake }), undefined)
  const released: Observation = { type: 'released', ...moment, reason: 'moved' }
  const alone = verdict(new SessionMoves(new TxnChronicle()), [leads, connected(), released])
  assert.match(alone!, /client1 uses that connection/)
})

test('session-moves: a session that is long over is given to nobody', () => {
  const chronicle = new TxnChronicle()
  const checker = new SessionMoves(chronicle)
  checker.observe(connected(), 0)
  const end = txnOf(1, { type: OpCode.closeSession, paths2Delete: [] }, 0)
  chronicle.commit(chronicle.add(chronicle.root, end, undefined))
  checker.observe(leads, 1_000)
  assert.equal(checker.observe(connected(), 2_000_000), undefined)
  assert.match(checker.observe(connected(), 4_000_000)!, new RegExp(`session ${session}`))
  // Its client stood still before it read the answer.
  checker.observe({ type: 'arrived', isFromDialler: false, connection: 3 }, 2_000_000)
  assert.equal(checker.observe(connected(3), 9_000_000), undefined)
})
