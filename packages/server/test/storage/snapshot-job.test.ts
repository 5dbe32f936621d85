import assert from 'node:assert/strict'
import { it } from 'node:test'
import { MemoryDisk, recover, SnapshotWriter, versionDirectory } from '@quorate/log'
import { Tree } from '@quorate/tree'
import { newGzipCompressor } from '../../src/platform/native-gzip.ts'
import { nativePlatform } from '../../src/platform/native-platform.ts'
import { SnapshotJob } from '../../src/storage/snapshot-job.ts'

function newTree(): Tree {
  const tree = new Tree({ platform: nativePlatform, extendedTypesEnabled: true })
  tree.createSystemNodes()
  return tree
}

async function turnEnd(): Promise<void> {
  await new Promise((resolve) => setImmediate(resolve))
}

it('aborting a snapshot during compression tolerates a file that a restart has removed', async () => {
  const disk = new MemoryDisk()
  const directory = versionDirectory('/d')
  const image = newTree().openImage()
  const writer = new SnapshotWriter(disk, directory, image, { gzip: newGzipCompressor() })
  const job = new SnapshotJob(writer, () => assert.fail('it was stopped'))
  while (disk.list(directory).length === 0) await turnEnd()
  job.stop()
  const target = { newLoader: () => newTree().loader(), replay() {} }
  recover({ disk, dataDirectory: '/d', logDirectory: '/d', target }, assert.ifError)
  assert.deepEqual(disk.list(directory), [])
  while (disk.openCount > 0) await turnEnd()
})

it('a snapshot is aborted even if its file cannot be removed', async () => {
  const disk = new MemoryDisk()
  disk.remove = () => {
    throw new Error('EROFS: read-only file system')
  }
  const writer = new SnapshotWriter(disk, versionDirectory('/d'), newTree().openImage())
  const job = new SnapshotJob(writer, () => assert.fail('it was stopped'))
  while (disk.openCount === 0) await turnEnd()
  job.stop()
  await turnEnd()
  assert.equal(disk.openCount, 0)
})

it('a snapshot is aborted even if closing its file reports a full disk, as on NFS', async () => {
  const disk = new MemoryDisk()
  const directory = versionDirectory('/d')
  const openForWrite = disk.openForWrite.bind(disk)
  disk.openForWrite = (...how) => {
    const file = openForWrite(...how)
    const close = file.close.bind(file)
    file.close = () => {
      close()
      throw new Error('ENOSPC: no space left on device, close')
    }
    return file
  }
  const writer = new SnapshotWriter(disk, directory, newTree().openImage())
  const job = new SnapshotJob(writer, () => assert.fail('it was stopped'))
  while (disk.openCount === 0) await turnEnd()
  job.stop()
  await turnEnd()
  assert.deepEqual(disk.list(directory), [])
})
