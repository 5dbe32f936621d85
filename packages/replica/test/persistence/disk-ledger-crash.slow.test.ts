/** The machine dies at each operation of a ledger change. Recovery finds the old ledger or the new one, never a mixture. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Proposal } from '@quorate/consensus/engine/terms'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { makeZxid, type SessionId } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import { randomOf, range } from '../../../log/test/log-builder.ts'
import {
  DyingDisk,
  folder,
  proposals,
  started,
  stateOf,
  streamOf,
  TestLedger,
  treeOf,
} from './disk-ledger-fixture.ts'

/** Preallocation is irrelevant here, and slow in memory. */
const quick = { logOptions: { preallocateBytes: 0 } }
const old = proposals(1, range(1, 12))
const oldStates = range(0, 12).map((length) => stateOf(treeOf(old.slice(0, length))))

test('a crash at any operation of a truncation leaves a prefix of the old history that reaches the truncation point', () => {
  for (const kept of [0, 4, 6, 10]) {
    const zxid = old[kept - 1]?.zxid ?? 0
    const steps = dieEverywhere({
      change: ({ ledger }, changed) =>
        ledger.truncate(zxid, (isDone) => {
          assert.ok(isDone)
          changed()
        }),
      check({ ledger }, isChanged) {
        const allowed = isChanged ? [kept] : range(kept, old.length)
        const states = allowed.map((length) => oldStates[length])
        assert.ok(states.includes(stateOf(ledger.tree)), `${ledger.lastZxid} after ${zxid}`)
      },
    })
    assert.ok(steps >= 3)
  }
})

test('a crash while an unapplied tail is truncated leaves a prefix of that tail', () => {
  const tail = proposals(2, [1, 2], 'b')
  const states = range(0, 2).map((length) => stateOf(treeOf([...old, ...tail.slice(0, length)])))
  dieEverywhere({
    change({ ledger }, changed) {
      const { tree } = ledger
      for (const proposal of tail) {
        ledger.append(proposal)
        ledger.sync(() => ledger.roll())
      }
      ledger.truncate(tree.lastZxid, (isDone) => {
        assert.ok(isDone && ledger.tree === tree)
        changed()
      })
    },
    check({ ledger }, isChanged) {
      assert.ok((isChanged ? states.slice(0, 1) : states).includes(stateOf(ledger.tree)))
    },
  })
})

test('ZOOKEEPER-2872: a crash at any operation of an installation leaves the old history or the new one, whole', () => {
  const replacements: readonly (readonly Proposal[])[] = [
    // Longer than the old ledger, shorter, ending at one of its snapshots, and from another leader.
    proposals(1, range(1, 20)),
    old.slice(0, 10),
    old.slice(0, 8),
    [...old.slice(0, 5), ...proposals(2, [1, 2], 'b')],
    [],
  ]
  for (const replacement of replacements) {
    const tree = treeOf(replacement)
    const wanted = stateOf(tree)
    const steps = dieEverywhere({
      change: (member, changed) => {
        if (member.replace(tree, 500)) changed()
      },
      check({ ledger }, isChanged) {
        const state = stateOf(ledger.tree)
        assert.ok(state === wanted || (!isChanged && state === oldStates.at(-1)), state)
      },
    })
    assert.ok(steps > 10)
  }
})

test('nothing of the old history is left once a state is installed', () => {
  const { member, disk } = memberWithLedger()
  assert.ok(member.replace(treeOf(old.slice(0, 6))))
  assert.deepEqual(disk.list(folder).toSorted(), [
    'acceptedEpoch',
    'currentEpoch',
    'durableMark',
    'snapshot.100000006',
  ])
})

test('a snapshot from a Quorate server carries the outcomes of earlier writes, which survive a restart', () => {
  const replacement = treeOf(proposals(2, range(1, 9), 'b'))
  const session = 1n as SessionId
  const known = (tree: Tree): readonly string[] => [
    tree.outcomes.find(session, 1, makeZxid(2, 3)).type,
    tree.outcomes.find(session, 2, 0).type,
  ]
  for (const [hasTail, snapshotOptions, expected] of [
    [true, {}, ['applied', 'neverApplied']],
    [false, {}, ['unknown', 'unknown']],
    [true, { writesLastZxid: false }, ['unknown', 'unknown']],
    [true, { writesDigest: false }, ['unknown', 'unknown']],
  ] as const) {
    const disk = new MemoryDisk()
    const member = started(disk, { snapshotOptions })
    assert.ok(member.replaceBy(streamOf(replacement, { hasTail }), replacement.lastZxid, 50))
    assert.deepEqual(known(member.ledger.tree), expected)
    disk.crash()
    const again = started(disk, { snapshotOptions }).ledger
    assert.deepEqual(known(again.tree), expected)
    assert.equal(stateOf(again.tree), stateOf(replacement))
  }
})

test('a crash at any operation of an epoch’s write leaves the old epoch or the new one', () => {
  dieEverywhere({
    change: ({ ledger }, changed) => ledger.writeEpoch('acceptedEpoch', 7, changed),
    check({ ledger }, isChanged) {
      assert.ok(ledger.acceptedEpoch === 7 || (!isChanged && ledger.acceptedEpoch === 1))
    },
  })
})

test('a crash at any operation of a first start, or of the start after it, is survived', () => {
  for (let at = 0; ; at++) {
    const disk = new DyingDisk({ random: randomOf(at) })
    disk.left = at
    let isStarted = false
    const dying = startedQuietly(disk, () => (isStarted = true))
    disk.crash()
    disk.left = Infinity
    assert.equal(stateOf(started(disk, quick).ledger.tree), stateOf(treeOf([])))
    if (isStarted) {
      assert.deepEqual(dying.failures, [])
      break
    }
  }
})

interface Change {
  change(member: TestLedger, changed: () => void): void
  /** @param isChanged whether the change had been reported as complete */
  check(found: TestLedger, isChanged: boolean): void
}

/**
 * Repeats the change and crashes one operation later each time, until the change completes. Each crash treats unsynced data in three
 * ways. The member then restarts, and crashes once more while it does. Returns the number of operations.
 */
function dieEverywhere(scenario: Change): number {
  for (let at = 0; ; at++) {
    let isOver = false
    for (let seed = 0; seed < 3; seed++) {
      const { member, disk } = memberWithLedger(seed)
      let isChanged = false
      disk.left = at
      scenario.change(member, () => (isChanged = true))
      assert.equal(member.failures.length, isChanged ? 0 : 1)
      disk.crash()
      // The start may have to finish something, and the machine may die in it again.
      disk.left = seed
      startedQuietly(disk, () => {})
      disk.crash()
      disk.left = Infinity
      const found = started(disk, quick)
      scenario.check(found, isChanged)
      // The log accepts further transactions and keeps them.
      found.log(proposals(3, [1], 'c'))
      disk.crash()
      assert.equal(stateOf(started(disk, quick).ledger.tree), stateOf(found.ledger.tree))
      isOver ||= isChanged
    }
    if (isOver) return at
  }
}

/** Snapshots at 0, 4 and 8, logs from 1, 5 and 9 on, 12 transactions of epoch 1. */
function memberWithLedger(seed = 0): { member: TestLedger; disk: DyingDisk } {
  const random = randomOf(seed)
  // The first seed keeps nothing that was not fsynced, and the second keeps all directory entries.
  const disk = new DyingDisk({ random: () => (seed === 0 ? 1 : seed === 1 ? 0 : random()) })
  const member = started(disk, quick)
  for (const from of [0, 4, 8]) {
    member.log(old.slice(from, from + 4))
    if (from < 8) member.snapshot(disk)
  }
  member.ledger.writeEpoch('acceptedEpoch', 1, () => {})
  member.ledger.writeEpoch('currentEpoch', 1, () => {})
  return { member, disk }
}

function startedQuietly(disk: DyingDisk, done: () => void): TestLedger {
  const member = new TestLedger(disk, quick)
  member.ledger.start(done)
  return member
}
