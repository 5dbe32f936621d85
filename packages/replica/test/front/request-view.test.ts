import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setWatches2Request } from '@quorate/protocol/client/client-records'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import * as fc from 'fast-check'
import { operationOf } from '../../src/front/operations.ts'
import { RequestView } from '../../src/front/request-view.ts'

const view = new RequestView()
const paths = fc.array(fc.string(), { maxLength: 4 })
const runs = { seed: 1, numRuns: 300 }

function pathsOf(type: number, bytes: Uint8Array): string[] {
  const found: string[] = []
  for (view.open(type, bytes, 0, bytes.length); view.next();) {
    assert.ok(view.start <= view.end && view.end <= bytes.length)
    found.push(utf8Decode(bytes, view.start, view.end))
  }
  return found
}

test('every operation has a row, and other types have none', () => {
  for (const [name, type] of Object.entries(OpCode))
    assert.notEqual(operationOf(type), operationOf(999), name)
  for (const type of [-(2 ** 31), -12, 10, 2 ** 31 - 1])
    assert.equal(operationOf(type), operationOf(999))
})

test('a view finds the paths of a multi, up to where it is cut off', () => {
  const property = fc.property(paths, fc.nat(), (sent, cut) => {
    const bytes = encode(
      multiRequest,
      sent.map((path) => ({ type: OpCode.delete, path, version: -1 })),
    )
    assert.deepEqual([pathsOf(OpCode.multi, bytes), view.malformation], [sent, undefined])
    const found = pathsOf(OpCode.multi, bytes.subarray(0, cut % bytes.length))
    assert.deepEqual(found, sent.slice(0, found.length))
    assert.ok(view.malformation)
  })
  fc.assert(property, runs)
})

test('a view finds the paths of all restored watches', () => {
  const property = fc.property(paths, paths, paths, paths, paths, (...lists) => {
    const [dataWatches, existWatches, childWatches, persistentWatches, persistentRecursiveWatches] =
      lists
    const bytes = encode(setWatches2Request, {
      relativeZxid: 1,
      dataWatches,
      existWatches,
      childWatches,
      persistentWatches,
      persistentRecursiveWatches,
    })
    assert.deepEqual(pathsOf(OpCode.setWatches2, bytes), lists.flat())
    assert.deepEqual(pathsOf(OpCode.setWatches, bytes), lists.slice(0, 3).flat())
  })
  fc.assert(property, runs)
})

test('a view stays within any bytes', () => {
  const bytes = fc.array(fc.constantFrom(0, 0, 0, 0, 0, 1, 4, 255), { maxLength: 60, size: 'max' })
  const property = fc.property(bytes, (each) => {
    for (const type of Object.values(OpCode)) pathsOf(type, Uint8Array.from(each))
  })
  fc.assert(property, { ...runs, numRuns: 100 })
})
