import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { ReadOnlyService } from '../../../src/checkers/consensus/read-only-service.ts'
import { ReadState } from '../../../src/checkers/read-state.ts'
import type { Operation } from '../../../src/client/operation.ts'
import type { Observation } from '../../../src/history/observation.ts'
import {
  applied,
  connected,
  createBody,
  judged,
  proposed,
  replied,
  setX,
  type Subject,
  txnOf,
} from '../wrong-chronicle.ts'

const service: Subject = (chronicle) => new ReadOnlyService(chronicle)
const readState: Subject = (_chronicle, committed) => new ReadState(committed)
const isReadOnly = { ...connected(), isReadOnly: true } as Observation
const get: Operation = { type: 'getData', path: '/x', watch: false }
const chronicle = [applied(txnOf(1, createBody('/x'))), isReadOnly]
const judge = (...more: Observation[]): string | undefined =>
  judged(service, [...chronicle, ...more])
const refused = { err: ErrorCode.NotReadOnly }

test('read-only-service: what is more than a read is refused', () => {
  assert.equal(judge(replied(1, 1, setX, refused)), undefined)
  assert.match(
    judge(replied(1, 1, setX))!,
    /receives result 0 for request 1 \(setData\) from server1/,
  )
  assert.match(
    judge(replied(1, 1, { type: 'sync', path: '/x' }))!,
    /result 0 for request 1 \(sync\)/,
  )
  const proof: Operation = { ...get, isLinearizable: true }
  assert.match(judge(replied(1, 1, proof))!, /result 0 for request 1 \(getData\)/)
  assert.equal(judge(replied(1, 1, get)), undefined)
})

test('read-only-service: a connection shows one state, which is in a log', () => {
  const later = applied(txnOf(2, createBody('/y')))
  assert.match(judge(later, replied(1, 1, get), replied(2, 2, get))!, /is shown 1 and then 2/)
  assert.match(judge(replied(1, 7, get))!, /is shown 7 by server1, but no server logged it/)
})

const created = (session: SessionId): Observation =>
  applied(txnOf(2, { type: OpCode.createSession, timeOut: 1_000 }, 0, session))

test('read-only-service: no transaction knows its sessions', () => {
  const other = 0x200n as SessionId
  const mine = 0x100n as SessionId
  assert.equal(judge(created(other)), undefined)
  assert.match(judge(created(mine))!, /2 belongs to session 256, which server1 created/)
})

const shows = (data: string, ...more: Observation[]): string | undefined =>
  judged(readState, [...chronicle, ...more, replied(1, 1 + more.length, get, { answer: { data } })])

test('read-state: a read-only server shows what was committed, and anything where its log goes on', () => {
  assert.equal(shows(''), undefined)
  assert.match(shows('other')!, /the data of \/x is other/)
  const elsewhere = proposed(txnOf(2, createBody('/y')))
  assert.match(shows('other', elsewhere)!, /the data of \/x is other/)
  const there = proposed(txnOf(2, { type: OpCode.delete, path: '/x' }))
  assert.equal(shows('other', there), undefined)
})
