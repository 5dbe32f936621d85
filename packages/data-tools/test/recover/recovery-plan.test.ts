import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import type { CommitRecord } from '../../src/recover/commit-record.ts'
import { epochGap, planRecovery } from '../../src/recover/recovery-plan.ts'
import { membershipWith, survivor } from './sample-survivor.ts'

const five = membershipWith([1, 2, 3, 4, 5])
const zxid = makeZxid

describe('a recovery plan', () => {
  it('chooses by currentEpoch before the zxid', () => {
    const { start } = planRecovery([
      survivor(1, { currentEpoch: 3, lastZxid: zxid(2, 9) }, five),
      survivor(2, { currentEpoch: 2, lastZxid: zxid(2, 20), acceptedEpoch: 4 }, five),
    ])
    assert.equal(start.serverId, 1)
  })

  it('chooses what a later leader has sent, though its server was lost while it caught up', () => {
    const { start } = planRecovery([
      survivor(1, { currentEpoch: 3, lastZxid: zxid(3, 50) }, five),
      survivor(2, { currentEpoch: 2, lastZxid: zxid(4, 9), acceptedEpoch: 4 }, five),
    ])
    assert.equal(start.serverId, 2)
  })

  it('is in an epoch that is later than any that a survivor, a zxid or a membership knows of', () => {
    const dated = membershipWith([1, 2, 3, 4, 5], zxid(7, 0))
    const accepted = planRecovery([survivor(1, { acceptedEpoch: 9 }, dated)])
    assert.equal(accepted.epoch, 9 + epochGap)
    const logged = planRecovery([survivor(1, { lastZxid: zxid(8, 1) }, dated)])
    assert.equal(logged.epoch, 8 + epochGap)
    const voted = planRecovery([survivor(1, {}, dated)])
    assert.equal(voted.epoch, 7 + epochGap)
    assert.equal(voted.newMembership.version, zxid(voted.epoch, 0))
  })

  it('refuses epochs that nothing could read', () => {
    const late = survivor(1, { acceptedEpoch: 2 ** 21 - epochGap }, five)
    assert.throws(() => planRecovery([late]), { code: 'RECOVER_EPOCH_LIMIT' })
  })

  it('judges by the newest membership that a survivor has', () => {
    const newer = membershipWith([1, 2, 3], zxid(1, 5))
    const plan = planRecovery([survivor(1, {}, five), survivor(2, {}, newer)])
    assert.equal(plan.hasQuorum, true)
  })

  it('does not count a replica of a data group that has not finished its first synchronisation', () => {
    const ledger = { lastZxid: zxid(1, 9) }
    const replicas = [
      survivor(1, ledger, membershipWith([2, 3], 0, [1])),
      survivor(2, ledger, membershipWith([1, 2, 3], zxid(1, 0))),
    ].map((each) => ({ ...each, group: 1 }))
    assert.equal(planRecovery(replicas, { isPartitioned: true }).hasQuorum, false)
  })

  it('needs a quorum of a membership that was proposed as well', () => {
    const membershipText = membershipWith([1, 2, 3, 4, 5, 6, 7], zxid(1, 5)).text
    const three = [1, 2, 3].map((id) => survivor(id, { membershipText }, five))
    const plan = planRecovery(three)
    assert.equal(plan.hasQuorum, false)
    assert.deepEqual(
      plan.lost.map(({ id }) => id),
      [4, 5, 6, 7],
    )
  })

  it('takes the membership from the histories when no configuration was named', () => {
    const membershipText = five.text
    const plan = planRecovery([survivor(2, { membershipText }), survivor(1, {})])
    assert.deepEqual(plan.membership.quorums.voterIds, [1, 2, 3, 4, 5])
    assert.throws(() => planRecovery([survivor(1, {})]), { code: 'RECOVER_MEMBERSHIP_UNKNOWN' })
  })

  it('does not count servers that would not start, and continues without them', () => {
    const plan = planRecovery([
      survivor(1, { lastZxid: zxid(1, 9), problem: 'damaged' }, five),
      survivor(2, { lastZxid: zxid(1, 8) }, five),
      survivor(3, { lastZxid: zxid(1, 7) }, five),
    ])
    assert.deepEqual([plan.hasQuorum, plan.start.serverId], [false, 2])
    assert.deepEqual(plan.newMembership.quorums.voterIds, [2, 3])
  })

  it('counts nothing that two unfinished commits have left in the files', () => {
    const commitIn = (epoch: number): CommitRecord => ({
      state: 'begun',
      epoch,
      startServerId: 1,
      currentEpochBefore: 1,
      membershipBefore: five.text,
      membership: '',
    })
    const commits = [commitIn(2_001), commitIn(1_001)]
    const raised = { currentEpoch: 1_001, acceptedEpoch: 2_001, lastZxid: zxid(1, 8) }
    const plan = planRecovery([
      { ...survivor(1, raised, membershipWith([1, 2], zxid(1_001, 0))), commits },
      { ...survivor(2, { acceptedEpoch: 2_001, lastZxid: zxid(1, 8) }, five), commits },
      survivor(3, { lastZxid: zxid(1, 7) }, five),
    ])
    assert.deepEqual(
      plan.lost.map(({ id }) => id),
      [4, 5],
    )
    assert.deepEqual(plan.newMembership.quorums.voterIds, [1, 2, 3])
  })

  it('takes no quorum for lost because of a commit that one server has missed the end of', () => {
    const inForce = membershipWith([1, 2, 3], zxid(2_001, 0))
    const left: CommitRecord = {
      state: 'begun',
      epoch: 1_001,
      startServerId: 3,
      currentEpochBefore: 1,
      membershipBefore: five.text,
      membership: '',
    }
    // The others have been recovered without server 3, and have had a leader since.
    const living = { currentEpoch: 2_002, acceptedEpoch: 2_002, lastZxid: zxid(2_002, 5) }
    const plan = planRecovery([
      survivor(1, living, inForce),
      survivor(2, living, inForce),
      { ...survivor(3, { acceptedEpoch: 1_001, lastZxid: zxid(1, 7) }, five), commits: [left] },
    ])
    assert.deepEqual([plan.hasQuorum, plan.isRepeated], [true, false])
  })

  it('reports how to undo a commit when a disk turns up that it has gone on without', () => {
    const commit: CommitRecord = {
      state: 'finished',
      epoch: 1_001,
      startServerId: 1,
      currentEpochBefore: 1,
      membershipBefore: five.text,
      membership: '',
    }
    const raised = { currentEpoch: 1_001, acceptedEpoch: 1_001, lastZxid: zxid(1, 7) }
    const first = survivor(1, raised, membershipWith([1], zxid(1_001, 0)))
    const found = survivor(2, { lastZxid: zxid(1, 8) }, five)
    assert.throws(() => planRecovery([{ ...first, commits: [commit] }, found]), {
      code: 'RECOVER_CONTRADICTION',
      message:
        /If no server has started since, restore the files in \/data\/1\/recover-1001\/before/,
    })
  })

  it('refuses a survivor that is no member', () => {
    assert.throws(() => planRecovery([survivor(1, {}, five), survivor(6, {}, five)]), {
      code: 'RECOVER_CONTRADICTION',
    })
  })
})
