/** Three members that keep their trees in stores and cache nothing, while the reads of one store are held. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { type MemberMachine, MemberWorld } from '../member/member-world.ts'
import { exists, sendSetData, sendSync, setData } from '../replica-fixture.ts'
import { createAll, HeldStore, numbered } from './held-store.ts'

const session = { timeOut: 40_000 }

function coldEnsemble(): {
  readonly world: MemberWorld
  readonly leader: MemberMachine
  readonly followers: readonly MemberMachine[]
  readonly storeOf: (machine: MemberMachine) => HeldStore
} {
  const stores = [new HeldStore(), new HeldStore(), new HeldStore()]
  const world = new MemberWorld(3, {
    storeOf: (id) => ({ directory: stores[id - 1].directory, cacheBytes: 0 }),
  })
  const leader = world.establish()
  createAll(leader.connectedClient(session), ['/a', '/b'])
  world.run(500)
  for (const store of stores) store.blockingGetCount = 0
  const followers = world.machines.filter((it) => it !== leader)
  return { world, leader, followers, storeOf: ({ serverId }) => stores[serverId - 1] }
}

test('a follower whose reads are held keeps following, and then applies in log order', () => {
  const { world, leader, followers, storeOf } = coldEnsemble()
  const [follower, down] = followers
  const [writer, reader, syncer] = [leader, follower, follower].map((it) =>
    it.connectedClient(session),
  )
  // The leader now needs this follower's acknowledgements.
  down.crash()
  const { lastZxid } = follower.member
  storeOf(follower).isHeld = true
  for (const path of ['/a', '/', '/b']) assert.equal(setData(writer, path, 'y').err, ErrorCode.Ok)
  const sync = sendSync(syncer)
  world.run(10_000)
  assert.deepEqual([follower.member.state, follower.member.lastZxid], ['following', lastZxid])
  assert.equal(exists(reader, '/').err, ErrorCode.Ok)
  assert.deepEqual(syncer.takeReplies(), [])

  storeOf(follower).release()
  world.run(10)
  const [reply] = syncer.takeReplies()
  assert.deepEqual([reply.xid, reply.zxid], [sync, leader.member.lastZxid])
  assert.deepEqual(follower.member.tree.digest, leader.member.tree.digest)
  assert.equal(storeOf(follower).blockingGetCount, 0)
})

test('each member reads the index of a large session once, and loads its unlisted ephemerals ahead', () => {
  const { world, leader, storeOf } = coldEnsemble()
  const owner = leader.connectedClient({ timeOut: 4_000 })
  // With one parent, the server would also keep measuring its large child list.
  for (const path of ['/', '/a/'].flatMap((it) => numbered(it + 'n'.repeat(50_000), 12)))
    createAll(owner, [path], { flags: CreateMode.ephemeral })
  world.run(500)
  const stores = world.machines.map(storeOf)
  for (const store of stores) store.blockingGetCount = store.scanCount = 0
  world.run(8_000)
  for (const { member } of world.machines)
    assert.deepEqual([...member.tree.znodes.ephemeralOwners()], [])
  for (const store of stores) assert.deepEqual([store.blockingGetCount, store.scanCount], [0, 1])
})

test('transactions that are waiting are applied when the term ends', () => {
  const { world, leader, followers, storeOf } = coldEnsemble()
  const writer = leader.connectedClient(session)
  for (const follower of followers) storeOf(follower).isHeld = true
  const { zxid } = setData(writer, '/a', 'y')
  world.run(10)
  assert.ok(followers.every(({ member }) => member.lastZxid < zxid))
  leader.crash()
  world.runUntil(() => followers.some(({ member }) => member.state === 'leading'))
  assert.ok(followers.every(({ member }) => member.lastZxid >= zxid))
  for (const follower of followers) storeOf(follower).release()
  assert.equal(setData(world.establish().connectedClient(session), '/a', 'z', 1).err, ErrorCode.Ok)
})

test('a forwarded cold write holds back only the later requests of its follower', () => {
  const { world, leader, followers, storeOf } = coldEnsemble()
  const [slow, other] = followers.map((it) => it.connectedClient(session))
  storeOf(leader).isHeld = true
  const xids = [sendSetData(slow, '/a', 'y'), sendSetData(slow, '/', 'y')]
  xids.push(sendSync(slow))
  world.run(10_000)
  assert.equal(setData(other, '/', 'other').err, ErrorCode.Ok)
  assert.equal(setData(leader.connectedClient(session), '/', 'own').err, ErrorCode.Ok)
  assert.deepEqual(slow.takeXids(), [])

  storeOf(leader).release()
  world.run(50)
  assert.deepEqual(slow.takeXids(), xids)
  assert.equal(storeOf(leader).blockingGetCount, 0)
})

test('the waiting writes of a follower that has left are dropped', () => {
  const { world, leader, followers, storeOf } = coldEnsemble()
  const client = followers[0].connectedClient(session)
  const { lastZxid } = leader.member
  storeOf(leader).isHeld = true
  sendSetData(client, '/a', 'y')
  followers[0].crash()
  world.run(50)
  storeOf(leader).release()
  world.run(50)
  assert.equal(leader.member.lastZxid, lastZxid)
})
