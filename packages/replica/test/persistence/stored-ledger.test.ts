import assert from 'node:assert/strict'
import { describe, it, mock } from 'node:test'
import type { StateImage } from '@quorate/consensus/engine/engine-ports'
import { listLogs, listSnapshots, snapshotName } from '@quorate/log/disk/data-directories'
import { purge } from '../../../log/test/recovery/purge-files.ts'
import { readSnapshot } from '@quorate/log/snapshot/snapshot-reader'
import { InvariantError } from '@quorate/protocol/platform/invariant'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { Tree } from '@quorate/tree/tree'
import { TreeError } from '@quorate/tree/tree-error'
import { range } from '../../../log/test/log-builder.ts'
import {
  folder,
  proposals,
  started,
  stateOf,
  streamOf,
  TestLedger,
  treeOf,
} from './disk-ledger-fixture.ts'
import {
  checkpoint,
  codeOf,
  commit,
  copy,
  drain,
  failing,
  filesOf,
  StoredMachine,
} from './stored-fixture.ts'

const all = proposals(1, range(1, 30))
const stateAt = (count: number): string => stateOf(treeOf(all.slice(0, count)))
const zxidAt = (count: number): number => makeZxid(1, count)

/** Checkpoints after 10 and 20 transactions, and 3 more in the log. */
function filled(): { machine: StoredMachine; test: TestLedger } {
  const machine = new StoredMachine()
  const test = machine.start()
  for (const first of [0, 10]) {
    commit(test, all.slice(first, first + 10))
    checkpoint(test)
  }
  commit(test, all.slice(20, 23))
  return { machine, test }
}

describe('a history with a store', () => {
  it('replays only the log after the last flush, and still knows the recent transactions', () => {
    const machine = new StoredMachine()
    machine.cacheBytes = 1 << 24
    commit(machine.start(), all)
    machine.crash()
    const { ledger } = machine.start()
    assert.equal(stateOf(ledger.tree), stateAt(30))
    assert.equal(ledger.replayed.replayedCount, 2)
    assert.equal(ledger.replayed.sinceCheckpoint?.replayedCount, 30)
    assert.deepEqual(ledger.recent, all)
  })

  it('repeats a flush after a tick if the directory is missing', () => {
    const machine = new StoredMachine()
    machine.cacheBytes = 1 << 24
    const test = machine.start()
    machine.fault = failing('write', 2, 'ENOENT')
    commit(test, all.slice(0, 10))
    test.ledger.ticked()
    assert.equal(test.ledger.storeStatus()?.storedZxid, 0)
    assert.equal(stateOf(test.ledger.tree), stateAt(10))
    test.ledger.ticked()
    assert.equal(test.ledger.storeStatus()?.storedZxid, zxidAt(4))
    assert.deepEqual([test.failures, machine.codes], [[], ['DIRECTORY_UNWRITABLE']])
    machine.crash()
    assert.equal(stateOf(machine.start().ledger.tree), stateAt(10))
  })

  it('skips a checkpoint if the directory is missing', () => {
    const { machine, test } = filled()
    machine.fault = failing('checkpoint', 1, 'ENOENT')
    for (const count of [2, 3]) {
      checkpoint(test)
      assert.equal(test.ledger.storeStatus()?.checkpointCount, count)
    }
    assert.deepEqual(test.failures, [])
  })

  it('fails at once if its intact directory takes no new file', () => {
    const { machine, test } = filled()
    machine.fault = failing('checkpoint', 1, 'EACCES')
    checkpoint(test)
    assert.deepEqual(test.failures.map(codeOf), ['STORE_FAILED'])
  })

  it('fails once the changes that it cannot store have filled the cache', () => {
    const machine = new StoredMachine()
    const test = machine.start()
    machine.fault = failing('write', Infinity, 'ENOENT')
    commit(test, all.slice(0, 2))
    test.ledger.ticked()
    assert.deepEqual(test.failures.map(codeOf), ['STORE_FAILED'])
  })

  it('does not store a transaction before the log has it durably', () => {
    const machine = new StoredMachine()
    const { ledger, membershipWrites } = machine.start()
    let unblock!: () => void
    membershipWrites.add((done) => (unblock = done), assert.ifError)
    ledger.append(all[0])
    ledger.apply(all[0])
    ledger.maintainStore(true)
    assert.equal(ledger.storeStatus()?.storedZxid, 0)
    unblock()
    assert.equal(ledger.storeStatus()?.storedZxid, zxidAt(1))
  })

  it('keeps uncommitted transactions out of the store while the cache holds them', () => {
    const machine = new StoredMachine()
    machine.cacheBytes = 1 << 24
    const test = machine.start()
    test.ledger.requestCheckpoint()
    test.log(all)
    test.ledger.maintainStore(false)
    assert.equal(test.ledger.storeStatus()?.storedZxid, 0)
    test.ledger.maintainStore(true)
    assert.deepEqual(machine.directory.listCheckpoints(), [zxidAt(30), 0])
  })

  it('acknowledges an fsync late while the changes outgrow the cache', () => {
    const machine = new StoredMachine()
    const test = machine.start()
    const acknowledged: number[] = []
    machine.held = []
    commit(test, all.slice(0, 4), ({ zxid }) => acknowledged.push(zxid))
    assert.deepEqual(acknowledged, [1, 2].map(zxidAt))
    machine.release()
    assert.deepEqual(acknowledged, [1, 2, 3, 4].map(zxidAt))
    assert.equal(test.ledger.storeStatus()?.stallCount, 2)
  })

  it('acknowledges once per half tick while the store is stalled, but not for ever', () => {
    const machine = new StoredMachine()
    const test = machine.start()
    let count = 0
    machine.held = []
    commit(test, all.slice(0, 3), () => count++)
    assert.equal(count, 2)
    test.ledger.ticked()
    assert.equal(count, 3)
    for (let tick = 0; tick < 100; tick++) {
      test.ledger.sync(() => count++)
      test.ledger.ticked()
    }
    assert.equal(count, 2 + 60)
  })

  it('starts one large flush per half tick because of the number of transactions', () => {
    const machine = new StoredMachine()
    machine.cacheBytes = 1 << 26
    const test = machine.start()
    const flushCount = (): number | undefined => test.ledger.storeStatus()?.flushCount
    commit(test, all.slice(0, 4))
    assert.equal(flushCount(), 1)
    mock.getter(test.ledger.tree.storage!, 'dirtyBytes', () => 2 << 20)
    commit(test, all.slice(4))
    checkpoint(test)
    assert.equal(flushCount(), 1)
    test.ledger.ticked()
    test.ledger.maintainStore(true)
    assert.deepEqual([flushCount(), machine.directory.listCheckpoints()[0]], [2, zxidAt(30)])
  })

  it('takes no checkpoint during a transfer, and keeps the newest two', () => {
    const { machine, test } = filled()
    test.ledger.openImage((image) => {
      checkpoint(test)
      assert.deepEqual(machine.directory.listCheckpoints(), [20, 10].map(zxidAt))
      image.close()
    })
    test.ledger.maintainStore(true)
    assert.deepEqual(machine.directory.listCheckpoints(), [23, 20].map(zxidAt))
  })

  it('truncates below the store by restoring a checkpoint', () => {
    const { machine, test } = filled()
    let result: boolean | undefined
    test.ledger.truncate(zxidAt(21), (isDone) => (result = isDone))
    assert.equal(result, true)
    assert.equal(stateOf(test.ledger.tree), stateAt(21))
    machine.crash()
    assert.equal(stateOf(machine.start().ledger.tree), stateAt(21))
  })

  it('refuses a truncation below its oldest checkpoint, and stays usable', () => {
    const { test } = filled()
    let result: boolean | undefined
    test.ledger.truncate(zxidAt(5), (isDone) => (result = isDone))
    assert.equal(result, false)
    commit(test, all.slice(23))
    assert.equal(stateOf(test.ledger.tree), stateAt(30))
  })

  it('reports progress while it installs a snapshot', () => {
    const machine = new StoredMachine()
    const paused: (() => void)[] = []
    const test = new TestLedger(machine.disk, {
      ...machine.options(),
      pauseLoad: (load) => paused.push(() => load.resume()),
    })
    test.ledger.start(() => {})
    test.replace(treeOf(all))
    let sliceCount = 0
    for (; paused.length > 0; sliceCount++) paused.shift()!()
    assert.ok(sliceCount > 10, `${sliceCount} slices`)
    assert.equal(stateOf(test.ledger.tree), stateAt(30))
  })

  it('is refused by a server that has no store', () => {
    const { machine } = filled()
    machine.crash()
    const test = new TestLedger(machine.disk, { trustsEmptySnapshot: true })
    test.ledger.start(() => assert.fail('started'))
    assert.equal(codeOf(test.failures[0]), 'STORE_REQUIRED')
  })

  it('converts back to snapshots and removes the store', () => {
    const { machine } = filled()
    machine.crash()
    assert.equal(machine.start('memory').ledger.tree.storage, undefined)
    assert.deepEqual(machine.codes, ['STORE_MIGRATED'])
    assert.equal(machine.directory.hasStore(), false)
    assert.equal(listSnapshots(machine.disk, folder).length, 1)
    assert.equal(stateOf(started(machine.disk).ledger.tree), stateAt(23))
  })

  it('converts a store from a fuzzy snapshot back at the zxid that its digest belongs to', () => {
    const machine = new StoredMachine()
    machine.cacheBytes = 1 << 24
    const { disk } = machine
    const test = started(disk)
    test.log(all.slice(0, 10))
    test.snapshot(disk)
    test.log(all.slice(10, 12))
    // Apache names a snapshot after the zxid at which it began to write it.
    disk.rename(listSnapshots(disk, folder)[0].path, `${folder}/${snapshotName(zxidAt(5))}`)
    const expected = stateOf(started(disk).ledger.tree)
    machine.start()
    machine.crash()
    assert.equal(stateOf(machine.start('memory').ledger.tree), expected)
    assert.equal(listSnapshots(disk, folder)[0].zxid, zxidAt(10))
    assert.equal(started(disk).ledger.recovery?.sections?.lastZxid, zxidAt(10))
  })

  it('writes no digest for a store that may still be fuzzy', () => {
    const machine = new StoredMachine()
    assert.ok(machine.start().replace(treeOf(all)))
    machine.crash()
    assert.equal(stateOf(machine.start('memory').ledger.tree), stateAt(30))
    const [snapshot] = listSnapshots(machine.disk, folder)
    const loader = new Tree({ extendedTypesEnabled: true }).loader()
    const { digest, lastZxid } = readSnapshot({ disk: machine.disk, snapshot, loader })
    assert.deepEqual([digest, lastZxid], [undefined, undefined])
  })
})

describe('a damaged store', () => {
  it('is replaced by a checkpoint, also after a purge', () => {
    const { machine, test } = filled()
    checkpoint(test)
    purge({ disk: machine.disk, dataDirectory: folder, logDirectory: folder, retainCount: 3 })
    machine.crash()
    const faults = [failing('open', 1), failing('openCheckpoint', 1)]
    machine.fault = (operation) => faults[0](operation) ?? faults[1](operation)
    assert.equal(stateOf(machine.start().ledger.tree), stateAt(23))
    assert.deepEqual(machine.codes, ['storeFailed', 'storeFailed'])
    assert.deepEqual(machine.directory.listCheckpoints(), [zxidAt(20)])
  })

  it('stops the server at a failed read, and is read in full by the next start', () => {
    const { machine, test } = filled()
    machine.fault = failing('get', 1)
    const path = utf8Encode('/n100000001')
    assert.throws(() => test.ledger.tree.znodes.find(path, 0, path.length))
    assert.deepEqual(test.failures.map(codeOf), ['STORE_FAILED'])
    let scanCount = 0
    machine.fault = (operation) => void (operation === 'scan' && scanCount++)
    machine.start().ledger.close(() => {})
    const checkingCount = scanCount
    scanCount = 0
    assert.equal(stateOf(machine.start().ledger.tree), stateAt(23))
    assert.ok(scanCount < checkingCount)
  })

  it('ends a close that waits for a write, if a delayed acknowledgement finds the damage', () => {
    const { machine, test } = filled()
    machine.held = []
    commit(test, all.slice(23, 26))
    test.ledger.close(() => assert.fail('closed'))
    machine.fault = failing('get', Infinity)
    machine.release()
    assert.deepEqual(test.failures.map(codeOf), ['STORE_FAILED'])
  })

  it('fails the start if no checkpoint is intact, and changes nothing', () => {
    const { machine } = filled()
    machine.crash()
    machine.fault = failing('scan', Infinity)
    assert.equal(machine.refusal(), 'STORE_UNUSABLE')
    machine.fault = undefined
    assert.equal(stateOf(machine.start().ledger.tree), stateAt(23))
  })

  it('is not assumed when a marker is damaged, and survives the conversion to memory', () => {
    const { machine } = filled()
    machine.crash()
    machine.disk.openForWrite(listSnapshots(machine.disk, folder)[0].path, { truncate: true })
    assert.equal(stateOf(machine.start('memory').ledger.tree), stateAt(23))
  })

  it('is not assumed when the disk is full', () => {
    const { machine, test } = filled()
    machine.fault = failing('write', 1, 'ENOSPC')
    commit(test, all.slice(23, 24))
    assert.deepEqual(test.failures.map(codeOf), ['STORE_FAILED'])
    machine.crash()
    machine.fault = failing('open', 1, 'ENOSPC')
    assert.equal(machine.refusal(), 'STORE_FAILED')
    assert.equal(stateOf(machine.start().ledger.tree), stateAt(24))
    assert.deepEqual(machine.codes, [])
  })

  it('is not assumed when log files are missing', () => {
    const { machine } = filled()
    machine.crash()
    machine.disk.remove(listLogs(machine.disk, folder).at(-1)!.path)
    assert.equal(machine.refusal(), 'STORE_AHEAD_OF_LOG')
  })
})

/** The log has been purged up to the start of epoch 2, so it cannot show that anything is missing before it. */
function purged(): StoredMachine {
  const { machine, test } = filled()
  checkpoint(test)
  for (const transaction of proposals(2, range(1, 3))) {
    commit(test, [transaction])
    checkpoint(test)
  }
  commit(test, proposals(2, [4]))
  machine.crash()
  const { disk } = machine
  for (const { path, zxid } of [...listLogs(disk, folder), ...listSnapshots(disk, folder)])
    if (zxid < makeZxid(2, 0)) disk.remove(path)
  return machine
}

describe('a store that does not match version-2', () => {
  it('is not used if it is older than every marker', () => {
    const old = filled().machine
    old.crash()
    const { failures, ledger } = new TestLedger(purged().disk, old.options())
    ledger.start(() => {})
    assert.deepEqual(failures.map(codeOf), ['STORE_UNUSABLE'])
  })

  it('is not replaced by the end of the log if its markers were deleted', () => {
    const machine = purged()
    for (const { path } of listSnapshots(machine.disk, folder)) machine.disk.remove(path)
    const options = { ...machine.options(), trustsEmptySnapshot: true }
    const { failures, ledger } = new TestLedger(machine.disk, options)
    ledger.start(() => {})
    assert.deepEqual(failures.map(codeOf), ['LOG_WITHOUT_SNAPSHOT'])
    assert.equal(machine.directory.listCheckpoints().length, 2)
  })
})

describe('a copy of the files of a store', () => {
  it('includes the changes that the store lacks, and replaces the whole history', () => {
    const { machine, test } = filled()
    assert.equal(copy(test, filesOf(all), 30), 'installed')
    assert.equal(stateOf(test.ledger.tree), stateAt(30))
    assert.deepEqual(listLogs(machine.disk, folder), [])
    assert.deepEqual(machine.directory.listCheckpoints(), [zxidAt(30)])
    machine.crash()
    assert.equal(stateOf(machine.start().ledger.tree), stateAt(30))
  })

  it('begins between two writes, and is not affected by later ones', () => {
    const { machine, test } = filled()
    const images: StateImage[] = []
    machine.held = []
    commit(test, all.slice(23, 24))
    test.ledger.openFileImage((image) => images.push(image))
    commit(test, all.slice(24, 25))
    while (images.length === 0) machine.held.shift()!()
    const count = images[0].zxid - zxidAt(0)
    machine.release()
    commit(test, all.slice(25))
    checkpoint(test)
    assert.equal(machine.directory.listCheckpoints()[0], zxidAt(20), 'the log is not purged')
    const receiver = new StoredMachine().start()
    assert.equal(copy(receiver, drain(images[0]), count), 'installed')
    assert.equal(stateOf(receiver.ledger.tree), stateAt(count))
    test.ledger.maintainStore(true)
    assert.equal(machine.directory.listCheckpoints()[0], zxidAt(30))
  })

  it('becomes a snapshot if the sender cannot export its files', () => {
    const { machine, test } = filled()
    machine.fault = failing('exportFiles', 1, 'ENOSPC')
    const receiver = new StoredMachine().start()
    test.ledger.openFileImage((image) => receiver.replaceBy(drain(image), image.zxid))
    assert.equal(stateOf(receiver.ledger.tree), stateAt(23))
    assert.equal(machine.codes.at(-1), 'STORE_COPY_FAILED')
  })

  it('that fails leaves the old state, and is not tried again before a snapshot', () => {
    for (const operation of ['writeFile', 'create', 'scan', 'write'] as const) {
      const { machine, test } = filled()
      machine.fault = failing(operation, 1, operation === 'scan' ? 'EIO' : 'ENOSPC')
      assert.equal(copy(test, filesOf(all), 30), 'STORE_COPY_FAILED', operation)
      commit(test, all.slice(23, 25))
      assert.equal(stateOf(test.ledger.tree), stateAt(25))
      assert.equal(test.ledger.acceptsStoreFiles, false)
      assert.ok(test.replace(treeOf(all)))
      assert.equal(test.ledger.acceptsStoreFiles, true)
    }
  })

  it('is refused if the files open at another zxid than their sender had stored', () => {
    const machine = new StoredMachine()
    const { ledger } = machine.start()
    mock.getter(ledger.tree.storage!, 'storedZxid', () => -1)
    const streams: Uint8Array[] = []
    ledger.openFileImage((image) => streams.push(drain(image)))
    const receiver = ledger.receiveState(0)
    receiver.push(streams[0], 0, streams[0].length)
    assert.throws(() => receiver.install(assert.ifError), /its files end at/)
  })

  it('is refused if it does not end at the announced zxid', () => {
    assert.equal(copy(filled().test, filesOf(all), 29), 'STATE_STREAM_BAD')
  })

  it('is not accepted by a server that keeps its tree in memory', () => {
    assert.equal(copy(new StoredMachine().start('memory'), filesOf(all), 30), 'STATE_STREAM_BAD')
    const { ledger } = new StoredMachine().start('memory')
    assert.equal(ledger.acceptsStoreFiles, false)
    assert.equal(ledger.openFileImage(assert.ifError), undefined)
  })
})

describe('the recovery of a store', () => {
  it('does not replay across a missing log that ends an epoch at a checkpoint', () => {
    const { machine, test } = filled()
    test.ledger.roll()
    commit(test, all.slice(23))
    checkpoint(test)
    commit(test, proposals(2, [1]))
    machine.crash()
    machine.disk.remove(listLogs(machine.disk, folder).at(-2)!.path)
    machine.directory.removeCheckpoint(zxidAt(30))
    machine.fault = failing('open', 1)
    assert.equal(machine.refusal(), 'STORE_UNUSABLE')
  })

  it('waits for a snapshot if nothing can be read', () => {
    const { machine } = filled()
    machine.crash()
    machine.fault = failing('scan', Infinity)
    const test = started(machine.disk, { ...machine.options(), awaitsLostState: true })
    machine.fault = undefined
    test.replace(treeOf(all))
    assert.deepEqual(machine.codes, ['STORE_LOST', 'STORE_REPAIRED'])
  })

  it('keeps the store if a conversion cannot read it, or its only marker', () => {
    for (const cause of ['EIO', 'ENOSPC', 'marker'] as const) {
      const machine = new StoredMachine()
      const { disk } = machine
      commit(machine.start(), all.slice(0, 2))
      machine.crash()
      if (cause === 'marker') disk.flip(`${folder}/snapshot.0`, 0, 1)
      const options = { ...machine.options('memory'), snapshotOptions: { sliceBytes: 1 } }
      const { ledger, failures } = new TestLedger(disk, options)
      const fault = failing('scan', 1, cause === 'EIO' ? cause : 'ENOSPC')
      machine.fault = (operation) =>
        disk.paths.some((path) => path.endsWith('.tmp')) ? fault(operation) : undefined
      ledger.start(() => {})
      assert.deepEqual(
        [failures.length, machine.directory.hasStore(), disk.has(`${folder}/checkStore`)],
        [1, true, cause === 'EIO'],
      )
    }
  })

  it('replays across a checkpoint that is lost', () => {
    const { machine } = filled()
    machine.crash()
    machine.directory.removeCheckpoint(zxidAt(20))
    machine.fault = failing('open', 1)
    assert.equal(stateOf(machine.start().ledger.tree), stateAt(23))
  })

  it('refuses a store that is missing or empty, also for a conversion', () => {
    for (const reason of [/it is missing/, /no nodes/]) {
      const machine = new StoredMachine()
      const { directory } = machine
      machine.start().ledger.close(() => directory.remove(assert.ifError))
      if (reason.test('no nodes')) directory.replace(directory.create(), assert.ifError)
      machine.crash()
      assert.match(machine.attempt('memory').failures[0].message, reason)
    }
  })

  it('falls back to no checkpoint because of a bug or a newer format', () => {
    for (const error of [new InvariantError('test'), new TreeError('TREE_STORE_VERSION', 'test')]) {
      const machine = new StoredMachine()
      machine.start().ledger.close(() => (machine.fault = () => error))
      assert.equal(machine.attempt().failures[0], error)
    }
  })

  it('starts from an empty tree without markers only if no checkpoint is lost', () => {
    for (const hasLog of [true, false]) {
      const machine = new StoredMachine()
      const test = machine.start()
      assert.deepEqual(machine.codes, [])
      if (hasLog) commit(test, all.slice(0, 2))
      else test.replace(treeOf(all))
      machine.crash()
      machine.disk.remove(listSnapshots(machine.disk, folder)[0].path)
      const { ledger } = started(machine.disk, { ...machine.options(), trustsEmptySnapshot: true })
      assert.equal(stateOf(ledger.tree), stateAt(hasLog ? 2 : 0))
    }
  })

  it('skips a damaged snapshot, but does not blame one for a store that cannot be created', () => {
    const machine = new StoredMachine()
    const test = started(machine.disk)
    test.log(all.slice(0, 2))
    test.snapshot(machine.disk)
    machine.crash()
    machine.fault = failing('create', 1)
    assert.equal(machine.refusal(), 'STORE_FAILED')
    machine.disk.flip(listSnapshots(machine.disk, folder)[0].path, 100, 1)
    machine.start()
    assert.deepEqual(machine.codes, ['STORE_MIGRATED', 'snapshotFailed'])
  })

  it('is a full check only after possible damage, and until the store is replaced', () => {
    const request = `${folder}/checkStore`
    for (const code of ['EIO', 'ENOSPC'] as const) {
      const machine = new StoredMachine()
      const test = machine.start()
      machine.fault = failing('write', 1, code)
      commit(test, all.slice(0, 1))
      assert.equal(machine.disk.has(request), code === 'EIO')
      const restarted = machine.start()
      machine.disk.install(request, new Uint8Array(0))
      copy(restarted, code === 'EIO' ? filesOf(all) : streamOf(treeOf(all)), 30)
      assert.equal(machine.disk.has(request), false)
    }
  })

  it('restores no checkpoint for a truncation at the store, and may restore one at its zxid', () => {
    const { test } = filled()
    for (const count of [23, 20]) {
      test.ledger.truncate(zxidAt(count), assert.ok)
      assert.equal(test.ledger.replayed.replayedCount, 0)
    }
  })

  it('writes the digest of an exact store when it converts it', () => {
    const { machine } = filled()
    machine.crash()
    assert.equal(machine.start('memory').ledger.recovery?.sections?.lastZxid, zxidAt(23))
  })
})
