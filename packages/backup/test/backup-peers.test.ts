import assert from 'node:assert/strict'
import { it } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { until } from '../../../harness/wait.ts'
import {
  BackupPeers,
  isPreferred,
  type MemberReport,
  type NoAnswer,
} from '../src/schedule/backup-peers.ts'
import { environment } from './test-environment.ts'

function member(serverId: number, isActive: boolean, atMs?: number): MemberReport {
  const failure = atMs === undefined ? undefined : { atMs, message: '' }
  return { serverId, isActive, isReady: true, isRunning: false, failure }
}

/** The peers of server 1. Server 2 gives these answers. */
function peersOf(answers: (MemberReport | NoAnswer)[], apacheLeaderId?: number): BackupPeers {
  const members = { ids: () => [1, 2], ask: () => Promise.resolve(answers.shift()!) }
  return new BackupPeers({
    serverId: 1,
    members,
    apacheLeaderId: () => apacheLeaderId,
    clock: environment,
  })
}

it('prefers members without a failure, then the active one, then the lowest ID', () => {
  const order = [
    member(5, true),
    member(3, false),
    member(4, false),
    member(2, false, 1),
    member(1, true, 2),
  ]
  for (const [i, a] of order.entries())
    for (const [j, b] of order.entries()) assert.equal(isPreferred(a, b), i < j)
})

it('soon asks a member again whose connection has closed without an answer', async () => {
  const peers = peersOf(['unsupported', member(2, true)])
  assert.deepEqual(await peers.survey(true), [])
  await until(async () => (await peers.survey(true)).length === 1)
})

it('neither asks nor waits for a leader that seems to be Apache ZooKeeper, until that asks', async () => {
  const peers = peersOf([member(2, true)], 2)
  assert.deepEqual(await peers.survey(true), [])
  assert.equal(peers.incompleteSurveyCount, 0)
  peers.askedBy(2)
  assert.deepEqual(await peers.survey(true), [member(2, true)])
})

it('waits for the list of a slow directory, but not for that of a silent member', async () => {
  for (const [report, expected] of [
    [member(2, false), { backups: [] }],
    ['silent', { problem: 'It did not answer' }],
  ] as const) {
    const ask = async (_: number, question: object): Promise<object | NoAnswer> =>
      'from' in question ? report : await nextIteration({ backups: [] })
    const peers = new BackupPeers({
      serverId: 1,
      members: { ids: () => [1, 2], ask },
      apacheLeaderId: () => undefined,
      clock: environment,
    })
    assert.deepEqual(await peers.requestList(2), expected)
  }
})
