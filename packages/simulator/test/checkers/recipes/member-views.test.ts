import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { MemberViews } from '../../../src/checkers/recipes/member-views.ts'
import type { Observation } from '../../../src/history/observation.ts'
import { applied, createBody, judged, setBody, type Subject, txnOf } from '../wrong-chronicle.ts'

const memberViews: Subject = (_chronicle, committed) => new MemberViews(committed, { root: '/g' })

const client = 'member1'
const parent = '/g'
const bytesOf = (value: string): Uint8Array<ArrayBuffer> => Uint8Array.from(utf8Encode(value))

function txns(...bodies: readonly TxnBody[]): readonly Observation[] {
  return [createBody(parent), ...bodies].map((body, at) => applied(txnOf(at + 1, body)))
}

function create(name: string, value: string): TxnBody {
  return { ...createBody(`${parent}/${name}`), data: bytesOf(value) } as TxnBody
}

const set = (name: string, value: string): TxnBody =>
  setBody(`${parent}/${name}`, 1, bytesOf(value))
const remove = (name: string): TxnBody => ({ type: OpCode.delete, path: `${parent}/${name}` })

function valuesOf(members: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  return new Map(Object.entries(members).map(([name, value]) => [`${parent}/${name}`, value]))
}

function looked(members: Readonly<Record<string, string>>, isAnswer = false): Observation {
  return { type: 'looked', client, parent, values: valuesOf(members), isAnswer }
}

const asked: Observation = { type: 'lookBegun', client, parent }

function rested(members: Readonly<Record<string, string>>): Observation {
  const views = new Map([[parent, valuesOf(members)]])
  return { type: 'rested', client, views, items: undefined, config: undefined }
}

test('member-views: each member is seen as it was at some time', () => {
  const chronicle = txns(create('a', '1'), set('a', '2'), create('b', '1'))
  for (const members of [{}, { a: '1' }, { a: '2', b: '1' }])
    assert.equal(judged(memberViews, [...chronicle, looked(members)]), undefined)
  assert.match(judged(memberViews, [...chronicle, looked({ a: '3' })])!, /sees 3 in \/g\/a/)
  assert.match(judged(memberViews, [...chronicle, looked({ c: '1' })])!, /sees 1 in \/g\/c/)
  const early = [...chronicle.slice(0, 3), looked({ b: '1' }), ...chronicle.slice(3)]
  assert.match(judged(memberViews, early)!, /sees 1 in \/g\/b/)
})

test('member-views: nobody sees again what came before what was seen', () => {
  const chronicle = txns(create('a', '1'), set('a', '2'), remove('a'))
  const right = [looked({ a: '1' }), looked({ a: '2' }), looked({})]
  assert.equal(judged(memberViews, [...chronicle, ...right]), undefined)
  const back = [looked({ a: '2' }), looked({ a: '1' })]
  assert.match(judged(memberViews, [...chronicle, ...back])!, /older than one already seen/)
  const afterEnd = [looked({ a: '2' }), { type: 'memberEnded', client } as const]
  assert.equal(judged(memberViews, [...chronicle, ...afterEnd, looked({ a: '1' })]), undefined)
})

test('member-views: an answer is no older than its question', () => {
  const chronicle = txns(create('a', '1'), remove('a'))
  assert.equal(judged(memberViews, [...chronicle, asked, looked({}, true)]), undefined)
  const late = [...chronicle, asked, looked({ a: '1' }, true)]
  assert.match(judged(memberViews, late)!, /sees 1 in \/g\/a/)
  const missed = [...txns(create('a', '1')), asked, looked({}, true)]
  assert.match(judged(memberViews, missed)!, /sees nothing in \/g\/a/)
})

test('member-views: in the end everybody sees what is there', () => {
  const chronicle = txns(create('a', '1'), create('b', '2'), remove('b'))
  assert.equal(judged(memberViews, [...chronicle, rested({ a: '1' })]), undefined)
  assert.match(judged(memberViews, [...chronicle, rested({})])!, /does not see \/g\/a at the end/)
  assert.match(judged(memberViews, [...chronicle, rested({ a: '0' })])!, /sees 0 in \/g\/a/)
  const gone = [...chronicle, rested({ a: '1', b: '2' })]
  assert.match(judged(memberViews, gone)!, /sees \/g\/b at the end, but it does not exist/)
})

/** Told by values alone. */
function lookedAt(...members: readonly string[]): Observation {
  const values = new Map(members.map((value) => [value, value]))
  return { type: 'looked', client, parent, values, isAnswer: true }
}

test('member-views: members that are told by their values alone are found in the history', () => {
  const chronicle = txns(create('x1', 'a'), create('x2', 'b'), remove('x2'))
  assert.equal(judged(memberViews, [...chronicle, lookedAt('a', 'b'), lookedAt('a')]), undefined)
  assert.match(judged(memberViews, [...chronicle, asked, lookedAt('a', 'b')])!, /sees b in \/g\/x2/)
  assert.match(judged(memberViews, [...chronicle, lookedAt('a', 'c')])!, /sees c in \/g\/c/)
})
