/** What a partitioned ensemble reports about its health is true. All checkers run too, including `failure-tolerance`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { ensembleTolerance } from '@quorate/consensus/quorum/health'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { superCredentials } from '../../src/client/super-user.ts'
import type { PartitionBed } from '../../src/partitions/bed/partition-bed.ts'
import type { ScriptedClient } from '../../src/partitions/bed/scripted-client.ts'
import { play } from './play.ts'

const units = Array.from({ length: 6 }, (_, i) => `/units/u${i}`)
/** Its data groups begin on server 1 alone, as after `--bootstrap`. */
const growing = { voterCount: 1, observerCount: 2, groups: 3 }
const partitions = { balanceIntervalMs: 500 }

function toleranceOf(bed: PartitionBed): number | undefined {
  const health = bed.leaderOf(0)?.node?.health
  return health && ensembleTolerance(health.groups)
}

function untilTolerance(bed: PartitionBed, wanted: number): Promise<void> {
  return bed.until(() =>
    toleranceOf(bed) === wanted ? undefined : `the tolerance is ${toleranceOf(bed)}`,
  )
}

function untilPlaced(bed: PartitionBed, placed: readonly string[]): Promise<void> {
  return bed.until(() => placed.find((unit) => bed.chronicle.ownerOf(unit) === 0))
}

async function promote(client: ScriptedClient, ...ids: readonly number[]): Promise<void> {
  for (const id of ids) {
    const joining = `server.${id}=server${id}:2888:3888:participant;server${id}:2181`
    await reconfigure(client, { joining })
  }
}

async function reconfigure(
  client: ScriptedClient,
  change: { joining?: string; leaving?: string },
): Promise<void> {
  for (;;) {
    await client.insist({ type: 'auth', credentials: superCredentials })
    const { err } = await client.insist({ type: 'reconfig', ...change, version: -1 })
    if (err === ErrorCode.Ok) return
  }
}

async function assertWritable(bed: PartitionBed, server: string): Promise<void> {
  const client = bed.connect({ servers: [server] })
  for (const path of units) {
    const { err } = await client.insist({ type: 'setData', path, data: 'x', version: -1 })
    assert.equal(err, ErrorCode.Ok, path)
  }
}

for (const consensus of consensusNames)
  test(`a grown ensemble survives its first server as soon as it reports a tolerance of 1, with ${consensus}`, async () => {
    await play({ ...growing, consensus, partitions }, async (bed) => {
      const client = bed.connect({ servers: ['server1'] })
      const early = units.slice(0, 3)
      const late = units.slice(3)
      await client.ensure(['/units', ...early])
      await untilPlaced(bed, early)
      await promote(client, 2, 3)
      const targetSizes: number[] = []
      bed.stepObservers.add((step, unit) => {
        if (step !== 'commit') return
        const { to } = bed.chronicle.unitRecords.get(unit)!.move!
        const { peers } = bed.leaderOf(to)!.replicas.get(to)!.replicaParts.ensemble!
        targetSizes.push(peers.memberships.committed.quorums.voterIds.length)
      })
      await client.ensure(late)
      assert.equal(toleranceOf(bed), 0)
      await untilTolerance(bed, 1)
      await untilPlaced(bed, late)
      assert.deepEqual(targetSizes, [3, 3, 3])
      assert.deepEqual(new Set(late.map((unit) => bed.chronicle.ownerOf(unit))), new Set([1, 2, 3]))

      bed.servers[0].switchOff(true)
      await assertWritable(bed, 'server2')
      await untilTolerance(bed, 0)
    })
  })

test('a move that was asked for is aborted if its target stays less durable', async () => {
  await play(
    { voterCount: 5, groups: 2, partitions: { balanceIntervalMs: 60_000 } },
    async (bed) => {
      const { groupRecords, unitRecords } = bed.chronicle
      const [unit] = units
      await bed.connect().ensure(['/units', unit])
      await bed.move(unit, 1)
      const down = groupRecords
        .get(2)!
        .hosts.find((id) => !groupRecords.get(1)!.hosts.includes(id))!
      bed.servers[down - 1].switchOff(false)
      await untilTolerance(bed, 0)
      bed.requestMove(unit, 2, bed.leaderOf(0))
      await bed.until(() => (unitRecords.get(unit)!.move ? undefined : 'the move has not begun'))
      await bed.until(() => unitRecords.get(unit)!.move?.phase)
      assert.equal(bed.chronicle.ownerOf(unit), 1)

      bed.servers[down - 1].switchOn()
      await bed.move(unit, 2)
    },
  )
})

for (const consensus of consensusNames)
  test(`a restarted server is ready only when another one can stop, with ${consensus}`, async () => {
    await play({ consensus, groups: 3, partitions }, async (bed) => {
      await bed.connect().ensure(['/units', ...units])
      await untilPlaced(bed, units)
      for (const server of bed.servers) {
        await untilTolerance(bed, 1)
        server.switchOff(false)
        await assertWritable(bed, `server${(server.serverId % 3) + 1}`)
        server.switchOn()
        const states = new Set<string | undefined>()
        await bed.until(() => {
          const state = server.node?.replicaState
          states.add(state)
          return state === 'ready' ? undefined : `${server.host.name} is ${state}`
        })
        assert.ok(states.has('loading'))
        for (const [group, { replica }] of server.replicas)
          assert.ok(replica?.isServing, `${group}`)
      }
    })
  })

test('a group without a majority delays the readiness of a restarted server only for a while', async () => {
  await play({ voterCount: 5, groups: 1, partitions }, async (bed) => {
    await untilTolerance(bed, 1)
    const [first, second, third] = bed.servers
    assert.deepEqual(bed.chronicle.groupRecords.get(1)!.hosts, [1, 2, 3])
    for (const server of [first, second, third]) server.switchOff(false)
    third.switchOn()
    await bed.sleep(5_000)
    assert.ok(third.node?.root.isServing)
    assert.equal(third.node.replicaState, 'loading')
    await bed.until(() => (third.node?.replicaState === 'ready' ? undefined : 'it is not ready'))
    assert.equal(toleranceOf(bed), -1)
  })
})

test('a group that has lost its only host is replaced if it is empty', async () => {
  await play({ groups: 3, partitions: { ...partitions, replicas: 1 } }, async (bed) => {
    const { groupRecords } = bed.chronicle
    const client = bed.connect({ servers: ['server1'] })
    await client.ensure(['/units', units[0]])
    await bed.move(units[0], 1)
    await untilTolerance(bed, 0)
    assert.deepEqual(groupRecords.get(3)!.hosts, [3])
    bed.servers[2].switchOff(true)
    await untilTolerance(bed, -1)
    await reconfigure(client, { leaving: '3' })
    await bed.until(() => (groupRecords.has(3) ? 'group 3 is still there' : undefined))
    await untilTolerance(bed, 0)
    assert.deepEqual([...groupRecords.keys()], [1, 2, 4])
  })
})
