/** Each case is a history that is correct until its last step. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EventType } from '@quorate/protocol/client/watch-event'
import { session, WrittenHistory } from './written-history.ts'

type Steps = (history: WrittenHistory) => void

const a = '/units/a/x'
const b = '/units/b/x'
const changed = EventType.nodeDataChanged
const noWatches = { data: [], exist: [], child: [], persistent: [], recursive: [] }
const write = { type: 'setData', path: b, data: '1', version: -1 } as const

function detects(checker: string, what: string, correct: Steps, wrong: Steps): void {
  test(`${checker} detects ${what}`, () => {
    const history = new WrittenHistory()
    correct(history)
    assert.equal(history.violated, undefined)
    wrong(history)
    assert.equal(history.violated, checker)
  })
}

detects(
  'cross-group-order',
  'a read that misses a write which precedes an earlier read of another group',
  (history) => {
    history.set(1, a, '1')
    history.read(a, '0')
    history.set(2, b, '1')
    history.read(b, '1')
  },
  (history) => history.read(a, '0'),
)

detects(
  'cross-group-order',
  'a read that is older than an event from another group',
  (history) => {
    history.read(b, '0', true)
    history.set(1, a, '1')
    history.set(2, b, '1')
    history.event(changed, b)
  },
  (history) => history.read(a, '0'),
)

detects(
  'cross-group-order',
  'an acknowledged write that no group committed',
  (history) => history.send(write),
  (history) => history.reply(write),
)

detects(
  'watch-events',
  'data that arrives before the event of another group',
  (history) => {
    history.read(a, '0', true)
    history.set(1, a, '1')
    history.set(2, b, '1')
    history.read(b, '0')
  },
  (history) => history.read(b, '1'),
)

detects(
  'watch-events',
  'a lost event, but not one that the old connection of a move has delivered',
  (history) => {
    history.read(a, '0', true)
    history.read(b, '0', true)
    history.reconnect()
    history.set(1, a, '1')
    history.eventOnOldConnection(changed, a)
    history.read(a, '1')
    history.set(2, b, '1')
  },
  (history) => history.read(b, '1'),
)

detects(
  'watch-events',
  'a duplicate event, but not an extra one while watches are restored',
  (history) => {
    history.read(a, '0', true)
    history.reconnect()
    const watches = { ...noWatches, data: [a] }
    history.send({ type: 'setWatches', relativeZxid: 0, watches })
    history.event(changed, a)
    history.reply({ type: 'setWatches', relativeZxid: 0, watches })
    history.ask({ type: 'addWatch', path: '/', isRecursive: true })
    history.set(1, a, '1')
    history.event(changed, a)
  },
  (history) => history.event(changed, a),
)

detects(
  'watch-events',
  'an extra creation, but not that of a restored watch which the client has dropped',
  (history) => {
    const absent = '/units/a/y'
    const watches = { ...noWatches, exist: [absent], child: [absent] }
    history.read(a, '0')
    history.reconnect()
    history.send({ type: 'setWatches', relativeZxid: 0, watches })
    history.event(EventType.nodeDeleted, absent)
    history.reply({ type: 'setWatches', relativeZxid: 0, watches })
    history.create(1, absent)
    history.event(EventType.nodeCreated, absent)
  },
  (history) => history.event(EventType.nodeCreated, '/units/a/y'),
)

detects(
  'watch-events',
  'a lost event of a persistent watch, which is restored before a one-shot watch',
  (history) => {
    history.read(a, '0', true)
    history.reconnect()
    history.set(1, a, '1')
    const lasting = { ...noWatches, persistent: [a] }
    const oneShot = { ...noWatches, data: [a] }
    history.ask({ type: 'setWatches', relativeZxid: 0, watches: lasting })
    history.set(1, a, '2')
    history.send({ type: 'setWatches', relativeZxid: 0, watches: oneShot })
    history.event(changed, a)
    history.reply({ type: 'setWatches', relativeZxid: 0, watches: oneShot })
    history.read(a, '2')
    history.set(1, a, '3')
  },
  (history) => history.read(a, '3'),
)

detects(
  'watch-events',
  'events of one unit that change places when it moves',
  (history) => {
    history.ask({ type: 'addWatch', path: '/units', isRecursive: true })
    history.set(1, a, '1')
    history.move('/units/a', 1, 3)
    history.create(3, '/units/a/y')
    history.event(EventType.nodeCreated, '/units/a/y')
  },
  (history) => history.event(changed, a),
)

detects(
  'unit-ownership',
  'a write to a frozen copy',
  (history) => history.copy(1, '/units/a', 'frozen'),
  (history) => history.set(1, a, '1'),
)

detects(
  'unit-ownership',
  'an activation before the release',
  (history) => history.control(0, 'unit:/units/a', { group: 2 }),
  (history) => history.copy(2, '/units/a', 'active'),
)

detects(
  'rising-tokens',
  'a target whose zxids are below those of the source',
  (history) => {
    history.set(2, b, '1')
    history.move('/units/b', 2, 1)
  },
  (history) => history.set(1, b, '2'),
)

detects(
  'session-fencing',
  'a write of an old connection',
  (history) => {
    history.send(write)
    history.reconnect()
  },
  (history) => history.applySet(2, b, '1'),
)

detects(
  'session-fencing',
  "a write after the session's lock was released in another group",
  (history) => {
    history.create(1, '/units/a/lock', true)
    history.beginClose()
    history.control(1, 'ticketFloor', {}, { cleanUp: session, zxidOffset: 100 })
    history.send(write)
  },
  (history) => history.applySet(2, b, '1'),
)
