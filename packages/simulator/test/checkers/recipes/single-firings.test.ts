import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { SingleFirings } from '../../../src/checkers/recipes/single-firings.ts'
import type { Observation } from '../../../src/history/observation.ts'
import { applied, createBody, judged, type Subject, txnOf } from '../wrong-chronicle.ts'

const subject: Subject = (chronicle) => new SingleFirings(chronicle, { path: '/job' })

const path = '/job/firings'
const created = [applied(txnOf(1, createBody('/job'))), applied(txnOf(2, createBody(path)))]

function claimed(zxid: number, id: string): Observation {
  const data = utf8Encode(JSON.stringify({ firings: [{ key: '7', id }] }))
  return applied(txnOf(zxid, { type: OpCode.setData, path, data, version: zxid - 2 }))
}

function fired(id: string, hasRun: boolean): Observation {
  return { type: 'fired', client: id, id, path: '/job', key: '7', hasRun }
}

const byA = [...created, claimed(3, 'a')]

test('single-firings: the first claimant runs a firing, and the others leave it', () => {
  assert.equal(judged(subject, [...byA, fired('b', false), fired('a', true)]), undefined)
})

test('single-firings: finds a second run, even after a second claim', () => {
  const twice = [...byA, fired('a', true), claimed(4, 'b'), fired('b', true)]
  assert.match(judged(subject, twice)!, /b runs the firing 7, which a has run/)
})

test('single-firings: finds a run without the first claim', () => {
  assert.match(judged(subject, [...created, fired('a', true)])!, /nobody has claimed/)
  assert.match(judged(subject, [...byA, fired('b', true)])!, /which a has claimed/)
})

test('single-firings: finds a firing that nobody will run', () => {
  assert.match(judged(subject, [...byA, fired('a', false)])!, /leaves the firing 7 .* a has/)
  assert.match(judged(subject, [...created, fired('a', false)])!, /nobody has claimed/)
})
