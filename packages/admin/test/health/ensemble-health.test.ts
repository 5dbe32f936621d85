import assert from 'node:assert/strict'
import { it } from 'node:test'
import { judgeEnsemble, type ObservedMember } from '../../src/health/ensemble-health.ts'

const leader: ObservedMember = { id: 1, role: 'leader', zxid: 0x2_0000_0010, failureTolerance: 1 }
const follower: ObservedMember = { id: 2, role: 'follower', zxid: 0x2_0000_000a }

it('takes the lag and the failure tolerance from the newest leader', () => {
  const deposed: ObservedMember = { role: 'leader', zxid: 0x1_0000_0099, failureTolerance: 2 }
  const { members, failureTolerance } = judgeEnsemble([deposed, leader, follower], 100)
  assert.deepEqual([members[2].lag, failureTolerance], [6, 1])
})

it('calls a member lagging that exceeds the limit, or that the leader reports as slow', () => {
  assert.equal(judgeEnsemble([leader, follower], 6).health, 'healthy')
  assert.equal(judgeEnsemble([leader, follower], 5).members[1].health, 'lagging')
  const reporting = { ...leader, laggingIds: [2] }
  assert.equal(judgeEnsemble([reporting, follower], Infinity).members[1].health, 'lagging')
})

it('counts an unknown member neither as healthy nor as failed', () => {
  assert.equal(judgeEnsemble([leader, { role: 'unknown' }], 10).health, 'unconfirmed')
  assert.equal(judgeEnsemble([leader, { role: 'unreachable' }], 10).health, 'degraded')
})

it('degrades an ensemble of ready members for a shortage or a problem of a data group', () => {
  for (const report of [
    { memory: 'low' },
    { disk: 'low' },
    { unavailableGroupCount: 1 },
    { degradedGroupCount: 1 },
  ] as const) {
    const { health, members } = judgeEnsemble([{ ...leader, ...report }, follower], 10)
    assert.deepEqual([health, members[0].health], ['degraded', 'ok'])
  }
})

it('finds no quorum if no member accepts writes', () => {
  assert.equal(judgeEnsemble([{ role: 'read-only' }, { role: 'looking' }], 10).health, 'no-quorum')
})
