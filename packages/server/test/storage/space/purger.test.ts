import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ServerConfig } from '@quorate/config'
import { MemoryDisk, rethrow, writeFileAtomically } from '@quorate/log'
import { DeferredDisk } from '../../../../log/test/disk/deferred-disk.ts'
import { Purger } from '../../../src/storage/space/purger.ts'

const directory = '/d/version-2'

function startedPurge() {
  const files = new MemoryDisk()
  files.makeDirectory(directory)
  for (const name of [1, 2, 3, 4, 5].flatMap((zxid) => [`log.${zxid}`, `snapshot.${zxid}`]))
    writeFileAtomically(files, `${directory}/${name}`, Buffer.from('.....\0\0\0\u0001/'), rethrow)
  const disk = new DeferredDisk(files)
  const codes: string[] = []
  const config = {
    dataDir: '/d',
    dataLogDir: '/d',
    snapRetainCount: 3,
    purgeIntervalMs: 1_000,
    purgeSizeBytes: 1,
  }
  const purger = new Purger(disk, config as ServerConfig, {
    write: ({ code }) => void codes.push(code),
  })
  purger.start()
  return { files, disk, codes, purger, [Symbol.dispose]: () => purger.stop() }
}

test('purges do not pile up while the disk stalls', () => {
  using purge = startedPurge()
  for (let count = 0; count < 10; count++) purge.purger.purgeIfLarge()
  assert.equal(purge.disk.pending.length, 1)
  purge.disk.finish()
  assert.deepEqual([purge.codes, purge.files.list(directory).length], [['PURGED'], 6])
})

test('a purge passes over a file that was removed after it was listed', () => {
  using purge = startedPurge()
  purge.disk.pending.shift()!()
  purge.files.remove(`${directory}/snapshot.1`)
  purge.disk.finish()
  assert.deepEqual([purge.codes, purge.files.list(directory).length], [['PURGED'], 6])
})

test('nothing is purged while the data is damaged', () => {
  using purge = startedPurge()
  purge.purger.isDamaged = () => true
  purge.disk.finish()
  assert.deepEqual([purge.codes, purge.files.list(directory).length], [[], 10])
})
