import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { MemoryStoreDirectory } from '../../../src/stored/ports/memory-store-directory.ts'
import { WriteBatch } from '../../../src/stored/ports/write-batch.ts'
import * as fc from 'fast-check'
import { nodeKey } from '../../../src/stored/format/keys.ts'
import {
  blankRecord,
  checkedData,
  decodeNode,
  deleteNode,
  encodeNode,
  inlineDataMax,
  type NodeRecord,
  putNode,
  readData,
  readNode,
} from '../../../src/stored/format/node-record.ts'

const long = fc.maxSafeInteger()
const int = fc.integer()
const record: fc.Arbitrary<NodeRecord> = fc
  .record({
    czxid: long,
    mzxid: long,
    pzxid: long,
    ctime: long,
    mtime: long,
    subtreeBytes: long,
    version: int,
    cversion: int,
    aversion: int,
    ownerHigh: int,
    ownerLow: int,
    aclId: int,
    childCount: int,
    descendantCount: int,
    contentCrc: int,
    isEphemeral: fc.boolean(),
    dataLength: fc.constantFrom(-1, 0, 1, inlineDataMax, inlineDataMax + 1, 5_000),
  })
  .map((fields) => ({
    ...blankRecord(),
    ...fields,
    data: new Uint8Array(Math.max(0, fields.dataLength)).fill(fields.version),
  }))
const path = fc
  .constantFrom('/', '/a/ü', `/${'n'.repeat(256)}`, `${'/p'.repeat(300)}/a`)
  .map(utf8Encode)

test('a node reads back as it was written last, and leaves nothing behind when it is deleted', () => {
  const property = fc.property(path, fc.array(record, { maxLength: 4 }), (at, versions) => {
    const store = new MemoryStoreDirectory().create()
    let hadLongData = false
    const write = (change: (batch: WriteBatch) => void): void => {
      const batch = new WriteBatch()
      change(batch)
      store.write(batch, { isDurable: true }, assert.ifError)
    }
    for (const version of versions) {
      const node = { ...version, path: at }
      write((batch) => putNode(batch, node, hadLongData))
      hadLongData = node.dataLength > inlineDataMax
      const found = readNode(store, at)!
      write((batch) => putNode(batch, found, hadLongData))
      assert.deepEqual({ ...found, data: readData(store, found) }, node)
    }
    write((batch) => deleteNode(batch, at, hadLongData))
    assert.equal(store.statistics().diskBytes, 0)
  })
  fc.assert(property, { seed: 25, numRuns: 200 })
})

test('a truncated record and missing data are reported as corruption', () => {
  const node = { ...blankRecord(), path: utf8Encode('/a'), dataLength: 3, data: utf8Encode('abc') }
  const value = encodeNode(node)
  for (let length = 0; length < value.length; length++)
    assert.throws(() => decodeNode(nodeKey(node.path), value.subarray(0, length)), {
      code: 'TREE_STORE_CORRUPT',
    })
  assert.throws(() => checkedData(node, undefined), {
    code: 'TREE_STORE_CORRUPT',
    message: /"\/a"/,
  })
})
