// Runs in a process of its own, because it sets the clock.
/** One client writes to the groups in turn and waits for each reply, so a tree has existed only if it has the first N writes. */
import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { timeRangesOf } from '@quorate/backup/restore/restorable-times'
import { backupPorts } from '@quorate/data-tools/files/checkpoint-source'
import { manifestName } from '@quorate/log/backup/stored-backups'
import { until } from '../../../../harness/wait.ts'
import { archivedTxns, groupsOf } from '../../../backup/src/restore/archived-log.ts'
import { temporaryDirectory } from '../../../server/test/server-fixture.ts'
import { backupsIn } from './archive.ts'
import { BackedUpServer } from './backed-up-server.ts'

const options = { timeout: 300_000 }
const monthMs = 30 * 86_400_000
const root = '/outside'
const units = ['/t/a', '/t/b']
/** Groups on threads of their own would not see the test's clock. */
const settings = `quorate.partitions=/t/*
quorate.partitions.groups=2
quorate.partitions.threads=false
quorate.backup.retainCount=9`

async function start(t: TestContext) {
  const server = await BackedUpServer.start(t, settings)
  const zk = new ZooKeeper(server.address, { timeout: 60_000 })
  for (const path of [root, '/t', ...units]) await zk.create(path, '')
  assert.equal(new Set(await server.placed(units)).size, 2)
  await server.backUp()
  const write = async (...parents: readonly string[]): Promise<void> => {
    for (const parent of parents) await server.writeBelow(zk, parent)
  }
  return { server, zk, write, [Symbol.asyncDispose]: () => zk.close() }
}

function copyOf(directory: string): string {
  const copy = temporaryDirectory()
  fs.cpSync(directory, copy, { recursive: true })
  return copy
}

/** The backups after one more round of archiving, without the new snapshot that would have all writes. */
async function archived(server: BackedUpServer): Promise<string> {
  const { path } = await server.backUp()
  const copy = copyOf(server.directory)
  fs.rmSync(path.replace(server.directory, copy), { recursive: true })
  return copy
}

/** Releases up to 0.8.0 record how far each log had got when its turn came, and nothing about the start of the round. */
function asEarlierRelease(directory: string): string {
  const copy = copyOf(directory)
  for (const backup of backupsIn(copy)) {
    const { committed, ...manifest } = backup.manifest
    if (committed === undefined) continue
    const ends = { ...manifest.ends }
    for (const group of groupsOf(backup)) {
      const whole = { ...backup, manifest: { ...manifest, ends: { [group]: Infinity } } }
      for (const { zxid } of archivedTxns(backupPorts, whole, group)) ends[group] = zxid
    }
    fs.writeFileSync(join(backup.path, manifestName), JSON.stringify({ ...manifest, ends }))
  }
  return copy
}

/** @returns the number of writes, and the warnings */
async function restored(server: BackedUpServer, from: string, timeMs?: number) {
  const limit = timeMs === undefined ? [] : ['--to-time', new Date(timeMs).toISOString()]
  const { state, notices } = await server.restore(from, ...limit)
  assert.ok(state !== undefined, notices)
  assert.deepEqual(state, server.state.slice(0, state.length), 'this tree has never existed')
  return { count: state.length, notices }
}

for (const [name, parents] of [
  ['all groups are busy', [root, ...units]],
  ['only the data groups are busy', units],
  ['one data group is idle', [root, units[1]]],
] as const)
  test(`a slow store leaves one moment at every step, if ${name}`, options, async (t) => {
    await using world = await start(t)
    const { server, write } = world
    const acknowledgedAtMs: number[] = []
    const stopping = new AbortController()
    const writing = (async () => {
      while (!stopping.signal.aborted)
        for (const parent of parents) {
          await write(parent)
          acknowledgedAtMs.push(Date.now())
        }
    })()
    const crashes: { directory: string; statusMs: number; isBetweenRounds: boolean }[] = []
    let previous = ''
    server.beforeCall = async (call) => {
      const directory = copyOf(server.directory)
      const statusMs = server.status.archivedUntilMs!
      if (['append', 'writeManifest'].includes(previous))
        crashes.push({ directory, statusMs, isBetweenRounds: previous === 'writeManifest' })
      previous = call
      server.clockOffsetMs += 6_000
      const { length } = server.state
      await until(() => server.state.length > length + parents.length)
    }
    await until(() => server.state.length > parents.length)
    await server.backUp()
    server.beforeCall = () => Promise.resolve()
    stopping.abort()
    await writing

    assert.ok(crashes.some(({ isBetweenRounds }) => isBetweenRounds))
    for (const { directory, statusMs, isBetweenRounds } of crashes) {
      const [fromMs, toMs] = timeRangesOf(backupsIn(directory)).at(-1)!
      const sources = isBetweenRounds ? [directory, asEarlierRelease(directory)] : [directory]
      for (const source of sources)
        for (const timeMs of new Set([undefined, fromMs, toMs, statusMs])) {
          const { count, notices } = await restored(server, source, timeMs)
          assert.equal(notices, '')
          assert.ok(count >= acknowledgedAtMs.filter((it) => it < (timeMs ?? toMs)).length)
        }
    }
  })

for (const [name, parent] of [
  ['the root group', root],
  ['a data group', units[0]],
] as const) {
  test(`the last write of ${name} is kept if its clock was ahead`, options, async (t) => {
    await using world = await start(t)
    const { server, write } = world
    server.clockOffsetMs = monthMs
    await write(parent)
    server.clockOffsetMs = 0
    await write(units[1])
    const early = await archived(server)
    assert.deepEqual(await restored(server, early), { count: 2, notices: '' })
    assert.equal(
      (await restored(server, early, backupsIn(early).at(-1)!.manifest.untilMs)).count,
      2,
    )

    server.clockOffsetMs = monthMs
    await write(parent)
    server.clockOffsetMs = 0
    await write(units[1])
    await server.checkpointed(world.zk)
    const timeMs = Date.parse(await server.mark())
    await write(units[1], root)
    const late = await archived(server)
    for (const source of [late, asEarlierRelease(late)]) {
      assert.deepEqual(await restored(server, source), { count: 6, notices: '' })
      assert.equal((await restored(server, source, timeMs)).count, 4)
    }
    assert.match((await restored(server, late, timeMs)).notices, /A clock was wrong/)
  })

  test(`an idle group stops with ${name} at a time that was shown twice`, options, async (t) => {
    await using world = await start(t)
    const { server, write } = world
    await write(parent)
    server.clockOffsetMs = 3_600_000
    const timeMs = Date.parse(await server.mark())
    await write(parent)
    await server.checkpointed(world.zk)
    server.clockOffsetMs = 0
    await write(units[1])
    await server.checkpointed(world.zk)
    server.clockOffsetMs = 7_200_000
    const directory = await archived(server)
    const { count, notices } = await restored(server, directory, timeMs)
    assert.equal(count, 1)
    assert.match(notices, /set back/)
    assert.equal((await restored(server, directory)).count, 3)
  })
}

test('a clock that is set back during a slow round does not spread the cut', options, async (t) => {
  await using world = await start(t)
  const { server, write } = world
  await write(root, ...units)
  let copy = ''
  server.beforeCall = async (call) => {
    if (call === 'begin') copy = copyOf(server.directory)
    if (call !== 'append' || server.clockOffsetMs < 0) return
    server.clockOffsetMs = -monthMs
    await write(root, ...units)
  }
  await server.backUp()
  assert.ok((await restored(server, copy)).count >= 3)
})

test(
  'an earlier release loses nothing to an archiving clock that is behind',
  options,
  async (t) => {
    await using world = await start(t)
    const { server, write } = world
    server.clockOffsetMs = 3_600_000
    await write(root, ...units)
    await server.checkpointed(world.zk)
    server.clockOffsetMs = 0
    const directory = await archived(server)
    for (const source of [directory, asEarlierRelease(directory)])
      assert.deepEqual(await restored(server, source), { count: 3, notices: '' })
  },
)
