import assert from 'node:assert/strict'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { rethrow } from '@quorate/log/disk/steps'
import { whenDiskIdle } from '@quorate/log/disk/background'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { callInBackground, openReadable } from '../../src/disk/background-files.ts'
import { NodeDisk, whenDone } from '../../src/disk/node-disk.ts'

const disk = new NodeDisk({ chooseSyncMode: () => 'threaded', hasBackground: true })
const directory = scratchDirectory('background-files')

test('the calls on a file take effect in order before the disk is idle', async () => {
  const path = `${directory}/ordered`
  const file = await callInBackground(disk, ['openForWrite', path, { truncate: true }])
  for (const [text, position] of Object.entries({ aa: 0, bb: 2, cc: 1, dd: 3 }))
    file.write(Buffer.from(text), 0, 2, position, rethrow)
  file.sync(rethrow)
  file.close()
  await whenDone((done) => whenDiskIdle(disk, done))
  assert.equal(readFileSync(path, 'utf8'), 'accdd')
  assert.throws(() => file.close(), /closed/)
})

test('a missing directory is empty, and a missing file is an error', async () => {
  assert.deepEqual(await callInBackground(disk, ['list', `${directory}/none`]), [])
  await assert.rejects(callInBackground(disk, ['read', `${directory}/none`, 0, 1]), {
    code: 'ENOENT',
  })
})

test('an open file stays readable when it is removed', async () => {
  const path = `${directory}/removed`
  writeFileSync(path, 'abc')
  const file = await openReadable(disk, path)
  rmSync(path)
  assert.deepEqual(await file.read({ position: 1, length: 9 }), Buffer.from('bc'))
  file.close()
})
