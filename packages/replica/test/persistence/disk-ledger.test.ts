import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Proposal } from '@quorate/consensus/engine/terms'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { TxnLogReader } from '@quorate/log/txn-log/txn-log-reader'
import { type Acl, openAcl } from '@quorate/protocol/client/acl'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { DiskLedger } from '../../src/persistence/disk-ledger.ts'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import { range } from '../../../log/test/log-builder.ts'
import {
  folder,
  holdSyncs,
  proposal,
  proposals,
  started,
  stateOf,
  streamOf,
  streamWithoutAcls,
  TestLedger,
  treeOf,
} from './disk-ledger-fixture.ts'
import { codeOf } from './stored-fixture.ts'
import { quietObserver } from '../basic-driver.ts'

test('a first start writes an empty snapshot and both epochs', () => {
  const disk = new MemoryDisk()
  const { ledger } = started(disk)
  disk.crash()
  assert.deepEqual(disk.list(folder).toSorted(), ['acceptedEpoch', 'currentEpoch', 'snapshot.0'])
  assert.deepEqual([ledger.lastZxid, ledger.currentEpoch, ledger.acceptedEpoch], [0, 0, 0])
  assert.equal(stateOf(ledger.tree), stateOf(treeOf([])))
})

test('ZOOKEEPER-3644, 3781: a log without a snapshot that is trusted once is loaded in full, and gets a snapshot', () => {
  const disk = new MemoryDisk()
  const logged = proposals(1, range(1, 5))
  started(disk).log(logged)
  for (const name of disk.list(folder))
    if (!name.startsWith('log.')) disk.remove(`${folder}/${name}`)
  const upgraded = started(disk, { trustsEmptySnapshot: true })
  assert.equal(stateOf(upgraded.ledger.tree), stateOf(treeOf(logged)))
  const more = proposals(1, [6])
  upgraded.log(more)
  disk.crash()
  const { ledger } = started(disk)
  assert.equal(stateOf(ledger.tree), stateOf(treeOf([...logged, ...more])))
})

test('what was synced is there after a crash, with the newest transactions in memory', () => {
  const disk = new MemoryDisk()
  const logged = proposals(1, range(1, 30))
  started(disk).log(logged)
  disk.crash()
  const { ledger } = started(disk, { recentCountMax: 7 })
  assert.equal(stateOf(ledger.tree), stateOf(treeOf(logged)))
  assert.deepEqual(ledger.recent, logged.slice(-7))
  assert.deepEqual(ledger.replayed.replayedCount, 30)
})

test('each load reports its replay, and keeps a bounded part of it until the log grows', () => {
  const disk = new MemoryDisk()
  started(disk).log(proposals(1, range(1, 30)))
  const zxids: Zxid[] = []
  const observer = {
    ...quietObserver,
    ignoresReplay: true,
    replaying: (zxid: Zxid) => void zxids.push(zxid),
    applied: () => assert.fail('the log was kept'),
  }
  const { ledger } = started(disk, { observer, recentCountMax: 30, recentBytesMax: 500 })
  ledger.truncate(makeZxid(1, 20), assert.ok)
  ledger.ticked()
  assert.equal(zxids.length, 30 + 20)
  assert.equal(ledger.recent.at(-1)?.bytes.buffer.byteLength, 500)
  for (const one of proposals(1, [21])) ledger.append(one)
  ledger.ticked()
  assert.deepEqual(ledger.recent, [])
})

test('neither a transaction nor an epoch reaches the disk before earlier membership changes', () => {
  const disk = new MemoryDisk()
  const { ledger, membershipWrites } = started(disk)
  const writes: (() => void)[] = []
  const changeMembership = (): void =>
    membershipWrites.add((done) => void writes.push(done), assert.ifError)
  const told: string[] = []
  const [first, second] = proposals(1, [1, 2])
  changeMembership()
  ledger.append(first)
  ledger.sync(() => told.push('log'))
  ledger.writeEpoch('acceptedEpoch', 1, () => told.push('epoch'))
  // The waiting fsync also covers this transaction.
  changeMembership()
  ledger.append(second)
  writes[0]()
  assert.equal(told.length, 0)
  assert.deepEqual(disk.list(folder).toSorted(), ['acceptedEpoch', 'currentEpoch', 'snapshot.0'])
  writes[1]()
  assert.deepEqual(told, ['log', 'epoch'])
  disk.crash()
  assert.equal(started(disk).ledger.lastZxid, second.zxid)
})

test('a transaction that was logged but not delivered is applied between two terms', () => {
  const { ledger } = started(new MemoryDisk())
  const logged = proposals(1, [1, 2])
  for (const one of logged) ledger.append(one)
  ledger.sync(() => {})
  assert.deepEqual([ledger.lastZxid, ledger.tree.lastZxid], [makeZxid(1, 2), 0])
  for (const one of logged) ledger.apply(one)
  assert.equal(stateOf(ledger.tree), stateOf(treeOf(logged)))
})

test('a sync asked for during another follows it and covers all appended since', () => {
  const disk = new MemoryDisk({ isQueued: true })
  const { ledger } = new TestLedger(disk)
  const told: string[] = []
  ledger.start(() => told.push('started'))
  while (disk.completeNext());
  ledger.append(proposal(makeZxid(1, 1)))
  ledger.sync(() => told.push('first'))
  ledger.append(proposal(makeZxid(1, 2)))
  ledger.sync(() => told.push('second'))
  while (disk.completeNext());
  assert.deepEqual(told, ['started', 'first', 'second'])
  disk.crash()
  assert.deepEqual(loggedZxids(disk), [makeZxid(1, 1), makeZxid(1, 2)])
})

test('a truncation waits for the fsync in flight, and later appends follow the truncation point', () => {
  const disk = new MemoryDisk({ isQueued: true })
  const { ledger, failures } = new TestLedger(disk)
  const told: string[] = []
  ledger.start(() => told.push('started'))
  while (disk.completeNext());
  for (const one of proposals(1, range(1, 5))) ledger.append(one)
  ledger.sync(() => told.push('synced'))
  ledger.truncate(makeZxid(1, 3), (isDone) => told.push(`truncated ${isDone}`))
  while (disk.completeNext());
  const next = [...proposals(1, [1, 2, 3]), ...proposals(2, [1, 2], 'b')]
  for (const one of next.slice(3)) ledger.append(one)
  ledger.sync(() => told.push('synced'))
  while (disk.completeNext());
  assert.deepEqual(told, ['started', 'synced', 'truncated true', 'synced'])
  assert.deepEqual(failures, [])
  disk.crash()
  const again = new TestLedger(disk)
  again.ledger.start(() => {})
  while (disk.completeNext());
  assert.equal(stateOf(again.ledger.tree), stateOf(treeOf(next)))
})

test('ZOOKEEPER-1154, 1156, 1489: a truncation to each zxid ends there, whatever files and snapshots there are', () => {
  const all = proposals(1, range(1, 12))
  for (let kept = 0; kept <= all.length; kept++) {
    const disk = new MemoryDisk()
    const member = started(disk)
    member.log(all.slice(0, 4))
    member.snapshot(disk)
    member.log(all.slice(4, 8))
    member.snapshot(disk)
    member.log(all.slice(8))
    const zxid = all[kept - 1]?.zxid ?? 0
    let isDone: boolean | undefined
    member.ledger.truncate(zxid, (result) => (isDone = result))
    assert.equal(isDone, true)
    assert.equal(stateOf(member.ledger.tree), stateOf(treeOf(all.slice(0, kept))))
    const rest = proposals(2, [1, 2], 'b')
    member.log(rest)
    disk.crash()
    const { ledger } = started(disk)
    assert.equal(stateOf(ledger.tree), stateOf(treeOf([...all.slice(0, kept), ...rest])))
  }
})

test('an impossible truncation changes nothing, and the log stays usable', () => {
  const disk = new MemoryDisk()
  const member = started(disk)
  const state = proposals(1, range(1, 5))
  member.replace(treeOf(state))
  const more = proposals(1, range(6, 8))
  member.log(more)
  for (const zxid of [makeZxid(1, 3), makeZxid(1, 9), makeZxid(0, 4)]) {
    let isDone: boolean | undefined
    member.ledger.truncate(zxid, (result) => (isDone = result))
    assert.equal(isDone, false)
  }
  const last = proposals(1, [9])
  member.log(last)
  disk.crash()
  const { ledger } = started(disk)
  assert.equal(stateOf(ledger.tree), stateOf(treeOf([...state, ...more, ...last])))
})

test('after a log file loses its only record to a truncation, a file of the same name can be created', () => {
  const disk = new MemoryDisk()
  const member = started(disk)
  member.log(proposals(1, [1]))
  member.ledger.truncate(0, (isDone) => assert.ok(isDone))
  member.log(proposals(1, [1], 'b'))
  assert.deepEqual(member.failures, [])
  // All that a crash leaves of the next file may be its header.
  const header = disk.contents(`${folder}/log.100000001`).slice(0, 16)
  disk.install(`${folder}/log.100000002`, header)
  const again = started(disk)
  again.log(proposals(1, [2]))
  assert.deepEqual(again.failures, [])
  assert.deepEqual(loggedZxids(disk), [makeZxid(1, 1), makeZxid(1, 2)])
})

test('records that were never fsynced are kept up to the truncation point', () => {
  const disk = new MemoryDisk()
  const { ledger } = started(disk)
  const appended = proposals(1, [1, 2, 3])
  for (const one of appended) ledger.append(one)
  const before = ledger.tree
  let isDone = false
  ledger.truncate(makeZxid(1, 2), (isCut) => (isDone = isCut))
  assert.ok(isDone)
  assert.notEqual(ledger.tree, before)
  assert.equal(stateOf(ledger.tree), stateOf(treeOf(appended.slice(0, 2))))
  assert.deepEqual(ledger.recent, appended.slice(0, 2))
})

test('a transaction that would leave a gap in the log is refused', () => {
  for (const zxid of [makeZxid(1, 3), makeZxid(2, 2), makeZxid(1, 1)]) {
    const member = started(new MemoryDisk())
    member.log(proposals(1, [1]))
    member.ledger.append(proposal(zxid))
    assert.match(member.failures[0]?.message ?? '', /appended after|cannot append/)
    assert.equal(member.ledger.lastZxid, makeZxid(1, 1))
  }
})

test('the log is closed if a received snapshot cannot be stored, because an open file holds disk space', () => {
  const syncs = { fail: false }
  const disk = new MemoryDisk({ failsSync: () => syncs.fail })
  const member = started(disk)
  member.log(proposals(1, [1, 2]))
  assert.equal(disk.openCount, 1)
  syncs.fail = true
  assert.equal(member.replace(treeOf(proposals(2, [1]))), false)
  assert.equal(member.failures.length, 1)
  assert.equal(disk.openCount, 0)
})

test('a history that fails while a received snapshot is being fsynced does not install it', () => {
  const disk = new MemoryDisk()
  const member = started(disk)
  const syncs = holdSyncs(disk)
  member.replace(treeOf(proposals(2, [1])))
  member.ledger.append(proposal(makeZxid(1, 7)))
  syncs.shift()!()
  assert.deepEqual([member.failures.length, member.ledger.lastZxid], [1, 0])
})

test('a failed fsync is reported once, and no callback runs afterwards', () => {
  const disk = new MemoryDisk({ failsSync: (count) => count >= 4 })
  const member = started(disk)
  let calls = 0
  const count = (): void => void calls++
  member.ledger.append(proposal(makeZxid(1, 1)))
  member.ledger.sync(count)
  member.ledger.sync(count)
  member.ledger.append(proposal(makeZxid(1, 2)))
  member.ledger.truncate(0, count)
  member.ledger.writeEpoch('currentEpoch', 1, count)
  assert.equal(calls, 0)
  assert.equal(member.failures.length, 1)
})

test('ZOOKEEPER-3701: a disk error during a truncation fails the history', () => {
  const syncs = { fail: false }
  const disk = new MemoryDisk({ failsSync: () => syncs.fail })
  const member = started(disk)
  member.log(proposals(1, [1, 2]))
  syncs.fail = true
  member.ledger.truncate(makeZxid(1, 1), () => assert.fail('nothing was cut'))
  assert.equal(member.failures.length, 1)
})

test('the snapshot being written is aborted before the history changes', () => {
  const member = started(new MemoryDisk())
  member.log(proposals(1, [1, 2]))
  member.ledger.truncate(makeZxid(1, 1), () => {})
  member.replace(treeOf(proposals(1, [1, 2, 3])))
  assert.equal(member.abortCount, 2)
})

test('the observer is notified of each step in order', () => {
  const disk = new MemoryDisk()
  const told: string[] = []
  const observer = {
    ...quietObserver,
    appended: (zxid: Zxid) => void told.push(`appended ${hex(zxid)}`),
    applied: (zxid: Zxid, _bytes: Uint8Array, _start: number, _end: number, isReplay: boolean) =>
      void told.push(`${isReplay ? 'replayed' : 'applied'} ${hex(zxid)}`),
    synced: (zxid: Zxid) => void told.push(`synced ${hex(zxid)}`),
    loaded: (tree: DiskLedger['tree'], cause: string) =>
      void told.push(`${cause} ${hex(tree.lastZxid)}`),
  }
  const member = started(disk, { observer })
  member.log(proposals(1, [1]))
  member.ledger.truncate(0, () => {})
  member.replace(treeOf(proposals(2, [1])))
  assert.deepEqual(told, [
    'recovered 0',
    'appended 100000001',
    'synced 100000001',
    'applied 100000001',
    'truncated 0',
    'replaced 200000001',
  ])
})

test('images of a tree are opened one at a time, and cancelled requests are skipped', () => {
  const { ledger } = started(new MemoryDisk())
  const opened: string[] = []
  let first: { close(): void } | undefined
  ledger.openImage((image) => (first = image))
  const second = ledger.openImage(() => opened.push('second'))
  ledger.openImage((image) => {
    opened.push('third')
    image.close()
  })
  ledger.openImage(() => opened.push('fourth'))
  assert.deepEqual(opened, [])
  second.cancel()
  first!.close()
  first!.close()
  assert.deepEqual(opened, ['third', 'fourth'])
})

test('an open image shows how far the tree has advanced, and whether the next image is awaited', () => {
  const member = started(new MemoryDisk())
  let image!: SnapshotImage
  member.ledger.openImage((opened) => (image = opened))
  member.log(proposals(1, [1, 2]))
  assert.deepEqual([image.zxid, image.treeZxid, image.isAwaited], [0, makeZxid(1, 2), false])
  const next = member.ledger.openImage(() => {})
  assert.equal(image.isAwaited, true)
  next.cancel()
  assert.equal(image.isAwaited, false)
})

test('a request for an image that waits during a reload gets an image of the new state', () => {
  const member = started(new MemoryDisk())
  member.log(proposals(1, [1, 2]))
  let old: { writeNext(writer: JuteWriter, length: number): boolean; close(): void } | undefined
  let zxid = -1
  member.ledger.openImage((image) => (old = image))
  member.ledger.openImage((image) => (zxid = image.zxid))
  member.ledger.truncate(makeZxid(1, 1), () => {})
  assert.equal(zxid, makeZxid(1, 1))
  assert.equal(old!.writeNext(new JuteWriter(), 1 << 20), false, 'the old image can still be read')
  old!.close()
})

function hex(zxid: Zxid): string {
  return zxid.toString(16)
}

function loggedZxids(disk: MemoryDisk): Zxid[] {
  const reader = new TxnLogReader({ disk, directory: folder, after: 0 })
  const zxids: Zxid[] = []
  while (reader.next()) zxids.push(reader.zxid)
  return zxids
}

function aclOf(tree: Tree, { zxid }: Proposal): readonly Acl[] {
  const path = utf8Encode(`/n${zxid.toString(16)}`)
  return tree.acl(tree.znodes.find(path, 0, path.length))
}

test('ZOOKEEPER-4846: a snapshot whose nodes lack their ACLs is accepted, and their transactions restore the ACLs, also after a restart', () => {
  const disk = new MemoryDisk()
  const logged = proposals(1, [1, 2])
  const member = started(disk)
  assert.ok(member.replaceBy(streamWithoutAcls(treeOf(logged)), 0))
  assert.deepEqual(member.failures, [])
  const { tree } = member.ledger
  assert.equal(aclOf(tree, logged[0])[0].perms, 0)
  member.log(logged)
  disk.crash()
  const again = started(disk)
  for (const one of [tree, again.ledger.tree]) {
    assert.deepEqual(
      logged.map((it) => aclOf(one, it)),
      [openAcl, openAcl],
    )
    // That of /zookeeper/config, which none of these transactions made.
    assert.equal(one.lostAclIds.length, 1)
  }
})

test('a history that fails during an fsync reports when the last write has reached its log', () => {
  const disk = new MemoryDisk({ isQueued: true })
  const { ledger, failures } = new TestLedger(disk)
  ledger.start(() => {})
  while (disk.completeNext());
  const [first, third] = proposals(1, [1, 3])
  ledger.append(first)
  ledger.sync(() => assert.fail('nothing is promised after a failure'))
  ledger.append(third)
  assert.equal(failures.length, 1)
  const seen: number[][] = []
  ledger.whenLogIdle(() => seen.push([disk.pendingCount, disk.openCount]))
  assert.equal(seen.length, 0)
  while (disk.completeNext());
  assert.deepEqual(seen, [[0, 0]])
})

test('a zxid that a loaded log already has is refused, and nothing is appended afterwards', () => {
  const member = started(new MemoryDisk())
  member.replace(treeOf(proposals(1, [1])))
  member.log(proposals(1, [1, 2]))
  assert.deepEqual(
    [member.failures.map(codeOf), member.ledger.lastZxid],
    [['LOG_ORDER'], makeZxid(1, 1)],
  )
})

test('the log is busy during an fsync and while it closes', () => {
  for (const method of ['sync', 'close'] as const) {
    const disk = new MemoryDisk()
    const { ledger } = started(disk)
    const syncs = holdSyncs(disk)
    ledger.append(proposal(1))
    ledger[method](() => assert.fail('the history has failed'))
    assert.ok(ledger.logStep)
    ledger.append(proposal(3))
    ledger.append(proposal(2))
    assert.equal(ledger.lastZxid, 1)
    const openCounts: number[] = []
    ledger.whenLogIdle(() => openCounts.push(disk.openCount))
    syncs.shift()!()
    assert.deepEqual(openCounts, [0])
  }
})

test('a tail that cannot be read is not truncated, and the log stays usable', () => {
  const disk = new MemoryDisk()
  const { ledger, failures } = started(disk)
  ledger.append(proposal(1))
  ledger.sync(() => disk.flip(`${folder}/log.1`, 0, 1))
  ledger.truncate(0, (isDone) => isDone || ledger.append(proposal(2)))
  assert.deepEqual([ledger.lastZxid, failures], [2, []])
})

test('a failed history writes no epoch that was waiting', () => {
  const disk = new MemoryDisk()
  const { ledger } = started(disk)
  const syncs = holdSyncs(disk)
  for (const epoch of [1, 2]) ledger.writeEpoch('acceptedEpoch', epoch, () => {})
  ledger.append(proposal(3))
  syncs.shift()!()
  assert.deepEqual([syncs, ledger.acceptedEpoch], [[], 0])
})

test('closing an image of the previous tree does not admit a second image of the new one', () => {
  const member = started(new MemoryDisk())
  const images: SnapshotImage[] = []
  for (let count = 0; count < 3; count++) member.ledger.openImage((image) => images.push(image))
  member.replace(treeOf([]))
  images[0].close()
  assert.equal(images.length, 2)
})

test('a received snapshot has no section that this server is configured to omit', () => {
  for (const snapshotOptions of [{}, { writesDigest: false }, { writesLastZxid: false }]) {
    const disk = new MemoryDisk()
    started(disk, { snapshotOptions }).replaceBy(
      streamOf(treeOf([proposal(1)]), { hasTail: true }),
      1,
    )
    const expected = Object.keys(snapshotOptions).length === 0 ? 1 : undefined
    assert.equal(started(disk).ledger.recovery?.sections?.lastZxid, expected)
  }
})
