import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { exists } from '../replica-fixture.ts'
import {
  awaitAgreement,
  hasReported,
  type MemberMachine,
  MemberWorld,
  write,
} from './member-world.ts'

function damageStore(machine: MemberMachine): void {
  machine.crash()
  machine.storeFault = (operation) =>
    operation === 'open' || operation === 'openCheckpoint' ? new Error('bad block') : undefined
}

for (const consensus of ['zab', 'raft', 'paxos'] as const)
  describe(`members with a store under ${consensus}`, () => {
    it('checkpoint instead of writing snapshots, and agree with a member in memory after a restart', () => {
      const world = new MemberWorld(3, { consensus, storedIds: [1, 2], snapCount: 20 })
      write(world.establish(), '/a', 60)
      for (const machine of world.machines) machine.crash()
      for (const machine of world.machines) machine.start()
      write(world.establish(), '/b', 5)
      awaitAgreement(world)
      for (const machine of world.machines.slice(0, 2)) {
        assert.ok(hasReported(machine, 'CHECKPOINT_SAVED'))
        assert.equal(machine.snapshotCount, 0)
        assert.ok(machine.member.replayedCount < 20)
        assert.equal(machine.member.tree.znodes.count, 4 + 65)
      }
    })

    it('refuse to start after losing the store if the others have no quorum', () => {
      const world = new MemberWorld(2, { consensus, storedIds: [1, 2] })
      world.establish()
      damageStore(world.machines[0])
      const start = () => {
        world.machines[0].start()
        world.run(1_000)
      }
      assert.throws(start, { code: 'STORE_UNUSABLE' })
    })

    it('do not vote after losing the store, and get it back from the leader', () => {
      const storedIds = [1, 2, 3]
      const world = new MemberWorld(3, { consensus, storedIds, isReadOnlyModeEnabled: true })
      const leader = world.establish()
      const [damaged, behind] = world.machines.filter((machine) => machine !== leader)
      behind.crash()
      write(leader, '/acknowledged', 10)
      leader.crash()
      damageStore(damaged)
      damaged.start()
      behind.start()
      world.run(10_000)
      assert.ok(hasReported(damaged, 'STORE_LOST'))
      assert.equal(damaged.member.isServing, false)
      assert.equal(behind.member.state, 'read-only')

      leader.start()
      world.establish()
      assert.ok(hasReported(damaged, 'STORE_REPAIRED'))
      assert.equal(damaged.member.state, 'following')
      awaitAgreement(world)

      // It votes again, and its new store opens.
      damaged.storeFault = undefined
      for (const machine of world.machines) machine.crash()
      damaged.start()
      behind.start()
      world.establish()
      const client = damaged.connectedClient()
      world.run(100)
      assert.equal(exists(client, '/acknowledged9').err, ErrorCode.Ok)
    })
  })
