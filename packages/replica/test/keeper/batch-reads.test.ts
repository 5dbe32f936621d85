import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode, OpCode, writeInt32 } from '@quorate/protocol'
import * as fc from 'fast-check'
import { batchBytesMax, BatchReads, batchReadsMax } from '../../src/keeper/batch-reads.ts'
import { create, createFrame, joined, type TestClient } from '../replica-fixture.ts'
import { multiReadRecord, readFlags, sample } from './keeper-fixture.ts'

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

const refused: Record<string, (client: TestClient) => Uint8Array> = {
  'the header of a long write': (it) => declaring(300, createFrame(it, '/x')).subarray(0, 12),
  'the length of too large a batch': (it) => declaring(batchBytesMax + 1, batch(it, 1)),
  'a batch with too many reads': (it) => batch(it, batchReadsMax + 1),
  'a path above jute.maxbuffer': (it) => batch(it, 1, '/'.padEnd(300, 'x')),
}
for (const [name, frameOf] of Object.entries(refused))
  test(`${name} closes the connection`, () => {
    const { world, client } = sample('memory', { juteMaxBuffer })
    readFlags(client)
    client.sendRaw(frameOf(client))
    assert.equal(world.reports.at(-1)?.code, 'FRAME_LENGTH')
  })

test('jute.maxbuffer bounds the multiRead of a client that has not read the flags', () => {
  const { world, client } = sample('memory', { juteMaxBuffer })
  client.sendRaw(batch(client, 30))
  assert.equal(world.reports.at(-1)?.code, 'FRAME_LENGTH')
})

test('a block of a KeeperMap table with rows of 1 KB is answered', () => {
  const { client } = sample('memory')
  create(client, '/row', { data: new Uint8Array(1_000) })
  readFlags(client)
  client.sendRaw(batch(client, 65_409, '/row'))
  assert.deepEqual(client.takeErrors(), [ErrorCode.Ok])
})

test('the incomplete batches of all connections are bounded together', () => {
  const batches = new BatchReads({ juteMaxBuffer, totalBytesMax: 1_000 })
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
