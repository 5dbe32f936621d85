/** `quorate recover` on partitioned ensembles that run before and after it. */
import assert from 'node:assert/strict'
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import type { PartitionOverview, UnitSummary } from '@quorate/partition/admin/admin-messages'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { Ensemble, startAll } from '../../../../harness/ensemble.ts'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { eventually, until } from '../../../../harness/wait.ts'
import { thisMachine } from '../../../server/src/machine.ts'
import { createEnsemble } from '../../../../harness/in-process-ensemble.ts'
import { JoinedServers, membersOf } from '../../../server/test/join/joined-servers.ts'
import { run as partitions } from '../../src/partitions/partitions-command.ts'
import { run as recover } from '../../src/recover/recover-command.ts'
import { participants } from '../disk-ensemble.ts'
import { runTool } from '../tool-run.ts'
import { openHistory } from '../../../../harness/server-process.ts'

type Listing = PartitionOverview & { readonly units: readonly UnitSummary[] }

const settings = [
  'quorate.partitions=/t/*',
  'quorate.partitions.requireAdministrator=false',
  'quorate.partitions.balanceIntervalMs=200',
  'preAllocSize=0',
  'tickTime=200',
  'maxSessionTimeout=300000',
]
const limits = { timeout: 120_000 }
/** Its groups run on the main thread. */
const unthreaded = { ...thisMachine }

/** Waits until every data group has this many replicas in sync, and all units are in data groups. */
function settled(port: number, replicaCount: number): Promise<Listing> {
  let seen = ''
  return eventually(
    { what: 'settled groups', timeoutMs: 60_000, explain: () => seen },
    async () => {
      const { code, output } = await runTool(partitions, [
        'list',
        '--json',
        `--server=127.0.0.1:${port}`,
      ])
      if (code !== 0) return undefined
      const listing = JSON.parse((seen = output)) as Listing
      const groups = listing.groups.slice(1)
      const isWhole = groups.every(
        ({ state, servers }) => state === 'serving' && servers.length === replicaCount,
      )
      const isPlaced = listing.moveCount === 0 && listing.units.every(({ group }) => group !== 0)
      return groups.length > 0 && isWhole && isPlaced ? listing : undefined
    },
  )
}

async function through<R>(port: number, work: (zk: ZooKeeper) => Promise<R>): Promise<R> {
  await using zk = new ZooKeeper(`127.0.0.1:${port}`)
  return await work(zk)
}

function create(port: number, ...paths: readonly string[]): Promise<void> {
  return through(port, async (zk) => {
    for (const path of paths) await zk.create(path, path)
  })
}

/** Waits until the server's replicas have the nodes. */
function read(port: number, ...paths: readonly string[]): Promise<void> {
  return through(port, async (zk) => {
    for (const path of paths) assert.equal(await zk.sync(path).then(() => zk.get(path)), path)
  })
}

function cursorOf(port: number, path: string): Promise<string | undefined> {
  return through(port, async (zk) => {
    const stream = zk.changes(path, { recursive: true })
    await stream.opened()
    return stream.cursor
  })
}

async function commit(...configs: readonly string[]): Promise<void> {
  const { code, notices } = await runTool(recover, ['--commit', '--yes', ...configs])
  assert.equal(code, 0, notices.join('\n'))
}

describe('quorate recover on a partitioned ensemble', () => {
  it('recovers a data group that has lost two of three disks', limits, async () => {
    const configuration = [...settings, 'quorate.partitions.groups=2', openHistory]
    const voters = [1, 2, 3].map(() => quorateFromSource)
    await using ensemble = await Ensemble.start({ voters, configuration }, [1, 2, 3])
    const [one, two, three] = ensemble.members
    await settled(one.port, 3)
    const hit = '/t/a'
    const other = '/t/b'
    await create(one.port, '/t', hit, other)
    await settled(one.port, 3)
    for (const [i, unit] of [hit, other].entries()) {
      const moved = await runTool(partitions, ['move', unit, `${i + 1}`, `--server=${one.address}`])
      assert.equal(moved.code, 0, moved.notices.join('\n'))
    }
    const closed = await RawSession.open(one.port)
    const open = await RawSession.open(one.port, { timeOut: 300_000 })
    await closed.create(`${hit}/closed`, '', 1)
    await open.create(`${hit}/open`, '', 1)
    await create(one.port, `${hit}/kept`)
    await read(three.port, `${hit}/kept`)

    const cursors = new Map([['/t', await cursorOf(three.port, '/t')]])

    await three.stop()
    await create(one.port, `${hit}/lost`, `${other}/kept`, '/kept')
    cursors.set(hit, await cursorOf(one.port, hit))
    await (await closed.moveTo(one.port)).close()
    open.abandon()
    const statsOf = (zk: ZooKeeper) =>
      Promise.all([other, `${other}/kept`, '/kept'].map((path) => zk.exists(path)))
    const stats = await through(one.port, statsOf)
    const token = (await through(one.port, (zk) => zk.exists(`${hit}/lost`)))!.czxid
    for (const member of [one, two]) {
      await member.kill()
      rmSync(join(member.dataDirectory, 'groups/1'), { recursive: true })
    }
    for (const member of ensemble.members) await member.start()
    await until(() => [one, two].every((member) => member.log().includes('WAITING_TO_JOIN')))
    for (const member of ensemble.members) await member.stop()

    const configs = ensemble.members.map(({ configurationFile }) => configurationFile)
    const plan = await runTool(recover, ['--plan', ...configs])
    assert.match(
      plan.output,
      new RegExp(`GROUP 1 has lost its majority. It holds 1 unit:\n  "${hit}"`),
    )
    assert.match(
      plan.output,
      /What may be lost: every write after 0x\w+, the last transaction of server 3/,
    )
    assert.match(plan.output, /GROUP 2 has a quorum, and loses no acknowledged write/)
    await commit(...configs)

    await startAll(ensemble.members)
    await settled(one.port, 3)
    for (const [path, from] of cursors) {
      const resume = async (zk: ZooKeeper) => {
        for await (const change of zk.changes(path, { recursive: true, from }))
          assert.notEqual(change.path, `${hit}/lost`)
      }
      await assert.rejects(through(three.port, resume), { code: 'CursorForeign' })
    }
    await three.kill()
    await through(two.port, async (zk) => {
      await until(async () => (await zk.children(hit)).length === 1)
      assert.equal(await zk.get(`${hit}/kept`), `${hit}/kept`)
      assert.deepEqual(await statsOf(zk), stats)
    })
    await create(one.port, `${hit}/after`)
    assert.ok((await through(one.port, (zk) => zk.exists(`${hit}/after`)))!.czxid > token)
    await assert.rejects(open.moveTo(one.port))
  })

  it('recovers a joined Raft cluster on RocksDB from one of three servers', limits, async (t) => {
    const servers = await JoinedServers.create(t, {
      ...Object.fromEntries(settings.map((line) => line.split('='))),
      'quorate.consensus': 'raft',
      'quorate.storage': 'rocksdb',
      'quorate.autopilot': true,
      'quorate.autopilot.stableAfterMs': 0,
      snapCount: 10,
    })
    const port = servers.port(0)
    const grow = async (slots: readonly number[]): Promise<RunningServer[]> => {
      const running = [await servers.start(0, { 'quorate.bootstrap': true }, unthreaded)]
      for (const slot of slots)
        running.push(await servers.start(slot, { 'quorate.join': servers.address(0) }, unthreaded))
      await until(() => /^(\d+v ?){3}$/.test(membersOf(running[0])))
      return running
    }
    const running = await grow([1, 2])
    await create(port, '/t', '/t/a')
    await settled(port, 3)
    await create(port, ...Array.from({ length: 30 }, (_, i) => `/t/a/${i}`))
    for (const server of running) await server.stop()

    await commit(join(servers.directory, 'zoo-0.cfg'))
    await grow([3, 4])
    await create(port, '/t/a/after', '/t/b')
    await settled(port, 3)
    await read(servers.port(4), '/t/a/29', '/t/a/after', '/t/b')
  })

  it(
    'replaces the lost hosts of a Paxos group, and deletes a replica that returns',
    limits,
    async (t) => {
      const lines = [...settings, 'quorate.partitions.groups=1', 'quorate.consensus=paxos']
      const ensemble = await createEnsemble(t, lines.join('\n'), participants(5))
      for (const id of ensemble.ids) await ensemble.start(id, unthreaded)
      await create(ensemble.port(1), '/t', '/t/a')
      const [survivor, ...lost] = (await settled(ensemble.port(1), 3)).groups[1].servers
      await create(ensemble.port(survivor), '/t/a/kept')
      await ensemble.stopAll()

      const staying = ensemble.ids.filter((id) => !lost.includes(id))
      await commit(...staying.map((id) => join(ensemble.directory(id), 'zoo.cfg')))
      for (const id of staying) await ensemble.start(id, unthreaded)
      assert.deepEqual((await settled(ensemble.port(survivor), 3)).groups[1].servers, staying)
      await create(ensemble.port(survivor), '/t/a/after')
      for (const id of lost) await ensemble.start(id, unthreaded)
      for (const id of lost) {
        await until(() => !existsSync(join(ensemble.directory(id), 'groups/1')))
        await read(ensemble.port(id), '/t/a/kept', '/t/a/after')
      }
    },
  )
})
