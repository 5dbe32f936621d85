/** Each case is a history that is correct until its last step. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EventType } from '@quorate/protocol/client/watch-event'
import { session, WrittenChronicle } from './written-chronicle.ts'

type Steps = (chronicle: WrittenChronicle) => void

const a = '/units/a/x'
const b = '/units/b/x'
const changed = EventType.nodeDataChanged
const noWatches = { data: [], exist: [], child: [], persistent: [], recursive: [] }
const write = { type: 'setData', path: b, data: '1', version: -1 } as const

function detects(checker: string, what: string, correct: Steps, wrong: Steps): void {
  test(`${checker} detects ${what}`, () => {
    const chronicle = new WrittenChronicle()
    correct(chronicle)
    assert.equal(chronicle.violated, undefined)
    wrong(chronicle)
    assert.equal(chronicle.violated, checker)
  })
}

detects(
  'cross-group-order',
  'a read that misses a write which precedes an earlier read of another group',
  (chronicle) => {
    chronicle.set(1, a, '1')
    chronicle.read(a, '0')
    chronicle.set(2, b, '1')
    chronicle.read(b, '1')
  },
  (chronicle) => chronicle.read(a, '0'),
)

detects(
  'cross-group-order',
  'a read that is older than an event from another group',
  (chronicle) => {
    chronicle.read(b, '0', true)
    chronicle.set(1, a, '1')
    chronicle.set(2, b, '1')
    chronicle.event(changed, b)
  },
  (chronicle) => chronicle.read(a, '0'),
)

detects(
  'cross-group-order',
  'an acknowledged write that no group committed',
  (chronicle) => chronicle.send(write),
  (chronicle) => chronicle.reply(write),
)

detects(
  'watch-events',
  'data that arrives before the event of another group',
  (chronicle) => {
    chronicle.read(a, '0', true)
    chronicle.set(1, a, '1')
    chronicle.set(2, b, '1')
    chronicle.read(b, '0')
  },
  (chronicle) => chronicle.read(b, '1'),
)

detects(
  'watch-events',
  'a lost event, but not one that the old connection of a move has delivered',
  (chronicle) => {
    chronicle.read(a, '0', true)
    chronicle.read(b, '0', true)
    chronicle.reconnect()
    chronicle.set(1, a, '1')
    chronicle.eventOnOldConnection(changed, a)
    chronicle.read(a, '1')
    chronicle.set(2, b, '1')
  },
  (chronicle) => chronicle.read(b, '1'),
)

detects(
  'watch-events',
  'a duplicate event, but not an extra one while watches are restored',
  (chronicle) => {
    chronicle.read(a, '0', true)
    chronicle.reconnect()
    const watches = { ...noWatches, data: [a] }
    chronicle.send({ type: 'setWatches', relativeZxid: 0, watches })
    chronicle.event(changed, a)
    chronicle.reply({ type: 'setWatches', relativeZxid: 0, watches })
    chronicle.ask({ type: 'addWatch', path: '/', isRecursive: true })
    chronicle.set(1, a, '1')
    chronicle.event(changed, a)
  },
  (chronicle) => chronicle.event(changed, a),
)

detects(
  'watch-events',
  'an extra creation, but not that of a restored watch which the client has dropped',
  (chronicle) => {
    const absent = '/units/a/y'
    const watches = { ...noWatches, exist: [absent], child: [absent] }
    chronicle.read(a, '0')
    chronicle.reconnect()
    chronicle.send({ type: 'setWatches', relativeZxid: 0, watches })
    chronicle.event(EventType.nodeDeleted, absent)
    chronicle.reply({ type: 'setWatches', relativeZxid: 0, watches })
    chronicle.create(1, absent)
    chronicle.event(EventType.nodeCreated, absent)
  },
  (chronicle) => chronicle.event(EventType.nodeCreated, '/units/a/y'),
)

detects(
  'watch-events',
  'a lost event of a persistent watch, which is restored before a one-shot watch',
  (chronicle) => {
    chronicle.read(a, '0', true)
    chronicle.reconnect()
    chronicle.set(1, a, '1')
    const lasting = { ...noWatches, persistent: [a] }
    const oneShot = { ...noWatches, data: [a] }
    chronicle.ask({ type: 'setWatches', relativeZxid: 0, watches: lasting })
    chronicle.set(1, a, '2')
    chronicle.send({ type: 'setWatches', relativeZxid: 0, watches: oneShot })
    chronicle.event(changed, a)
    chronicle.reply({ type: 'setWatches', relativeZxid: 0, watches: oneShot })
    chronicle.read(a, '2')
    chronicle.set(1, a, '3')
  },
  (chronicle) => chronicle.read(a, '3'),
)

detects(
  'watch-events',
  'events of one unit that change places when it moves',
  (chronicle) => {
    chronicle.ask({ type: 'addWatch', path: '/units', isRecursive: true })
    chronicle.set(1, a, '1')
    chronicle.move('/units/a', 1, 3)
    chronicle.create(3, '/units/a/y')
    chronicle.event(EventType.nodeCreated, '/units/a/y')
  },
  (chronicle) => chronicle.event(changed, a),
)

detects(
  'unit-ownership',
  'a write to a frozen copy',
  (chronicle) => chronicle.copy(1, '/units/a', 'frozen'),
  (chronicle) => chronicle.set(1, a, '1'),
)

detects(
  'unit-ownership',
  'an activation before the release',
  (chronicle) => chronicle.control(0, 'unit:/units/a', { group: 2 }),
  (chronicle) => chronicle.copy(2, '/units/a', 'active'),
)

detects(
  'rising-tokens',
  'a target whose zxids are below those of the source',
  (chronicle) => {
    chronicle.set(2, b, '1')
    chronicle.move('/units/b', 2, 1)
  },
  (chronicle) => chronicle.set(1, b, '2'),
)

detects(
  'session-fencing',
  'a write of an old connection',
  (chronicle) => {
    chronicle.send(write)
    chronicle.reconnect()
  },
  (chronicle) => chronicle.applySet(2, b, '1'),
)

detects(
  'session-fencing',
  "a write after the session's lock was released in another group",
  (chronicle) => {
    chronicle.create(1, '/units/a/lock', true)
    chronicle.beginClose()
    chronicle.control(1, 'ticketFloor', {}, { cleanUp: session, zxidOffset: 100 })
    chronicle.send(write)
  },
  (chronicle) => chronicle.applySet(2, b, '1'),
)
