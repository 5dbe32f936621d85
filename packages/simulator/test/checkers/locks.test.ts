import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { FencingTokens } from '../../src/checkers/recipes/fencing-tokens.ts'
import { LockExclusion } from '../../src/checkers/recipes/lock-exclusion.ts'
import { LockLeftovers } from '../../src/checkers/recipes/lock-leftovers.ts'
import type { Observation } from '../../src/history/observation.ts'
import { contendedRoot, tokenPath } from '../../src/workload/contended.ts'
import {
  applied,
  createBody,
  judged,
  newLeader,
  nodeView,
  seconds,
  setBody,
  type Subject,
  txnOf,
} from './wrong-chronicle.ts'

const lockExclusion: Subject = (_chronicle, committed) => new LockExclusion(committed)
const fencingTokens: Subject = (chronicle) => new FencingTokens(chronicle)
const lockLeftovers: Subject = (_chronicle, committed) => new LockLeftovers(committed)

/** Transactions 1, 2 and on: the parents, and what a test is about. */
function txns(...bodies: readonly TxnBody[]): Observation[] {
  const parents = [contendedRoot, `${contendedRoot}/lock`].map((path) => createBody(path))
  return [...parents, ...bodies].map((body, at) => applied(txnOf(at + 1, body)))
}

const pathOf = (name: string): string => `${contendedRoot}/lock/${name}`
const create = (name: string): TxnBody => createBody(pathOf(name))
const remove = (name: string): TxnBody => ({ type: OpCode.delete, path: pathOf(name) })

function granted(lock: string, name: string, zxid: number): Observation {
  return { type: 'granted', client: `of ${name}`, lock, path: pathOf(name), token: zxid, zxid }
}

function write(lock: string, token: number): TxnBody {
  return setBody(tokenPath(lock), -1, Uint8Array.from(utf8Encode(String(token))))
}

/** A server has this node in the end. */
function settled(path: string, czxid: number): Observation {
  const nodes = new Map([[path, nodeView({ czxid })]])
  const view = { lastZxid: 9, digest: '', nodes, timeoutMsBySession: new Map() }
  return { type: 'settled', server: 's', isServing: true, view }
}

test('lock-exclusion: one holds a lock at a time', () => {
  const turns = txns(create('a'), create('b'), remove('a'))
  const inTurns = [granted('mutex', 'a', 4), granted('mutex', 'b', 5)]
  assert.equal(judged(lockExclusion, [...turns, ...inTurns]), undefined)
  const together = [granted('mutex', 'a', 4), granted('mutex', 'b', 4)]
  assert.match(
    judged(lockExclusion, [...turns, ...together])!,
    /mutex is held at .* by more than 1/,
  )
})

test('lock-exclusion: whoever is told later does not make an earlier moment right', () => {
  const chronicle = txns(create('a'), create('b'), remove('a'))
  const late = [granted('mutex', 'b', 4), granted('mutex', 'a', 3)]
  assert.match(judged(lockExclusion, [...chronicle, ...late])!, /of b with .* and of a with/)
  const past = [granted('mutex', 'b', 5), granted('mutex', 'a', 3)]
  assert.equal(judged(lockExclusion, [...chronicle, ...past]), undefined)
})

test('lock-exclusion: readers hold a lock together, and not beside a writer', () => {
  const chronicle = txns(create('x-__READ__1'), create('x-__READ__2'), create('x-__WRIT__3'))
  const readers = [granted('rw', 'x-__READ__1', 4), granted('rw', 'x-__READ__2', 4)]
  assert.equal(judged(lockExclusion, [...chronicle, ...readers]), undefined)
  const writer = granted('rw', 'x-__WRIT__3', 5)
  assert.match(judged(lockExclusion, [...chronicle, ...readers, writer])!, /more than 1/)
})

test('lock-exclusion: a writer that becomes a reader holds its lock once', () => {
  const chronicle = txns(create('x-__WRIT__1'), create('y-__READ__1'))
  const writer = granted('rw', 'x-__WRIT__1', 3)
  const reader = granted('rw', 'y-__READ__1', 4)
  assert.match(judged(lockExclusion, [...chronicle, writer, reader])!, /more than 1/)
  const heir = { ...reader, client: 'of x-__WRIT__1' } as Observation
  assert.equal(judged(lockExclusion, [...chronicle, writer, heir]), undefined)
})

test('lock-exclusion: a semaphore has so many leases', () => {
  const chronicle = txns(create('a'), create('b'), create('c'))
  const two = [granted('semaphore', 'a', 5), granted('semaphore', 'b', 5)]
  assert.equal(judged(lockExclusion, [...chronicle, ...two]), undefined)
  const third = granted('semaphore', 'c', 5)
  assert.match(judged(lockExclusion, [...chronicle, ...two, third])!, /more than 2/)
})

test('fencing-tokens: tokens never become smaller, each lock by itself', () => {
  const nodes = ['mutex', 'latch'].map((lock) => createBody(tokenPath(lock)))
  const growing = [write('mutex', 7), write('latch', 3), write('mutex', 7), write('mutex', 9)]
  assert.equal(judged(fencingTokens, txns(...nodes, ...growing)), undefined)
  const late = [write('mutex', 9), write('mutex', 7)]
  assert.match(judged(fencingTokens, txns(...nodes, ...late))!, /token 7 .* after one with 9/)
})

test('lock-leftovers: nothing stands in a line in the end that stood there when the faults ended', () => {
  const ended: Observation = { type: 'faultsEnded', clients: [] }
  const chronicle = [...txns(create('a')), ended, ...seconds(4)]
  const line = pathOf('_c_1-lock-0000000003')
  assert.match(
    judged(lockLeftovers, [...chronicle, settled(line, 3)])!,
    /lock-0000000003, .* is left over/,
  )
  assert.equal(judged(lockLeftovers, [...chronicle, settled(line, 4)]), undefined)
  assert.equal(judged(lockLeftovers, [...chronicle, settled(tokenPath('mutex'), 3)]), undefined)
  // Sessions do not expire when leaders follow one another.
  const restless = [...txns(create('a')), ended, ...seconds(3), newLeader, ...seconds(3)]
  assert.equal(judged(lockLeftovers, [...restless, settled(line, 3)]), undefined)
})

test('lock-leftovers: only time under a leader counts towards the expiry of sessions', () => {
  const server = 'server1'
  const servingFor = (count: number): Observation[] => [
    ...txns(create('a')),
    { type: 'faultsEnded', clients: [] },
    { type: 'termStarted', server, role: 'leading', epoch: 2, lastZxid: 3 },
    ...seconds(count),
    { type: 'serverEnded', server, losesPower: true, losesDisk: false },
    ...seconds(3),
    settled(pathOf('_c_1-lock-0000000003'), 3),
  ]
  assert.equal(judged(lockLeftovers, servingFor(2)), undefined)
  assert.match(judged(lockLeftovers, servingFor(4))!, /is left over/)
})
