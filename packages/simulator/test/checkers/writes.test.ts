import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { AcknowledgedWrites } from '../../src/checkers/consensus/acknowledged-writes.ts'
import { AppliedOnce } from '../../src/checkers/consensus/applied-once.ts'
import { MultiAtomicity } from '../../src/checkers/multi-atomicity.ts'
import { ReplyOrder } from '../../src/checkers/reply-order.ts'
import { WriteOrder } from '../../src/checkers/write-order.ts'
import { ZxidOrder } from '../../src/checkers/consensus/zxid-order.ts'
import type { Answer, Operation, WriteOperation } from '../../src/client/operation.ts'
import type { Observation } from '../../src/history/observation.ts'
import {
  applied,
  connected,
  createBody,
  invoked,
  judged,
  ping,
  proposed,
  recovered,
  replied,
  session,
  setBody,
  setX,
  statOf,
  type Subject,
  txnOf,
  verdict,
} from './wrong-chronicle.ts'

/** What {@link setX} asks for. */
const setX1 = setBody('/x', 1, Uint8Array.of(0x61))
const acknowledgedWrites: Subject = (chronicle) => new AcknowledgedWrites(chronicle)
const appliedOnce: Subject = (chronicle) => new AppliedOnce(chronicle)
const writeOrder: Subject = (chronicle) => new WriteOrder(chronicle)

test('acknowledged-writes: a server may not come back without what a reply has shown', () => {
  const chronicle = [applied(txnOf(1, setX1)), replied(1, 1, setX)]
  assert.equal(judged(acknowledgedWrites, [...chronicle, recovered(1)]), undefined)
  assert.match(judged(acknowledgedWrites, [...chronicle, recovered(0)])!, /recovered with 0/)
})

test('acknowledged-writes: what a read has shown counts as well', () => {
  const read = replied(1, 1, { type: 'getData', path: '/x', watch: false })
  const chronicle = [applied(txnOf(1, setBody('/x', 1))), read, recovered(0)]
  assert.match(judged(acknowledgedWrites, chronicle)!, /was shown 1/)
})

test('acknowledged-writes: nothing is shown before it is committed', () => {
  const read = replied(1, 1, { type: 'getData', path: '/x', watch: false })
  const logged = proposed(txnOf(1, setBody('/x', 1)))
  assert.match(judged(acknowledgedWrites, [logged, read])!, /is shown 1 .* not committed/)
  const readOnly = { ...connected(), isReadOnly: true }
  assert.equal(judged(acknowledgedWrites, [logged, readOnly, read]), undefined)
})

test('acknowledged-writes: a reply may not name a transaction of somebody else', () => {
  const other = applied(txnOf(1, setBody('/x', 1), 7))
  assert.match(judged(acknowledgedWrites, [other, replied(1, 1, setX)])!, /request 7/)
  assert.match(judged(acknowledgedWrites, [replied(1, 1, setX)])!, /is missing/)
})

const told = (operation: Operation, body: TxnBody, answer: Answer = {}, err = 0) =>
  judged(acknowledgedWrites, [applied(txnOf(1, body)), replied(1, 1, operation, { answer, err })])

test('acknowledged-writes: a write has done what it was asked for and what its reply says', () => {
  const { ephemeral, persistentSequential } = CreateMode
  const create = { type: 'create', path: '/m', data: '' } as const
  const failure: TxnBody = { type: OpCode.error, err: ErrorCode.NoNode }
  assert.equal(told(setX, failure, {}, ErrorCode.NoNode), undefined)
  assert.match(told(setX, failure)!, /does not match that result/)
  assert.match(told(setX, setBody('/x', 1, Uint8Array.of(0x62)))!, /does not match that result/)
  assert.match(told(setX, setX1, {}, ErrorCode.BadVersion)!, /does not match that result/)
  const member: Operation = { ...create, mode: ephemeral }
  assert.equal(told(member, createBody('/m', true), { path: '/m' }), undefined)
  assert.match(told(member, createBody('/m'), { path: '/m' })!, /does not match that result/)
  const item: Operation = { ...create, mode: persistentSequential }
  assert.equal(told(item, createBody('/m0000000007'), { path: '/m0000000007' }), undefined)
  assert.match(
    told(item, createBody('/m0000000007'), { path: '/m0000000008' })!,
    /does not match that result/,
  )
  const both: Operation = { type: 'multi', operations: [setX, member] as WriteOperation[] }
  const results = [
    { type: OpCode.setData, stat: statOf({}) },
    { type: OpCode.create, path: '/m' },
  ]
  const half = (second: TxnBody) =>
    told(both, { type: OpCode.multi, txns: [setX1, second] }, { results })
  assert.equal(half(createBody('/m', true)), undefined)
  assert.match(half(createBody('/n', true))!, /does not match that result/)
})

test('applied-once: one request has one transaction', () => {
  const chronicle = [applied(txnOf(1, setBody('/x', 1), 5)), applied(txnOf(2, setBody('/x', 2), 5))]
  assert.match(judged(appliedOnce, chronicle)!, /request 5 .* twice, as transactions 1 and 2/)
})

const names = (...numbers: number[]): Observation[] =>
  numbers.map((number, at) =>
    applied(txnOf(at + 1, createBody(`/queue/item-${String(number).padStart(10, '0')}`))),
  )

test('applied-once: the numbers of sequential names grow', () => {
  assert.equal(judged(appliedOnce, names(1, 2, 5)), undefined)
  assert.match(judged(appliedOnce, names(1, 5, 2))!, /assigned after number 5/)
})

test('applied-once: a parent gives out each sequence number once, versions grow by one', () => {
  const name = '/queue/item-0000000001'
  const remove = { type: OpCode.delete, path: name }
  const twice = [
    applied(txnOf(1, createBody(name))),
    applied(txnOf(2, remove)),
    applied(txnOf(3, createBody(name))),
  ]
  assert.match(judged(appliedOnce, twice)!, /was assigned after number 1/)
  const underNewParent = [
    ...twice.slice(0, 2),
    applied(txnOf(3, createBody('/queue'))),
    applied(txnOf(4, createBody(name))),
  ]
  assert.equal(judged(appliedOnce, underNewParent), undefined)
  const jump = [applied(txnOf(1, createBody('/x'))), applied(txnOf(2, setBody('/x', 2)))]
  assert.match(judged(appliedOnce, jump)!, /from 0 to 2/)
})

test('reply-order: replies come in the order of the requests, one for each', () => {
  const asked = [invoked(1, setX), invoked(-2, ping)]
  const right = [...asked, replied(1, 1, setX), replied(-2, 1, ping)]
  assert.equal(verdict(new ReplyOrder(), right), undefined)
  assert.match(
    verdict(new ReplyOrder(), [...asked, replied(-2, 1, ping)])!,
    /the reply to 1 was due/,
  )
  assert.match(verdict(new ReplyOrder(), [...right, replied(1, 1, setX)])!, /none was due/)
})

test('zxid-order: a session never goes back, not even on another connection', () => {
  const chronicle = [replied(1, 5, ping), replied(2, 5, ping)]
  assert.equal(verdict(new ZxidOrder(), chronicle), undefined)
  const back = replied(3, 4, ping, { connection: 2 })
  assert.match(verdict(new ZxidOrder(), [...chronicle, back])!, /saw 4 after 5/)
  const other = { ...back, session: 7n as SessionId }
  assert.equal(verdict(new ZxidOrder(), [...chronicle, other]), undefined)
})

test('zxid-order: a move lasts until the next request of the same session', () => {
  const opened = connected()
  const dialled = { type: 'dialled', client: invoked(3, setX).client, server: 'server2' } as const
  const replies = [replied(1, 5, ping), replied(2, 4, ping, { connection: 2 })]
  const after = (request: Observation) =>
    verdict(new ZxidOrder(), [opened, dialled, request, ...replies])
  assert.match(after(invoked(3, setX))!, /saw 4 after 5/)
  assert.equal(after({ ...invoked(3, setX), session: 7n as SessionId }), undefined)
})

test('multi-atomicity: results are all of success or all of failure', () => {
  const multi = {
    type: 'multi',
    operations: [
      { type: 'delete', path: '/a', version: -1 },
      { type: 'delete', path: '/b', version: -1 },
    ],
  } as const
  const mixed = replied(1, 1, multi, {
    answer: { results: [{ type: 2 }, { type: -1, err: -101 }] },
  })
  assert.match(verdict(new MultiAtomicity(), [mixed])!, /1 of 2 results/)
  const short = replied(1, 1, multi, { answer: { results: [{ type: 2 }] } })
  assert.match(verdict(new MultiAtomicity(), [short])!, /has 1 results/)
})

const halves = (left: string, right: string): Record<string, { data: string }> => ({
  '/pairs/left-0': { data: left },
  '/pairs/right-0': { data: right },
})

test('multi-atomicity: the halves of a pair are equal, after a crash too', () => {
  assert.equal(verdict(new MultiAtomicity(), [recovered(1, halves('61', '61'))]), undefined)
  assert.match(verdict(new MultiAtomicity(), [recovered(1, halves('61', '62'))])!, /different data/)
})

/** The verdict on a write that follows request 5. */
const after = (body: TxnBody, xid: number, of?: SessionId): string | undefined =>
  judged(writeOrder, [applied(txnOf(1, setX1, 5)), applied(txnOf(2, body, xid, of))])

test('write-order: the writes of a session take effect in the order of their xids', () => {
  assert.equal(after(setBody('/x', 2), 6), undefined)
  assert.match(after(setBody('/x', 2), 4)!, /request 4 .* after its later request 5/)
  assert.equal(after(setBody('/x', 2), 4, 0x200n as SessionId), undefined)
  assert.equal(after({ type: OpCode.error, err: ErrorCode.SessionMoved }, 4), undefined)
})

/** The verdict on the close with xid 4 after request 5. */
const afterLateClose = (isApache: boolean): string | undefined =>
  judged(writeOrder, [
    applied(txnOf(1, setX1, 5)),
    {
      type: 'zabPacketSent',
      connection: 1,
      learner: 'server2',
      isApache,
      isFromLearner: true,
      packetType: 1,
      zxid: 0,
      subject: { op: OpCode.closeSession, session, cxid: 4 },
    },
    applied(txnOf(2, { type: OpCode.closeSession, paths2Delete: [] }, 4)),
  ])

test('write-order: only a close through an Apache ZooKeeper learner may follow a later write', () => {
  assert.equal(afterLateClose(true), undefined)
  assert.match(afterLateClose(false)!, /request 4 .* after its later request 5/)
})
