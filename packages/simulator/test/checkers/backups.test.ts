import assert from 'node:assert/strict'
import { test } from 'node:test'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { KeptBackups } from '../../src/checkers/backups/kept-backups.ts'
import { RestoredStates } from '../../src/checkers/backups/restored-states.ts'
import { RestoredTokens } from '../../src/checkers/backups/restored-tokens.ts'
import type { Checker } from '../../src/checkers/checker.ts'
import type { Restored, RestoreRefused } from '../../src/history/backup-observation.ts'
import type { Observation } from '../../src/history/observation.ts'

const markOf = (number: number): string => `/marks/0-${number}`
const attempt = { ensemble: 0, command: 'restore', toTimeMs: undefined, isDamaged: false }

function restored(numbers: readonly number[], changes: Partial<Restored> = {}): Restored {
  const marks = new Set(numbers.map(markOf))
  const rest = { calmSinceMs: undefined, archivedEnsembles: new Set([0]) }
  const state = { zxid: 1, digest: '' }
  return { type: 'restored', ...attempt, ...rest, offeredMs: 0, marks, state, epoch: 1, ...changes }
}

function refused(code: string, changes: Partial<RestoreRefused> = {}): RestoreRefused {
  return { type: 'restoreRefused', ...attempt, code, message: '', ensembles: [0], ...changes }
}

/** Mark N is sent at 100 N ms, and acknowledged 10 ms later. Mark 0 is inherited. */
function verdictOf(last: Observation, clockErrorMs = 0): string | undefined {
  const checker = new RestoredStates()
  checker.observe({ type: 'ensembleStarted', startMs: 0, marks: new Set([markOf(0)]) }, 0)
  checker.observe({ type: 'clockStepped', errorMs: clockErrorMs }, 0)
  for (const number of [1, 2, 3]) {
    const operation = { type: 'create', path: markOf(number) }
    checker.observe({ type: 'invoked', operation } as Observation, number * 100_000)
    checker.observe(
      { type: 'replied', operation, err: 0 } as Observation,
      number * 100_000 + 10_000,
    )
  }
  return checker.observe(last, 1_000_000)
}

test('a restored state has the writes before its time, and no later one', () => {
  assert.equal(verdictOf(restored([0, 1, 2], { toTimeMs: 250 })), undefined)
  assert.equal(verdictOf(restored([0, 1], { toTimeMs: 205 })), undefined)
  assert.match(verdictOf(restored([0, 1], { toTimeMs: 250 }))!, /lacks \/marks\/0-2/)
  assert.match(verdictOf(restored([0, 1], { offeredMs: 250 }))!, /lacks \/marks\/0-2/)
  assert.match(verdictOf(restored([0, 1, 2, 3], { toTimeMs: 250 }))!, /has \/marks\/0-3/)
})

test('a restored state has what its ensemble inherited, and nothing of another', () => {
  assert.match(verdictOf(restored([1]))!, /lacks the inherited/)
  assert.match(verdictOf(restored([0, 9]))!, /of another ensemble/)
})

test('a wrong clock excuses only as much as its error, and only before the archive has caught up', () => {
  assert.equal(verdictOf(restored([0, 1], { toTimeMs: 250 }), 50), undefined)
  assert.match(verdictOf(restored([0, 1], { toTimeMs: 250 }), 30)!, /lacks/)
  assert.match(verdictOf(restored([0, 1], { toTimeMs: 250 }), -50)!, /lacks/)
  assert.match(verdictOf(restored([0, 1], { offeredMs: 250, calmSinceMs: 250 }), 50)!, /lacks/)
})

test('a state that never existed is excused only for groups with a wrong clock', () => {
  assert.match(verdictOf(restored([0, 1, 3], { state: undefined }))!, /never existed/)
  assert.match(verdictOf(restored([0, 1, 3]), 50)!, /never existed/)
  assert.equal(verdictOf(restored([0, 1, 3], { state: undefined }), 50), undefined)
})

test('a damaged backup may be refused, but must not give a wrong state', () => {
  assert.match(verdictOf(restored([0, 1, 3], { isDamaged: true }))!, /never existed/)
  assert.equal(verdictOf(refused('BACKUP_LOG_GAP', { isDamaged: true })), undefined)
  assert.match(verdictOf(refused('BACKUP_LOG_GAP'))!, /is refused/)
})

test('any other refusal needs a wrong clock, or an ensemble with two histories', () => {
  const unreachable = refused('BACKUP_POINT_UNREACHABLE', { toTimeMs: 250 })
  assert.match(verdictOf(unreachable)!, /is refused/)
  assert.equal(verdictOf(unreachable, -50), undefined)
  assert.match(verdictOf(refused('BACKUP_POINT_UNREACHABLE'), -50)!, /is refused/)
  assert.match(verdictOf(refused('BACKUP_AMBIGUOUS', { ensembles: [0, 1] }))!, /is refused/)
  assert.equal(verdictOf(refused('BACKUP_AMBIGUOUS', { ensembles: [0, 0] })), undefined)
})

test('tokens rise from one ensemble to the next', () => {
  const checker: Checker = new RestoredTokens()
  const start = () => checker.observe({ type: 'ensembleStarted', startMs: 0, marks: new Set() }, 0)
  const write = (epoch: number) => {
    const answer = { stat: { mzxid: makeZxid(epoch, 1) } }
    return checker.observe(
      { type: 'replied', operation: { type: 'setData' }, err: 0, answer } as Observation,
      0,
    )
  }
  start()
  assert.equal(write(3), undefined)
  start()
  assert.match(write(3)!, /an earlier ensemble/)
  assert.equal(write(1_003), undefined)
  assert.equal(checker.observe(restored([], { epoch: 1_003 }), 0), undefined)
  const archivedEnsembles = new Set([0, 1])
  assert.match(checker.observe(restored([], { epoch: 1_003, archivedEnsembles }), 0)!, /chooses/)
})

test('retention keeps as many backups as it should', () => {
  const removal = { type: 'backupRemoved', path: '/b', offeredTime: true, retainCount: 2 } as const
  const checker = new KeptBackups()
  assert.equal(checker.observe({ ...removal, remainingCount: 2 }), undefined)
  assert.match(checker.observe({ ...removal, remainingCount: 1 })!, /leaves 1 backups/)
  assert.equal(checker.observe({ ...removal, remainingCount: 1, offeredTime: false }), undefined)
})

test('a member offers only a time that a backup covers or has covered', () => {
  const offer = { type: 'timeOffered', server: 's', ranges: [[10, 20]], withdrawnMs: [5] } as const
  const checker = new KeptBackups()
  for (const timeMs of [5, 20]) assert.equal(checker.observe({ ...offer, timeMs }), undefined)
  assert.match(checker.observe({ ...offer, timeMs: 21 })!, /offers the time 21/)
})
