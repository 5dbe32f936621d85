/** The order of requests, replies and events across groups. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathRecord } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import { encode } from '@quorate/protocol/jute/codec'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { LaneError } from '../../src/model/commands.ts'
import { nothing } from './fake-client.ts'
import { GatewayBed } from './gateway-bed.ts'

test('requests within one unit are pipelined after a single barrier, and answered in one write', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.read('/t/a')
  client.set('/t/a/x')
  client.read('/t/a/x')
  const lane = bed.lane(1)
  assert.deepEqual(lane.types, ['getData', 'setData', 'getData'])
  client.writeCount = 0
  for (let count = 0; count < 3; count++) lane.reply()
  assert.deepEqual(client.take(), ['Ok', 'Ok', 'Ok'])
  assert.deepEqual([client.writeCount, bed.gateway.counters.barriers], [1, 1])
})

test('a change of group waits for the earlier replies', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.set('/t/a')
  client.set('/t')
  assert.deepEqual(bed.lane(0).types, [])
  bed.lane(1).reply()
  assert.deepEqual(bed.lane(0).types, ['setData'])
})

test('the first read after a change of group waits for a barrier, also after a sync', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.send(OpCode.sync, encode(pathRecord, { path: '/t/a' }))
  bed.withhold(0)
  bed.lane(1).reply()
  client.read('/t')
  assert.deepEqual(bed.lane(0).types, [])
  bed.release(0)
  assert.deepEqual(bed.lane(0).types, ['getData'])
})

test('a read after an event from another group waits for a barrier', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  client.read('/t/b')
  bed.lane(2).reply()
  bed.lane(1).event(EventType.nodeDataChanged, '/t/a')
  bed.withhold(2)
  client.read('/t/b')
  assert.deepEqual(bed.lane(2).types, [])
  bed.release(2)
  assert.deepEqual(bed.lane(2).types, ['getData'])
})

test('a write waits for the reads of another unit in its group', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.read('/t/b')
  client.set('/t/c')
  assert.deepEqual(bed.lane(2).types, ['getData'])
  bed.lane(2).reply()
  assert.deepEqual(bed.lane(2).types, ['setData'])
})

test('a reply follows the earlier events of other groups, and precedes the later events of its own', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  client.watch('/t/b')
  bed.withhold(1)
  bed.lane(2).reply()
  bed.lane(2).event(EventType.nodeDataChanged, '/t/b')
  bed.lane(1).event(EventType.nodeDataChanged, '/t/a')
  bed.release(1)
  assert.deepEqual(client.take(), ['/t/a', 'Ok', '/t/b'])
})

test('a reply does not wait for a group whose watches have all fired', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  bed.lane(1).event(EventType.nodeDeleted, '/t/a')
  bed.withhold(1)
  client.read('/t/b')
  bed.lane(2).reply()
  assert.deepEqual(client.take(), ['/t/a', 'Ok'])
})

test('refused requests are sent again in order, to the new owner', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.set('/t/a/1')
  client.set('/t/a/2')
  client.read('/t/a/2')
  bed.lane(1).reply()
  bed.lane(1).reply(LaneError.retry)
  client.set('/t/a/3')
  assert.equal(bed.lane(1).resetCount, 0)
  bed.lane(1).reply(LaneError.retry)
  bed.move('/t/a', 2)
  bed.pass(10)
  assert.deepEqual([bed.lane(1).resetCount, client.take()], [1, ['Ok']])
  assert.deepEqual(bed.lane(2).types, ['setData', 'getData', 'setData'])
  assert.equal(bed.lane(2).body(pathRecord).path, '/t/a/2')
})

test('a write that has overtaken a refused request closes the connection', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.read('/t/a')
  client.set('/t/a')
  bed.lane(1).reply(LaneError.retry)
  bed.lane(1).reply()
  assert.deepEqual([client.take(), bed.codes], [[], ['REQUEST_ORDER_LOST']])
})

test('a reply carries the newest checkpoint that all lanes have reached, and an event carries no zxid', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  bed.placement.checkpoints.push(
    { zxid: 10, mapZxid: 9, positions: { 0: 9, 1: 50 } },
    { zxid: 20, mapZxid: 19, positions: { 0: 19, 1: 60 } },
  )
  bed.groups.positions.set(0, 20).set(1, 59)
  client.send(OpCode.ping)
  assert.equal(client.takeReply(nothing).zxid, 10)
  bed.lane(1).event(EventType.nodeDataChanged, '/t/a')
  assert.equal(client.takeReply(nothing).zxid, -1)
})

test('the zxid of replies stays at the last one seen until the watches have been restored', () => {
  const bed = new GatewayBed()
  const client = bed.connect({ sessionId: 7n as SessionId, lastZxidSeen: 10 })
  bed.placement.checkpoints.push({ zxid: 20, mapZxid: 19, positions: { 0: 19 } })
  bed.groups.positions.set(0, 20)
  client.send(OpCode.setWatches, new Uint8Array(20))
  client.send(OpCode.setWatches, new Uint8Array(20))
  client.send(OpCode.ping)
  assert.deepEqual(
    [1, 2, 3].map(() => client.takeReply(nothing).zxid),
    [10, 10, 20],
  )
})
