import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { hardStateFileName, memberHardState } from '@quorate/consensus/engine/hard-state'
import { rethrow } from '@quorate/log/disk/steps'
import { LogError } from '@quorate/log/log-error'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { isDamage } from '../../../src/persistence/damage/verdict.ts'
import {
  contentsOf,
  folder,
  holdSyncs,
  proposals,
  root,
  stateOf,
  treeOf,
} from '../disk-ledger-fixture.ts'
import { codeOf } from '../stored-fixture.ts'
import { GuardedMember } from './guarded-member.ts'

const leader = treeOf(proposals(3, [1, 2]))
const files = ['log.100000001', 'log.200000001', 'snapshot.0']
const raftState = memberHardState({ engine: 'raft', clusterId: '0123456789abcdef', epoch: 7 })

function repair(member: GuardedMember): void {
  member.ledger.writeEpoch('currentEpoch', 2, () => {})
  if (member.test.replace(leader)) member.ledger.endRepair()
}

for (const lost of [
  ...files.map((name) => [name]),
  ['currentEpoch'],
  ['currentEpoch', 'acceptedEpoch'],
])
  test(`a member without ${lost.join(' and ')} changes no file until a leader repairs it`, () => {
    const member = new GuardedMember()
    member.lose(...lost)
    const before = contentsOf(member.disk)
    assert.equal(member.restart('crash', { awaitsLostState: false }), 'failed')
    assert.match(member.test.failures[0].message, /accept-loss/)
    assert.equal(member.restart(), 'damaged')
    const { lastZxid, acceptedEpoch, hasLostPromises } = member.ledger
    assert.deepEqual([lastZxid, acceptedEpoch, hasLostPromises], [0, 2, lost[0] === 'currentEpoch'])
    assert.equal(member.truncate(0), false)
    member.time.run(5_000)
    assert.deepEqual(contentsOf(member.disk), before)
    repair(member)
    assert.equal(member.disk.openCount, 0)
    assert.deepEqual(member.codes, ['error DATA_DAMAGED', 'info DATA_REPAIRED'])
    assert.equal(member.names(/Epoch$/).length, 2)
    assert.equal(member.restart(), 'sound')
    assert.equal(stateOf(member.ledger.tree), stateOf(leader))
    const kept = files.filter((name) => !lost.includes(name)).map((name) => `damaged.1.${name}`)
    assert.deepEqual(member.names(/^damaged/), ['damaged.1', ...kept])
  })

test('a repair that is interrupted at any step is repeated, and keeps the damaged files once', () => {
  for (let step = 0, isDead = true; isDead; step++) {
    const member = new GuardedMember()
    member.ledger.condemn('outvoted', () => {})
    assert.deepEqual([member.ledger.lastZxid, member.ledger.tree.lastZxid], [0, 0])
    member.disk.left = step
    repair(member)
    isDead = member.disk.isDead
    assert.equal(member.codes.includes('info DATA_REPAIRED'), !isDead)
    assert.equal(member.test.failures.length, isDead ? 1 : 0)
    if (member.ledger.needsSnapshot) assert.ok(member.ledger.upkeep.copyFailure)
    const next = treeOf(proposals(4, [1]))
    if (member.restart(step % 2 === 0 ? 'kill' : 'crash') === 'damaged') {
      assert.deepEqual(member.names(/^snapshot.*tmp$/), [])
      assert.equal(member.ledger.lastZxid, 0)
      member.test.replace(next)
      assert.deepEqual(member.names(/^(snapshot|received)/), ['snapshot.400000001'])
      member.ledger.endRepair()
      assert.deepEqual([member.restart(), member.ledger.lastZxid], ['sound', next.lastZxid])
    } else assert.equal(stateOf(member.ledger.tree), stateOf(leader))
    assert.deepEqual(
      member.names(/^damaged\.\d\./),
      files.map((name) => `damaged.1.${name}`),
    )
  }
})

test('a repair changes nothing before its note is durable', () => {
  const member = new GuardedMember()
  member.lose('snapshot.0')
  member.restart()
  const syncs = holdSyncs(member.disk, (path) => path.includes('repair'))
  member.ledger.writeEpoch('acceptedEpoch', 3, () => {})
  assert.equal(member.ledger.acceptedEpoch, 2)
  syncs.shift()!()
  member.enter(4)
  assert.equal(member.ledger.currentEpoch, 4, 'the note is written once')
})

test('an installation ends the repair only if the engine withholds its vote by itself', () => {
  const member = new GuardedMember({ consensus: 'raft', keepsEpochFiles: false })
  member.ledger.writeHardState(raftState, () => member.time.run(5_000))
  member.lose(hardStateFileName)
  assert.equal(member.restart('crash', { consensus: 'paxos' }), 'sound', 'the data was converted')
  assert.equal(member.restart(), 'damaged')
  for (const state of [raftState, { ...raftState, standing: 'joining' as const }]) {
    member.ledger.writeHardState(state, () => member.test.replace(leader))
    assert.equal(member.ledger.needsSnapshot, state === raftState)
  }
  member.restart('crash', { consensus: undefined as never })
  member.ledger.writeHardState(raftState, () => {})
  member.ledger.condemn('again', () => member.test.replace(leader))
  assert.deepEqual([member.ledger.repair.count, member.codes.at(-1)], [2, 'warn DATA_REPAIRED'])
})

test('committed transactions that a leader lacks are set aside, not truncated', () => {
  const setups: [(member: GuardedMember) => unknown, boolean][] = [
    [(it) => it.restart(), true],
    [(it) => it.enter(3), true],
    [() => {}, true],
    [(it) => it.restart('crash', { keepsCommitted: false }), false],
  ]
  for (const [setUp, isKept] of setups)
    for (const truncates of [true, false]) {
      const member = new GuardedMember({ keepsCommitted: true })
      setUp(member)
      assert.equal(member.truncate(makeZxid(2, 1)), true)
      if (truncates) assert.equal(member.truncate(makeZxid(1, 3)), !isKept)
      for (let count = 0; count < 2; count++) member.test.replace(truncates ? leader : treeOf([]))
      assert.equal(member.names(/^damaged\.1\./).length, isKept ? 3 : 0)
      assert.deepEqual(member.codes, isKept ? ['error DATA_DAMAGED'] : [])
    }
})

test('logs beside an empty dataDir are damage, unless they may be from ZooKeeper 3.4', () => {
  const epochs = ['acceptedEpoch', 'currentEpoch']
  const all = ['snapshot.0', ...epochs]
  for (const [lost, options, expected] of [
    [all, {}, 'damaged'],
    [all, { trustsEmptySnapshot: true }, 'sound'],
    [all, { awaitsLostState: false }, 'LOG_WITHOUT_SNAPSHOT'],
    [all, { logDirectory: root }, 'LOG_WITHOUT_SNAPSHOT'],
    [['snapshot.0'], {}, 'LOG_WITHOUT_SNAPSHOT'],
    [epochs, {}, 'sound'],
  ] as const) {
    const member = new GuardedMember({ logDirectory: '/log', ...options })
    member.lose('durableMark', ...lost)
    const outcome = member.restart()
    assert.equal(codeOf(member.test.failures[0]) ?? outcome, expected)
    assert.deepEqual(member.names(/Mark/), [])
  }
})

test('a missing log folder is damage once there is a mark, and a repair creates it', () => {
  const member = new GuardedMember({ logDirectory: '/log' })
  const list = member.disk.list.bind(member.disk)
  member.disk.list = (path) => (path === root ? ['version-2'] : list(path))
  assert.equal(member.restart(), 'damaged')
  const made = mock.method(member.disk, 'makeDirectory').mock
  repair(member)
  assert.deepEqual(
    new Set(made.calls.flatMap((it) => it.arguments)),
    new Set([folder, '/log/version-2']),
  )
  member.lose('durableMark')
  assert.equal(member.restart(), 'sound')
})

test('only an error that the files have caused is damage', () => {
  for (const [fields, expected] of [
    [{ code: 'EIO', syscall: 'read' }, true],
    [{ code: 'EIO', syscall: 'fsync' }, false],
    [{ code: 'STORE_REQUIRED' }, false],
    [{ cause: Object.assign(new Error('denied'), { code: 'EACCES' }) }, false],
  ] as const)
    assert.equal(isDamage(Object.assign(new LogError('LOG_HOLE', 'test'), fields), true), expected)
})

test('the background check changes files only at the revision that it has checked', () => {
  const member = new GuardedMember()
  const { upkeep } = member.ledger
  const rewrite = (revision: number): void =>
    upkeep.rewrite(revision, `${folder}/new`, utf8Encode('1'), rethrow)
  for (const change of [() => member.enter(3), () => member.truncate(makeZxid(2, 1))]) {
    const revision = upkeep.revision!
    change()
    assert.throws(() => rewrite(revision), /have changed/)
    assert.throws(() => upkeep.setAside(revision, files, rethrow), /have changed/)
  }
  rewrite(upkeep.revision!)
  for (const names of [[], ['new']]) upkeep.setAside(upkeep.revision!, names, rethrow)
  member.restart()
  assert.deepEqual(member.names(/^damaged/), ['damaged.1', 'damaged.2', 'damaged.2.new'])
})

test('only a snapshot that failed to load counts as unloadable, and only until it is replaced', () => {
  const member = new GuardedMember()
  for (const name of ['snapshot.100000002', 'log.200000003'])
    member.disk.install(`${folder}/${name}`, Uint8Array.of(1))
  assert.equal(member.restart(), 'sound')
  assert.deepEqual([...member.ledger.upkeep.unloadable.paths], [`${folder}/snapshot.100000002`])
  member.test.replace(treeOf(proposals(1, [1, 2])))
  assert.equal(member.ledger.upkeep.unloadable.paths.size, 0)
})
