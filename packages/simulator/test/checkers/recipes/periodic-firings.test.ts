import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { PeriodicFirings } from '../../../src/checkers/recipes/periodic-firings.ts'
import type { Observation } from '../../../src/history/observation.ts'
import { applied, createBody, judged, type Subject, txnOf } from '../wrong-chronicle.ts'

const path = '/job'
const subject: Subject = (chronicle) => new PeriodicFirings(chronicle, { path, everyMs: 100 })

/** @param calls the time of each call, and whether it wins */
function judge(calls: readonly (readonly [number, boolean])[]): string | undefined {
  const nodes = [path, `${path}/firings`, `${path}/firings-clock`]
  const created = nodes.map((node, at) => applied(txnOf(at + 1, createBody(node))))
  const called = calls.flatMap(([time, hasRun], at): Observation[] => {
    const key = String(at)
    const data = utf8Encode(JSON.stringify({ firings: [{ key, id: 'a' }] }))
    const version = calls.slice(0, at + 1).filter(([, it]) => it === hasRun).length
    const txn = txnOf(at + 4, { type: OpCode.setData, path: nodes[hasRun ? 1 : 2], data, version })
    return [
      applied({ ...txn, header: { ...txn.header, time } }),
      { type: 'fired', client: 'a', id: 'a', path, key, hasRun },
    ]
  })
  return judged(subject, [...created, ...called])
}

function wins(...timesMs: number[]): [number, boolean][] {
  return timesMs.map((it) => [it, true])
}

function losses(...timesMs: number[]): [number, boolean][] {
  return timesMs.map((it) => [it, false])
}

test('periodic-firings: accepts early claims, an outage and a clock that goes back', () => {
  assert.equal(judge([...wins(0, 50), ...losses(60, 140), ...wins(150, 900, 20, 120)]), undefined)
})

test('periodic-firings: finds two claims of one firing', () => {
  assert.match(judge(wins(0, 10))!, /90 ms before it is due/)
})

test('periodic-firings: finds a rate that is too high', () => {
  assert.match(judge(wins(0, 60, 120))!, /80 ms before it is due/)
})

test('periodic-firings: finds a job that is stuck after the clock went back', () => {
  assert.match(judge([...wins(9_000), ...losses(0, 100, 200, 400, 500)])!, /nobody has run it/)
})
