import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { ServiceRecovery } from '../../../src/checkers/consensus/service-recovery.ts'
import type { Observation, ServiceDue } from '../../../src/history/observation.ts'

/** Service is due on two servers after an outage of two minutes. Times count from then. */
function afterOutage(delays: Partial<ServiceDue> = {}) {
  const checker = new ServiceRecovery()
  const see = (observation: Observation, atMs: number) =>
    checker.observe(observation, (120_000 + atMs) * 1_000)
  const writes = [1, 2].map((id) => ({ client: `client${id}`, server: `server${id}`, path: '/a' }))
  see({ type: 'serviceDue', cause: 'an outage', writes, syncMs: 0, roundTripMs: 0, ...delays }, 0)
  return see
}

function reply(client: string, type = 'setData', err: number = ErrorCode.Ok): Observation {
  return { type: 'replied', client, err, operation: { type, path: '/a' } } as Observation
}

test('timely writes on all servers pass', () => {
  const see = afterOutage()
  assert.equal(see(reply('client1'), 10), undefined)
  assert.equal(see(reply('client2'), 4_000), undefined)
  assert.equal(see({ type: 'ended' }, 60_000), undefined)
})

test('a late write on one server is reported', () => {
  const see = afterOutage()
  see(reply('client1'), 10)
  assert.match(see(reply('client2'), 4_001)!, /server2 .* 4001 ms after an outage/)
})

test('reads and failed writes do not count as service', () => {
  const see = afterOutage()
  see(reply('client1', 'getData'), 10)
  see(reply('client1', 'setData', ErrorCode.NotReadOnly), 10)
  assert.match(see({ type: 'ended' }, 5_000)!, /server1 has completed no write/)
})

test('the bound grows with the delays of the disks and the network', () => {
  const see = afterOutage({ syncMs: 100, roundTripMs: 10 })
  assert.equal(see(reply('client1'), 6_100), undefined)
  assert.match(see(reply('client2'), 6_101)!, /the bound is 6100 ms/)
})

/** The bound after this many elections in which two candidates have got votes. */
function boundAfterSplitVotes(count: number, roundTripMs: number): number {
  const see = afterOutage({ roundTripMs })
  for (let epoch = 1; epoch <= count; epoch++)
    for (const server of ['server1', 'server2'])
      see({ type: 'voteSent', server, candidate: server, epoch }, 0)
  return Number(/the bound is (\d+)/.exec(see({ type: 'ended' }, 60_000)!)![1])
}

test('the second and the third split vote extend the bound, but only on long links', () => {
  const bounds = [1, 2, 3, 4].map((count) => boundAfterSplitVotes(count, 100))
  assert.deepEqual(bounds, [8_000, 11_000, 14_000, 14_000])
  assert.equal(boundAfterSplitVotes(3, 10), 4_400)
})

/** The bound of server2, which server3 has synchronised in this role. */
function boundAfterSyncBy(role: 'leading' | 'following'): number {
  const see = afterOutage({ syncMs: 1_000 })
  see({ type: 'termStarted', server: 'server3', role, epoch: 1, lastZxid: 0 }, 0)
  see({ type: 'syncPlanned', server: 'server3', learner: 'server2', committedZxid: 0 }, 0)
  see(reply('client1'), 10)
  return Number(/the bound is (\d+)/.exec(see({ type: 'ended' }, 60_000)!)![1])
}

test('only an observer that a follower synchronises has time for a second synchronisation', () => {
  assert.deepEqual([boundAfterSyncBy('leading'), boundAfterSyncBy('following')], [21_000, 27_000])
})
