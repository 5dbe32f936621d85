import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FailureTolerance } from '../../../src/checkers/consensus/failure-tolerance.ts'
import type { Observation } from '../../../src/history/observation.ts'
import {
  applies,
  ends,
  judge,
  leads,
  logs,
  noOp,
  reconfiguration,
  type Steps,
  zxidOf,
} from './log-ledgers.ts'

function reports(tolerance: number, epoch = 1): Observation {
  return { type: 'toleranceReported', server: 'server1', epoch, tolerance }
}

/** The last step comes `laterMs` after the others. */
function verdictOn(steps: Steps, laterMs = 0): string {
  return judge(
    'raft',
    (chronicle) => {
      const checker = new FailureTolerance(chronicle)
      return {
        name: checker.name,
        observe: (it) => checker.observe(it, it === steps.at(-1) ? laterMs * 1_000 : 0),
      }
    },
    steps,
  )
}

/** Server 1 leads three voters, and has committed one entry. */
function committedOn(...ids: readonly number[]): Steps {
  return [...ids.map((id) => logs(id, noOp(1))), applies(1, noOp(1)), leads(1, 1, zxidOf(1, 1))]
}

test('three voters tolerate one failure, and not two', () => {
  assert.equal(verdictOn([...committedOn(1, 2, 3), reports(1)]), '')
  assert.match(
    verdictOn([...committedOn(1, 2, 3), reports(2)]),
    /3 of the voters .* have their disks/,
  )
})

test('the last commit must be on more disks than may be lost', () => {
  assert.equal(verdictOn([...committedOn(1, 2), reports(1)]), '')
  assert.match(verdictOn([...committedOn(1), reports(1)]), /durable only on server1/)
})

test('the last committed configuration counts', () => {
  const two = reconfiguration(zxidOf(1, 2), [1, 2])
  const shrunk = [...committedOn(1, 2, 3), logs(1, two), logs(2, two), applies(1, two)]
  assert.match(verdictOn([...shrunk, reports(1)]), /2 of the voters server1, server2 have/)
  assert.equal(verdictOn([...shrunk, reports(0)]), '')
})

test('a lost disk counts as one of the failures until the leader must have noticed it', () => {
  const lost = [...committedOn(1, 2, 3), ends(3, true)]
  assert.equal(verdictOn([...lost, reports(1)]), '')
  assert.match(verdictOn([...lost, reports(1)], 6_000), /2 of the voters/)
})

test('a deposed leader is not judged', () => {
  assert.equal(
    verdictOn([...committedOn(1, 2), applies(2, noOp(1)), leads(2, 2, zxidOf(1, 1)), reports(2)]),
    '',
  )
})
