import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readEpoch } from '../../src/disk/epoch-files.ts'
import { MemoryDisk } from '../../src/disk/memory-disk.ts'
import { DiskError } from '../../src/disk/memory-file.ts'
import { rethrow } from '../../src/disk/steps.ts'
import { recoverLog } from '../../src/tools/log-tools.ts'
import { directory, writeLog } from '../log-builder.ts'

/** A disk with a log and an epoch file, on which the `count`-th attempt to open, measure or read a file fails. */
function diskFailingAt(count: number): MemoryDisk {
  const disk = new MemoryDisk()
  writeLog(disk, [[1, 2]], { preallocateBytes: 0 })
  disk.install(`${directory}/currentEpoch`, Uint8Array.of(0x31))
  const attempt = <T>(operation: () => T): T => {
    if (--count === 0) throw new DiskError('EIO', 'a read failed')
    return operation()
  }
  const openForRead = disk.openForRead.bind(disk)
  disk.openForRead = (path) => {
    const file = attempt(() => openForRead(path))
    return {
      ...file,
      size: () => attempt(() => file.size()),
      read: (...range) => attempt(() => file.read(...range)),
    }
  }
  return disk
}

const operations: Record<string, (disk: MemoryDisk) => unknown> = {
  readEpoch: (disk) => readEpoch(disk, directory, 'currentEpoch'),
  recoverLog: (disk) => recoverLog(disk, { path: `${directory}/log.1`, to: '/copy' }, rethrow),
}

for (const [name, run] of Object.entries(operations))
  test(`${name} leaves no file open, whichever read fails`, () => {
    for (let count = 1, hasFailed = true; hasFailed; count++) {
      const disk = diskFailingAt(count)
      try {
        run(disk)
        hasFailed = false
      } catch (error) {
        assert.match((error as Error).message, /a read failed/)
      }
      assert.equal(disk.openCount, 0, `after a failure of operation ${count}`)
    }
  })
