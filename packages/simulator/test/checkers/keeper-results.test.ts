import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { KeeperResults } from '../../src/checkers/keeper-results.ts'
import type { Operation } from '../../src/client/operation.ts'
import type { Observation } from '../../src/history/observation.ts'
import { applied, createBody, invoked, judged, replied, txnOf } from './wrong-chronicle.ts'

/** The verdict on request 3, which finds the nodes `/a` and `/a/b`. */
function verdictOn(operation: Operation, body: TxnBody, ...later: Observation[]): string {
  const nodes = ['/a', '/a/b'].map((path, at) => applied(txnOf(at + 1, createBody(path))))
  const chronicle = [...nodes, invoked(3, operation), applied(txnOf(3, body)), ...later]
  return verdictOnChronicle(...chronicle)
}

function verdictOnChronicle(...chronicle: Observation[]): string {
  return judged((_, committed) => new KeeperResults(committed), chronicle) ?? 'right'
}

function deletes(...paths: string[]): TxnBody {
  return { type: OpCode.multi, txns: paths.map((path) => ({ type: OpCode.delete, path })) }
}

const removal = { type: 'removeRecursive', path: '/a', limit: 2 } as const
const notEmpty: TxnBody = { type: OpCode.error, err: ErrorCode.NotEmpty }

test('a recursive remove deletes the whole subtree, children first', () => {
  assert.equal(verdictOn(removal, deletes('/a/b', '/a')), 'right')
  assert.match(verdictOn(removal, deletes('/a', '/a/b')), /its transaction has/)
  assert.match(verdictOn(removal, deletes('/a')), /its transaction has/)
})

test('a recursive remove fails exactly if the subtree exceeds its limit', () => {
  assert.equal(verdictOn({ ...removal, limit: 1 }, notEmpty), 'right')
  assert.match(verdictOn({ ...removal, limit: 1 }, deletes('/a/b', '/a')), /should be -111/)
  assert.match(verdictOn(removal, notEmpty), /should be 0/)
})

test('a write of a multi sees the effects of those before it, and has one result', () => {
  const multi: Operation = {
    type: 'multi',
    operations: ['/a/b', '/a'].map((path) => ({ type: 'tryRemove', path, version: 0 })),
  }
  const verdictWith = (...types: (2 | 505)[]): string => {
    const answer = { results: types.map((type) => ({ type })) }
    return verdictOn(multi, deletes('/a/b', '/a'), replied(3, 3, multi, { answer }))
  }
  assert.equal(verdictWith(OpCode.tryRemove, OpCode.tryRemove), 'right')
  assert.match(verdictWith(OpCode.tryRemove, OpCode.delete), /its results are/)
  assert.match(verdictWith(OpCode.tryRemove), /its results are/)
})

/** A multi whose first write fails if the leader evaluates it. */
function multiCreating(mode: CreateMode): Operation {
  const create = { type: 'createIfNotExists', path: '/b', data: '', mode } as const
  return { type: 'multi', operations: [{ type: 'delete', path: '/a', version: -1 }, create] }
}

const ephemeral = multiCreating(CreateMode.ephemeral)
const persistent = multiCreating(CreateMode.persistent)
const disabled: Observation = { type: 'ephemeralsDisabled' }
const refusal = { err: ErrorCode.EphemeralOnLocalSession }

function failed(operation: Operation, { err }: { err: number }): Observation[] {
  const txn = txnOf(1, { type: OpCode.error, err })
  return [invoked(1, operation), applied(txn), replied(1, 1, operation, { err })]
}

function refusedByFollower(operation: Operation): Observation[] {
  return [invoked(1, operation), replied(1, 0, operation, refusal)]
}

test('a leader refuses a whole request exactly if it has an ephemeral node that the session cannot own', () => {
  assert.equal(verdictOnChronicle(disabled, ...failed(ephemeral, refusal)), 'right')
  assert.match(verdictOnChronicle(...failed(ephemeral, refusal)), /should be -101/)
  assert.match(verdictOnChronicle(disabled, ...failed(persistent, refusal)), /should be -101/)
  const evaluated = failed(ephemeral, { err: ErrorCode.NoNode })
  assert.match(verdictOnChronicle(disabled, ...evaluated), /should be -120/)
})

test('a follower refuses a request only if it has an ephemeral node that the session cannot own', () => {
  assert.equal(verdictOnChronicle(disabled, ...refusedByFollower(ephemeral)), 'right')
  assert.match(verdictOnChronicle(...refusedByFollower(ephemeral)), /wrong result/)
  assert.match(verdictOnChronicle(disabled, ...refusedByFollower(persistent)), /wrong result/)
})
