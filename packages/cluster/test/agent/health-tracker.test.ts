import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LearnerStatus } from '@quorate/consensus/engine/engine'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { HealthTracker } from '../../src/agent/health-tracker.ts'
import { leaderReportOf } from '../../src/agent/leader-report.ts'
import { defaultPolicy } from '../../src/autopilot/policy.ts'

const membership = parseMembership('server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2:observer')

/** Returns a function that reports server 3 to one tracker, and returns for how long its health has been unchanged. */
function trackObserver(): (nowMs: number, learner: Partial<LearnerStatus>) => number {
  const tracker = new HealthTracker({ serverId: 1, policy: defaultPolicy })
  return (nowMs, learner) => {
    const observer = { serverId: 3, isObserver: true, isFed: true, isVoter: false, ackedZxid: 1 }
    const status = {
      name: 'raft',
      state: 'leading',
      epoch: 1,
      leaderId: 1,
      clusterId: undefined,
      learners: [
        { ...observer, lastContactMs: nowMs, connectedAtMs: 0, isCaughtUp: false, ...learner },
      ],
      lastContactMsByServerId: new Map<number, number>(),
      pendingSyncCount: 0,
      observerMasterId: undefined,
    } as const
    const report = leaderReportOf(status, { committed: membership, lastSeen: membership }, nowMs)!
    const observation = { membership, report, registry: undefined, canTransfer: true, nowMs }
    return tracker.observe(observation).members.find(({ id }) => id === 3)!.forMs
  }
}

test('a restart between two reports resets the time for which a member has been healthy', () => {
  const forMs = trackObserver()
  assert.equal(forMs(100, { isCaughtUp: true, connectedAtMs: 50 }), 0)
  assert.equal(forMs(350, { isCaughtUp: true, connectedAtMs: 50 }), 250)
  assert.equal(forMs(600, { isCaughtUp: true, connectedAtMs: 500 }), 0)
  assert.equal(forMs(850, { isCaughtUp: true, connectedAtMs: 500 }), 250)
})

test('a member that reconnects but never catches up stays unhealthy since its first failure', () => {
  const forMs = trackObserver()
  assert.equal(forMs(100, { isCaughtUp: false, connectedAtMs: 50 }), 0)
  assert.equal(forMs(600, { isCaughtUp: false, connectedAtMs: 500 }), 500)
})
