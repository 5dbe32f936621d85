/** Watches across moves, reconnects and groups. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  addWatchRequest,
  setWatches2Request,
  setWatchesRequest,
  watchTypeRequest,
} from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { AddWatchMode, EventType, WatcherType } from '@quorate/protocol/client/watch-event'
import { encode } from '@quorate/protocol/jute/codec'
import { LaneError } from '../../src/model/commands.ts'
import type { Handover } from '../../src/ports/groups.ts'
import type { FakeClient } from './fake-client.ts'
import { GatewayBed, sessionId } from './gateway-bed.ts'

const changed = EventType.nodeDataChanged
const handover: Handover = {
  unit: '/t/a',
  to: 2,
  releasedAt: 50,
  watches: [{ path: '/t/a', kind: 'data' }],
}
const recursiveHandover: Handover = { ...handover, watches: [{ path: '/t', kind: 'recursive' }] }

function addRecursiveWatch(client: FakeClient): void {
  client.send(
    OpCode.addWatch,
    encode(addWatchRequest, { path: '/t', mode: AddWatchMode.persistentRecursive }),
  )
}

function watchRecursively(bed: GatewayBed): FakeClient {
  const client = bed.connect()
  addRecursiveWatch(client)
  for (const group of [0, 1, 2]) bed.lane(group).reply()
  assert.deepEqual(client.take(), ['Ok'])
  return client
}

test('a request for a unit that has moved waits until its watches have followed', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  bed.move('/t/a', 2)
  bed.withhold(1)
  client.read('/t/a')
  bed.lane(1).listener.released(handover)
  bed.release(1)
  bed.lane(2).adoptions.shift()!.done('retry')
  bed.pass(10)
  assert.deepEqual(bed.lane(2).types, [])
  bed.lane(2).event(changed, '/t/a')
  bed.lane(2).adoptions.shift()!.done('adopted')
  bed.lane(2).reply()
  assert.deepEqual(client.take(), ['/t/a', 'Ok'])
})

test('a missed event overtakes the held reply about another unit in the target', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  client.read('/t/b')
  bed.withhold(1)
  bed.lane(2).reply()
  bed.lane(1).listener.released(handover)
  bed.release(1)
  bed.lane(2).event(changed, '/t/a')
  bed.lane(2).adoptions.shift()!.done('adopted')
  assert.deepEqual(client.take(), ['/t/a', 'Ok'])
})

test('a watch that fired without an event does not hold up requests after a move', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  bed.move('/t/a', 2)
  client.read('/t/a')
  assert.deepEqual(bed.lane(2).types, ['getData'])
})

test('a client is disconnected if the events that its watches missed are lost', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  bed.lane(1).listener.released(handover)
  bed.lane(2).adoptions.shift()!.done('lost')
  assert.deepEqual([client.isClosed, bed.codes], [true, ['WATCH_HANDOVER_FAILED']])
})

test('the watches of a lost lane are set on a new one, before any other reply is released', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  bed.lane(1).end('unavailable', { position: 50 })
  client.read('/t/b')
  bed.lane(2).reply()
  const [{ handover: asked, done }] = bed.lane(1).adoptions
  assert.deepEqual([asked, client.take()], [{ ...handover, to: 1, isAfterLoss: true }, []])
  done('adopted')
  bed.settle()
  assert.deepEqual([client.take(), client.isClosed], [['Ok'], false])
})

const losses: Record<string, (bed: GatewayBed) => void> = {
  'they have missed a change'(bed) {
    bed.lane(1).end('unavailable', { position: 50 })
    bed.lane(1).adoptions[0].done('lost')
  },
  'the new lane is lost during their adoption'(bed) {
    bed.lane(1).end('unavailable', { position: 50 })
    bed.lane(1).end('unavailable', { position: 60 })
  },
  'one of its events is still held'(bed) {
    bed.lane(1).listener.arrived({ unit: '/t/b', from: 2, releasedAt: 40, arrivedAt: 41 })
    bed.lane(1).event(changed, '/t/a')
    bed.groups.lane(1).end('unavailable', { position: 50 })
  },
}

for (const [name, lose] of Object.entries(losses))
  test(`the watches of a lost lane disconnect their client if ${name}`, () => {
    const bed = new GatewayBed()
    const client = bed.connectWatching('/t/a', 1)
    client.watch('/t/b')
    bed.lane(2).reply()
    bed.withhold(2)
    lose(bed)
    assert.deepEqual(
      [client.isClosed, [...bed.gateway.traffic.releasedCountByReason]],
      [true, [['replica', 1]]],
    )
  })

test('a recursive watch above units is set only after the watches of a lost lane have had their missed events', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  bed.lane(1).end('unavailable', { position: 50 })
  addRecursiveWatch(client)
  assert.ok(!bed.lane(0).types.includes('addWatch'))
  bed.lane(1).event(changed, '/t/a')
  bed.lane(1).adoptions[0].done('adopted')
  for (const group of [0, 1, 2]) bed.lane(group).reply()
  assert.deepEqual([client.take(), client.isClosed], [['/t/a', 'Ok'], false])
})

test('the watches of a lost lane disconnect their client if a recursive watch above units is being set', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  addRecursiveWatch(client)
  bed.lane(1).end('unavailable', { position: 50 })
  assert.ok(client.isClosed)
})

test('without holdsConnections, the watches of a lost lane disconnect their client', () => {
  const bed = new GatewayBed({ holdsConnections: false })
  const client = bed.connectWatching('/t/a', 1)
  bed.lane(1).end('unavailable', { position: 50 })
  assert.ok(client.isClosed)
})

test('a recursive watch above units is also set in a group that is added meanwhile', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  addRecursiveWatch(client)
  bed.lane(0).reply()
  bed.lane(1).reply()
  bed.placement.groups.push({ id: 3, founders: [], hosts: [1] })
  bed.lane(2).reply()
  bed.pass(10)
  assert.deepEqual(client.take(), [])
  assert.deepEqual(bed.lane(3).body(setWatches2Request).persistentRecursiveWatches, ['/t'])
  bed.lane(3).reply()
  assert.deepEqual(client.take(), ['Ok'])
})

test('a recursive watch above units is removed from all groups, and not handed over afterwards', () => {
  const bed = new GatewayBed()
  const client = watchRecursively(bed)
  client.send(OpCode.removeWatches, encode(watchTypeRequest, { path: '/t', type: WatcherType.any }))
  bed.lane(0).reply()
  bed.lane(2).reply()
  bed.lane(1).listener.released({ ...recursiveHandover, to: 3 })
  bed.lane(1).reply()
  assert.deepEqual([client.take(), bed.gateway.counters.handovers], [['Ok'], 0])
})

test('a recursive watch above units is removed only after an adoption that would set it again', () => {
  const bed = new GatewayBed()
  const client = watchRecursively(bed)
  const watches = [...handover.watches, ...recursiveHandover.watches]
  bed.lane(1).listener.released({ ...handover, to: 0, watches })
  bed.settle()
  client.send(OpCode.removeWatches, encode(watchTypeRequest, { path: '/t', type: WatcherType.any }))
  bed.lane(0).adoptions.shift()!.done('retry')
  bed.pass(10)
  assert.deepEqual(bed.lane(0).types, [])
  bed.lane(0).adoptions.shift()!.done('adopted')
  bed.settle()
  for (const group of [0, 1, 2]) {
    assert.deepEqual(bed.lane(group).types, ['removeWatches'])
    bed.lane(group).reply()
  }
  assert.deepEqual(client.take(), ['Ok'])
})

test('the events of a unit in its new group follow those in its old group', () => {
  const bed = new GatewayBed()
  const client = watchRecursively(bed)
  bed.withhold(1)
  bed.lane(2).listener.arrived({ unit: '/t/a', from: 1, releasedAt: 50, arrivedAt: 51 })
  bed.lane(2).event(changed, '/t/a/new')
  bed.lane(1).event(changed, '/t/a/old')
  bed.lane(1).listener.released(recursiveHandover)
  bed.release(1)
  assert.deepEqual(client.take(), ['/t/a/old', '/t/a/new'])
})

test('a reply that precedes a release does not wait for the events after the arrival', () => {
  const bed = new GatewayBed()
  const client = watchRecursively(bed)
  client.read('/t/a')
  bed.withhold(0)
  bed.lane(1).reply()
  bed.lane(1).event(changed, '/t/a/old')
  bed.lane(1).listener.released(recursiveHandover)
  bed.lane(2).listener.arrived({ unit: '/t/a', from: 1, releasedAt: 50, arrivedAt: 51 })
  bed.lane(2).event(changed, '/t/a/new')
  bed.release(0)
  assert.deepEqual(client.take(), ['Ok', '/t/a/old', '/t/a/new'])
})

test('the lane to a retiring group is closed once the group is empty, and the client stays connected', () => {
  const bed = new GatewayBed()
  const client = watchRecursively(bed)
  bed.placement.groups[0] = { id: 1, founders: [], hosts: [1], isRetiring: true }
  bed.pass(500)
  assert.ok(bed.lane(1).isOpen)
  bed.move('/t/a', 2)
  bed.pass(500)
  assert.deepEqual([bed.lane(1).isOpen, client.isClosed], [false, false])
})

function restore(
  bed: GatewayBed,
  relativeZxid: number,
  dataWatches: readonly string[],
): FakeClient {
  const client = bed.connect({ sessionId })
  bed.placement.zxid = 10
  bed.placement.checkpoints.push({ zxid: 10, mapZxid: 9, positions: { 0: 9, 1: 50, 2: 70 } })
  bed.move('/t/c', 2)
  client.send(
    OpCode.setWatches,
    encode(setWatchesRequest, { relativeZxid, dataWatches, existWatches: [], childWatches: [] }),
  )
  return client
}

function answerRestored(bed: GatewayBed, group: number): unknown {
  const { relativeZxid, dataWatches } = bed.lane(group).body(setWatchesRequest)
  bed.lane(group).reply()
  return [relativeZxid, ...dataWatches]
}

test('watches are restored from the position of their group, or from 0 if their unit has moved since', () => {
  const bed = new GatewayBed()
  const client = restore(bed, 10, ['/t', '/t/a', '/t/b', '/t/c', '/t/b/x'])
  assert.deepEqual(
    [0, 1, 2, 2].map((group) => answerRestored(bed, group)),
    [
      [9, '/t'],
      [50, '/t/a'],
      [70, '/t/b', '/t/b/x'],
      [0, '/t/c'],
    ],
  )
  assert.deepEqual(client.take(), ['Ok'])
})

test('watches are restored from 0 if their checkpoint is gone', () => {
  const bed = new GatewayBed()
  restore(bed, 5, ['/t/a'])
  assert.deepEqual(answerRestored(bed, 1), [0, '/t/a'])
})

test('watches that a group refuses are restored in the new owner', () => {
  const bed = new GatewayBed()
  const client = restore(bed, 10, ['/t/a'])
  bed.move('/t/a', 2)
  bed.lane(1).reply(LaneError.retry)
  bed.pass(10)
  assert.deepEqual(answerRestored(bed, 2), [0, '/t/a'])
  bed.lane(1).end('unavailable')
  assert.deepEqual([client.take(), client.isClosed], [['Ok'], false])
})

test('a closed connection leaves no watch in the table that all connections share', () => {
  const bed = new GatewayBed()
  const client = watchRecursively(bed)
  assert.deepEqual([...bed.gateway.watches.sessionIdsByPath], [['/t', [sessionId]]])
  bed.gateway.disconnected(client.connection)
  bed.settle()
  assert.equal(bed.gateway.watches.pathCount, 0)
})
