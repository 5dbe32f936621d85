import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setDataRequest } from '@quorate/protocol/client/client-records'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import {
  type AccessMode,
  accessPath,
  formatAccess,
  noRules,
} from '../../src/access/access-rules.ts'
import { authenticate, create } from '../replica-fixture.ts'
import { MemberWorld } from './member-world.ts'

/** Server 3 follows in the mode `report`, and cannot enforce grants. Only Zab admits such a member. */
function mixed(storedIds: readonly number[] = []) {
  const replica = { superDigest: digestId('super:secret') }
  const world = new MemberWorld(3, { consensus: 'zab', replica, storedIds })
  const able = world.machines.slice(0, 2)
  const old = world.machines[2]
  old.crash()
  const leader = world.establish()
  const superuser = () => {
    const client = world.establish(able).connectedClient()
    authenticate(client, 'super:secret')
    return client
  }
  const setMode = (mode: AccessMode, client = superuser()): void => {
    const data = utf8Encode(formatAccess({ ...noRules, mode }))
    client.send(OpCode.setData, setDataRequest, { path: accessPath, data, version: -1 })
    world.run(20)
  }
  for (const path of ['/zookeeper/cluster', accessPath])
    assert.equal(create(superuser(), path).err, 0)
  setMode('report')
  old.canEnforce = false
  old.start()
  world.establish()
  const assertExcluded = (): void => {
    for (let ms = 0; ms < 1_500; ms++) {
      world.run(1)
      assert.equal(old.member.isServing, false)
    }
  }
  const follower = able.find((it) => it !== leader)!
  return { world, able, old, leader, follower, superuser, setMode, assertExcluded }
}

test('restarted members know the mode before their first term', () => {
  const { world, able, setMode, assertExcluded } = mixed([1])
  setMode('enforce')
  for (const machine of able) machine.crash()
  for (const machine of able) {
    machine.start()
    assertExcluded()
  }
  setMode('off')
  world.establish()
})

test('a change of the mode counts while it is in the unapplied tail', () => {
  const { world, old, leader, follower, superuser, setMode, assertExcluded } = mixed()
  const client = superuser()
  for (const machine of [old, follower]) world.block(machine, leader)
  setMode('enforce', client)
  leader.crash()
  world.runUntil(() => !old.member.isServing)
  assertExcluded()
  assert.equal(follower.member.inspection.access.policy.mode, 'report')
})

test('a wiped member gives no quorum to one that cannot enforce grants', () => {
  const { able, leader, follower, setMode, assertExcluded } = mixed()
  setMode('enforce')
  for (const machine of able) machine.crash()
  follower.replaceDisk()
  follower.start()
  assertExcluded()
  leader.start()
  assertExcluded()
  // A wiped voter counts only beside a majority of the others, or with Zab beside all of them.
  assert.ok(able.every(({ member }) => !member.isServing))
})
