import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { create, exists, sendCreate } from '../replica-fixture.ts'
import { EnginelessEnsemble } from '../roles/engineless-ensemble.ts'
import { id, identities, openLane, serviceOf, testGroupMode } from './test-group-mode.ts'

function dataGroup() {
  const admitted: unknown[] = []
  return { world: new EnginelessEnsemble({ group: testGroupMode(admitted) }), admitted }
}

test('the gate sees the claim of a forwarded write, and the preparer only its identities', () => {
  const { world, admitted } = dataGroup()
  assert.equal(create(openLane(world.servers[1], 3), '/a').err, ErrorCode.Ok)
  const write = { session: id, claim: { generation: 3, token: 'a lane' }, identities }
  // The delete is the fence before the first write of a session that has reconnected.
  assert.deepEqual(admitted, [
    { ...write, type: OpCode.delete },
    { ...write, type: OpCode.create },
  ])
})

test('a lane learns of a refused write before the read after it is answered', () => {
  for (const index of [0, 1]) {
    const { world } = dataGroup()
    const client = openLane(world.servers[index], 0)
    world.isCommitting = false
    sendCreate(client, '/a')
    assert.throws(() => exists(client, '/'), /did not come/)
    world.isCommitting = true
    world.settle()
    assert.deepEqual(client.takeErrors(), [-601, -601])
  }
})

test('commands from all servers at once each get their own result', () => {
  const { world } = dataGroup()
  const results: (string | null)[] = []
  for (const [index, server] of world.servers.entries())
    serviceOf(server).command(Uint8Array.of(index), (result) => {
      results[index] = new JuteReader(result!).readString()
    })
  world.settle()
  assert.deepEqual(results, ['0', '1', '2'])
})

test('a barrier on a learner waits for what the leader has committed', () => {
  const { world } = dataGroup()
  const [leader, follower] = world.servers
  world.isLeaderHeard = false
  create(openLane(leader, 1), '/a')
  const seen: number[] = []
  serviceOf(follower).barrier(() => seen.push(follower.tree.lastZxid))
  world.isLeaderHeard = true
  world.settle()
  assert.deepEqual(seen, [leader.tree.lastZxid])
})

test('the new leader of a data group keeps the ephemerals of sessions that it does not know', () => {
  const { world } = dataGroup()
  const [leader, follower] = world.servers
  create(openLane(leader, 1), '/e', { flags: CreateMode.ephemeral })
  world.elect(follower)
  follower.leader!.expireOrphans()
  world.advance(60_000, 60)
  assert.equal(follower.tree.ephemeralCount, 1)
})

test('a group reconfigures and reaches a barrier through any member', () => {
  for (const server of dataGroup().world.servers) {
    const results: unknown[] = []
    serviceOf(server).reconfigure({ leaving: '3' }, (err) => results.push(err))
    serviceOf(server).barrier(() => results.push('reached'))
    server.world.settle()
    assert.deepEqual(results, [ErrorCode.NewConfigNoQuorum, 'reached'])
  }
})
