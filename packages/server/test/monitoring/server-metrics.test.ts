import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { EngineName } from '@quorate/consensus/engine/engine'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { learnerLags } from '../../src/monitoring/server-metrics.ts'

function lagOf(name: EngineName, ackedZxid: number, isObserver = false): number | undefined {
  const learner = { serverId: 2, isFed: true, isVoter: !isObserver, lastContactMs: 700 }
  const learners = [{ ...learner, isObserver, ackedZxid, connectedAtMs: 0, isCaughtUp: true }]
  const [lag] = learnerLags({ name, state: 'leading', learners }, makeZxid(3, 10), 1_000)
  assert.equal(lag?.silentMs, 300)
  return lag.txnCount
}

it('counts the committed transactions that a learner has not acknowledged', () => {
  assert.equal(lagOf('raft', makeZxid(3, 4)), 6)
  assert.equal(lagOf('paxos', makeZxid(3, 4), true), 6)
  assert.equal(lagOf('zab', makeZxid(3, 12)), 0)
  assert.equal(lagOf('zab', makeZxid(2, 500)), 10)
})

it('reports no lag that the leader cannot know', () => {
  assert.equal(lagOf('zab', -1), undefined)
  assert.equal(lagOf('zab', makeZxid(3, 4), true), undefined)
  assert.equal(lagOf('raft', makeZxid(2, 500)), undefined)
})
