import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Stat } from '@quorate/protocol/client/stat'
import { ReadState } from '../../src/checkers/read-state.ts'
import { RealTimeOrder } from '../../src/checkers/real-time-order.ts'
import type { Answer, Operation } from '../../src/client/operation.ts'
import type { Observation } from '../../src/history/observation.ts'
import {
  applied,
  client,
  connected,
  createBody,
  invoked,
  judged,
  replied,
  setBody,
  setX,
  statOf,
  type Subject,
  txnOf,
  verdict,
} from './wrong-chronicle.ts'

const readState: Subject = (_chronicle, committed) => new ReadState(committed)
const get: Operation = { type: 'getData', path: '/x', watch: false }
const list: Operation = { type: 'getChildren', path: '/x', watch: false }

const chronicle = [
  applied(txnOf(1, createBody('/x'))),
  applied(txnOf(2, setBody('/x', 1))),
  applied(txnOf(3, createBody('/x/y'))),
]

const stat = (fields: Partial<Stat>): Stat =>
  statOf({ czxid: 1, mzxid: 2, pzxid: 1, ctime: 1_001, mtime: 1_002, version: 1, ...fields })

function reads(
  zxid: number,
  operation: Operation,
  answer: Answer,
  err: number = ErrorCode.Ok,
): string | undefined {
  return judged(readState, [...chronicle, replied(1, zxid, operation, { answer, err })])
}

test('read-state: a read shows the node as it was at the zxid of the reply', () => {
  assert.equal(reads(2, get, { data: '', stat: stat({}) }), undefined)
  assert.match(reads(2, get, { data: 'a', stat: stat({}) })!, /the data of \/x is a/)
  assert.match(reads(1, get, { data: '', stat: stat({}) })!, /mzxid of \/x is 2 and should be 1/)
  assert.match(reads(3, get, { stat: stat({ pzxid: 3 }) })!, /1 children; its stat reports 0/)
  const late = stat({ pzxid: 3, numChildren: 1 })
  assert.match(reads(3, get, { stat: late })!, /cversion of \/x is 0 and should be 1/)
  assert.equal(reads(3, get, { stat: { ...late, cversion: 1 } }), undefined)
})

const shown = (text: string, bytes: readonly number[]): string | undefined =>
  judged(readState, [
    ...chronicle.slice(0, 1),
    applied(txnOf(2, setBody('/x', 1, Uint8Array.from(bytes)))),
    replied(1, 2, get, { answer: { data: text } }),
  ])

test('read-state: data are compared as bytes, whatever text they are', () => {
  assert.equal(shown('ab', [0x61, 0x62]), undefined)
  assert.equal(shown('\0\x81', [0, 0x81]), undefined)
  assert.match(shown('\0\x82', [0, 0x81])!, /does not match version 1/)
  assert.match(shown('a', [0x61, 0x62])!, /the data of \/x is a/)
  assert.match(shown('abc', [0x61, 0x62])!, /the data of \/x is abc/)
})

test('read-state: a node is found exactly when it is there', () => {
  assert.match(reads(1, get, {}, ErrorCode.NoNode)!, /\/x has existed since 1/)
  assert.equal(reads(0, get, {}, ErrorCode.NoNode), undefined)
  assert.match(reads(0, get, { data: '' })!, /is returned but does not exist/)
})

test('read-state: a list of children names those that were there', () => {
  assert.equal(reads(3, list, { children: ['y'] }), undefined)
  assert.match(reads(2, list, { children: ['y'] })!, /with 1 children but has 0/)
  assert.match(reads(3, list, { children: ['z'] })!, /no child z/)
})

test('read-state: a multiRead shows all of its nodes as they were', () => {
  const several: Operation = { type: 'multiRead', paths: ['/x', '/y'] }
  const shows = (text: string, version: number, err: number = ErrorCode.NoNode) => {
    const data = Uint8Array.from(text, (char) => char.charCodeAt(0))
    const results = [
      { type: OpCode.getData, data, stat: stat({ version }) },
      { type: -1, err },
    ] as const
    return reads(2, several, { results })
  }
  assert.equal(shows('', 1), undefined)
  assert.match(shows('a', 1)!, /the data of \/x is a/)
  assert.match(shows('', 0)!, /version of \/x is 0/)
  const missing = reads(
    2,
    { ...several, paths: ['/x'] },
    {
      results: [{ type: -1, err: ErrorCode.NoNode }],
    },
  )
  assert.match(missing!, /\/x has existed since 1/)
})

test('read-state: what is told of a new node is so', () => {
  const create = { type: 'create', path: '/x/', data: '', mode: 2 } as const
  const made = (fields: Partial<Stat>) =>
    reads(3, create, {
      path: '/x/y',
      stat: statOf({ czxid: 3, mzxid: 3, pzxid: 3, ctime: 1_003, mtime: 1_003, ...fields }),
    })
  assert.equal(made({}), undefined)
  assert.match(made({ czxid: 2 })!, /czxid of \/x\/y is 2 and should be 3/)
})

const at = (connection: number): { readonly connection: number } => ({ connection })
const clients = [connected(1), connected(2)]
const inTime = (...more: Observation[]): string | undefined =>
  verdict(new RealTimeOrder(), [...clients, ...more])

test('real-time-order: a write comes behind all that had been shown when it was asked for', () => {
  const first = [invoked(1, setX), replied(1, 5, setX)]
  const second = invoked(1, setX, 2)
  assert.equal(inTime(...first, second, replied(1, 6, setX, at(2))), undefined)
  assert.match(inTime(...first, second, replied(1, 5, setX, at(2)))!, /after 5 was visible/)
  assert.equal(inTime(second, ...first, replied(1, 4, setX, at(2))), undefined, 'at the same time')
})

test('real-time-order: a linearizable read and a sync are not stale, an ordinary read may be', () => {
  const write = [invoked(1, setX), replied(1, 5, setX)]
  const asks = (operation: Operation): string | undefined =>
    inTime(...write, invoked(1, operation, 2), replied(1, 4, operation, at(2)))
  assert.match(asks({ ...get, isLinearizable: true })!, /sent getData 1 after 5/)
  assert.match(asks({ type: 'sync', path: '/' })!, /sent sync/)
  assert.equal(asks(get), undefined)
})

test('real-time-order: what an event has told anybody of has been shown, too', () => {
  const told: Observation = { type: 'notified', ...client, event: 3, path: '/x', zxid: 5 }
  const read: Operation = { ...get, isLinearizable: true }
  const asks = (zxid: number): string | undefined =>
    inTime(told, invoked(1, read, 2), replied(1, zxid, read, at(2)))
  assert.match(asks(4)!, /sent getData 1 after 5/)
  assert.equal(asks(5), undefined)
})
