import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { EphemeralOwners } from '../../src/checkers/sessions/ephemeral-owners.ts'
import { Liveness } from '../../src/checkers/consensus/liveness.ts'
import { ServerFailures } from '../../src/checkers/consensus/server-failures.ts'
import { SessionLifetimes } from '../../src/checkers/sessions/session-lifetimes.ts'
import type { Invoked, Observation } from '../../src/history/observation.ts'
import { TxnChronicle } from '../../src/history/txn-chronicle.ts'
import {
  applied,
  connected,
  invoked,
  createBody,
  createSessionBody,
  judged,
  proposed,
  recovered,
  replied,
  session,
  setX,
  statOf,
  type Subject,
  txnOf,
  verdict,
} from './wrong-chronicle.ts'

const ephemeralOwners: Subject = (chronicle) => new EphemeralOwners(chronicle)

function closing(...paths2Delete: string[]): TxnBody {
  return { type: OpCode.closeSession, paths2Delete }
}

const alive = applied(txnOf(1, createSessionBody, 0))
const withMember = [alive, applied(txnOf(2, createBody('/m', true)))]

test('ephemeral-owners: only a session that is alive creates an ephemeral', () => {
  assert.equal(judged(ephemeralOwners, withMember), undefined)
  assert.match(
    judged(ephemeralOwners, [applied(txnOf(1, createBody('/m', true)))])!,
    /is not alive/,
  )
  const late = [
    ...withMember,
    applied(txnOf(3, closing('/m'))),
    applied(txnOf(4, createBody('/n', true))),
  ]
  assert.match(judged(ephemeralOwners, late)!, /creates the ephemeral \/n at 4/)
})

test('ephemeral-owners: the end of a session removes its ephemerals, and no others', () => {
  assert.equal(
    judged(ephemeralOwners, [...withMember, applied(txnOf(3, closing('/m')))]),
    undefined,
  )
  assert.match(
    judged(ephemeralOwners, [...withMember, applied(txnOf(3, closing()))])!,
    /leaves \/m/,
  )
  assert.match(
    judged(ephemeralOwners, [...withMember, applied(txnOf(3, closing('/m', '/n')))])!,
    /removes \/n, which belongs to nobody/,
  )
})

test('ephemeral-owners: nobody is shown an ephemeral of a session that is over', () => {
  const stat = statOf({ ephemeralOwner: session })
  const read = { type: 'getData', path: '/m', watch: false } as const
  const chronicle = [...withMember, applied(txnOf(3, closing('/m')))]
  const before = replied(1, 2, read, { answer: { stat } })
  const after = replied(1, 3, read, { answer: { stat } })
  assert.equal(judged(ephemeralOwners, [...chronicle, before]), undefined)
  const writtenAgain = applied(txnOf(3, createSessionBody))
  assert.equal(judged(ephemeralOwners, [...withMember, writtenAgain, before]), undefined)
  assert.match(judged(ephemeralOwners, [...chronicle, after])!, /is shown an ephemeral/)
  assert.match(
    judged(ephemeralOwners, [recovered(3, { '/m': { owner: session } })])!,
    /which it does not know/,
  )
})

test('session-lifetimes: a session is given up after its timeout only, counted from what arrived last', () => {
  const arrived: Observation = { type: 'arrived', isFromDialler: true, connection: 1 }
  const expiry = proposed(txnOf(1, closing(), 0))
  const checker = new SessionLifetimes(new TxnChronicle())
  checker.observe(connected(1, 400), 0)
  checker.observe(arrived, 100_000)
  checker.observe({ ...arrived, isFromDialler: false }, 450_000)
  assert.equal(
    checker.observe(proposed(txnOf(1, closing(), 5)), 200_000),
    undefined,
    'its own options',
  )
  assert.match(checker.observe(expiry, 497_000)!, /after 397 ms of silence/)
  assert.equal(checker.observe(expiry, 500_000), undefined)
})

function verdictOnPingAfter(operation: Invoked['operation']): string | undefined {
  const checker = new SessionLifetimes(new TxnChronicle())
  checker.observe(connected(1, 400), 0)
  checker.observe(invoked(1, operation), 50_000)
  checker.observe({ type: 'arrived', isFromDialler: true, connection: 1 }, 300_000)
  return checker.observe(proposed(txnOf(1, closing(), 0)), 500_000)
}

test('session-lifetimes: a ping keeps a session alive, unless it follows a request to close the session', () => {
  assert.match(verdictOnPingAfter({ type: 'sync', path: '/' })!, /after 200 ms of silence/)
  assert.equal(verdictOnPingAfter({ type: 'closeSession' }), undefined)
})

const leads = (server: string): Observation => ({
  type: 'termStarted',
  server,
  role: 'leading',
  epoch: 1,
  lastZxid: 0,
})

test('session-lifetimes: with a term all timeouts begin anew', () => {
  const checker = new SessionLifetimes(new TxnChronicle())
  const expiry = proposed(txnOf(1, closing(), 0))
  checker.observe(connected(1, 400), 0)
  checker.observe({ ...leads('server1') }, 1_000_000)
  assert.match(checker.observe(expiry, 1_397_000)!, /after it has led for 397 ms/)
  assert.equal(checker.observe({ ...expiry, server: 'server2' }, 1_399_000), undefined, 'a learner')
  assert.equal(checker.observe(expiry, 1_400_000), undefined)
})

test('session-lifetimes: what reached a learner only may be lost on its way to the leader', () => {
  const checker = new SessionLifetimes(new TxnChronicle())
  checker.observe(leads('server2'), 0)
  checker.observe(connected(1, 400), 0)
  checker.observe({ type: 'arrived', isFromDialler: true, connection: 1 }, 900_000)
  const expiry = { ...proposed(txnOf(1, closing(), 0)), server: 'server2' }
  assert.equal(checker.observe(expiry, 1_000_000), undefined)
})

test('session-lifetimes: without faults what reached a learner keeps a session alive', () => {
  const expiry = { ...proposed(txnOf(1, closing(), 0)), server: 'server2' }
  const expiryAfter = (learnsSinceUs: number, heardAtUs: number): string | undefined => {
    const checker = new SessionLifetimes(new TxnChronicle())
    checker.observe(leads('server2'), 0)
    checker.observe({ ...leads('server1'), role: 'following' } as Observation, learnsSinceUs)
    checker.observe(connected(1, 2_000), 0)
    checker.observe({ type: 'faultsEnded', clients: [] }, 1_000)
    checker.observe({ type: 'arrived', isFromDialler: true, connection: 1 }, heardAtUs)
    return checker.observe(expiry, 10_000_000)
  }
  assert.match(expiryAfter(0, 9_000_000)!, /which server1 had heard from 1000 ms before/)
  assert.equal(expiryAfter(0, 7_900_000), undefined, 'too long ago')
  assert.equal(expiryAfter(0, 9_700_000), undefined, 'on its way to the leader')
  assert.equal(expiryAfter(8_500_000, 9_000_000), undefined, 'a server that has just come')
})

test('session-lifetimes: a session that is silent is gone in the end', () => {
  const chronicle = new TxnChronicle()
  const checker = new SessionLifetimes(chronicle)
  const created = txnOf(1, { type: OpCode.createSession, timeOut: 400 }, 0)
  chronicle.commit(chronicle.add(chronicle.root, created, undefined))
  checker.observe(leads('server1'), 0)
  const { view } = recovered(1)
  const settled: Observation = { type: 'settled', server: 'server1', isServing: true, view }
  assert.equal(checker.observe(settled, 2_000_000), undefined)
  assert.match(checker.observe(settled, 60_000_000)!, /still exists after 60000 ms/)
})

/** Judges a session that was silent for a minute before the observations. */
function verdictAt(atUs: number, ...observations: Observation[]): string | undefined {
  const chronicle = new TxnChronicle()
  const checker = new SessionLifetimes(chronicle)
  const created = txnOf(1, { type: OpCode.createSession, timeOut: 400 }, 0)
  chronicle.commit(chronicle.add(chronicle.root, created, undefined))
  checker.observe(leads('server1'), 0)
  checker.observe(connected(1, 400), 0)
  for (const it of observations) checker.observe(it, 59_900_000)
  const { view } = recovered(1)
  return checker.observe({ type: 'settled', server: 'server1', isServing: true, view }, atUs)
}

test('session-lifetimes: an unanswered handshake ends the silence, but only if it arrives', () => {
  const asked = { ...connected(2), type: 'resumeAsked' } as Observation
  const arrived: Observation = { type: 'arrived', isFromDialler: true, connection: 2 }
  assert.equal(verdictAt(60_000_000, asked, arrived), undefined)
  assert.match(verdictAt(60_000_000, asked)!, /still exists/)
  assert.match(verdictAt(120_000_000, asked, arrived)!, /still exists/)
})

test('session-lifetimes: a delayed ping ends the silence although its client has left', () => {
  const left = { ...connected(1), type: 'disconnected' } as Observation
  const arrived: Observation = { type: 'arrived', isFromDialler: true, connection: 1 }
  assert.equal(verdictAt(60_000_000, left, arrived), undefined)
  assert.match(verdictAt(60_000_000, left)!, /still exists/)
  assert.match(verdictAt(120_000_000, left, arrived)!, /still exists/)
})

test('session-lifetimes: the last restart of all does not hide a session that never ends', () => {
  const { view } = recovered(1)
  const lead = leads('server1')
  const recovery: Observation = { type: 'recovered', server: 'server1', view }
  const end = {
    type: 'serverEnded',
    server: 'server1',
    losesPower: true,
    losesDisk: false,
  } as const
  for (const begin of [lead, recovery]) {
    const chronicle = new TxnChronicle()
    const checker = new SessionLifetimes(chronicle)
    const created = txnOf(1, { type: OpCode.createSession, timeOut: 400 }, 0)
    chronicle.commit(chronicle.add(chronicle.root, created, undefined))
    checker.observe(begin, 0)
    assert.equal(checker.observe(end, 60_000_000), undefined, 'faults may have kept it')
    checker.observe(begin, 61_000_000)
    checker.observe({ type: 'faultsEnded', clients: [] }, 62_000_000)
    assert.match(checker.observe(end, 70_000_000)!, /still exists after 8000 ms/)
  }
})

const failed = (code: string): Observation => ({
  type: 'serverFailed',
  server: 'server1',
  phase: 'recovering',
  code,
  message: 'it is so',
})

test('server-failures: a disk that fails is a reason to end, and nothing else is', () => {
  assert.equal(verdict(new ServerFailures(), [failed('EIO'), failed('ENOSPC')]), undefined)
  assert.match(verdict(new ServerFailures(), [failed('LOG_DAMAGED')])!, /LOG_DAMAGED: it is so/)
})

test('liveness: every client has a write or a barrier answered in time', () => {
  const ended: Observation = { type: 'faultsEnded', clients: ['client1', 'client2', 'client3'] }
  const checker = new Liveness(100)
  assert.equal(checker.observe(ended, 0), undefined)
  const synced = { ...replied(1, 1, { type: 'sync', path: '/x' }), client: 'client3' }
  assert.equal(checker.observe(synced, 40_000), undefined)
  assert.equal(checker.observe(replied(1, 1, setX), 50_000), undefined)
  assert.equal(checker.observe(connected(), 100_000), undefined)
  assert.match(checker.observe(connected(), 101_000)!, /for client2/)
})
