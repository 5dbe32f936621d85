import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryDisk, rethrow } from '@quorate/log'
import { setAside } from '@quorate/log/internal'

test('the files of two repairs are kept, however many repairs keep nothing', () => {
  const disk = new MemoryDisk()
  const folders = { dataDirectory: '/d', logDirectory: '/d' }
  for (const number of [1, 2, 3, 4, 5]) {
    if (number <= 3) disk.install('/d/log.1', Uint8Array.of(number))
    setAside(disk, folders, { number, isChosen: (name) => name === 'log.1' }, rethrow)
  }
  assert.deepEqual(disk.list('/d').toSorted(), ['damaged.2.log.1', 'damaged.3.log.1', 'damaged.5'])
})
