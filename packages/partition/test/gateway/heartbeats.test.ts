/** The heartbeats that a client gets while the gateway holds its request. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathRecord } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { deleteSubtreeRequest } from '@quorate/protocol/client/large-tree-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { refused } from '../../src/channel/call-codec.ts'
import type { FakeClient } from './fake-client.ts'
import { GatewayBed, timeoutMs } from './gateway-bed.ts'

const waits: Record<string, (bed: GatewayBed, client: FakeClient) => void> = {
  'a count of descendants waits for a group'(bed, client) {
    bed.withhold(0)
    client.send(OpCode.getAllChildrenNumber, encode(pathRecord, { path: '/t' }))
  },
  'a list of ephemeral nodes waits for a group'(bed, client) {
    bed.withhold(0)
    client.send(OpCode.getEphemerals, encode(pathRecord, { path: '/' }))
  },
  'a write waits for its session to be attached'(bed, client) {
    bed.withhold(1)
    client.set('/t/a')
  },
  'a reply waits for the events of another group'(bed, client) {
    client.watch('/t/a')
    bed.lane(1).reply()
    client.take()
    client.read('/t/b')
    bed.withhold(1)
    bed.lane(2).reply()
  },
}

for (const [wait, begin] of Object.entries(waits))
  test(`a client gets heartbeats while ${wait}`, () => {
    const bed = new GatewayBed()
    const client = bed.connect()
    begin(bed, client)
    for (let waitedMs = 0; !client.takeXids().includes(Xid.ping); waitedMs += 50) {
      assert.ok(waitedMs <= timeoutMs / 3)
      bed.pass(50)
    }
    // kazoo 2.8 pings only after a third of the timeout without input.
    bed.pass(timeoutMs / 3)
    assert.deepEqual(client.takeXids(), [])
    bed.pass(timeoutMs / 12 + 50)
    assert.deepEqual(client.takeXids(), [Xid.ping])
  })

test('a client gets heartbeats while its recursive delete waits for a move, and none afterwards', () => {
  const bed = new GatewayBed()
  const client = bed.connect({ capabilities: Capability.subtreeDeletes })
  const moving = refused('stale', 'The unit is moving.')
  bed.groups.outcomes.planDelete = Array.from({ length: 1_000 }, () => moving)
  const step = { path: '/t/a/x', version: -1, limit: 1 }
  client.send(OpCode.deleteSubtree, encode(deleteSubtreeRequest, step))
  bed.pass(timeoutMs / 2)
  assert.deepEqual(client.takeXids(), [Xid.notification])
  bed.groups.outcomes.planDelete = []
  bed.pass(timeoutMs / 3)
  assert.deepEqual(client.takeXids(), [1])
})

test('short waits cause no heartbeat, even if one is always in progress', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  for (let waitedMs = 0; waitedMs < timeoutMs; waitedMs += 300) {
    client.read('/t/b')
    bed.withhold(1)
    bed.lane(2).reply()
    bed.pass(300)
    assert.deepEqual(client.take(), [])
    bed.release(1)
    assert.deepEqual(client.take(), ['Ok'])
  }
})

test('a request that only waits for the reply of its group causes no heartbeat', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.set('/shared')
  bed.pass(timeoutMs / 2)
  assert.deepEqual(client.take(), [])
})

test('a held request causes no heartbeat while the root group has no leader', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.withhold(0)
  client.set('/t/a')
  bed.gateway.rootHeld(bed.nowMs)
  bed.pass(timeoutMs / 4)
  assert.deepEqual([client.take(), client.isClosed], [[], false])
})

test('a heartbeat that falls due during a change of the root leader is sent when that ends', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.withhold(1)
  client.set('/t/a')
  bed.pass(timeoutMs / 6 - 50)
  bed.withhold(0)
  bed.gateway.rootHeld(bed.nowMs)
  bed.pass(100)
  assert.deepEqual(client.takeXids(), [])
  bed.release(0)
  bed.pass(50)
  assert.deepEqual(client.takeXids(), [Xid.ping])
})
