import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  pathWatchRequest,
  reconfigRequest,
  setDataRequest,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { committedPath } from '../../../simulator/src/server/simulated-memberships.ts'
import { thresholdDefaults } from '../../src/front/thresholds.ts'
import { create, exists, type TestClient } from '../replica-fixture.ts'
import { type MemberMachine, MemberWorld } from './member-world.ts'

function established(replica = {}) {
  const world = new MemberWorld(3, { reconfigEnabled: true, replica })
  const leader = world.establish()
  const [follower, third] = world.machines.filter((it) => it !== leader)
  return { world, leader, follower, third }
}

/** Holds the next write of the committed membership, until the returned function is called. */
function holdFiles({ disk }: MemberMachine): () => void {
  const held: (() => void)[] = []
  const replace = disk.replace.bind(disk)
  disk.replace = (path, bytes, done) => {
    if (path === committedPath) held.push(done)
    else replace(path, bytes, done)
  }
  return () => held[0]()
}

function remove(client: TestClient, { serverId }: { serverId: number }): void {
  const change = { joiningServers: null, leavingServers: `${serverId}`, newMembers: null }
  client.send(OpCode.reconfig, reconfigRequest, { ...change, curConfigId: -1 })
}

for (const asked of ['leader', 'follower'] as const)
  for (const removed of ['leader', 'third'] as const)
    test(`the ${asked} says that the ${removed} is removed when that is on its disk`, () => {
      const { world, ...machines } = established()
      const client = machines[asked].connectedClient()
      const other = machines[asked].connectedClient()
      const release = holdFiles(machines[asked])
      remove(client, machines[removed])
      // Longer than syncLimit.
      world.run(3_000)
      assert.deepEqual([client.takeReplies(), client.isClosed], [[], false])
      if (removed === 'third') assert.equal(exists(other, '/').err, ErrorCode.Ok)
      release()
      assert.deepEqual(client.takeErrors(), [ErrorCode.Ok])
      assert.equal(client.isClosed, false)
    })

for (const asked of ['leader', 'follower'] as const) {
  test(`the ${asked} also holds a reconfig reply that fills its buffer`, () => {
    const thresholds = { ...thresholdDefaults, gatheredBytesMax: 1, crowdedBytesMax: 1 }
    const { world, third, ...machines } = established({ thresholds })
    const client = machines[asked].connectedClient()
    const release = holdFiles(machines[asked])
    remove(client, third)
    world.run(100)
    assert.deepEqual(client.takeReplies(), [])
    release()
    assert.deepEqual(client.takeErrors(), [ErrorCode.Ok])
  })

  test(`a client of the ${asked} does not wait for the reconfiguration of another`, () => {
    const { world, third, ...machines } = established()
    const client = machines[asked].connectedClient()
    // The ensemble has no such server, so this changes only the membership's version.
    remove(client, { serverId: 9 })
    world.run(100)
    assert.deepEqual(client.takeErrors(), [ErrorCode.Ok])
    holdFiles(machines[asked])
    remove(machines[asked].connectedClient(), third)
    world.run(100)
    assert.equal(exists(client, '/').err, ErrorCode.Ok)
  })
}

for (const asked of ['leader', 'follower'] as const)
  test(`the ${asked} delays large reads after a held reconfig reply, and then answers all`, () => {
    const { world, third, ...machines } = established()
    const client = machines[asked].connectedClient()
    const path = '/large'
    const data = new Uint8Array(1_000_000)
    create(client, path)
    client.ask(OpCode.setData, setDataRequest, { path, data, version: -1 })
    const release = holdFiles(machines[asked])
    remove(client, third)
    for (let i = 0; i < 40; i++)
      client.send(OpCode.getData, pathWatchRequest, { path, watch: false })
    world.run(100)
    assert.deepEqual([client.takeReplies(), client.isPaused], [[], true])
    release()
    world.run(100)
    assert.deepEqual(client.takeErrors(), Array(41).fill(ErrorCode.Ok))
    assert.equal(client.isClosed, false)
  })

test('a client that has reconfigured and then reads nothing has its output discarded', (t) => {
  const { world, leader, third } = established({ queuedBytesMax: 1_000 })
  const client = Object.assign(leader.connectedClient(), { destroy: t.mock.fn() })
  remove(client, third)
  world.run(100)
  client.queuedBytes = 1_001
  exists(client, '/')
  assert.deepEqual([client.isClosed, client.destroy.mock.callCount()], [true, 1])
})
