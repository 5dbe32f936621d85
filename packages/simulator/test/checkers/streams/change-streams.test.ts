import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openAcl, Perms } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Stat } from '@quorate/protocol/client/stat'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { ChangeStreams } from '../../../src/checkers/streams/change-streams.ts'
import type { Lanes } from '../../../src/checkers/streams/committed-changes.ts'
import type { Observation, StreamEvent, StreamItem } from '../../../src/history/observation.ts'
import {
  applied,
  connected,
  createBody,
  judged,
  session,
  setBody,
  statOf,
  txnOf,
} from '../wrong-chronicle.ts'

const client = 'client1'
const privateAcl = [{ perms: Perms.write, id: { scheme: 'world', id: 'anyone' } }]
const unitLanes: Lanes = { laneOf: (path) => path, shownZxid: (zxid) => zxid }

const set = (path: string): TxnBody => setBody(path, 0)
const remove = (path: string): TxnBody => ({ type: OpCode.delete, path })
const setAcl = (acl: typeof openAcl): TxnBody => ({
  type: OpCode.setACL,
  path: '/a',
  acl,
  version: 0,
})
const streamed = (event: StreamEvent): Observation => ({ type: 'streamed', client, event })
const commits = (bodies: readonly TxnBody[], first = 1): Observation[] =>
  bodies.map((body, at) => applied(txnOf(first + at, body)))

function begun(from?: number, lists = false): Observation[] {
  const target = { path: '/', scope: 'subtree', lists } as const
  return [streamed({ type: 'begun', target, from }), streamed({ type: 'opened' })]
}

function stat(czxid: number, mzxid: number, more: Partial<Stat> = {}): Stat {
  return statOf({ czxid, mzxid, pzxid: czxid, ctime: 1_000 + czxid, mtime: 1_000 + mzxid, ...more })
}

type Item = StreamItem & { readonly endsTransaction: boolean }

function item(type: Item['type'], path: string, zxid: number, shown: Stat | undefined): Item {
  const value = type === 'deleted' || shown === undefined ? undefined : ''
  return { type, path, zxid, value, stat: shown, endsTransaction: true }
}

/** Transactions 1 to 5, and the six items that report them. */
const bodies: readonly TxnBody[] = [
  createBody('/a'),
  createBody('/b'),
  set('/a'),
  { type: OpCode.multi, txns: [set('/a'), set('/b')] },
  remove('/b'),
]
const createdA = item('created', '/a', 1, stat(1, 1))
const createdB = item('created', '/b', 2, stat(2, 2))
const setA = item('changed', '/a', 3, stat(1, 3, { version: 1 }))
const multiA = { ...item('changed', '/a', 4, stat(1, 4, { version: 2 })), endsTransaction: false }
const multiB = item('changed', '/b', 4, stat(2, 4, { version: 1 }))
const deletedB = item('deleted', '/b', 5, stat(2, 4, { version: 1 }))
const all = [createdA, createdB, setA, multiA, multiB, deletedB]

function check(observations: readonly Observation[], lanes?: Lanes): string {
  return judged((_, committed) => new ChangeStreams(committed, lanes), observations) ?? 'correct'
}

/** A stream that began before the first transaction. */
function follow(
  events: readonly StreamEvent[],
  more: readonly Observation[] = [],
  lanes?: Lanes,
): string {
  return check([...begun(), ...commits(bodies), ...events.map(streamed), ...more], lanes)
}

function list(events: readonly StreamEvent[], lanes?: Lanes): string {
  return check([...commits(bodies), ...begun(undefined, true), ...events.map(streamed)], lanes)
}

test('a stream has every change once and in order', () => {
  assert.equal(follow(all), 'correct')
  assert.match(follow([createdA, setA]), /has missed created \/b at 2/)
  assert.match(follow([createdB]), /has missed created \/a at 1/)
  assert.match(follow([createdA, createdB, createdB]), /repeated/)
  assert.match(follow([...all, { ...setA, zxid: 6 }]), /no change was committed at 6/)
})

test('a change has the value and the Stat that it gave its node', () => {
  assert.match(follow([{ ...createdA, value: 'x' }]), /its value is "x"/)
  assert.match(follow([{ ...createdA, stat: setA.stat }]), /mzxid of \/a is 3/)
})

test('a transaction arrives whole and in order, and marks its end', () => {
  const before = all.slice(0, 3)
  assert.match(follow([...before, multiB]), /has missed changed \/a at 4/)
  assert.match(follow([...before, multiA, deletedB]), /continues with changed \/b/)
  assert.match(follow([...before, { ...multiA, endsTransaction: true }]), /missed changed \/b/)
  assert.match(follow([{ ...createdA, endsTransaction: false }]), /not marked as the end/)
})

const late = (...events: StreamEvent[]): string =>
  check([...commits(bodies), ...begun(), ...events.map(streamed)])

test('a new stream starts anywhere before it has opened, and has no gap from there', () => {
  assert.equal(late(setA, multiA), 'correct')
  assert.match(late(setA, deletedB), /has missed changed \/a at 4/)
  assert.match(late({ type: 'progress', zxid: 2 }, multiA), /has missed changed \/a at 3/)
})

test('neither a progress item nor a claim to have caught up overtakes a change', () => {
  assert.equal(follow([createdA, { type: 'progress', zxid: 1 }]), 'correct')
  assert.match(follow([createdA, { type: 'progress', zxid: 2 }]), /has missed created \/b/)
  const caughtUp = [{ type: 'syncing' }, { type: 'caughtUp' }] as const
  assert.equal(follow([...all, ...caughtUp]), 'correct')
  assert.match(follow([...all.slice(0, -1), ...caughtUp]), /has missed deleted \/b/)
})

test('a saved cursor continues after its item, also within a transaction', () => {
  const saved = [...all.slice(0, 4), { type: 'saved', cursor: 0 } as const, multiB, deletedB]
  const resumed = (next: Item): string => follow(saved, [...begun(0), streamed(next)])
  assert.equal(resumed(multiB), 'correct')
  assert.match(resumed(multiA), /continues with changed \/b/)
  assert.match(resumed(deletedB), /continues with changed \/b/)
})

test('units have no order among them, but each has its own', () => {
  assert.equal(follow([createdB, createdA, setA], [], unitLanes), 'correct')
  assert.match(follow([createdB, setA], [], unitLanes), /has missed created \/a/)
  assert.match(follow([createdA, setA, multiA], [], unitLanes), /has missed created \/b/)
})

test('a listing and the changes to what it has listed are exact at its end', () => {
  const listedA = { ...createdA, type: 'existing', zxid: 2 } as const
  const listedB = { ...createdB, type: 'existing', zxid: 3 } as const
  assert.equal(list([listedA, setA, listedB, { type: 'ready', zxid: 3 }, multiA]), 'correct')
  assert.match(list([listedA, listedB]), /has missed changed \/a at 3/)
  assert.match(list([listedA, listedA]), /already has/)
  assert.match(list([{ ...listedA, zxid: 3 }]), /mzxid of \/a is 1/)
  assert.match(list([listedA, { type: 'ready', zxid: 2 }]), /listing lacks \/b/)
  assert.match(list([listedB, multiA]), /lacks that node/)
})

test('a listing across units ends where each of them matched it', () => {
  const events = [
    { ...createdB, type: 'existing' },
    { type: 'ready', zxid: -1 },
  ] as const
  assert.equal(list([...events, createdA], unitLanes), 'correct')
  assert.match(list([...events, setA], unitLanes), /has missed created \/a/)
})

test('a value is withheld exactly if the ACL of that time or the latest one demands it', () => {
  const tightened = commits([createBody('/a'), setAcl(privateAcl), set('/a'), remove('/a')])
  const read = (...events: StreamEvent[]): string =>
    check([...begun(), ...tightened, ...events.map(streamed)])
  const created = item('created', '/a', 1, undefined)
  const revoked = item('acl', '/a', 2, undefined)
  const deleted = item('deleted', '/a', 4, undefined)
  assert.equal(read(created, revoked, deleted), 'correct')
  assert.equal(read(createdA, revoked), 'correct')
  assert.match(read({ type: 'syncing' }, { type: 'synced' }, createdA), /may not read it/)
  assert.match(read(created, revoked, setA), /may not read it/)
  assert.match(read(created, deleted), /has missed acl/)
  assert.match(follow([created]), /withheld, although/)
})

const failed = (code: string, server = 'server1', beginZxid = 0): string =>
  follow(all, [
    connected(),
    { type: 'retained', server, beginZxid, isBounded: true },
    streamed({ type: 'failed', code }),
  ])

test('a genuine cursor fails only if its server no longer has the last change before it', () => {
  assert.equal(failed('CursorExpired', 'server1', 5), 'correct')
  assert.match(failed('CursorExpired', 'server1', 2), /has every change after 2/)
  assert.match(failed('CursorExpired', 'server2', 5), /has every change after 0/)
  assert.match(failed('CursorForeign'), /no fault can cause that/)
})

test('every reader catches up after the faults', () => {
  const caughtUp = [streamed({ type: 'syncing' }), streamed({ type: 'caughtUp' })]
  const faultsEnded = { type: 'faultsEnded', clients: [] } as const
  assert.equal(follow(all, [faultsEnded, ...caughtUp, { type: 'ended' }]), 'correct')
  assert.match(follow(all, [...caughtUp, faultsEnded, { type: 'ended' }]), /has not caught up/)
})

const history = (items: readonly Item[], beginsAt?: number): string => {
  const entries = items.map((each) => ({ ...each, session }))
  const synced = [{ type: 'syncing' }, { type: 'synced' }] as const
  return follow(synced, [{ type: 'historyRead', client, path: '/a', entries, beginsAt }])
}

test('the history of a node has its changes back to where it claims to begin', () => {
  assert.equal(history([multiA, setA, createdA], 0), 'correct')
  assert.equal(history([multiA, { ...setA, type: 'existing' }], 3), 'correct')
  assert.match(history([setA]), /in place of changed \/a at 4/)
  assert.match(history([multiA, createdA]), /in place of changed \/a at 3/)
  assert.match(history([multiA], 2), /lacks changed \/a at 3/)
  assert.match(history([{ ...multiA, value: 'x' }]), /its value is "x"/)
})
