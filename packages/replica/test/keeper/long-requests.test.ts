import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openAcl } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { type MultiOp, multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { writeInt32 } from '@quorate/protocol/jute/bytes'
import * as fc from 'fast-check'
import { batchBytesMax, batchOperationsMax, LongRequests } from '../../src/keeper/long-requests.ts'
import { create, createFrame, exists, joined, type TestClient } from '../replica-fixture.ts'
import { EnginelessEnsemble } from '../roles/engineless-ensemble.ts'
import { askMulti, multiReadRecord, readFlags, sample } from './keeper-fixture.ts'

const juteMaxBuffer = 256

function batch(client: TestClient, length: number, path = '/v'): Uint8Array {
  const reads = Array.from({ length }, () => ({ type: OpCode.getData, path }))
  return client.frame(OpCode.multiRead, multiReadRecord, reads)
}

function declaring(length: number, frame: Uint8Array): Uint8Array {
  writeInt32(frame, 0, length)
  return frame
}

for (const store of ['memory', 'stored'] as const)
  test(`batches above jute.maxbuffer are answered however they are split (${store})`, () => {
    const { client } = sample(store, { juteMaxBuffer })
    readFlags(client)
    const property = fc.property(fc.integer({ min: 1, max: 900 }), (step) => {
      const input = joined(batch(client, 30), batch(client, 1), batch(client, 20))
      for (let at = 0; at < input.length; at += step) client.sendRaw(input.subarray(at, at + step))
      assert.deepEqual(client.takeErrors(), [0, 0, 0])
    })
    fc.assert(property, { numRuns: 25, examples: [[1]] })
  })

function rows(length: number, valueBytes = 10): MultiOp[] {
  const node = { data: new Uint8Array(valueBytes), acl: openAcl, flags: 0 }
  return Array.from({ length }, (_, i) => ({ type: OpCode.create, path: `/row${i}`, ...node }))
}

function multi(client: TestClient, operations: readonly MultiOp[]): Uint8Array {
  return client.frame(OpCode.multi, multiRequest, operations)
}

for (const store of ['memory', 'stored'] as const)
  test(`a multi of up to twice jute.maxbuffer is applied (${store})`, () => {
    const { client } = sample(store, { juteMaxBuffer })
    readFlags(client)
    assert.ok(multi(client, rows(6)).length > 1.3 * juteMaxBuffer)
    assert.ok(askMulti(client, rows(6)).every(({ type }) => type === OpCode.create))
    assert.equal(exists(client, '/row5').err, ErrorCode.Ok)
  })

test('a multi fails as a whole if only its transaction would exceed twice jute.maxbuffer', () => {
  const { client } = sample('memory', { juteMaxBuffer })
  readFlags(client)
  assert.ok(multi(client, rows(7, 17)).length <= 2 * juteMaxBuffer)
  const errors = askMulti(client, rows(7, 17)).map((result) => 'err' in result && result.err)
  assert.ok(errors.includes(ErrorCode.BadArguments))
  assert.equal(exists(client, '/row0').err, ErrorCode.NoNode)
})

test('a follower forwards a long multi only to a leader that bounds it', () => {
  for (const hasLongMultis of [false, true]) {
    const world = new EnginelessEnsemble({ keeperApi: true, juteMaxBuffer })
    const follower = world.servers[1]
    follower.suspend()
    world.rejoin(follower, { hasKeeperWrites: true, hasLongMultis })
    const client = follower.connectedClient()
    readFlags(client)
    const { err } = client.ask(OpCode.multi, multiRequest, rows(6))
    assert.equal(err, hasLongMultis ? ErrorCode.Ok : ErrorCode.BadArguments)
    assert.equal(client.ask(OpCode.multi, multiRequest, rows(1)).err, ErrorCode.Ok)
  }
})

const refused: Record<string, (client: TestClient) => Uint8Array> = {
  'a long create': (it) => createFrame(it, '/x', { data: new Uint8Array(300) }),
  'a multi above twice jute.maxbuffer': (it) => multi(it, rows(20)),
  'a multi with a value above jute.maxbuffer': (it) => multi(it, rows(1, 300)),
  'a batch with a path above jute.maxbuffer': (it) => batch(it, 1, '/'.padEnd(300, 'x')),
}
for (const [name, frameOf] of Object.entries(refused))
  test(`${name} fails in its turn however it is split, and the connection stays open`, () => {
    const property = fc.property(fc.integer({ min: 1, max: 900 }), (step) => {
      const { world, client } = sample('memory', { juteMaxBuffer })
      readFlags(client)
      const input = joined(createFrame(client, '/before'), frameOf(client), batch(client, 20))
      for (let at = 0; at < input.length; at += step) client.sendRaw(input.subarray(at, at + step))
      assert.deepEqual(client.takeErrors(), [ErrorCode.Ok, ErrorCode.BadArguments, ErrorCode.Ok])
      assert.equal(world.reports.filter(({ code }) => code === 'FRAME_LENGTH').length, 1)
    })
    fc.assert(property, { numRuns: 15, examples: [[1], [10_000]] })
  })

test('a batch with too many reads fails', () => {
  const { client } = sample('memory', { juteMaxBuffer })
  readFlags(client)
  client.sendRaw(batch(client, batchOperationsMax + 1))
  assert.deepEqual(client.takeErrors(), [ErrorCode.BadArguments])
})

test('too long a batch fails before its body has arrived', () => {
  const { client } = sample('memory', { juteMaxBuffer })
  readFlags(client)
  client.sendRaw(declaring(batchBytesMax + 1, batch(client, 1)))
  assert.deepEqual(client.takeErrors(), [ErrorCode.BadArguments])
})

for (const [name, frameOf] of Object.entries({
  multiRead: (it: TestClient) => batch(it, 30),
  multi: (it: TestClient) => multi(it, rows(6)),
}))
  test(`a long ${name} closes the connection of a client that has not read the flags`, () => {
    const { world, client } = sample('memory', { juteMaxBuffer })
    client.sendRaw(frameOf(client))
    assert.equal(world.reports.at(-1)?.code, 'FRAME_LENGTH')
    assert.ok(client.isClosed)
  })

test('a block of a KeeperMap table with rows of 1 KB is answered', () => {
  const { client } = sample('memory')
  create(client, '/row', { data: new Uint8Array(1_000) })
  readFlags(client)
  client.sendRaw(batch(client, 65_409, '/row'))
  assert.deepEqual(client.takeErrors(), [ErrorCode.Ok])
})

test('the incomplete batches of all connections are bounded together', () => {
  const batches = new LongRequests({ juteMaxBuffer, totalBytesMax: 1_000 })
  const arrived = { bytes: batch(sample('memory').client, 60), start: 0, end: 600 }
  const first = { keptLength: 600 }
  const second = { keptLength: 600 }
  assert.equal(batches.problemOf(first, arrived), undefined)
  assert.match(batches.problemOf(second, arrived)!, /all clients/)
  batches.forget(second)
  assert.equal(batches.problemOf(first, arrived), undefined)
  first.keptLength = 0
  assert.equal(batches.problemOf(second, arrived), undefined)
})
