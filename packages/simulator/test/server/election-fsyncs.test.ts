import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../../src/report.ts'
import { PlainDrillBed } from '../../src/drills/drill-bed.ts'

const syncUs = 1_000_000

for (const consensus of ['zab', 'raft', 'paxos'] as const)
  test(`${consensus}: three fsyncs in sequence replace a dead leader`, async () => {
    const bed = new PlainDrillBed({
      seed: 1,
      consensus,
      storage: 'memory',
      trace: undefined,
      voterCount: 3,
      observerCount: 0,
      createGroupCheckers: () => [],
      settings: { hasDefaultTiming: true, hasGroups: false },
    })
    let syncCount = 0
    const result = await bed.play(async () => {
      await bed.settle()
      await bed.sleep(12_000)
      const leader = bed.root.leader!
      const others = bed.root.servers.filter((it) => it !== leader)
      for (const { disk } of others)
        Object.assign(disk.conditions, { syncLeastUs: syncUs, syncMostUs: syncUs })
      const sinceUs = leader.host.nowUs
      leader.switchOff(false)
      await bed.sleep(500)
      await bed.until(() =>
        others.every((it) => it.role !== undefined) ? undefined : 'there is no leader',
      )
      syncCount = Math.floor((leader.host.nowUs - sinceUs) / syncUs)
    })
    assert.equal(result.violation, undefined, reportRun(result))
    assert.equal(syncCount, 3)
  })
