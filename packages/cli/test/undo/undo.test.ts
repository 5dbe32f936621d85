/** `quorate undo`, against one server. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test, type TestContext } from 'node:test'
import { type Acl, openAcl, Perms, ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { startServer } from '@quorate/testkit'
import { sequenceMarker } from '@quorate/tree/prepare/sequential-path'
import { Prng } from '../../../simulator/src/prng.ts'
import { HistorySource } from '../../../data-tools/src/undo/history-source.ts'
import { run as history } from '../../src/scripting/history-command.ts'
import { run } from '../../src/undo/undo-command.ts'
import { UndoWriter } from '../../../data-tools/src/undo/undo-writer.ts'
import { BackedUpServer } from '../restore/backed-up-server.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'
import { assertState, mark, stateOf, type UndoResult } from './undo-scene.ts'

const password = join(scratchFolder(), 'password')
writeFileSync(password, 'secret', { mode: 0o600 })
const server = await startServer({
  settings: {
    extendedTypesEnabled: 'true',
    'DigestAuthenticationProvider.superDigest': digestId('root:secret'),
    'znode.container.checkIntervalMs': 3_600_000,
  },
})
const zk = new ZooKeeper(server.connectString)
await zk.addAuth('digest', 'root:secret')
after(async () => {
  await zk.close()
  await server[Symbol.asyncDispose]()
})

const as = (user: string) => ['--digest-user', user, '--digest-password-file', password]
const of = (user: string, perms: number = Perms.all): Acl => ({
  perms,
  id: { scheme: 'digest', id: digestId(`${user}:secret`) },
})
const world = (perms: number): Acl => ({ ...openAcl[0], perms })
const undo = (path: string, time: string, ...more: string[]) =>
  runTool(run, [path, '--to-time', time, '--server', server.connectString, ...more])

async function undone(path: string, time: string, ...more: string[]): Promise<UndoResult> {
  const { code, output, notices } = await undo(path, time, '--yes', '--json', ...more)
  assert.equal(code, 0, output + notices.join())
  return JSON.parse(output) as UndoResult
}

async function refused(pattern: RegExp, ...args: Parameters<typeof undo>): Promise<void> {
  const { code, notices } = await undo(...args, '--yes')
  assert.match(notices.join(), pattern)
  assert.notEqual(code, 0)
}

function beforeWrites(t: TestContext, work: () => Promise<unknown>): void {
  const { mock } = t.mock.method(
    UndoWriter.prototype,
    'run',
    async function (this: UndoWriter, steps: never) {
      mock.restore()
      await work()
      await this.run(steps)
    },
  )
}

test('a deleted subtree is previewed, put back, and deleted again by the printed command', async () => {
  await zk.create('/a/queue', 'q', { createParents: true })
  await zk.delete(await zk.create(`/a/queue/${sequenceMarker(5_000_000)}`))
  for (let i = 0; i < 30; i++) await zk.create('/a/queue/n-', `${i}`, { sequential: true })
  await zk.create('/a/box\u202E', null, { container: true, codec: 'bytes' })
  await zk.create('/a/box\u202E/ttl', 'x', { ttl: 86_400_000 })
  await zk.setAcl('/a/queue', [world(Perms.read)])
  await zk.set('/a', 'x'.repeat(1_048_575 - 22))
  const state = await stateOf(zk, '/a')
  const time = await mark()
  await zk.create('/a/queue/n-', '', { sequential: true })
  await zk.delete('/a', { recursive: true })
  const { output } = await undo('/a', time)
  assert.match(output, /^create \/a\n[^\u202E]+and 14 more.*\nWould create 34 nodes/)
  assert.equal(await zk.exists('/a'), null)
  await refused(/UNDO_TOO_LARGE/, '/a', time, '--jute-maxbuffer', '4096')
  const { undoCommand } = await undone('/a', time)
  await assertState(zk, '/a', state)
  assert.equal((await undone('/a', time)).applied, false)
  assert.equal(await zk.create('/a/queue/n-', '', { sequential: true }), '/a/queue/n-0005000031')
  assert.equal((await runTool(run, [...undoCommand!.split(' ').slice(2), ...as('root')])).code, 0)
  assert.equal(await zk.exists('/a'), null)
})

test('a sequence counter that stays too low is a conflict, unless --sequence-steps is 0', async () => {
  const acl = [world(Perms.all & ~Perms.admin)]
  await zk.create('/low', 'before', { acl })
  await zk.delete(await zk.create(`/low/${sequenceMarker(600)}`))
  const time = await mark()
  await zk.transaction().delete('/low').create('/low', 'after', { acl }).commit()
  await refused(/UNDO_INCOMPLETE/, '/low', time, '--sequence-steps', '9')
  assert.deepEqual((await undone('/low', time, '--sequence-steps', '0')).conflicts, [])
  assert.equal(await zk.get('/low'), 'before')
})

test('any earlier state of a randomly changed subtree comes back', async () => {
  const random = new Prng('undo')
  const acls = [openAcl, [of('app')], [of('app', Perms.read | Perms.admin), of('other')]]
  const states: [string, Map<string, string>][] = []
  for (let round = 0; round < 6; round++) {
    states.push([await mark(), await stateOf(zk, '/r')])
    const writes = Array.from({ length: 60 }, (_, i) => {
      const path = random.pick(['/r', '/r/a', '/r/a-', '/r/a/x', '/r/a/y', '/r/a/x/z'])
      const options = {
        acl: random.pick(acls),
        ...random.pick([{}, { container: true }, { ttl: 1e9 }]),
      }
      return random.pick<() => Promise<unknown>>([
        () => zk.create(path, `${i}`, options),
        () => zk.delete(path),
        () => zk.set(path, `${i}`),
        () => zk.setAcl(path, options.acl),
      ])()
    })
    await Promise.allSettled(writes)
  }
  for (const at of [3, 5, 1, 4, 0, 2]) {
    await undone('/r', states[at][0], ...as('app'))
    await assertState(zk, '/r', states[at][1])
  }
})

test('a node that an undo has deleted comes back without the interim ACL', async () => {
  const acl = [of('app', Perms.read | Perms.admin), of('other')]
  await zk.create('/interim')
  const time = await mark()
  for (const path of ['/interim/a', '/interim/a/b', '/interim/a/b/c', '/interim/d'])
    await zk.create(path, path, { acl })
  const state = await stateOf(zk, '/interim')
  await undone('/interim', time, ...as('app'))
  assert.deepEqual(await zk.children('/interim'), [])
  const flags = ['--yes', '--server', server.connectString, ...as('root')]
  assert.equal((await runTool(run, ['/interim', '--deleted', ...flags])).code, 0)
  await assertState(zk, '/interim', state)
})

test('ephemeral nodes are neither restored nor removed, and missing ancestors come back alone', async () => {
  for (const path of ['/e', '/e/in', '/e/sibling']) await zk.create(path, path)
  await zk.create('/e/in/gone', '', { ephemeral: true })
  const time = await mark()
  await zk.delete('/e', { recursive: true })
  assert.deepEqual((await undone('/e/in', time)).create, ['/e', '/e/in'])
  await zk.create('/e/new/lock', '', { ephemeral: true, createParents: true })
  const { create, keep } = await undone('/', time, '--server', `${server.connectString}/e`)
  assert.deepEqual([create, keep], [['/sibling'], ['/new']])
})

test('concurrent changes are reported and kept, even of a node that has its version again', async (t) => {
  const paths = ['/c/created', '/c/new', '/c/recreated', '/c/set']
  for (const path of ['/c', '/c/created', '/c/recreated', '/c/set']) await zk.create(path, 'old')
  const time = await mark()
  await zk
    .transaction()
    .delete('/c/created')
    .create('/c/new')
    .set('/c/recreated', '')
    .set('/c/set', '')
    .set('/c', '')
    .commit()
  beforeWrites(t, async () => {
    await zk.transaction().create('/c/created', 'theirs').set('/c/set', 'theirs').commit()
    await zk.transaction().delete('/c/new').create('/c/new', 'theirs').commit()
    await zk
      .transaction()
      .delete('/c/recreated')
      .create('/c/recreated')
      .set('/c/recreated', 'theirs')
      .commit()
  })
  const { code, output } = await undo('/c', time, '--yes', '--json')
  assert.deepEqual(
    [code, (JSON.parse(output) as UndoResult).conflicts.map(({ path }) => path)],
    [1, paths],
  )
  for (const path of paths) assert.equal(await zk.get(path), 'theirs')
  const { value, stat } = await zk.getWithStat('/c')
  assert.deepEqual([value, stat.version], ['old', 2])
})

test('a conflict in one batch is not blamed on the nodes of the batches behind it', async (t) => {
  await zk.create('/p', 'old')
  for (const parent of ['/p/a', '/p/b']) {
    await zk.create(parent, 'old')
    await zk.create(`${parent}/small`, 'old')
    for (let i = 0; i < 6; i++) await zk.create(`${parent}/x${i}`, 'x'.repeat(3_000))
  }
  const state = await stateOf(zk, '/p')
  const time = await mark()
  await zk.delete('/p', { recursive: true })
  beforeWrites(t, () => zk.create('/p', 'theirs'))
  const { code, output } = await undo('/p', time, '--yes', '--json', '--jute-maxbuffer', '4096')
  const { conflicts } = JSON.parse(output) as UndoResult
  assert.deepEqual([code, conflicts.map(({ path }) => path)], [1, ['/p']])
  await assertState(zk, '/p', state.set('/p', state.get('/p')!.replace('old', 'theirs')))
})

test('queue items come back in their order, also after a conflict', async (t) => {
  const items: string[] = []
  await zk.create('/fifo')
  for (let i = 0; i < 40; i++)
    items.push(await zk.create('/fifo/n-', 'x'.repeat(500), { sequential: true }))
  const time = await mark()
  for (const item of items) await zk.delete(item)
  beforeWrites(t, () => zk.create(items[0], 'theirs'))
  await undo('/fifo', time, '--yes', '--jute-maxbuffer', '8192')
  const czxids = await Promise.all(items.map(async (item) => (await zk.exists(item))!.czxid))
  assert.deepEqual(
    czxids,
    czxids.toSorted((a, b) => a - b),
  )
})

test('an ACL change or a delete during the comparison is reported and kept', async (t) => {
  const paths = ['/m/closed', '/m/deleted']
  for (const path of ['/m', ...paths]) await zk.create(path, 'old')
  const time = await mark()
  await zk.set('/m', '')
  const { mock } = t.mock.method(
    HistorySource.prototype,
    'read',
    async function (this: HistorySource, point: never) {
      mock.restore()
      await mark()
      await zk.setAcl('/m/closed', [of('app')])
      await zk.delete('/m/deleted')
      return await this.read(point)
    },
  )
  const { code, output } = await undo('/m', time, '--yes', '--json', ...as('app'))
  assert.deepEqual(
    [code, (JSON.parse(output) as UndoResult).conflicts.map(({ path }) => path)],
    [1, paths],
  )
  assert.deepEqual((await zk.getAcl('/m/closed')).acl, [of('app')])
  assert.deepEqual([await zk.get('/m'), await zk.children('/m')], ['old', ['closed']])
})

test('a value that is written just before its ACL is widened gets the narrow ACL again', async (t) => {
  await zk.create('/w', 'public')
  const time = await mark()
  await zk.setAcl('/w', [of('app')])
  const { mock } = t.mock.method(
    ZooKeeper.prototype,
    'setAcl',
    async function (this: ZooKeeper, ...args: Parameters<ZooKeeper['setAcl']>) {
      mock.restore()
      await zk.set('/w', 'secret')
      return await this.setAcl(...args)
    },
  )
  await refused(/UNDO_INCOMPLETE/, '/w', time, ...as('app'))
  assert.deepEqual((await zk.getAcl('/w')).acl, [of('app')])
})

test('a node that is created again just before its large value or its ACL is set is reported', async (t) => {
  for (const [method, part] of [
    ['set', 'value'],
    ['setAcl', 'ACL'],
  ] as const) {
    const path = await zk.create(`/again-${part}`, method === 'set' ? 'x'.repeat(1_048_500) : '')
    const time = await mark()
    await zk.delete(path)
    await zk.create(path, '', { acl: method === 'set' ? openAcl : [...openAcl, of('app')] })
    const { mock } = t.mock.method(
      ZooKeeper.prototype,
      method,
      async function (this: ZooKeeper, ...args: [string, never, { version: number }]) {
        mock.restore()
        await zk.delete(path)
        await zk.create(path, '')
        if (method === 'set') for (let i = 0; i < args[2].version; i++) await zk.set(path, '')
        return await this[method](...args)
      },
    )
    const { code, output } = await undo(path, time, '--yes', '--json')
    const [conflict] = (JSON.parse(output) as UndoResult).conflicts
    assert.equal(code, 1)
    assert.match(conflict.reason, new RegExp(`has overwritten the new node's ${part}`))
  }
})

test('neither value is ever readable under the ACL of the other, also after an interruption', async (t) => {
  await zk.create('/s', 'old', { acl: [of('app'), of('old')] })
  const state = await stateOf(zk, '/s')
  const time = await mark()
  await zk.delete('/s')
  await zk.create('/s', 'new', { acl: [of('app'), of('new')] })
  const { mock } = t.mock.method(ZooKeeper.prototype, 'setAcl')
  mock.mockImplementationOnce(() => Promise.reject(new Error('killed')), 1)
  await assert.rejects(undo('/s', time, '--yes', ...as('app')), /killed/)
  assert.deepEqual((await zk.getAcl('/s')).acl, [of('app'), of('new', Perms.all & ~Perms.read)])
  await undone('/s', time, ...as('app'))
  await assertState(zk, '/s', state)
  await zk.setAcl('/s', openAcl)
  for (const [user, other] of [
    ['old', 'new'],
    ['new', 'old'],
  ]) {
    await using reader = new ZooKeeper(server.connectString)
    await reader.addAuth('digest', `${user}:secret`)
    const [, ...earlier] = (await reader.history('/s')).entries
    assert.ok(earlier.every(({ value }) => value !== other))
  }
})

test('a user gets nothing that the earlier or the latest ACL hides', async () => {
  await zk.create('/opened', 'secret', { acl: [of('app')] })
  await zk.create('/closed', 'secret')
  await zk.create('/masked', '', { acl: [of('app'), world(Perms.read)] })
  const time = await mark()
  for (const path of ['/opened', '/closed']) await zk.set(path, '')
  await zk.setAcl('/opened', openAcl)
  await zk.setAcl('/closed', [of('app')])
  for (const path of ['/closed', '/masked']) await zk.delete(path)
  for (const path of ['/opened', '/closed', '/masked', '/'])
    await refused(/UNDO_DENIED/, path, time)
  assert.deepEqual((await undone('/', time, ...as('app'))).create, ['/closed', '/masked'])
})

test('times outside the history, and the nodes of the servers, are refused', async () => {
  await refused(/covers only the times from \d{4}-.*UNDO_NOT_COVERED/, '/', '2020-01-01T00:00:00Z')
  await refused(/in the future/, '/', '2999-01-01T00:00:00Z')
  await refused(/belongs to the servers/, '/zookeeper/quota', await mark())
})

test('backups of another ensemble or another time are refused', async (t) => {
  await zk.create('/t', 'ours')
  const other = await BackedUpServer.start(t)
  await other.write()
  const time = await mark()
  await other.stop({ archives: true })
  await refused(/UNDO_FOREIGN_BACKUP/, '/t', time, '--from', other.directory)
  await refused(
    /They can restore \d{4}-.* Pass such a time\./,
    '/t',
    '2020-01-01T00:00:00Z',
    '--from',
    other.directory,
  )
})

test('the history hides the value of a node that becomes private after its undo', async () => {
  await zk.create('/orders/db', 'hunter2', { createParents: true })
  await zk.delete('/orders', { recursive: true })
  const flags = ['--server', server.connectString]
  assert.equal((await runTool(run, ['/orders', '--deleted', '--yes', ...flags])).code, 0)
  const isShown = async (...login: string[]) =>
    (await runTool(history, ['/orders/db', ...flags, ...login])).output.includes('hunter2')
  assert.equal(await isShown(), true)
  await zk.setAcl('/orders/db', [of('app')])
  assert.deepEqual([await isShown(), await isShown(...as('app'))], [false, true])
})
