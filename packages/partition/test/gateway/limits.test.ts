/** Framing, and what the gateway does at each of its limits. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setDataRequest } from '@quorate/protocol/client/client-records'
import { replyHeader, requestHeader } from '@quorate/protocol/client/connect-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import { concatBytes, readInt32 } from '@quorate/protocol/jute/bytes'
import { encode, int } from '@quorate/protocol/jute/codec'
import { formatLimits } from '@quorate/replica/admission/limits'
import * as fc from 'fast-check'
import { inFlightCountMax } from '../../src/gateway/connection/request-queue.ts'
import { LaneError } from '../../src/model/commands.ts'
import { framed } from './fake-client.ts'
import { GatewayBed, timeoutMs } from './gateway-bed.ts'

function write(xid: number, dataBytes: number): Uint8Array {
  const body = encode(setDataRequest, {
    path: '/t/a',
    data: new Uint8Array(dataBytes).fill(xid),
    version: -1,
  })
  return concatBytes([encode(requestHeader, { xid, type: OpCode.setData }), body])
}

test('a run of replies and events is one write, without the frames that are not for the client', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  const lane = bed.lane(1)
  for (let i = 0; i < 4; i++) client.read('/t/a')
  client.writeCount = 0
  lane.together(() => {
    lane.reply()
    lane.event(EventType.nodeDataChanged, '/t/a')
    lane.deliver(encode(replyHeader, { xid: Xid.ping, zxid: 999, err: 0 }))
    lane.reply()
    lane.reply(LaneError.retry)
    lane.reply(LaneError.retry)
  })
  assert.deepEqual([client.take(), client.writeCount], [['Ok', '/t/a', 'Ok'], 1])
  bed.pass(50)
  lane.together(() => [lane.reply(), lane.reply()])
  assert.equal(client.writeCount, 2, 'the last reply does not wait for the end of the iteration')
  assert.deepEqual(client.take(), ['Ok', 'Ok'])
})

test('requests reach their group intact, however the stream is cut and whenever they are answered', () => {
  const sizes = fc.array(fc.nat(3_000), { minLength: 1, maxLength: 20 })
  const steps = fc.infiniteStream(
    fc.tuple(fc.integer({ min: 1, max: 2_000 }), fc.constantFrom(0, 0, LaneError.retry)),
  )
  const property = fc.property(sizes, steps, (dataSizes, cuts) => {
    const bed = new GatewayBed()
    const client = bed.connect()
    const requests = dataSizes.map((size, at) => write(at + 1, size))
    const served: Uint8Array[] = []
    let rest = concatBytes(requests.map(framed))
    for (const [length, err] of cuts) {
      if (served.length === requests.length) break
      client.sendBytes(rest.slice(0, length))
      rest = rest.subarray(length)
      const lane = bed.groups.lanes[1]
      if (lane?.unanswered[0] !== undefined && err === 0) served.push(lane.unanswered[0])
      if (lane?.unanswered[0] !== undefined) lane.reply(err)
      if (err === 0) continue
      while (lane?.unanswered[0] !== undefined) lane.reply(err)
      bed.pass(50)
    }
    assert.deepEqual(served, requests)
  })
  fc.assert(property, { seed: 1, numRuns: 50 })
})

for (const [bytes, code] of [
  [encode(int, 0x10_0000), 'FRAME_LENGTH'],
  [encode(int, -1), 'FRAME_LENGTH'],
  [framed(new Uint8Array(7)), 'FRAME_TOO_SHORT'],
] as const)
  test(`a frame that starts with ${bytes.slice(0, 4).join(' ')} closes the connection after the earlier replies`, () => {
    const bed = new GatewayBed()
    const client = bed.connect()
    client.read('/t/a')
    client.sendBytes(bytes)
    bed.lane(1).reply()
    assert.deepEqual([client.take(), client.isClosed, bed.codes], [['Ok'], true, [code]])
  })

test('a client with too many unanswered requests is not read until they have been answered', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.sendBytes(
    concatBytes(Array.from({ length: 2 * inFlightCountMax }, () => framed(write(1, 200)))),
  )
  const lane = bed.lane(1)
  assert.deepEqual([lane.unanswered.length, client.isPaused], [inFlightCountMax, true])
  while (bed.lane(1).unanswered.length > 0) lane.reply()
  assert.deepEqual([client.take().length, client.isPaused], [2 * inFlightCountMax, false])
})

test('above the total limit each connection has one request in flight', () => {
  const bed = new GatewayBed({ outstandingBytesMax: 100 })
  for (let count = 0; count < 2; count++) {
    const client = bed.connect()
    client.sendFrame(write(1, 200))
    client.sendFrame(write(2, 200))
    assert.equal(bed.lane(1).unanswered.length, 1)
  }
})

test('a client that does not read is first no longer served, and then disconnected', () => {
  const bed = new GatewayBed({ queuedReplyBytesMax: 100, queuedBytesMax: 1_000 })
  const client = bed.connectWatching('/t/a', 1)
  client.queuedBytes = 101
  client.send(OpCode.ping)
  client.read('/t/a')
  assert.deepEqual([bed.lane(1).types, bed.lane(1).isPaused, client.isPaused], [[], true, true])
  bed.gateway.drained(client.connection)
  assert.deepEqual(
    [bed.lane(1).types, bed.lane(1).isPaused, client.isPaused],
    [['getData'], false, false],
  )
  client.queuedBytes = 1_001
  bed.lane(1).event(EventType.nodeDeleted, '/t/a')
  bed.settle()
  assert.deepEqual([client.isClosed, bed.codes], [true, ['PEER_DOES_NOT_READ']])
})

test('above the total of unread output, the client with the most is disconnected', () => {
  const bed = new GatewayBed({ queuedReplyBytesMax: 100, queuedBytesTotalMax: 1_000 })
  const clients = [700, 400].map((queuedBytes) => {
    const client = Object.assign(bed.connect(), { queuedBytes })
    client.send(OpCode.ping)
    return client
  })
  assert.deepEqual(
    clients.map(({ isClosed }) => isClosed),
    [true, false],
  )
})

test('too much held output first pauses the groups, and then closes the connection', () => {
  const bed = new GatewayBed({ queuedReplyBytesMax: 100, queuedBytesMax: 1_000 })
  const client = bed.connectWatching('/t/a', 1)
  client.watch('/t/b')
  bed.withhold(1)
  bed.lane(2).reply()
  assert.ok(bed.lane(2).isPaused)
  while (bed.lane(2).isOpen) bed.lane(2).event(EventType.nodeCreated, '/t/b')
  assert.deepEqual([client.take(), bed.codes], [[], ['GROUP_UNAVAILABLE']])
})

test('above the total of held output, a connection that holds more than one item is closed', () => {
  const bed = new GatewayBed({ queuedBytesTotalMax: 200 })
  const clients = [1, 2, 1].map((count) => ({ count, client: bed.connectWatching('/t', 0) }))
  bed.withhold(0)
  const outcomes = clients.map(({ count, client }) => {
    for (let at = 0; at < count; at++) client.read('/t/a')
    while (bed.lane(1).unanswered.length > 0) bed.lane(1).reply()
    return client.isClosed
  })
  assert.deepEqual(outcomes, [false, true, false])
})

test('above the total of long watched paths, the client with the most is disconnected', () => {
  const bed = new GatewayBed({ longWatchPathBytesMax: 1_000 })
  const clients = [2_000, 4_000].map((length) =>
    bed.connectWatching('/t/a/'.padEnd(length, 'x'), 1),
  )
  bed.pass(500)
  assert.deepEqual(
    [clients.map(({ isClosed }) => isClosed), bed.codes],
    [[false, true], ['WATCH_LIMIT_REACHED']],
  )
})

test('a request that waits for longer than the session timeout closes the connection', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.withhold(1)
  client.read('/t/a')
  for (let pingCount = 0; pingCount < 3; pingCount++) {
    bed.pass(timeoutMs / 3)
    client.send(OpCode.ping, undefined, Xid.ping)
  }
  assert.ok(!client.isClosed)
  bed.pass(1_000)
  assert.deepEqual(bed.codes, ['GROUP_UNAVAILABLE'])
})

test('a client gets heartbeats while its write waits for a frozen unit, and none afterwards', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.set('/t/a')
  for (let waitedMs = 0; waitedMs < timeoutMs / 2; waitedMs += 100) {
    bed.lane(1).reply(LaneError.retry)
    bed.pass(100)
  }
  bed.lane(1).reply()
  bed.pass(timeoutMs / 3)
  const xids = client.frames.map((frame) => readInt32(frame, 0))
  assert.deepEqual(xids, [Xid.ping, 1])
})

test('silent connections are closed, with or without a session', () => {
  const bed = new GatewayBed()
  bed.connect()
  bed.open()
  bed.pass(21_000)
  assert.deepEqual(bed.codes, ['CLIENT_SILENT', 'CLIENT_SILENT'])
})

test('stopping closes all connections and their lanes', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  bed.gateway.stop()
  assert.deepEqual([client.isClosed, bed.groups.lanes.some(({ isOpen }) => isOpen)], [true, false])
  assert.equal(bed.gateway.connected(client), undefined)
})

test('latency leaves out the wait for a rate, but not that for the group', () => {
  const bed = new GatewayBed()
  const limit = { kind: 'path', subject: '/t', requestsPerSecond: 2, isReportOnly: false } as const
  bed.storedLimits = Buffer.from(formatLimits([limit]))
  const client = bed.connect()
  client.set('/t/a')
  bed.lane(1).reply()
  client.set('/t/a')
  bed.pass(400)
  bed.pass(100)
  bed.lane(1).reply()
  assert.deepEqual([client.take(), client.connection.lastLatencyMs], [['Ok', 'Ok'], 100])
})

test('equal large replies share one buffer, and others do not', () => {
  const bed = new GatewayBed()
  const sent: Uint8Array[] = []
  for (const byte of [1, 1, 2]) {
    const writeShared = (bytes: Uint8Array) => sent.push(bytes)
    Object.assign(bed.connect(), { write: () => true, writeShared }).read('/t/a')
    bed.lane(1).reply(0, new Uint8Array(200_001).fill(byte, 100_000, 100_001))
    assert.equal(sent.at(-1)![100_000], byte)
  }
  assert.equal(new Set(sent.map((it) => it.buffer)).size, 2)
})

test('a slow write in a unit is reported', (t) => {
  const requestSlow = t.mock.fn()
  const others = { sessionConnected() {}, sessionDisconnected() {}, sessionEnding() {} }
  const bed = new GatewayBed({ observer: { slowRequestMs: 100, requestSlow, ...others } })
  const client = bed.connect()
  for (const delayMs of [50, 150]) {
    client.sendFrame(write(1, 10))
    bed.pass(delayMs)
    bed.lane(1).reply()
  }
  assert.equal(requestSlow.mock.callCount(), 1)
})
