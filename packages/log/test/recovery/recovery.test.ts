import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryDisk } from '../../src/disk/memory-disk.ts'
import { rethrow } from '../../src/disk/steps.ts'
import { findPurgeable } from '../../src/recovery/purge.ts'
import { purge } from './purge-files.ts'
import {
  recover,
  recoverReadOnly,
  type Recovery,
  type RecoveryOptions,
} from '../../src/recovery/recovery.ts'
import { readSnapshotInSlices } from '../../src/snapshot/snapshot-reader.ts'
import { SnapshotWriter, writeSnapshot } from '../../src/snapshot/snapshot-writer.ts'
import { truncateLog, truncateLogTail } from '../../src/txn-log/truncate-log.ts'
import { TxnLog } from '../../src/txn-log/txn-log-writer.ts'
import { markerBytes } from '../../src/recovery/checkpoint-marker.ts'
import { InvariantError } from '@quorate/protocol/platform/invariant'
import { listLogs } from '../../src/disk/data-directories.ts'
import { createTxn, fixture, range, readZxids, writeLog } from '../log-builder.ts'
import { RecordingTree } from '../recording-tree.ts'

const data = '/log/version-2'

interface Outcome {
  readonly recovery: Recovery
  readonly replayed: number[]
  readonly tree: RecordingTree | undefined
}

test('an empty directory is a first start', () => {
  const disk = new MemoryDisk()
  const made = [] as string[]
  disk.makeDirectory = (path) => void made.push(path)
  const { recovery } = recovered(disk, { dataDirectory: '/data' })
  assert.deepEqual(made, ['/data/version-2', data])
  assert.deepEqual(recovery, {
    snapshotZxid: undefined,
    sections: undefined,
    lastZxid: 0,
    replayedCount: 0,
    replayedBytes: 0,
    reports: [],
  })
})

test('the newest snapshot is loaded and the log after it replayed', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0, 4)
  writeLog(disk, [[1, 2, 3]])
  writeLog(disk, [[4, 5, 6]])
  const { recovery, replayed, tree } = recovered(disk)
  assert.deepEqual(replayed, [5, 6])
  assert.equal(tree?.zxid, 4)
  assert.equal(recovery.snapshotZxid, 4)
  assert.equal(recovery.sections?.lastZxid, 4)
  assert.deepEqual([recovery.lastZxid, recovery.replayedCount], [6, 2])
  assert.equal(recovery.replayedBytes, createTxn(5).length + createTxn(6).length)
  assert.deepEqual(recovery.reports, [])
})

test('a record that a failed sync left in the cache is durable once it was recovered', () => {
  const disk = new MemoryDisk({ failsSync: (count) => count === 3 })
  putSnapshots(disk, 0)
  const log = new TxnLog(disk, data, { preallocateBytes: 0 })
  log.append(1, createTxn(1))
  log.sync(rethrow)
  log.append(2, createTxn(2))
  log.sync(() => {})
  assert.notEqual(log.failure, undefined)
  assert.deepEqual(recovered(disk).replayed, [1, 2])
  disk.crash()
  assert.deepEqual(recovered(disk).replayed, [1, 2])
})

test('records do not return after a truncation whose sync failed, once the shorter log was recovered', () => {
  let fails = false
  const disk = new MemoryDisk({ failsSync: () => fails })
  putSnapshots(disk, 0)
  writeLog(disk, [[1, 2, 3]])
  fails = true
  const directories = { dataDirectory: data, logDirectory: data }
  assert.throws(() => truncateLog({ disk, ...directories, zxid: 2 }, rethrow), /EIO/)
  fails = false
  assert.deepEqual(recovered(disk).replayed, [1, 2])
  disk.crash()
  assert.deepEqual(recovered(disk).replayed, [1, 2])
})

test('a server that was killed between two files, before the sync of both, has both at the next start', () => {
  const written = new MemoryDisk()
  writeLog(written, [[1, 2]])
  writeLog(written, [[3, 4]])
  const disk = new MemoryDisk()
  putSnapshots(disk, 0)
  for (const name of ['log.1', 'log.3']) {
    const file = disk.openForWrite(`${data}/${name}`, { truncate: true })
    const bytes = written.contents(`${data}/${name}`)
    file.write(bytes, 0, bytes.length, 0, rethrow)
    file.close()
  }
  disk.kill()
  assert.deepEqual(recovered(disk).replayed, [1, 2, 3, 4])
  disk.crash()
  assert.deepEqual(recovered(disk).replayed, [1, 2, 3, 4])
})

test('a snapshot whose name a killed server never synced is durable once it was recovered', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0)
  disk.rename(`${data}/snapshot.0`, `${data}/snapshot.5`)
  disk.kill()
  const options = { logDirectory: '/other' }
  assert.equal(recovered(disk, options).recovery.snapshotZxid, 5)
  disk.crash()
  assert.equal(recovered(disk, options).recovery.snapshotZxid, 5)
})

test('logs that a killed server was removing do not reappear after a start without them', () => {
  const disk = new MemoryDisk()
  writeLog(disk, [[1, 2]])
  disk.remove(`${data}/log.1`)
  disk.kill()
  const options = { dataDirectory: '/other' }
  assert.equal(recovered(disk, options).recovery.lastZxid, 0)
  disk.crash()
  assert.equal(recovered(disk, options).recovery.lastZxid, 0)
})

test('a torn record at the end is truncated and reported', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0)
  writeLog(disk, [[1, 2, 3]])
  const bytes = disk.contents(`${data}/log.1`)
  disk.install(`${data}/log.1`, bytes.subarray(0, -1))
  const { recovery, replayed } = recovered(disk)
  assert.deepEqual(replayed, [1, 2])
  assert.deepEqual(
    recovery.reports.map(({ type }) => type),
    ['tailCut'],
  )
  disk.crash()
  assert.ok(disk.contents(`${data}/log.1`).length === recovery.reports[0].offset)
  writeLog(disk, [[3, 4]])
  assert.deepEqual(recovered(disk).replayed, [1, 2, 3, 4])
})

test('a last record with any one bit flipped is refused, and stays in the file', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0)
  writeLog(disk, [[1, 2, 3]])
  const path = `${data}/log.1`
  const { length } = disk.contents(path)
  for (let at = length - createTxn(3).length - 13; at < length; at++)
    for (let mask = 1; mask < 256; mask *= 2) {
      disk.flip(path, at, mask)
      assert.throws(() => recovered(disk), { code: 'LOG_DAMAGED' }, `byte ${at}, mask ${mask}`)
      disk.flip(path, at, mask)
    }
  assert.deepEqual(recovered(disk).replayed, [1, 2, 3])
})

test('an older snapshot is taken when the log reaches from it to the damaged one', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0, 2, 4)
  writeLog(disk, [range(1, 5)])
  disk.flip(`${data}/snapshot.4`, 100, 1)
  const { recovery, replayed } = recovered(disk)
  assert.deepEqual(replayed, [3, 4, 5])
  assert.equal(recovery.snapshotZxid, 2)
  const [report] = recovery.reports
  assert.deepEqual([report.type, report.file], ['snapshotFailed', `${data}/snapshot.4`])
  assert.match(report.reason, /checksum does not match/)
})

test('a damaged snapshot is not skipped if the log ends before it or has a gap', () => {
  for (const zxids of [
    [1, 2, 3],
    [4, 5],
  ]) {
    const disk = new MemoryDisk()
    putSnapshots(disk, 0, 4)
    writeLog(disk, [zxids])
    disk.flip(`${data}/snapshot.4`, 100, 1)
    const code = zxids.length === 3 ? 'SNAPSHOT_NONE_USABLE' : 'LOG_HOLE'
    assert.throws(() => recovered(disk), { code })
  }
})

test('a damaged snapshot is not skipped if the log lacks the end of its epoch', () => {
  const disk = new MemoryDisk()
  const first = 0x1_0000_0000
  const second = 0x2_0000_0000
  putSnapshots(disk, 0, first + 4, second + 1)
  writeLog(disk, [[first + 1, first + 2]])
  writeLog(disk, [[second + 1, second + 2]])
  assert.deepEqual(recovered(disk).replayed, [second + 2])
  for (const name of ['snapshot.100000004', 'snapshot.200000001'])
    disk.flip(`${data}/${name}`, 100, 1)
  assert.throws(() => recovered(disk), { code: 'SNAPSHOT_NONE_USABLE' })
})

test('ZOOKEEPER-2325, 3056: snapshots that all fail, logs without snapshots and half snapshots are refused', () => {
  const damaged = new MemoryDisk()
  putSnapshots(damaged, 0)
  damaged.flip(`${data}/snapshot.0`, 100, 1)
  assert.throws(() => recovered(damaged), { code: 'SNAPSHOT_NONE_USABLE' })

  const cut = new MemoryDisk()
  cut.install(`${data}/snapshot.0`, new Uint8Array(0))
  assert.throws(() => recovered(cut), { code: 'SNAPSHOT_NONE_USABLE' })

  const logOnly = new MemoryDisk()
  writeLog(logOnly, [[1, 2]])
  assert.throws(() => recovered(logOnly), { code: 'LOG_WITHOUT_SNAPSHOT' })
  assert.deepEqual(recovered(logOnly, { trustsEmptySnapshot: true }).replayed, [1, 2])
})

test('a damaged snapshot at the start of an epoch is skipped only if the log goes beyond it', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0, 0x1_0000_0000)
  disk.flip(`${data}/snapshot.100000000`, 100, 1)
  writeLog(disk, [[1, 2]])
  assert.throws(() => recovered(disk), { code: 'SNAPSHOT_NONE_USABLE' })
  writeLog(disk, [[0x1_0000_0001]])
  assert.deepEqual(recovered(disk).recovery.epochEnds, [2])
})

test('a corrupt record is refused even if it is the only one in its file', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0)
  writeLog(disk, [[0x1_0000_0001]])
  assert.equal(recovered(disk).recovery.epochEnds, undefined)
  disk.flip(`${data}/log.100000001`, 70, 1)
  assert.throws(() => recovered(disk), { code: 'LOG_DAMAGED' })
})

test('a bug or a failure of the machine is not mistaken for a damaged snapshot', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0)
  const failing = (error: Error) => () =>
    recovered(disk, { target: { newLoader: () => assert.fail(error), replay() {} } })
  const cause = Object.assign(new Error('no memory'), { code: 'ENOMEM' })
  assert.throws(failing(new InvariantError('test')), InvariantError)
  assert.throws(failing(cause), { cause })
  assert.throws(failing(new Error('damage')), (error: Error) => error.cause === undefined)
})

test('a marker of another format is refused, unless a guarded server finds one bit flipped', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0)
  writeLog(disk, [[1]])
  const withFormat = (format: number, expectedZxids?: number[]): Recovery => {
    disk.install(`${data}/snapshot.1`, markerBytes(1).with(7, format))
    return recovered(disk, { acceptsMarkers: true, expectedZxids }).recovery
  }
  assert.throws(() => withFormat(3), { code: 'STORE_REQUIRED' })
  assert.throws(() => withFormat(4, []), { code: 'STORE_REQUIRED' })
  assert.match(withFormat(3, []).reports[0].reason, /data format 3/)
  assert.equal(
    Buffer.from(markerBytes(1)).toString('hex'),
    '5153746f000000020000000000000001000000012f',
  )
  assert.equal(withFormat(2).isMarker, true)
  const read: number[] = []
  const target = { newLoader: () => new RecordingTree(), replay() {} }
  const { isMarker, snapshotZxid } = recoverReadOnly(
    { disk, dataDirectory: '/log', logDirectory: '/log', target },
    (options) => {
      read.push(options.snapshot.zxid)
      return readSnapshotInSlices({
        ...options,
        snapshot: { ...options.snapshot, zxid: 0, path: `${data}/snapshot.0` },
      })
    },
  )
  assert.deepEqual([isMarker, snapshotZxid, read], [true, 1, [1]])
})

test('a truncation is refused if its snapshot or any later record cannot be read', () => {
  const damages: [(disk: MemoryDisk) => void, RegExp][] = [
    [(disk) => disk.install(`${data}/snapshot.0`, new Uint8Array(9)), /no snapshot/],
    [(disk) => writeLog(disk, [[4, 6]]), /^[^,]*, because records are missing/],
    [(disk) => writeLog(disk, [[6]]), /cannot be read/],
  ]
  for (const [damage, message] of damages) {
    const disk = new MemoryDisk()
    putSnapshots(disk, 0)
    writeLog(disk, [[1, 2, 3]])
    damage(disk)
    assert.throws(
      () => truncateLog({ disk, dataDirectory: data, logDirectory: data, zxid: 1 }, rethrow),
      { code: 'LOG_TRUNCATE_IMPOSSIBLE', message },
    )
    assert.equal(disk.openCount, 0)
  }
})

test('a truncation tells a gap in the log from a failure of the disk', () => {
  for (const truncate of [
    truncateLog,
    (options, done) => truncateLogTail(options, options.disk, done),
  ] satisfies (typeof truncateLog)[]) {
    const disk = new MemoryDisk()
    putSnapshots(disk, 0)
    writeLog(disk, [[3]])
    const run = () => truncate({ disk, dataDirectory: data, logDirectory: data, zxid: 1 }, rethrow)
    assert.throws(run, { code: 'LOG_TRUNCATE_IMPOSSIBLE' })
    const open = disk.openForRead.bind(disk)
    disk.openForRead = (path) => open(path.replace('log.3', 'none'))
    assert.throws(run, { code: 'ENOENT' })
  }
})

test('files in the other of two directories are refused', () => {
  const logInData = new MemoryDisk()
  logInData.install('/data/version-2/log.1', fixture('log.1.from-3.9.6'))
  assert.throws(() => recovered(logInData, { dataDirectory: '/data' }), {
    code: 'LOG_IN_SNAPSHOT_DIRECTORY',
  })
  const snapshotInLog = new MemoryDisk()
  putSnapshots(snapshotInLog, 0)
  assert.throws(() => recovered(snapshotInLog, { dataDirectory: '/data' }), {
    code: 'SNAPSHOT_IN_LOG_DIRECTORY',
  })
})

test('a failed sync of the recovered log is a failed recovery', () => {
  const disk = new MemoryDisk({ failsSync: (count) => count === 5 })
  putSnapshots(disk, 0)
  writeLog(disk, [[1], [2], [3]])
  assert.equal(disk.syncCount, 4)
  assert.throws(() => recovered(disk), { message: /EIO/ })
})

test('a failed rewrite of the recovered log is a failed recovery', () => {
  let fails = false
  const disk = new MemoryDisk({ failsWrite: () => fails })
  putSnapshots(disk, 0)
  writeLog(disk, [[1]])
  fails = true
  assert.throws(() => recovered(disk), { code: 'EIO' })
})

test('the leftovers of an interrupted snapshot are removed', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0)
  disk.install(`${data}/snapshot.5.tmp`, new Uint8Array(9))
  disk.install(`${data}/currentEpoch.tmp`, new Uint8Array(1))
  recovered(disk)
  assert.deepEqual(disk.list(data).toSorted(), ['currentEpoch.tmp', 'snapshot.0'])
})

test('a purge keeps the newest snapshots and the logs since the oldest of them', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0, 3, 6, 9, 12)
  writeLog(disk, [range(1, 5)])
  writeLog(disk, [range(6, 8)])
  writeLog(disk, [range(9, 14)])
  disk.flip(`${data}/snapshot.c`, disk.contents(`${data}/snapshot.c`).length - 1, 1)
  const options = { disk, dataDirectory: data, logDirectory: data, retainCount: 1 }
  assert.deepEqual(
    purge(options).map((file) => file.name),
    ['snapshot.0'],
  )
  assert.deepEqual(findPurgeable({ ...options, retainCount: 4 }), [])
  putSnapshots(disk, 20, 30)
  const purged = purge(options).map((file) => file.name)
  assert.deepEqual(purged, ['snapshot.6', 'snapshot.3', 'log.1', 'log.6'])
  assert.deepEqual(disk.list(data).toSorted(), [
    'log.9',
    'snapshot.14',
    'snapshot.1e',
    'snapshot.9',
    'snapshot.c',
  ])
})

test('a purge continues past a snapshot that cannot be opened', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0, 3, 6, 9, 12)
  const openForRead = disk.openForRead.bind(disk)
  let code = 'EIO'
  disk.openForRead = (path) => {
    if (path === `${data}/snapshot.3`) throw Object.assign(new Error('no access'), { code })
    return openForRead(path)
  }
  const options = { disk, dataDirectory: data, logDirectory: data, retainCount: 4 }
  putSnapshots(disk, 20)
  assert.throws(() => purge(options), { code }, 'it may be read again later')
  code = 'EACCES'
  assert.deepEqual(
    purge(options).map((file) => file.name),
    ['snapshot.3', 'snapshot.0'],
  )
})

test('a purge that a crash partly undoes leaves no gap in the log', () => {
  for (let survivors = 0; survivors <= 1; survivors += 0.1) {
    const disk = new MemoryDisk({ random: () => survivors })
    putSnapshots(disk, 0, 3, 10, 11, 12)
    for (const zxids of [range(1, 2), range(3, 4), range(5, 6), range(7, 9), range(10, 14)])
      writeLog(disk, [zxids])
    disk.syncDirectory(data)
    const before = listLogs(disk, data).map(({ name }) => name)
    purge({ disk, dataDirectory: data, logDirectory: data, retainCount: 3 })
    disk.crash()
    const left = listLogs(disk, data).map(({ name }) => name)
    assert.deepEqual(left, before.slice(-left.length))
  }
})

test('a purge without a snapshot removes nothing', () => {
  const disk = new MemoryDisk()
  writeLog(disk, [[1]])
  assert.deepEqual(purge({ disk, dataDirectory: data, logDirectory: data, retainCount: 3 }), [])
})

test('a truncation takes the history back to its zxid, newer snapshots included', () => {
  for (const zxid of range(2, 9)) {
    const disk = new MemoryDisk()
    putSnapshots(disk, 0, 2, 7)
    writeLog(disk, [range(1, 3)])
    writeLog(disk, [range(4, 6)])
    writeLog(disk, [range(7, 9)])
    truncateLog({ disk, dataDirectory: data, logDirectory: data, zxid }, rethrow)
    assert.equal(listLogs(disk, data).length, Math.ceil(zxid / 3))
    disk.crash()
    const { recovery } = recovered(disk)
    assert.equal(recovery.lastZxid, zxid)
    assert.equal(recovery.snapshotZxid, zxid < 7 ? 2 : 7)
  }
})

test('a file of repeated records hides none of the file before it', () => {
  const snapshot = 4
  for (const later of [[], [11], [0x1_0000_0001]]) {
    const disk = new MemoryDisk()
    putSnapshots(disk, snapshot)
    for (const zxids of [range(1, 10), [5, 6], later]) writeLog(disk, [zxids])
    const expected = [...range(snapshot + 1, 10), ...later]
    assert.deepEqual(recovered(disk).replayed, expected)
    disk.crash()
    assert.deepEqual(readZxids(disk, snapshot), expected)
  }
})

test('damage in the file before the first needed one does not prevent a start', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 4)
  disk.install(`${data}/log.1`, new Uint8Array(100).fill(1))
  writeLog(disk, [[5, 6]])
  assert.deepEqual(recovered(disk).replayed, [5, 6])
})

test('a truncation removes the copies of its records from earlier files', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 4)
  for (const zxids of [range(1, 10), range(5, 10)]) writeLog(disk, [zxids])
  truncateLog({ disk, dataDirectory: data, logDirectory: data, zxid: 7 }, rethrow)
  assert.deepEqual(recovered(disk).replayed, [5, 6, 7])
  assert.deepEqual(readZxids(disk), range(1, 7))
})

test('a truncation that cannot end at its zxid touches nothing', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 2)
  writeLog(disk, [[3, 4], [0x2_0000_0001]])
  const before = disk.list(data)
  for (const zxid of [1, 5, 0x1_0000_0005]) {
    let failure: Error | undefined
    truncateLog({ disk, dataDirectory: data, logDirectory: data, zxid }, (error) => {
      failure = error
    })
    assert.equal((failure as { code?: string } | undefined)?.code, 'LOG_TRUNCATE_IMPOSSIBLE')
  }
  assert.deepEqual(disk.list(data), before)
  assert.equal(recovered(disk).recovery.lastZxid, 0x2_0000_0001)
})

test('a truncation whose file is removed after the search keeps the other files', () => {
  const disk = new MemoryDisk()
  const searched = new MemoryDisk()
  for (const each of [disk, searched]) writeLog(each, [[1, 2]])
  writeLog(searched, [[3, 4]])
  const options = { disk, dataDirectory: data, logDirectory: data, zxid: 3 }
  assert.throws(() => truncateLogTail(options, searched, rethrow), {
    code: 'LOG_TRUNCATE_IMPOSSIBLE',
  })
  assert.deepEqual(readZxids(disk), [1, 2])
})

test('a log file whose truncation fails is closed', () => {
  const disk = new MemoryDisk()
  putSnapshots(disk, 0)
  writeLog(disk, [range(1, 3)])
  disk.install(`${data}/log.1`, disk.contents(`${data}/log.1`).subarray(0, -1))
  const open = disk.openForWrite.bind(disk)
  disk.openForWrite = (path, options) => ({
    ...open(path, options),
    truncate() {
      throw new Error('the disk has failed')
    },
  })
  const openBefore = disk.openCount
  assert.throws(() => recovered(disk), /the disk has failed/)
  assert.equal(disk.openCount, openBefore)
  truncateLog({ disk, dataDirectory: data, logDirectory: data, zxid: 1 }, (error) =>
    assert.match(error!.message, /the disk has failed/),
  )
  assert.equal(disk.openCount, openBefore)
})

/** Snapshots with the tree of a real one. */
function putSnapshots(disk: MemoryDisk, ...zxids: readonly number[]): void {
  const tree = new RecordingTree()
  const stat = new Uint8Array(60)
  tree.nodes.push({ path: '', data: new Uint8Array(100), aclId: -1, stat })
  for (const zxid of zxids) {
    const image = tree.image(zxid, { high: 0, low: 1 })
    writeSnapshot(new SnapshotWriter(disk, data, image), rethrow)
  }
}

function recovered(disk: MemoryDisk, options: Partial<RecoveryOptions> = {}): Outcome {
  const replayed: number[] = []
  let tree: RecordingTree | undefined
  const { openCount } = disk
  let outcome: Recovery | undefined
  const target = {
    newLoader: () => (tree = new RecordingTree()),
    replay: (zxid: number) => void replayed.push(zxid),
  }
  recover(
    { disk, dataDirectory: '/log', logDirectory: '/log', target, ...options },
    (error, recovery) => {
      assert.equal(disk.openCount, openCount, 'recovery closes its files')
      rethrow(error)
      outcome = recovery
    },
  )
  assert.ok(outcome)
  return { recovery: outcome, replayed, tree }
}
