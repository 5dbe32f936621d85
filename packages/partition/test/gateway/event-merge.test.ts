import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EventType } from '@quorate/protocol/client/watch-event'
import { inCommitOrder } from '../../src/gateway/connection/event-merge.ts'

const typeByName = {
  created: EventType.nodeCreated,
  deleted: EventType.nodeDeleted,
  changed: EventType.nodeDataChanged,
  children: EventType.nodeChildrenChanged,
}

/** An event is written as its zxid, type and path. */
function merged(...texts: string[]): string[] {
  const events = texts.map((text) => {
    const [zxid, name, path] = text.split(' ')
    return { text, zxid: Number(zxid), type: typeByName[name as keyof typeof typeByName], path }
  })
  return inCommitOrder(events).map(({ text }) => text)
}

test('missed events take their places among later transactions', () => {
  assert.deepEqual(merged('1 created /u/a', '2 changed /u/a', '3 deleted /u/a', '1 children /u'), [
    '1 created /u/a',
    '1 children /u',
    '2 changed /u/a',
    '3 deleted /u/a',
  ])
})

test('a change of the children precedes the deletion of their parent in the same transaction', () => {
  assert.deepEqual(merged('1 deleted /u/b/a', '1 deleted /u/b', '1 children /u/b'), [
    '1 deleted /u/b/a',
    '1 children /u/b',
    '1 deleted /u/b',
  ])
})

test('a persistent watch gets one event after each child, and none before its node exists', () => {
  const live = ['1 created /u/b', '1 created /u/b/x', '1 changed /u/b', '1 created /u/b/y']
  assert.deepEqual(merged(...live, '1 children /u/b', '1 children /u/b'), [
    '1 created /u/b',
    '1 created /u/b/x',
    '1 children /u/b',
    '1 changed /u/b',
    '1 created /u/b/y',
    '1 children /u/b',
  ])
})

test('events that are in order stay so, also if no watch has reported their causes', () => {
  const events = [
    '1 children /u',
    '1 deleted /u/b',
    '1 children /u',
    '1 changed /u/x',
    '1 children /u',
    '2 deleted /u/c',
  ]
  assert.deepEqual(merged(...events), events)
})
