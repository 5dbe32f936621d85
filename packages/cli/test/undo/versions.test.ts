/** The versions of the nodes that `quorate undo` and `quorate history --restore` bring back. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { type Acl, openAcl, Perms, ZooKeeper } from '@quorate/client'
import { commitMulti } from '@quorate/client/changes/undo-calls'
import { hex } from '@quorate/client/node/json-fields'
import { createAtVersion } from '@quorate/data-tools/undo/node-versions'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { startServer } from '@quorate/testkit'
import { versionMark } from '@quorate/tree/prepare/write-request'
import { run as history } from '../../src/scripting/history-command.ts'
import { run } from '../../src/undo/undo-command.ts'
import { runTool } from '../tool-run.ts'
import { assertState, mark, stateOf, type UndoResult } from './undo-scene.ts'

const server = await startServer()
const zk = new ZooKeeper(server.connectString)
const raw = new ZooKeeper(server.connectString, { codec: 'bytes' })
after(async () => {
  await Promise.all([zk.close(), raw.close()])
  await server[Symbol.asyncDispose]()
})

const limits = { chroot: '', requestBytesMax: 1_048_575 }
const world = (perms: number): Acl[] => [{ ...openAcl[0], perms }]
const plant = (path: string, version: number, text = 'old', acl: readonly Acl[] = openAcl) =>
  createAtVersion(raw, { path, version, value: Buffer.from(text), acl, kind: undefined }, limits)
const read = async (path: string) => [await zk.get(path), (await zk.exists(path))!.version]
const set = (path: string, version = -1) => ({ type: OpCode.setData, path, data: null, version })
const raise = (path: string, version: number): MultiOp => ({
  ...set(path, version),
  mark: versionMark,
})

async function undo(...args: string[]): Promise<UndoResult> {
  const { code, output, notices } = await runTool(run, [
    ...args,
    '--yes',
    '--json',
    '--server',
    server.connectString,
  ])
  assert.equal(code, 0, output + notices.join())
  return JSON.parse(output) as UndoResult
}

test('only a marked write with ADMIN raises a version, and none lowers it', async () => {
  await plant('/open', 5)
  await plant('/writable', 5, 'old', world(Perms.all & ~Perms.admin))
  for (const [code, ...ops] of [
    ['NoAuth', set('/writable'), raise('/writable', 9)],
    ['BadArguments', raise('/open', 9)],
    ['BadArguments', set('/open'), raise('/open', 6)],
    ['BadVersion', set('/open'), set('/open', 9)],
    ['BadVersion', set('/open'), { ...set('/open', 9), mark: 0 }],
  ] as const)
    await assert.rejects(commitMulti(zk, ops), { code })
  assert.deepEqual(await read('/open'), ['old', 5])
  await commitMulti(zk, [set('/open'), raise('/open', 9)])
  assert.equal((await zk.set('/open', '')).version, 10)
})

test('any version comes back with its create, also after an undo of the undo', async () => {
  const versions = [0, 1, 2, 2 ** 31 - 1, -(2 ** 31), -1]
  await zk.create('/a')
  for (const version of versions) await plant(`/a/v${version}x`, version, 'old', world(Perms.read))
  const time = await mark()
  await zk.delete('/a', { recursive: true })
  const deletedTime = await mark()
  for (const target of [['--deleted'], ['--to-time', time]]) {
    await undo('/a', ...target)
    for (const version of versions) {
      const { value, stat } = await zk.getWithStat(`/a/v${version}x`)
      assert.deepEqual([value, stat.version, stat.mzxid], ['old', version, stat.czxid])
    }
    assert.equal((await undo('/a', ...target)).applied, false)
    await undo('/a', '--to-time', deletedTime)
  }
})

test('long values keep their versions, under any ACL and over an empty parent', async () => {
  const half = 'x'.repeat(600_000)
  const full = 'x'.repeat(1_048_575 - 27)
  await plant('/l', 7, full)
  await plant('/l/half', 8, half)
  await plant('/l/full', 9, full)
  await plant('/l/zero', 0, full.slice(27))
  await zk.setAcl('/l/full', world(Perms.read))
  const state = await stateOf(zk, '/l')
  await zk.delete('/l', { recursive: true })
  await zk.create('/l')
  await undo('/l', '--deleted')
  await assertState(zk, '/l', state)
  const stats = await Promise.all(
    ['/l', '/l/half', '/l/full', '/l/zero'].map((it) => zk.exists(it)),
  )
  assert.deepEqual(
    stats.map((it) => it!.version),
    [7, 8, 9, 0],
  )
})

test('an older value gets an unused version, also with a change of type', async () => {
  for (const path of ['/o', '/o/deleted', '/o/retyped', '/o/replaced']) await plant(path, 10)
  const time = await mark()
  for (const name of await zk.children('/o')) {
    await zk.set(`/o/${name}`, 'new')
    await zk.delete(`/o/${name}`)
  }
  await zk.create('/o/replaced', 'new')
  await zk.create('/o/retyped', 'new', { container: true })
  await commitMulti(zk, [set('/o/retyped'), raise('/o/retyped', 50)])
  await undo('/o', '--to-time', time)
  assert.deepEqual(await read('/o/deleted'), ['old', 12])
  assert.deepEqual(await read('/o/replaced'), ['old', 12])
  assert.deepEqual(await read('/o/retyped'), ['old', 51])
  assert.equal((await undo('/o', '--to-time', time)).applied, false)
})

test('a path that was deleted twice gets a version above that of either node', async () => {
  for (const [path, first, second, expected] of [
    ['/twice-rising', 11, 50, 51],
    ['/twice-falling', 50, 11, 51],
  ] as const) {
    await plant(path, first - 1)
    const time = await mark()
    await zk.set(path, 'new')
    await zk.delete(path)
    await plant(path, second, 'other')
    await zk.delete(path)
    await undo(path, '--to-time', time)
    assert.deepEqual(await read(path), ['old', expected])
  }
})

test('a version that another value has had is not reused, even if that value was restored since', async () => {
  await plant('/tie', 1)
  const oldTime = await mark()
  await zk.delete('/tie')
  await zk.create('/tie')
  await zk.set('/tie', 'other')
  const otherTime = await mark()
  await zk.delete('/tie')
  await undo('/tie', '--to-time', otherTime)
  assert.deepEqual(await read('/tie'), ['other', 1])
  await zk.delete('/tie')
  await undo('/tie', '--to-time', oldTime)
  assert.deepEqual(await read('/tie'), ['old', 2])
})

test('a repeat skips a node that came back with a raised version and was then changed or deleted', async () => {
  await plant('/raised', 3)
  const target = ['--deleted', '--to-zxid', hex(raw.lastZxid)]
  await raw.delete('/raised')
  await plant('/raised', 8, 'other')
  await zk.delete('/raised')
  await undo('/raised', ...target)
  assert.deepEqual(await read('/raised'), ['old', 9])
  await zk.set('/raised', 'newer')
  assert.deepEqual((await undo('/raised', ...target)).conflicts, [])
  await zk.delete('/raised')
  await undo('/raised', ...target)
  assert.equal(await zk.exists('/raised'), null)
})

test('a node does not count as restored because an undo gave its path an older value', async () => {
  await plant('/passed', 2, 'older')
  const time = await mark()
  const { mzxid } = await zk.set('/passed', 'old')
  const target = ['--deleted', '--to-zxid', hex(mzxid)]
  await raw.delete('/passed')
  await zk.create('/passed', 'other')
  await undo('/passed', '--to-time', time)
  assert.deepEqual(await read('/passed'), ['older', 4])
  await assert.rejects(undo('/passed', ...target), /a newer node has its name/)
  await zk.delete('/passed')
  await undo('/passed', ...target)
  assert.deepEqual(await read('/passed'), ['old', 5])
})

test('re-created empty nodes get their versions, which a repeat and a reversal respect', async () => {
  await plant('/p', 40)
  await plant('/p/ids', 2_500, '')
  await plant('/p/state', 12)
  await zk.delete('/p', { recursive: true })
  for (const path of ['/p', '/p/ids']) await zk.create(path, '')
  const time = await mark()
  await undo('/p', '--deleted')
  assert.deepEqual(await read('/p'), ['old', 40])
  assert.equal((await zk.set('/p/ids', '')).version, 2_501)
  for (const path of ['/p', '/p/state']) await zk.set(path, 'newer')
  assert.equal((await undo('/p', '--deleted')).applied, false)
  await undo('/p', '--to-time', time)
  assert.deepEqual(await read('/p'), ['', 42])
})

test('a newer node keeps its version', async () => {
  for (const path of ['/n', '/n/a']) await plant(path, 40)
  await zk.delete('/n', { recursive: true })
  await zk.create('/n', 'newer')
  await assert.rejects(undo('/n', '--deleted'), /a newer node has its name/)
  assert.deepEqual(await read('/n'), ['newer', 0])
})

test('without ADMIN on an existing node, its value comes back with a warning', async () => {
  const acl = world(Perms.all & ~Perms.admin)
  await plant('/w', 40, 'old', acl)
  const time = await mark()
  await zk.transaction().delete('/w').create('/w', '', { acl }).commit()
  assert.match((await undo('/w', '--to-time', time)).warnings.join(), /version of 1 node.*ADMIN/)
  assert.deepEqual(await read('/w'), ['old', 1])
})

test('history --restore gives the last value its version, and an older value an unused one', async () => {
  const first = await plant('/h', 40)
  const last = await zk.set('/h', 'new')
  for (const [{ mzxid }, ...expected] of [
    [last, 'new', 41],
    [last, 'new', 41],
    [first, 'old', 42],
    [last, 'new', 43],
  ] as const) {
    await zk.delete('/h')
    const flags = ['--acl', 'world:anyone:r', '--server', server.connectString]
    await runTool(history, ['/h', '--restore', hex(mzxid), ...flags])
    assert.deepEqual(await read('/h'), expected)
  }
})

test('history --restore raises a re-created node, or warns that it may not', async () => {
  for (const [path, perms, version] of [
    ['/again', Perms.all, 25],
    ['/unowned', Perms.read | Perms.write, 1],
  ] as const) {
    const { mzxid } = await plant(path, 25)
    await zk.delete(path)
    await zk.create(path, '', { acl: world(perms) })
    const { notices } = await runTool(history, [
      path,
      '--restore',
      hex(mzxid),
      '--server',
      server.connectString,
    ])
    assert.deepEqual(await read(path), ['old', version])
    assert.equal(notices.join().includes('cannot get version 25'), version === 1)
  }
})
