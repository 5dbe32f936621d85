/** Change streams and histories of the client library on the partitioned test bed. Seeded runs check them under random moves and faults. */
import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { type ChangeStream, ZooKeeper } from '@quorate/client/core'
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { ChangeScope } from '@quorate/protocol/client/change-records'
import { cursorText } from '../../../client/src/changes/cursor-text.ts'
import { encodeStreamCursor } from '../../../partition/src/gateway/changes/cursors.ts'
import { groupBeginning } from '../../../partition/src/model/change-queries.ts'
import { ChangeJournal } from '../../../replica/src/change-journal/change-journal.ts'
import { createClientWorld } from '../../src/client/client-world.ts'
import { superCredentials } from '../../src/client/super-user.ts'
import { Host } from '../../src/host.ts'
import type { BedOptions } from '../../src/partitions/bed/bed-options.ts'
import type { PartitionBed } from '../../src/partitions/bed/partition-bed.ts'
import { play } from './play.ts'

const a = '/units/a'
const b = '/units/b'
const recursive = true
const unreadable: Acl[] = [
  { perms: Perms.all & ~Perms.read, id: { scheme: 'world', id: 'anyone' } },
]
const standalone = { isStandalone: true }

function connect(bed: PartitionBed, serverIndex = 0): ZooKeeper {
  const { network, turns, world } = bed
  const host = new Host(`library${bed.scheduler.step}`, bed.scheduler)
  network.addHost(host)
  host.powerOn()
  const parts = { host, network, turns, random: world.random.fork(host.name) }
  const clientWorld = createClientWorld({
    ...parts,
    observe: (it) => world.observe(it),
    tapped() {},
  })
  const address = `${bed.servers[serverIndex].host.name}:2181`
  return new ZooKeeper(address, { timeout: 4_000 }, clientWorld)
}

/** Starts with unit `a` in group 1 and unit `b` in group 2. */
async function playWithUnits(
  options: Partial<BedOptions>,
  script: (bed: PartitionBed, zk: ZooKeeper) => Promise<void>,
): Promise<void> {
  const streams = { journal: {}, limits: { pageBytes: 200 } }
  await play({ settings: { streams }, ...options }, async (bed) => {
    await bed.connect().ensure(['/units', a, b])
    await bed.move(a, 1)
    await bed.move(b, 2)
    await script(bed, connect(bed))
  })
}

async function take(stream: ChangeStream<string>, count: number): Promise<string[]> {
  const lines: string[] = []
  while (lines.length < count) {
    const { type, path, value, error } = (await stream.next()).value!
    lines.push(`${type} ${path} ${error?.code ?? value ?? ''}`.trim())
  }
  return lines
}

async function cursorOf(zk: ZooKeeper, path: string): Promise<string> {
  const stream = zk.changes(path, { recursive })
  await stream.opened()
  await stream.return()
  return stream.cursor!
}

async function removeGroup(bed: PartitionBed, id: number): Promise<void> {
  const leader = bed.leaderOf(0)!
  const retire = (): void => leader.node!.groups.call(0, 'retireGroup', { id }, () => {})
  leader.host.after(0, 'input', 'retires a group', retire)
  await bed.until(() => (bed.chronicle.groupRecords.has(id) ? 'the group is left' : undefined))
}

async function historyOf(zk: ZooKeeper, path: string): Promise<string[]> {
  const { entries } = await zk.history(path)
  return entries.map(({ type, value, error }) => `${type} ${error?.code ?? value ?? ''}`.trim())
}

test('a unit that moves, is deleted and returns is streamed in order on another server', async () => {
  await playWithUnits({ partitions: { replicas: 1 } }, async (bed, zk) => {
    const cursors = [await cursorOf(zk, a), await cursorOf(zk, '/')]
    for (const group of [2, 1, 2]) {
      await zk.set(a, `before ${group}`)
      await bed.move(a, group)
    }
    await zk.delete(a)
    await zk.create(a, 'again')
    const changes = ['before 2', 'before 1', 'before 2'].map((value) => `changed ${a} ${value}`)
    const other = connect(bed, 1)
    for (const [at, path] of [a, '/'].entries())
      assert.deepEqual(await take(other.changes(path, { recursive, from: cursors[at] }), 5), [
        ...changes,
        `deleted ${a}`,
        `created ${a} again`,
      ])
    assert.deepEqual(await historyOf(other, a), [
      'created again',
      'deleted',
      'changed before 2',
      'changed before 1',
      'changed before 2',
      'created',
    ])
  })
})

test('a history that meets a damaged file ends there, and does not skip to the previous group', async () => {
  // With `bytesMax`, the checkers accept that a server loses old changes.
  const streams = { journal: { cacheBytes: 0, chunkBytes: 256, bytesMax: 2 ** 20 }, limits: {} }
  await playWithUnits({ ...standalone, settings: { streams } }, async (bed, zk) => {
    await zk.set(a, 'in group 1')
    await bed.move(a, 2)
    await zk.set(a, 'lost')
    for (let count = 0; count < 10; count++) await zk.set(b, 'closes the chunk'.repeat(20))
    await bed.sleep(1_000)
    assert.deepEqual(await historyOf(zk, a), ['changed lost', 'changed in group 1', 'created'])
    const { disk } = bed.servers[0].replicas.get(2)!
    for (const path of disk.paths.filter((it) => it.includes('/changes/segment')))
      disk.corrupt(path, disk.contents(path)!.fill(0))
    assert.deepEqual(await historyOf(zk, a), ['existing lost'])
  })
})

test('a move that is aborted after its copy is complete gives no change', async () => {
  await playWithUnits(standalone, async (bed, zk) => {
    const streams = [a, '/units'].map((path) => zk.changes(path, { recursive }))
    const { groups, placement } = bed.servers[0].node!
    await zk.create(`${a}/x`, 'before')
    let isAborted = false
    bed.stepObservers.add((step) => {
      if (step !== 'compare' || isAborted) return
      isAborted = true
      const { attempt } = placement.units.get(a)!.move!
      groups.call(0, 'abortMove', { unit: a, attempt }, () => {})
    })
    bed.requestMove(a, 2, bed.leaderOf(0))
    await bed.until(() => (isAborted ? undefined : 'the copy is not complete'))
    await bed.settle()
    assert.equal(bed.chronicle.ownerOf(a), 1)
    await zk.set(`${a}/x`, 'aborted')
    await bed.move(a, 2)
    await zk.delete(`${a}/x`)
    const lines = [`created ${a}/x before`, `changed ${a}/x aborted`, `deleted ${a}/x`]
    for (const stream of streams) assert.deepEqual(await take(stream, 3), lines)
    assert.deepEqual(await historyOf(zk, `${a}/x`), [
      'deleted',
      'changed aborted',
      'created before',
    ])
  })
})

test("a listing's cursor is invalid in a group that never had its unit", async () => {
  await playWithUnits(standalone, async (bed, zk) => {
    const path = '/apps/x/shard-1'
    const subject = { path, scope: ChangeScope.subtree, unit: path, isAboveUnits: false }
    const layoutId = bed.servers[0].node!.placement.layout!.id ?? 0
    const positions = new Map([[1, groupBeginning]])
    const from = cursorText(encodeStreamCursor(subject, { layoutId, positions, listed: path }))
    await zk.addAuth('digest', superCredentials)
    await assert.rejects(zk.changes(path, { recursive, from }).next(), { code: 'CursorInvalid' })
  })
})

test('a listing takes few queries of the root group for many units', async () => {
  await playWithUnits(
    { ...standalone, settings: { streams: { journal: {}, limits: {} } } },
    async (bed, zk) => {
      const units = ['c', 'd', 'e', 'f', 'g', 'h'].map((name) => `/units/${name}`)
      for (const [at, unit] of units.entries()) {
        for (const path of [unit, `${unit}/x`]) await zk.create(path, '')
        await bed.move(unit, at === 2 ? 0 : 1 + (at % 2))
      }
      const calls = mock.method(bed.servers[0].node!.groups, 'call')
      const lines = await take(zk.changes('/units', { recursive, initial: true }), 16)
      assert.deepEqual(
        lines.map((line) => line.split(' ')[1]),
        ['/units', a, b, ...units.flatMap((unit) => [unit, `${unit}/x`]), '/units'],
      )
      const ofRoot = calls.mock.calls.filter(
        ({ arguments: [group, name] }) => group === 0 && name === 'readChanges',
      )
      assert.ok(ofRoot.length < units.length, `${ofRoot.length} queries`)
    },
  )
})

test('streams on all servers read a group that was added after their start', async () => {
  await playWithUnits({}, async (bed, zk) => {
    const streams = bed.servers.map((_, at) => connect(bed, at).changes('/units', { recursive }))
    await Promise.all(streams.map((stream) => stream.opened()))
    await removeGroup(bed, 1)
    await bed.move(a, 3)
    await zk.set(a, 'added')
    for (const stream of streams) assert.deepEqual(await take(stream, 1), [`changed ${a} added`])
  })
})

test("an ACL that is tightened after a move hides the unit's earlier values", async () => {
  await playWithUnits(standalone, async (bed, zk) => {
    const from = await cursorOf(zk, '/units')
    for (const name of ['kept', 'gone']) await zk.create(`${a}/${name}`, 'secret')
    await bed.move(a, 2)
    for (const name of ['kept', 'gone']) await zk.setAcl(`${a}/${name}`, unreadable)
    await zk.delete(`${a}/gone`)
    await bed.move(a, 0)
    assert.deepEqual(await take(zk.changes('/units', { recursive, from }), 2), [
      `created ${a}/kept NoAuth`,
      `created ${a}/gone NoAuth`,
    ])
    assert.deepEqual(await historyOf(zk, `${a}/gone`), ['deleted', 'acl NoAuth', 'created NoAuth'])
  })
})

test('a listing shows no placeholder, and no unit below a node that it may not list', async () => {
  await playWithUnits(standalone, async (_bed, zk) => {
    await zk.set(b, 'moved')
    await zk.create(`${a}/x`, 'open')
    await zk.setAcl(a, unreadable)
    const list = (from?: string) => zk.changes('/units', { recursive, initial: true, from })
    const first = list()
    assert.deepEqual(await take(first, 2), ['existing /units', `existing ${a} NoAuth`])
    const { cursor } = first
    assert.deepEqual(await take(first, 2), [`existing ${b} moved`, 'ready /units'])
    await zk.setAcl('/units', unreadable)
    assert.deepEqual(await take(list(), 2), ['existing /units NoAuth', 'ready /units'])
    assert.deepEqual(await take(list(cursor), 2), ['acl /units NoAuth', 'ready /units'])
  })
})

test('no cursor depends on a private value', async () => {
  const runs: (string | undefined)[][] = []
  for (const pin of ['123456', '654321'])
    await playWithUnits(standalone, async (bed, zk) => {
      for (const parent of ['', a, b]) await zk.create(`${parent}/pin`, pin, { acl: unreadable })
      const streams = [a, '/units'].map((path) => zk.changes(path, { recursive, progress: true }))
      await Promise.all(streams.map((stream) => stream.opened()))
      const cursors = streams.map(({ cursor }) => cursor)
      await bed.move(a, 2)
      await zk.set(a, 'moved')
      for (const stream of [...streams, ...streams])
        cursors.push((await stream.next()).value!.cursor)
      runs.push([...cursors, (await zk.history(a, { limit: 1 })).next])
    })
  assert.deepEqual(runs[0], runs[1])
})

test('a saved cursor with a digest resumes', async () => {
  await playWithUnits(standalone, async (bed, zk) => {
    const ends = mock.getter(ChangeJournal.prototype, 'end')
    await cursorOf(zk, a)
    const positions = new Map([[1, { ...ends.mock.calls.at(-1)!.result!, index: 0 }]])
    ends.mock.restore()
    const subject = { path: a, scope: ChangeScope.subtree, unit: a, isAboveUnits: false }
    const layoutId = bed.servers[0].node!.placement.layout!.id ?? 0
    const from = cursorText(encodeStreamCursor(subject, { layoutId, positions, listed: undefined }))
    await zk.addAuth('digest', superCredentials)
    await zk.set(a, 'later')
    assert.deepEqual(await take(zk.changes(a, { recursive, from }), 1), [`changed ${a} later`])
  })
})

test('a cursor outlives a removed group only if it has passed all of its changes', async () => {
  await playWithUnits(standalone, async (bed, zk) => {
    const paths = [a, '/units']
    const cursors = () => Promise.all(paths.map((path) => cursorOf(zk, path)))
    const early = await cursors()
    await zk.set(a, 'lost')
    const late = await cursors()
    await removeGroup(bed, 1)
    await bed.move(a, 3)
    await zk.set(a, 'kept')
    for (const [at, path] of paths.entries()) {
      const from = (cursor: string) => take(zk.changes(path, { recursive, from: cursor }), 1)
      await assert.rejects(from(early[at]), { code: 'CursorExpired' })
      assert.deepEqual(await from(late[at]), [`changed ${a} kept`])
    }
    assert.deepEqual(await historyOf(zk, a), ['changed kept', 'existing lost'])
  })
})

test('a group without a quorum stops neither the other groups nor the connection', async () => {
  await playWithUnits({ partitions: { replicas: 1 } }, async (bed) => {
    const zk = connect(bed, bed.servers.indexOf(bed.leaderOf(1)!))
    const stream = zk.changes('/units', { recursive })
    await stream.opened()
    const disconnections: string[] = []
    zk.on('state', ({ state }) => disconnections.push(state))
    bed.leaderOf(2)!.switchOff(false)
    for (const value of ['1', '2']) {
      await bed.sleep(2_500)
      await zk.set(a, value)
      assert.deepEqual(await take(stream, 1), [`changed ${a} ${value}`])
    }
    for (const path of ['/units', b]) {
      const refused = assert.rejects(zk.changes(path, { recursive }).next(), {
        code: 'ThrottledOp',
      })
      await zk.set(a, 'not held up')
      await refused
    }
    assert.deepEqual(disconnections, [])
  })
})

test('a stream of another group adds no barrier to the reads of its connection', async () => {
  await playWithUnits(standalone, async (bed, zk) => {
    await zk.changes(b, { recursive }).caughtUp()
    await zk.get(a)
    const { counters } = bed.servers[0].node!.gateway
    const { barriers } = counters
    for (let count = 0; count < 5; count++) await zk.get(a)
    assert.equal(counters.barriers, barriers)
  })
})

test('an idle stream skips the changes of other units, and misses none of its own', async () => {
  const streams = { journal: { bytesMax: 4_096, chunkBytes: 512 }, limits: {} }
  await playWithUnits({ ...standalone, settings: { streams } }, async (bed, zk) => {
    await bed.move(b, 1)
    const stream = zk.changes(a)
    await stream.caughtUp()
    await bed.sleep(10)
    for (let count = 0; count < 40; count++) await zk.set(b, 'x'.repeat(500))
    await bed.sleep(1_000)
    await zk.set(a, 'own')
    assert.deepEqual(await take(stream, 1), [`changed ${a} own`])
  })
})

test("one group's backlog does not hold up the changes of another", async () => {
  await playWithUnits(standalone, async (_bed, zk) => {
    const from = await cursorOf(zk, '/units')
    await Promise.all(Array.from({ length: 60 }, () => zk.set(a, 'backlog')))
    await zk.set(b, 'single')
    const lines = await take(zk.changes('/units', { recursive, from }), 30)
    assert.ok(lines.includes(`changed ${b} single`))
    await assert.rejects(zk.changes(a, { from }).next(), { code: 'CursorInvalid' })
  })
})
