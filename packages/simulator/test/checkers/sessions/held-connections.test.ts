import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { HeldConnections } from '../../../src/checkers/sessions/held-connections.ts'
import { NeedlessReloads } from '../../../src/checkers/sessions/needless-reloads.ts'
import type { TreeView } from '../../../src/history/tree-view.ts'
import type { Observation, Released } from '../../../src/history/observation.ts'
import { TxnChronicle } from '../../../src/history/txn-chronicle.ts'
import {
  applied,
  createSessionBody,
  invoked,
  judged,
  proposed,
  seconds,
  session,
  txnOf,
} from '../wrong-chronicle.ts'

const server = 'server1'
const moment = { server, connection: 1 }
const attached = {
  type: 'attached',
  ...moment,
  session,
  timeoutMs: 4_500,
  isHoldable: true,
} as const
const heard: Observation = { type: 'peerHeard', server, connection: 9, from: 'leaders' }
const ended: Observation = { type: 'termEnded', server }
const ticked: Observation = { type: 'ticked', server }
const sent: Observation = { type: 'serverSent', ...moment }
const resumed: Observation = { type: 'resumed', ...moment }
const closed = { type: 'serverClosed', ...moment, isLost: false } as const
const created = applied(txnOf(1, { type: OpCode.createSession, timeOut: attached.timeoutMs }, 0))

function follows(epoch: number): Observation {
  return { type: 'termStarted', server, role: 'following', epoch, lastZxid: 1 }
}

function released(reason: Released['reason']): Observation {
  return { type: 'released', ...moment, reason }
}

/** The verdict on a follower that has just heard from its leader. It may hold its connection for 1.5 s. */
function after(...events: readonly Observation[]): string | undefined {
  const chronicle = [created, follows(1), attached, heard, ...events]
  return judged((txns) => new HeldConnections(txns), chronicle)
}

test('held-connections: a server sends nothing while it has no term', () => {
  assert.equal(after(sent, ended, follows(2), resumed, sent), undefined)
  assert.match(after(ended, sent)!, /server1 sends on n1 while it has no term/)
  const readOnly = { ...attached, connection: 2 }
  assert.equal(after(ended, readOnly, { ...sent, connection: 2 }), undefined)
})

test('held-connections: the bound counts from the last contact with the leader', () => {
  assert.equal(after(ended, ...seconds(1), ticked), undefined)
  assert.equal(after(...seconds(1), heard, ended, ...seconds(1), ticked), undefined)
  assert.match(after(...seconds(1), ended, ...seconds(1), ticked)!, /still holds n1/)
})

test('held-connections: packets that waited for the disk may count as contact, but need not', () => {
  const buffered = [...seconds(1), { ...heard, isBuffered: true }, ended, ...seconds(1)]
  assert.equal(after(...buffered, ticked), undefined)
  assert.equal(after(...buffered, released('timeout')), undefined)
  assert.match(after(...buffered, ...seconds(1), ticked)!, /still holds n1/)
})

test('held-connections: the close of a connection that has reconfigured may wait for the disk', () => {
  const reconfigured = invoked(1, { type: 'reconfig', leaving: '3', version: -1 })
  const expired: Observation = { type: 'sessionExpired', server, session }
  const overdue = [ended, ...seconds(2), ticked]
  assert.equal(after(reconfigured, expired, ...overdue), undefined)
  assert.match(after(reconfigured, ...overdue)!, /still holds n1/)
  assert.match(after(expired, ...overdue)!, /still holds n1/)
})

test('held-connections: a paused server releases as soon as it runs again', () => {
  assert.equal(after(ended, ...seconds(3), released('timeout'), closed, ticked), undefined)
})

test('held-connections: only a term that resumes the connection extends the bound', () => {
  const rejoin = [ended, ...seconds(1), follows(1), heard]
  assert.equal(after(...rejoin, resumed, ended, ...seconds(1), ticked), undefined)
  assert.match(after(...rejoin, ended, ...seconds(1), ticked)!, /still holds n1/)
})

test('held-connections: a server closes a connection only for a reason that it reports', () => {
  assert.match(after(ended, closed)!, /closes n1 without reporting a reason/)
  assert.equal(after(ended, { ...closed, isLost: true }), undefined)
  assert.equal(after({ type: 'dropped', ...moment, code: 'CLIENT_SILENT' }, closed), undefined)
  assert.equal(after(invoked(1, { type: 'closeSession' }), closed), undefined)
  assert.match(after(released(undefined))!, /configured to hold/)
  assert.equal(after({ ...attached, isHoldable: false }, released(undefined), closed), undefined)
})

test('held-connections: a truncation reloads the tree only if there was a reason to apply the tail', () => {
  const tail = txnOf(2, createSessionBody, 0)
  const diff: Observation = { type: 'synchronised', server, by: 'server2', kind: 'DIFF' }
  const verdict = (...between: readonly Observation[]): string | undefined => {
    const reloads = new NeedlessReloads()
    const cut: Observation = { type: 'ledgerTruncated', server, zxid: 1 }
    for (const it of [created, proposed(tail), ended, ...between, cut]) reloads.observe(it, 0)
    const view = { lastZxid: 1 } as TreeView
    return reloads.observe({ type: 'loaded', server, cause: 'truncated', view }, 0)
  }
  assert.equal(verdict(diff, applied(tail)), undefined)
  assert.equal(verdict({ type: 'ledgerRequested', server }, applied(tail)), undefined)
  assert.match(verdict(applied(tail), diff)!, /had no reason/)
  assert.match(verdict()!, /had no reason/)
})

test('held-connections: the reason for a release is true', () => {
  assert.match(after(ended, ...seconds(1), released('timeout'))!, /could have held it/)
  assert.equal(after(...seconds(2), released('timeout'), closed, ended), undefined)

  assert.match(after(ended, released('session'))!, /is alive/)
  const otherTimeout = applied(txnOf(2, createSessionBody, 0))
  assert.equal(after(otherTimeout, ended, released('session')), undefined)
  const close = proposed(txnOf(2, { type: OpCode.closeSession, paths2Delete: [] }, 0))
  assert.equal(after(close, ended, released('session')), undefined)

  const snapshot: Observation = { type: 'synchronised', server, by: 'server2', kind: 'SNAP' }
  assert.equal(after(ended, released('history'), snapshot, follows(2)), undefined)
  assert.match(after(ended, released('history'), follows(2))!, /has kept its history/)

  assert.equal(after(ended, follows(1), released('leader')), undefined)
  assert.match(after(ended, follows(2), released('leader'))!, /not rejoined the same leader/)
  assert.match(after(ended, follows(2), released('unreachable'))!, /it is following/)
  assert.match(after(released('handshake'))!, /has a session/)
})

test('held-connections: only an observer releases a connection for a write that was refused', () => {
  const observes: Observation = {
    type: 'termStarted',
    server,
    role: 'observing',
    epoch: 1,
    lastZxid: 1,
  }
  const refused = applied(txnOf(2, { type: OpCode.error, err: ErrorCode.BadArguments }))
  const failed = applied(txnOf(2, { type: OpCode.error, err: ErrorCode.NoNode }))
  assert.equal(after(observes, ended, refused, released('leader')), undefined)
  assert.match(after(observes, ended, failed, released('leader'))!, /not rejoined/)
  assert.match(after(ended, refused, released('leader'))!, /not rejoined/)
})

/** The verdict on a leader that last heard its learner 2 s ago, and whose term ended 1 s ago. */
function verdictWith(weight: number): string | undefined {
  const text = `server.1=a,server.2=b,group.1=1:2,weight.1=${weight}`
  const chronicle: Observation[] = [
    { type: 'membershipChanged', server, text },
    { type: 'termStarted', server, role: 'leading', epoch: 1, lastZxid: 1 },
    attached,
    { type: 'peerHeard', server, connection: 9, from: 'learners' },
  ]
  const later = [...seconds(1), ended, ...seconds(1), ticked]
  return judged((txns) => new HeldConnections(txns), [created, ...chronicle, ...later])
}

test('a leader that is a quorum by its weight is in contact until its term ends', () => {
  assert.equal(verdictWith(2), undefined)
  assert.match(verdictWith(1)!, /still holds n1/)
})

test('held-connections: a leader need not count the bytes that it reads as its term ends', () => {
  const leads: Observation = { type: 'termStarted', server, role: 'leading', epoch: 1, lastZxid: 1 }
  const learner: Observation = { type: 'peerHeard', server, connection: 9, from: 'learners' }
  const checker = new HeldConnections(new TxnChronicle())
  const verdictAfter = (pauseUs: number): string | undefined => {
    checker.observe({ type: 'serverEnded', server, losesPower: true, losesDisk: false }, 0)
    for (const event of [leads, attached, learner]) checker.observe(event, 0)
    checker.observe(learner, pauseUs)
    return checker.observe(released('timeout'), pauseUs)
  }
  assert.equal(verdictAfter(2_000_000), undefined)
  assert.match(verdictAfter(500_000)!, /could have held it/)
})
