import assert from 'node:assert/strict'
import { it } from 'node:test'
import { MemberMeters } from '../../src/ensemble/member-meters.ts'
import { freePort } from '../../../../harness/ports.ts'
import { startEnsemble } from '../../../../harness/in-process-ensemble.ts'
import { fourLetterWord, serverMetrics } from '../../../../harness/four-letter-words.ts'

async function metricsOf(port: number): Promise<Readonly<Record<string, number>>> {
  return Object.fromEntries([...(await serverMetrics(port))].map(([name, value]) => [name, +value]))
}

it('MemberMeters times each election, and each outage until the member serves again', () => {
  let nowMs = 0
  const meters = new MemberMeters(() => nowMs)
  meters.observe('looking')
  nowMs = 200
  meters.observe('following')
  nowMs = 250
  meters.termStarted('following')
  assert.equal(meters.outage, undefined)
  nowMs = 1_000
  meters.termEnded()
  meters.observe('looking')
  meters.observe('read-only')
  assert.deepEqual(meters.outage, { sinceMs: 1_000, isLooking: true, electionCount: 1 })
  nowMs = 1_400
  meters.termStarted('leading')
  const { lookingCount, electionTime, unavailableTime, leaderUnavailableTime } = meters
  assert.deepEqual(
    [
      lookingCount,
      electionTime.count,
      electionTime.sum,
      unavailableTime.sum,
      leaderUnavailableTime.sum,
    ],
    [2, 2, 600, 650, 400],
  )
})

it('mntr counts elections everywhere, and commits and synchronised learners on the leader', async (t) => {
  const { ensemble, leader: leaderId } = await startEnsemble(t, '', ['participant', 'participant'])
  const client = await ensemble.client(3 - leaderId)
  await client.create('/a', '')
  const leader = await metricsOf(ensemble.port(leaderId))
  const follower = await metricsOf(ensemble.port(3 - leaderId))
  for (const metrics of [leader, follower])
    assert.ok(metrics['looking_count'] >= 1 && metrics['cnt_election_time'] >= 1)
  assert.ok(leader['snap_count'] + leader['diff_count'] >= 1)
  assert.deepEqual([leader['commit_count'], leader['applied_txn_count']], [2, 2])
  assert.deepEqual([follower['commit_count'], follower['snap_count']], [0, 0])
})

it('two voters on one host with the same observerMasterPort form a quorum and serve an observer', async (t) => {
  const port = await freePort()
  const roles = ['participant', 'participant', 'observer']
  const { ensemble } = await startEnsemble(t, `observerMasterPort=${port}`, roles)
  assert.equal((await ensemble.log(2).until('OBSERVER_MASTER_PORT_UNAVAILABLE')).level, 'warn')
  assert.match(await fourLetterWord(ensemble.port(3), 'srvr'), /Mode: observer/)
})
