/** The balancer on the partitioned test bed. All checkers run too. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import type { Decision } from '@quorate/partition/model/records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { superCredentials } from '../../src/client/super-user.ts'
import type { PartitionBed } from '../../src/partitions/bed/partition-bed.ts'
import type { ScriptedClient } from '../../src/partitions/bed/scripted-client.ts'
import { play } from './play.ts'

const units = Array.from({ length: 12 }, (_, i) => `/units/u${i}`)
const fast = { balanceIntervalMs: 100 }

function decisionsOf(bed: PartitionBed, action?: Decision['action']): Decision[] {
  const { decisions } = bed.servers.find(({ node }) => node !== undefined)!.node!.placement
  return decisions.filter((decision) => action === undefined || decision.action === action)
}

function countsPerServer(bed: PartitionBed, serverIds: readonly (number | undefined)[]): number[] {
  return bed.servers.map(({ serverId }) => serverIds.filter((id) => id === serverId).length)
}

function hostedCounts(bed: PartitionBed): number[] {
  const hosts = [...bed.chronicle.groupRecords.values()].flatMap((record) => record.hosts)
  return countsPerServer(bed, hosts)
}

/** Writes to each unit at its rate per second, until `rates` is emptied. The rates may be changed meanwhile. */
async function write(
  bed: PartitionBed,
  client: ScriptedClient,
  rates: readonly number[],
): Promise<void> {
  const due = units.map(() => 0)
  while (rates.length > 0) {
    for (const [i, rate] of rates.entries())
      for (due[i] += rate / 10; due[i] >= 1; due[i]--)
        void client.ask({ type: 'setData', path: units[i], data: '', version: -1 })
    await bed.sleep(100)
  }
}

/** The load of the busiest group, as a multiple of the mean. */
function skewOf({ chronicle }: PartitionBed, rates: readonly number[]): number {
  const loads = [...chronicle.groupRecords.keys()].map((group) =>
    rates.reduce((sum, rate, i) => sum + (chronicle.ownerOf(units[i]) === group ? rate : 0), 0),
  )
  return (Math.max(...loads) * loads.length) / loads.reduce((sum, load) => sum + load)
}

test('groups follow a skewed load, the moves stop, and the groups retire when it ends', async () => {
  const partitions = { balanceIntervalMs: 300, groupWritesPerSecond: 20 }
  await play({ groups: 'auto', isStandalone: true, isQuiet: true, partitions }, async (bed) => {
    const { groupRecords } = bed.chronicle
    const client = bed.connect()
    await client.ensure(['/units', ...units])
    const rates = [12, 10, 8, 6, 4, 2, 2, 2, 2, 2, 2, 2]
    const untilBalanced = (): Promise<void> =>
      bed.until(() => {
        const skew = skewOf(bed, rates)
        return groupRecords.size === 3 && skew <= 1.5
          ? undefined
          : `${groupRecords.size} groups have a skew of ${skew}`
      })
    const writing = write(bed, client, rates)
    await untilBalanced()
    await bed.sleep(2_000)

    const hotGroup = bed.chronicle.ownerOf(units[5])
    const hot = units.map((unit) => bed.chronicle.ownerOf(unit) === hotGroup)
    const hotCount = hot.filter(Boolean).length
    for (const [i, isHot] of hot.entries()) rates[i] = isHot ? 44 / hotCount : 1
    assert.ok(skewOf(bed, rates) > 2)
    await untilBalanced()
    // Twice as long as a unit rests after a move.
    const quietMs = 24 * partitions.balanceIntervalMs
    await bed.until(() => {
      const { atMs, reason } = decisionsOf(bed).at(-1)!
      const nowMs = bed.servers[0].node!.environment.wallMs()
      return nowMs - atMs >= quietMs ? undefined : `the balancer still decides: ${reason}`
    })
    assert.ok(decisionsOf(bed, 'move-unit').length <= 5)
    assert.ok(skewOf(bed, rates) <= 1.5)

    rates.length = 0
    await writing
    await bed.until(() => (groupRecords.size === 1 ? undefined : 'the groups have not retired'))
    await bed.settle()
    assert.deepEqual(
      [decisionsOf(bed, 'add-group').length, decisionsOf(bed, 'retire-group').length],
      [2, 2],
    )
    assert.equal(client.lostConnectionCount, 0)
  })
})

function untilHosted(bed: PartitionBed, isRight: (counts: number[]) => boolean): Promise<void> {
  return bed.until(() => {
    const counts = hostedCounts(bed)
    return isRight(counts) ? undefined : `the servers host ${counts.join()} groups`
  })
}

async function reconfigure(
  client: ScriptedClient,
  change: { joining?: string; leaving?: string },
): Promise<void> {
  await client.insist({ type: 'auth', credentials: superCredentials })
  await client.insist({ type: 'reconfig', ...change, version: -1 })
}

for (const consensus of consensusNames) {
  test(`every transfer of a leadership reaches its successor with ${consensus}`, async () => {
    await play({ consensus, groups: 2, isQuiet: true, partitions: fast }, async (bed) => {
      const leaders = (): (number | undefined)[] =>
        [0, 1, 2].map((id) => bed.leaderOf(id)?.serverId)
      await bed.until(() =>
        countsPerServer(bed, leaders()).join() === '1,1,1'
          ? undefined
          : `the leaders are ${leaders().join()}`,
      )
      await bed.sleep(700)
      const moves = decisionsOf(bed, 'move-leader')
      assert.deepEqual(countsPerServer(bed, leaders()), [1, 1, 1])
      assert.ok(moves.length > 0)
      for (const { group, reason } of moves)
        assert.ok(reason.includes(`to server ${leaders()[group]}.`), reason)
    })
  })

  test(`a new voter takes over a group that has one replica with ${consensus}`, async () => {
    const options = { consensus, groups: 2, voterCount: 1, observerCount: 1 }
    await play({ ...options, partitions: { ...fast, replicas: 1 } }, async (bed) => {
      const client = bed.connect()
      await client.ensure(['/units', ...units.slice(0, 2)])
      await bed.settle()
      assert.deepEqual(hostedCounts(bed), [2, 0])
      await reconfigure(client, { joining: 'server.2=server2:2888:3888:participant;server2:2181' })
      await untilHosted(bed, (counts) => counts.join() === '1,1')
      await bed.settle()
    })
  })
}

test('a new voter takes a share, and the replicas of a server that was removed are replaced', async () => {
  await play({ groups: 2, observerCount: 1, partitions: fast }, async (bed) => {
    const client = bed.connect({ servers: ['server1'] })
    await client.ensure(['/units', ...units.slice(0, 2)])
    await reconfigure(client, { joining: 'server.4=server4:2888:3888:participant;server4:2181' })
    await untilHosted(bed, (counts) => counts.toSorted((a, b) => a - b).join() === '1,1,2,2')
    await bed.settle()

    await reconfigure(client, { leaving: '2' })
    bed.servers[1].switchOff(false)
    await untilHosted(bed, (counts) => counts.join() === '2,0,2,2')
    for (const path of units.slice(0, 2)) {
      const { err } = await client.insist({ type: 'setData', path, data: 'x', version: -1 })
      assert.equal(err, ErrorCode.Ok)
    }
  })
})
