/** Scripted schedules on the partitioned test bed. All checkers run too. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import type { Operation } from '../../src/client/operation.ts'
import type { PartitionBed } from '../../src/partitions/bed/partition-bed.ts'
import type { ScriptedClient } from '../../src/partitions/bed/scripted-client.ts'
import type { PartitionServer } from '../../src/partitions/servers/partition-server.ts'
import { create } from '../../src/partitions/workload/areas.ts'
import { returnUnderLoad } from './outages.ts'
import { play } from './play.ts'

const a = '/units/a'
const b = '/units/b'

function set(path: string, data: string): Operation {
  return { type: 'setData', path, data, version: -1 }
}

function hasWatch({ replicas }: PartitionServer): boolean {
  return replicas.get(1)?.replica?.tree.watches.watchCount === 1
}

/** Puts unit `a` in group 1 and unit `b` in group 2. */
async function placeUnits(bed: PartitionBed): Promise<ScriptedClient> {
  const client = bed.connect()
  await client.ensure(['/units', a, b])
  await bed.move(a, 1)
  await bed.move(b, 2)
  return client
}

for (const isStandalone of [false, true])
  test(`a move keeps watches, ephemerals and counters${isStandalone ? ' on a standalone server' : ''}`, async () => {
    await play({ isStandalone, isQuiet: true }, async (bed) => {
      const client = await placeUnits(bed)
      const first = await client.ask(create(`${a}/n-`, CreateMode.ephemeralSequential))
      await client.ask({ type: 'getData', path: a, watch: true })
      await bed.move(a, 2)
      const second = await client.ask(create(`${a}/n-`, CreateMode.ephemeralSequential))
      await client.ask(set(a, 'moved'))
      assert.equal(second.answer.path, `${a}/n-0000000001`)
      assert.ok(second.answer.stat!.czxid > first.answer.stat!.czxid)
      assert.deepEqual(client.events, [{ event: EventType.nodeDataChanged, path: a }])
      assert.equal(client.lostConnectionCount, 0)
      await client.ask({ type: 'closeSession' })
      await bed.settle()
      assert.deepEqual(bed.chronicle.tree.nodes.get(a)?.children, [])
    })
  })

for (const [lockParent, parents] of [
  [a, [a]],
  ['/shared', ['/shared', a, b]],
] as const)
  for (const end of ['close', 'expiry'])
    test(`after its holder's ${end}, a lock in ${lockParent} outlasts the ephemerals in ${parents.join(', ')}`, async () => {
      await play({ storage: end === 'close' ? 'memory' : 'stored' }, async (bed) => {
        await (await placeUnits(bed)).ensure(['/shared'])
        const leader = bed.leaderOf(1)!
        const servers = bed.servers.filter((it) => it !== leader).map(({ host }) => host.name)
        const [holder, successor] = servers.map((name) =>
          bed.connect({ servers: [name], sessionTimeoutMs: 4_000 }),
        )
        const lock = `${lockParent}/lock`
        const paths = parents.flatMap((parent) => [`${parent}/1`, `${parent}/2`])
        for (const path of [lock, ...paths]) await holder.insist(create(path, CreateMode.ephemeral))
        await successor.ask({ type: 'exists', path: lock, watch: true })
        // An election makes group 1 delete its nodes long after the other groups could.
        let cleanUpCount = 0
        bed.stepObservers.add((step) => {
          if (step === 'cleanUp' && ++cleanUpCount === 1) leader.end(false)
        })
        if (end === 'close') void holder.ask({ type: 'closeSession' })
        else holder.process.host.pause()
        await successor.nextEvent(10_000)
        assert.deepEqual(successor.events, [{ event: EventType.nodeDeleted, path: lock }])
        assert.ok(cleanUpCount > 0)
        for (const path of paths) {
          assert.ok(!bed.chronicle.tree.nodes.has(path))
          assert.equal(
            (await successor.ask({ type: 'exists', path, watch: false })).err,
            ErrorCode.NoNode,
          )
          assert.equal((await successor.ask(create(path, CreateMode.ephemeral))).err, ErrorCode.Ok)
        }
      })
    })

for (const consensus of consensusNames)
  for (const group of [0, 1])
    test(`the death of the ${consensus} leader of group ${group} is only a pause for a client that writes and watches there`, async () => {
      await play({ consensus, storage: group === 0 ? 'memory' : 'stored' }, async (bed) => {
        await (await placeUnits(bed)).ensure(['/shared'])
        const parent = group === 0 ? '/shared' : a
        const leader = bed.leaderOf(group)!
        const servers = [bed.servers.find((server) => server !== leader)!.host.name]
        const client = bed.connect({ servers, sessionTimeoutMs: 4_000 })
        await client.ask({ type: 'addWatch', path: parent, isRecursive: true })
        const write = () => client.ask(create(`${parent}/n-`, CreateMode.persistentSequential))
        const replies = [write()]
        await replies[0]
        for (let count = 1; count < 20; count++) {
          replies.push(write())
          if (count === 10) leader.end(false)
          await bed.sleep(1)
        }
        const paths = replies.map((_, at) => `${parent}/n-${String(at).padStart(10, '0')}`)
        assert.deepEqual(
          (await Promise.all(replies)).map(({ answer }) => answer.path),
          paths,
        )
        assert.deepEqual(
          client.events.map(({ path }) => path),
          paths,
        )
        assert.equal(client.lostConnectionCount, 0)
      })
    })

test("a client with watches does not notice the death of the server that has its lane's replica", async () => {
  await play({ observerCount: 1 }, async (bed) => {
    const writer = await placeUnits(bed)
    const client = bed.connect({ servers: [bed.servers[3].host.name], sessionTimeoutMs: 4_000 })
    await client.ask({ type: 'getData', path: a, watch: true })
    bed.servers.find(hasWatch)!.end(false)
    await bed.until(() => (bed.servers.some(hasWatch) ? undefined : 'no replica has the watch'))
    await writer.insist(set(a, 'after'))
    await client.ask(set(b, 'after'))
    assert.deepEqual(client.events, [{ event: EventType.nodeDataChanged, path: a }])
    assert.equal(client.lostConnectionCount, 0)
  })
})

test('clients return to the local replica, and then do not notice the death of the remote one', async () => {
  const settings = { leaderDiskLagMs: 0, zxidCounterMax: 0xffff_fffe }
  await play({ settings, groups: 1 }, returnUnderLoad)
})

test('a move does not block the close that it waits for, if the session has also written in the target', async () => {
  await play({}, async (bed) => {
    const owner = bed.connect()
    await owner.ensure(['/units', '/units/a', '/units/b'])
    await bed.move('/units/a', 1)
    await bed.move('/units/b', 2)
    for (const unit of ['/units/a', '/units/b'])
      await owner.insist(create(`${unit}/owned`, CreateMode.ephemeral))
    bed.stepObservers.add((step) => {
      if (step === 'seal') bed.endSession(owner.session!)
    })
    const { session } = owner
    bed.requestMove('/units/a', 2, bed.leaderOf(0))
    await bed.until(
      () => (bed.chronicle.openSessions.has(session!) ? 'it is open' : undefined),
      1_500,
    )
    await bed.move('/units/a', 2)
    await bed.settle()
  })
})

test("a pause of the root group's leader does not expire a session whose heartbeat is waiting in its socket", async () => {
  await play({ voterCount: 1 }, async (bed) => {
    const client = bed.connect({ sessionTimeoutMs: 1_000 })
    await client.ensure(['/shared'])
    const { session } = client
    const { host } = bed.servers[0]
    host.pause()
    await bed.sleep(1_100)
    host.resume()
    await client.insist(set('/shared', 'after'))
    assert.equal(client.session, session)
  })
})

for (const consensus of consensusNames)
  test(`a ${consensus} group heals after one lost replica, and waits after two`, async () => {
    const { reports } = await play({ consensus, groups: 1 }, async (bed) => {
      const client = bed.connect()
      await client.ensure(['/units', a])
      await bed.move(a, 1)
      await client.ask({ type: 'closeSession' })
      const loseReplicas = async (servers: readonly PartitionServer[]): Promise<void> => {
        await bed.settle()
        for (const server of servers) {
          const replica = server.replicas.get(1)!
          server.end(false)
          replica.wipe()
        }
      }
      await loseReplicas(bed.servers.slice(0, 1))
      await loseReplicas(bed.servers.slice(1))
      await bed.sleep(8_000)
      assert.ok(bed.servers.every(({ replicas }) => replicas.has(1)))
      assert.equal(bed.leaderOf(1), undefined)
    })
    assert.ok(reports.has('WAITING_TO_JOIN'))
  })
