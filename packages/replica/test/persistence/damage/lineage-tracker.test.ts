import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rethrow } from '@quorate/log/disk/steps'
import { writeAcceptedLoss } from '@quorate/log/damage/accepted-loss'
import { durableMarkName, formatDurableMark } from '@quorate/log/damage/durable-mark'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { runCountMax } from '@quorate/protocol/peer/lineage'
import { folder, proposals, treeOf } from '../disk-ledger-fixture.ts'
import { commit } from '../stored-fixture.ts'
import { GuardedMember } from './guarded-member.ts'

/** Each run as its first zxid and the one before it. */
function runsOf({ ledger }: GuardedMember): number[][] {
  return ledger.lineage.runs.map(({ firstZxid, previousZxid }) => [firstZxid, previousZxid])
}

const firstRuns = [
  [makeZxid(1, 1), 0],
  [makeZxid(2, 1), makeZxid(1, 3)],
]

test('the runs of a history and its last commit survive a restart', () => {
  const member = new GuardedMember()
  const before = member.ledger.lineage
  member.restart()
  assert.deepEqual([member.ledger.lineage, runsOf(member)], [before, firstRuns])
  assert.equal(before.committedZxid, makeZxid(2, 1))
})

test('a run is stored only once it is committed, and goes with its truncation', () => {
  const member = new GuardedMember()
  member.enter(3)
  member.test.log(proposals(3, [1]))
  member.time.run(5_000)
  assert.deepEqual([runsOf(member).length, member.mark.runs?.length], [3, 2])
  member.truncate(makeZxid(2, 2))
  assert.deepEqual(runsOf(member), firstRuns)
})

test('a snapshot takes the runs away, and its sender gives back those that it contains', () => {
  const member = new GuardedMember()
  const { lineage } = member.ledger
  member.test.replace(treeOf([...proposals(1, [1, 2, 3]), ...proposals(2, [1, 2, 3])]))
  assert.deepEqual(runsOf(member), [])
  const later = { firstZxid: makeZxid(3, 1), previousZxid: makeZxid(2, 9), timeMs: 1 }
  member.ledger.learnLineage({ ...lineage, chosenEpoch: 2, runs: [...lineage.runs, later] })
  assert.deepEqual([runsOf(member), member.ledger.lineage.chosenEpoch], [firstRuns, 2])
})

test('the oldest and the newest runs are kept, and the mark keeps its size', () => {
  const member = new GuardedMember()
  const { length } = formatDurableMark(member.mark)
  for (let epoch = 2_000_000; epoch < 2_000_030; epoch++) {
    member.enter(epoch)
    commit(member.test, proposals(epoch, [1]))
  }
  member.time.run(5_000)
  const runs = runsOf(member)
  assert.deepEqual([runs.length, runs.slice(0, 2)], [runCountMax, firstRuns])
  assert.equal(runs.at(-1)![0], makeZxid(2_000_029, 1))
  assert.equal(formatDurableMark(member.mark).length, length)
})

test('without a mark, the log files that begin an epoch identify the history', () => {
  const member = new GuardedMember()
  const times = member.ledger.lineage.runs.map(({ timeMs }) => timeMs)
  member.lose(durableMarkName)
  member.restart('crash', { recentCountMax: 0, commitsSessions: true })
  const { runs, committedZxid, hasCommits } = member.ledger.lineage
  assert.deepEqual([runs.map(({ timeMs }) => timeMs), committedZxid, hasCommits], [times, 0, true])
})

test('acceptedLoss.json of version 1 sets the chosen epoch, and a damaged one does not', () => {
  const member = new GuardedMember()
  const path = `${folder}/acceptedLoss.json`
  member.disk.install(path, utf8Encode('{"version":1,"epo\0\0":8}\n'))
  member.restart()
  assert.equal(member.ledger.lineage.chosenEpoch, 0)
  writeAcceptedLoss(member.disk, folder, 8, rethrow)
  assert.deepEqual(member.disk.contents(path), utf8Encode('{"version":1,"epoch":8}\n'))
  member.restart()
  assert.equal(member.ledger.lineage.chosenEpoch, 8)
})
