import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { SubtreeResults } from '../../src/checkers/subtree-results.ts'
import type { Answer, Operation } from '../../src/client/operation.ts'
import type { Observation } from '../../src/history/observation.ts'
import { applied, createBody, judged, replied, txnOf } from './wrong-chronicle.ts'

const top = '/pruned/a'
const child = '/pruned/a/a'
const sibling = '/pruned/ab'
const step = { type: 'deleteSubtree', path: top, version: -1, limit: 1 } as const

function verdictOn(...later: Observation[]): string {
  const nodes = ['/pruned', top, child, sibling].map((path, at) =>
    applied(txnOf(at + 1, createBody(path))),
  )
  return judged((_, committed) => new SubtreeResults(committed), [...nodes, ...later]) ?? 'right'
}

function verdictOnStep(...paths: string[]): string {
  const txns = paths.map((path) => ({ type: OpCode.delete, path }))
  return verdictOn(applied(txnOf(5, { type: OpCode.multi, txns })), replied(5, 5, step))
}

function verdictOnRead(operation: Operation, answer: Answer): string {
  return verdictOn(replied(4, 4, operation, { answer }))
}

test('a step of a recursive delete keeps to its subtree and its limit, and leaves no orphan', () => {
  assert.equal(verdictOnStep(child), 'right')
  for (const paths of [[sibling], [child, top], [top]])
    assert.match(verdictOnStep(...paths), /and leaves/)
})

test('a subtree is missing only before it is created', () => {
  assert.equal(verdictOn(replied(1, 1, step, { err: ErrorCode.NoNode })), 'right')
  assert.match(verdictOn(replied(2, 2, step, { err: ErrorCode.NoNode })), /misses/)
})

test('counts of descendants and lists of ephemeral nodes are exact', () => {
  const count = { type: 'getAllChildrenNumber', path: top } as const
  const list = { type: 'getEphemerals', path: '/pruned' } as const
  assert.equal(verdictOnRead(count, { count: 1 }), 'right')
  assert.match(verdictOnRead(count, { count: 2 }), /instead of 1/)
  assert.equal(verdictOnRead(list, { children: [] }), 'right')
  assert.match(verdictOnRead(list, { children: [child] }), /lists/)
})
