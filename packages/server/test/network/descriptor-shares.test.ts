import assert from 'node:assert/strict'
import { test } from 'node:test'
import { descriptorSharesOf } from '../../src/network/descriptor-shares.ts'
import { standaloneConfig } from '../server-fixture.ts'

function sharesOf(lines: string, limit: number) {
  return descriptorSharesOf(standaloneConfig('/data', lines), limit)
}

const rocksdb = 'quorate.storage=rocksdb\n'
const partitioned = 'quorate.partitions=/t/*\n'

test('an unpartitioned server in memory needs no descriptors beyond its reserve', () => {
  assert.equal(sharesOf('', 1_024).connectionsMax, Infinity)
})

test('connections leave descriptors for every store and group that the server may come to host', () => {
  assert.deepEqual(sharesOf(rocksdb, 1_024), { connectionsMax: 640, storeFilesMax: 128 })
  assert.equal(sharesOf(`${partitioned}quorate.partitions.groups=2`, 1_024).connectionsMax, 864)
  assert.equal(sharesOf(partitioned, 1_024).connectionsMax, 416)
  assert.deepEqual(sharesOf(rocksdb + partitioned, 65_536), {
    connectionsMax: 48_030,
    storeFilesMax: 481,
  })
})

test('connections get an eighth of a limit that is too low for the worst case', () => {
  assert.equal(sharesOf(rocksdb + partitioned, 1_024).connectionsMax, 128)
})
