import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EnsembleMember } from '../../src/compat/ensemble-member.ts'
import { awaitAgreement, MemberWorld, write } from '../member/member-world.ts'

test('deprecated EnsembleMembers elect a leader, replicate writes and report their state', () => {
  const world = new MemberWorld(3, {
    createMember: (driver, options) => new EnsembleMember(options, driver),
  })
  const leader = world.establish()
  write(leader, '/n', 2)
  awaitAgreement(world)
  const { member } = leader
  assert.ok(member instanceof EnsembleMember)
  assert.equal([...member.learners()].length, 2)
  assert.equal([...member.connections()].length, 1)
  assert.deepEqual([member.view().sessionCount, member.pendingSyncCount], [1, 0])
  assert.deepEqual(member.counters(), member.inspection.counters())
})
