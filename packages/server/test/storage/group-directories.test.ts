import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { it } from 'node:test'
import { NodeDisk } from '../../src/disk/node-disk.ts'
import { GroupDirectories, realDirectoryTree } from '../../src/storage/group-directories.ts'
import { temporaryDirectory } from '../server-fixture.ts'

it('an interrupted deletion hides the group, and the next start finishes it', async () => {
  const root = temporaryDirectory()
  const places = { dataDir: `${root}/data`, dataLogDir: `${root}/log` }
  for (const group of [2, 10, 11])
    for (const place of Object.values(places))
      mkdirSync(`${place}/groups/${group}`, { recursive: true })
  for (const group of [2, 10]) writeFileSync(`${root}/data/groups/${group}/membership`, '')
  const disk = new NodeDisk({ chooseSyncMode: () => 'blocking' })
  const directories = new GroupDirectories(disk, places)
  assert.deepEqual(directories.stored(), [2, 10])

  const failing = { ...realDirectoryTree, remove: () => Promise.reject(new Error('interrupted')) }
  await assert.rejects(new GroupDirectories(disk, places, failing).delete(2), /interrupted/)
  assert.deepEqual(directories.stored(), [10])
  await directories.finishDeletions()
  for (const place of Object.values(places))
    assert.deepEqual(readdirSync(`${place}/groups`).toSorted(), ['10', '11'])
})
