import assert from 'node:assert/strict'
import { basename } from 'node:path'
import { it } from 'node:test'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { recover } from '@quorate/log/recovery/recovery'
import { SnapshotWriter } from '@quorate/log/snapshot/snapshot-writer'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import { Tree } from '@quorate/tree/tree'
import { newGzipCompressor } from '../../src/platform/native-gzip.ts'
import { SnapshotJob } from '../../src/storage/snapshot-job.ts'
import { SnapshotPacer } from '../../src/storage/snapshot-pacer.ts'

function newTree(): Tree {
  const tree = new Tree({ extendedTypesEnabled: true })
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

it('a job waits for its admission', async () => {
  const disk = new MemoryDisk()
  const directory = versionDirectory('/d')
  const writer = new SnapshotWriter(disk, directory, newTree().openImage())
  const admission = Promise.withResolvers<undefined>()
  const ended = Promise.withResolvers<Error | undefined>()
  const job = new SnapshotJob(writer, ended.resolve, undefined, () => admission.promise)
  await turnEnd()
  assert.deepEqual(disk.list(directory), [])
  admission.resolve(undefined)
  assert.ifError(await ended.promise)
  assert.deepEqual(disk.list(directory), [basename(job.path)])
})

it('a job ends with the error of its admission', async () => {
  const disk = new MemoryDisk()
  const directory = versionDirectory('/d')
  const writer = new SnapshotWriter(disk, directory, newTree().openImage())
  const refusal = new Error('The disk is full.')
  const ended = new Promise(
    (resolve) => void new SnapshotJob(writer, resolve, undefined, () => Promise.resolve(refusal)),
  )
  assert.equal(await ended, refusal)
  assert.deepEqual(disk.list(directory), [])
})

/** Writes 3 MB of znodes. @returns the file, and the most bytes that one write and one fsync covered */
async function writeLargeSnapshot({ isBusy }: { readonly isBusy: boolean }) {
  const disk = new MemoryDisk()
  const largest = { writeBytes: 0, syncBytes: 0 }
  const chunks: Uint8Array[] = []
  const openForWrite = disk.openForWrite.bind(disk)
  disk.openForWrite = (...how) => {
    const file = openForWrite(...how)
    let unsyncedBytes = 0
    file.write = (source, start, end, _position, done) => {
      chunks.push(source.slice(start, end))
      largest.writeBytes = Math.max(largest.writeBytes, end - start)
      largest.syncBytes = Math.max(largest.syncBytes, (unsyncedBytes += end - start))
      done()
    }
    file.sync = (done) => {
      unsyncedBytes = 0
      done()
    }
    return file
  }
  let leftCount = 3_000
  const image: SnapshotImage = {
    zxid: 1,
    digest: { high: 0, low: 0 },
    outcomes: undefined,
    writeNext(writer, lengthTarget) {
      for (const stop = writer.position + lengthTarget; writer.position < stop && leftCount > 0;)
        writer.writeBytes(new Uint8Array(1_000).fill(leftCount--))
      return leftCount > 0
    },
    close() {},
  }
  const pacer = new SnapshotPacer(image)
  pacer.isPacing = () => isBusy
  pacer.limitsAfter = () => ({ sliceBytes: 100_000, unsyncedBytesMax: 500_000 })
  const writer = new SnapshotWriter(disk, versionDirectory('/d'), image)
  assert.ifError(await new Promise((resolve) => void new SnapshotJob(writer, resolve, pacer)))
  return { ...largest, content: Buffer.concat(chunks) }
}

it('a paced snapshot has the same content, in shorter writes and fsyncs', async () => {
  const paced = await writeLargeSnapshot({ isBusy: true })
  const unpaced = await writeLargeSnapshot({ isBusy: false })
  assert.ok(paced.content.equals(unpaced.content))
  assert.ok(paced.writeBytes < 101_000 && paced.syncBytes < 501_000)
  assert.ok(unpaced.writeBytes > 200_000 && unpaced.syncBytes > 3_000_000)
})
