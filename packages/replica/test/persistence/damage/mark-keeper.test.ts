import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memberHardState } from '@quorate/consensus/engine/hard-state'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { range } from '../../../../log/test/log-builder.ts'
import { holdSyncs, proposals, streamOf, treeOf } from '../disk-ledger-fixture.ts'
import { codeOf, commit } from '../stored-fixture.ts'
import { GuardedMember } from './guarded-member.ts'

const firstEnd = makeZxid(1, 3)
const committed = makeZxid(2, 1)
const durable = makeZxid(2, 2)
const mark = {
  engine: 'zab',
  epoch: 2,
  currentEpoch: 2,
  durable,
  committed,
  epochEnds: [firstEnd],
  peers: [],
}

/** The mark without the lineage. */
function boundsOf(member: GuardedMember): object {
  const { runs: _runs, chosenEpoch: _epoch, ...bounds } = member.mark
  return bounds
}

test('a change reaches the mark after 200 ms, and is durable after 5 s or a clean stop', () => {
  const changes: [(member: GuardedMember) => void, object][] = [
    [(it) => it.test.log(proposals(2, [3])), { durable: durable + 1 }],
    [(it) => it.ledger.maintainStore(true), { committed: durable }],
    [(it) => it.enter(3), { epoch: 3, currentEpoch: 3 }],
  ]
  for (const [change, fields] of changes)
    for (const end of ['early', 'late', 'clean']) {
      const member = new GuardedMember()
      change(member)
      assert.deepEqual(boundsOf(member), mark)
      member.time.run(200)
      assert.deepEqual(boundsOf(member), { ...mark, ...fields })
      if (end === 'late') member.time.run(4_800)
      if (end === 'clean') member.ledger.close(() => {})
      member.disk.crash()
      assert.deepEqual(boundsOf(member), end === 'early' ? mark : { ...mark, ...fields })
    }
})

test('an idle, closed, condemned or failed history has no timer, and leaves its mark alone', () => {
  const ends: ((member: GuardedMember) => void)[] = [
    ({ time, ledger }) => (time.run(5_000), ledger.maintainStore(true)),
    ({ ledger }) => ledger.close(() => {}),
    ({ ledger }) => ledger.condemn('test', () => ledger.setPeersWithData([2])),
    ({ ledger }) => ledger.condemn('test', () => ledger.sync(() => ledger.close(() => {}))),
    ({ ledger }) => ledger.append(proposals(2, [9])[0]),
  ]
  for (const [index, end] of ends.entries()) {
    const member = new GuardedMember()
    commit(member.test, proposals(2, [3]))
    end(member)
    assert.equal(member.time.step(), false)
    assert.equal(member.mark.durable, index < 2 ? durable + 1 : durable)
  }
})

test('a new peer is durable at once, and a known one costs no fsync', () => {
  const member = new GuardedMember()
  member.ledger.setPeersWithData([2])
  member.restart()
  assert.deepEqual(member.ledger.peersWithData, [2])
  const { syncCount } = member.disk
  member.ledger.setPeersWithData([2])
  assert.equal(member.disk.syncCount, syncCount)
})

test('the mark has the ends of the last 16 epochs, and a start rebuilds a lost one', () => {
  const member = new GuardedMember()
  for (const epoch of range(3, 20)) commit(member.test, proposals(epoch, [1, 2]))
  for (const lost of [[], ['durableMark'], []]) {
    member.time.run(5_000)
    assert.deepEqual(
      member.mark.epochEnds,
      range(4, 19).map((epoch) => makeZxid(epoch, 2)),
    )
    assert.equal(member.mark.durable, makeZxid(20, 2))
    member.lose(...lost)
    member.restart()
  }
})

test('the start of an epoch is neither a commit nor the end of an epoch', () => {
  const member = new GuardedMember()
  member.test.replaceBy(streamOf(member.ledger.tree), makeZxid(3, 0))
  member.ledger.maintainStore(true)
  member.test.log(proposals(4, [1]))
  member.time.run(200)
  assert.deepEqual(boundsOf(member), { ...mark, durable: makeZxid(4, 1) })
})

test('a restart keeps a committed end of an epoch that it does not replay', () => {
  const member = new GuardedMember({ consensus: 'raft', keepsEpochFiles: false })
  member.ledger.maintainStore(true)
  member.test.log([...proposals(3, [1]), ...proposals(4, [1])])
  member.test.snapshot(member.disk)
  member.ledger.close(() => member.restart())
  member.time.run(200)
  assert.deepEqual(member.mark.epochEnds, [firstEnd, durable])
})

test('the mark is lowered durably, and no further than needed, before files lose anything', () => {
  const changes: [(member: GuardedMember) => unknown, object][] = [
    [(it) => it.truncate(durable), {}],
    [(it) => (it.restart(), it.truncate(durable)), {}],
    [(it) => it.truncate(committed), { durable: committed }],
    [(it) => it.truncate(firstEnd), { durable: 0, committed: 0 }],
    [
      (it) => it.test.replace(treeOf(proposals(1, [1]))),
      { durable: 0, committed: 0, epochEnds: [] },
    ],
    [(it) => it.ledger.writeEpoch('currentEpoch', 1, () => {}), { currentEpoch: 1 }],
  ]
  for (const [change, fields] of changes) {
    const member = new GuardedMember()
    change(member)
    assert.equal(member.restart(), 'sound')
    assert.deepEqual(boundsOf(member), { ...mark, ...fields })
  }
})

test('a change waits for the mark only if some version on disk claims too much', () => {
  const member = new GuardedMember()
  const syncs = holdSyncs(member.disk, (path) => path.endsWith('Mark'))
  member.enter(2)
  member.enter(3)
  assert.deepEqual([member.truncate(durable), syncs.length], [true, 0])
})

test('the mark is raised again after a refused truncation', () => {
  const member = new GuardedMember()
  assert.equal(member.truncate(firstEnd + 1), false)
  member.time.run(200)
  assert.equal(member.mark.durable, durable)
})

test('a failure to raise the mark is reported once, and a failure to lower it is fatal', () => {
  const member = new GuardedMember()
  member.ledger.maintainStore(true)
  member.disk.left = 0
  member.time.run(5_000)
  assert.deepEqual([member.codes, member.test.failures], [['error MARK_NOT_WRITTEN'], []])
  assert.deepEqual(
    [member.truncate(committed), member.test.failures.map(codeOf)],
    [undefined, ['EIO']],
  )
})

test('the mark claims no epoch whose write is in flight', () => {
  const member = new GuardedMember()
  holdSyncs(member.disk, (path) => path.includes('Epoch'))
  member.disk.syncNames = () => {}
  member.ledger.writeEpoch('currentEpoch', 3, () => {})
  member.ledger.setPeersWithData([2])
  assert.equal(member.mark.currentEpoch, 2)
})

test('a mark whose write has failed is still lowered before a truncation', () => {
  const member = new GuardedMember()
  member.restart()
  member.disk.left = 0
  member.ledger.setPeersWithData([2])
  member.disk.left = Infinity
  member.truncate(durable)
  assert.deepEqual(member.mark.peers, [2])
})

test('a start records the hard state that the mark had missed', () => {
  const member = new GuardedMember({ consensus: 'raft', keepsEpochFiles: false })
  member.ledger.writeHardState(
    memberHardState({ engine: 'raft', clusterId: '0123456789abcdef', epoch: 7 }),
    () => {},
  )
  member.restart()
  member.time.run(200)
  assert.equal(member.mark.epoch, 7)
})

test('an fsync of the mark that was waiting does not follow a failure', () => {
  const member = new GuardedMember()
  const syncs = holdSyncs(member.disk, (path) => path.endsWith('Mark'))
  member.ledger.setPeersWithData([2])
  member.ledger.maintainStore(true)
  member.time.run(5_000)
  member.ledger.append(proposals(2, [9])[0])
  syncs.shift()!()
  assert.deepEqual(syncs, [])
})

test('writes of the mark do not pile up behind a slow fsync', () => {
  const member = new GuardedMember()
  const syncs = holdSyncs(member.disk, (path) => path.endsWith('Mark'))
  member.ledger.setPeersWithData([2])
  member.ledger.maintainStore(true)
  member.time.run(1_000)
  syncs.shift()!()
  assert.equal(member.mark.committed, committed)
  member.time.run(200)
  assert.equal(member.mark.committed, durable)
})

test('a power failure does not take away the evidence that a start has seen', () => {
  const member = new GuardedMember()
  member.ledger.roll()
  member.test.log(proposals(2, [3]))
  member.time.run(200)
  member.lose('log.200000003')
  assert.deepEqual([member.restart('kill'), member.restart()], ['damaged', 'damaged'])
})
