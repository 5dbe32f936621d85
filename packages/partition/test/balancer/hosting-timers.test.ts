import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HostingTimers } from '../../src/balancer/hosting-timers.ts'
import type { GroupStatus } from '../../src/model/commands.ts'

const intervalMs = 1_000

function observe(
  timers: HostingTimers,
  intervals: number,
  caughtUp: readonly number[],
  change?: { add: number },
) {
  const counts = {
    epoch: 1,
    position: 0,
    zxid: 0,
    nodeCount: 0,
    ephemeralCount: 0,
    watchCount: 0,
    dataBytes: 0,
    writeCount: 0,
  }
  const status: GroupStatus = {
    ...counts,
    serverId: 1,
    leaderId: 1,
    voters: [1, 2],
    observers: [3],
    caughtUp,
  }
  const groups = [
    { record: { id: 1, founders: [], hosts: [1, 2], ...(change && { change }) }, status },
  ]
  return timers.observe({ nowMs: intervals * intervalMs, root: status, excluded: [], groups })
}

test('a server is ready after one interval in sync, and has failed after sixty without', () => {
  const timers = new HostingTimers(intervalMs)
  const healthAt = (intervals: number, caughtUp: readonly number[]): string[] =>
    observe(timers, intervals, caughtUp).servers.map(({ health }) => health)
  assert.deepEqual(healthAt(0, [2]), ['unsettled', 'unsettled', 'unsettled'])
  assert.deepEqual(healthAt(59, [2]), ['ready', 'ready', 'unsettled'])
  assert.deepEqual(healthAt(60, []), ['ready', 'unsettled', 'failed'])
})

test('the pause doubles after each transfer of a group whose leader does not change', () => {
  const timers = new HostingTimers(intervalMs)
  const attempts: number[] = []
  for (let now = 0; now < 2_000; now++) {
    const { isLeaderCoolingDown } = observe(timers, now, [2]).groups[0]
    if (!isLeaderCoolingDown && timers.beginTransfer(1, now * intervalMs)) attempts.push(now)
  }
  assert.deepEqual(attempts, [2, 8, 20, 44, 92, 188, 380, 764, 1_484])
})

test('a change of replicas is overdue after sixty intervals', () => {
  const timers = new HostingTimers(intervalMs)
  const overdue = [5, 64, 65].map(
    (now) => observe(timers, now, [2], { add: 2 }).groups[0].isChangeOverdue,
  )
  assert.deepEqual(overdue, [false, false, true])
})
