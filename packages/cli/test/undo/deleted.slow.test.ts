/** How `quorate undo` finds a delete and its values, beside running applications. */
import assert from 'node:assert/strict'
import { cpSync, globSync } from 'node:fs'
import { posix } from 'node:path'
import { after, test, type TestContext } from 'node:test'
import { type Acl, openAcl, Perms, ZooKeeper } from '@quorate/client'
import { prepareUndo } from '@quorate/data-tools/undo/prepare-undo'
import { ChangeFlag, ChangeStatus } from '@quorate/protocol/client/change-records'
import { emptySubtreePage } from '@quorate/protocol/client/subtree-records'
import { startEnsemble, startServer } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import { HistoryPages } from '../../../data-tools/src/undo/history-pages.ts'
import { SubtreeHistory } from '../../../replica/src/change-streams/serving/subtree-history.ts'
import { run as history } from '../../src/scripting/history-command.ts'
import { run } from '../../src/undo/undo-command.ts'
import { BackedUpServer, partitioned } from '../restore/backed-up-server.ts'
import { runTool } from '../tool-run.ts'
import { assertState, mark, stateOf, type UndoResult } from './undo-scene.ts'

const server = await startServer({
  settings: { 'znode.container.checkIntervalMs': 20, maxClientCnxns: 0 },
})
const zk = await server.client()
after(() => server[Symbol.asyncDispose]())

const local = (perms: number): Acl[] => [{ perms, id: { scheme: 'ip', id: '127.0.0.0/8' } }]
const undo = (...words: string[]) => runTool(run, ['--server', server.connectString, ...words])
const follow = (text: string) =>
  runTool(run, [.../quorate undo (.*)/.exec(text)![1].split(' '), '--yes'])
const page = Reflect.get(HistoryPages.prototype, 'page')

async function undone(expected: number, ...words: string[]): Promise<UndoResult> {
  const { code, output, notices } = await undo(...words, '--yes', '--json')
  assert.equal(code, expected, output + notices.join())
  return JSON.parse(output) as UndoResult
}

async function refused(pattern: RegExp, ...words: string[]): Promise<void> {
  const { code, notices } = await undo(...words, '--yes')
  assert.match(notices.join(), pattern)
  assert.notEqual(code, 0)
}

async function plant(...paths: string[]): Promise<Map<string, string>> {
  for (const path of paths) await zk.create(path, path)
  await mark()
  return await stateOf(zk, paths[0])
}

async function produce(
  queue: string,
  count: number,
  value = 'old',
  acl: readonly Acl[] = openAcl,
): Promise<string[]> {
  const paths: string[] = []
  while (paths.length < count)
    paths.push(
      await zk.create(`${queue}/job-`, value, { sequential: true, createParents: true, acl }),
    )
  await mark()
  return paths
}

/** Deletes each subtree, in one new session. */
async function remove(...paths: string[]): Promise<void> {
  await using other = await server.client()
  for (const path of paths) await other.delete(path, { recursive: true })
  await mark()
}

/** The journal lacks all values, and the files have each node's path as its value, unless `isLost` selects it. */
function loseValues(
  t: TestContext,
  isLost: (path: string, isOtherServer: boolean) => boolean,
  askingFiles = (): void => {},
): void {
  t.mock.method(
    HistoryPages.prototype,
    'page',
    async function (this: HistoryPages, ...[request, client]: Parameters<typeof page>) {
      if (request.wanted?.length) askingFiles()
      const found = await page.call(this, request, client)
      for (const it of found.records)
        if (!request.wanted?.length || isLost(it.path, client !== this.zk))
          Object.assign(it, { flags: ChangeFlag.valueMissing, value: null })
        else if (it.flags === ChangeFlag.valueMissing)
          Object.assign(it, { flags: 0, value: Buffer.from(this.options.chroot! + it.path) })
      return found
    },
  )
}

test('the preview says who deleted how much, and offers the other deletes', async () => {
  const state = await plant('/p', '/p/a', '/p/a/x', '/p/b')
  await zk.create('/p/member', '', { ephemeral: true })
  await remove('/p/a')
  await remove('/p')
  const { output } = await undo('/p', '--deleted')
  assert.match(
    output,
    /^Found a delete of 2 nodes \(6 bytes\).*\nDeleted by session 0x\w+ from 127[^]*\nephemeral \/p\/member/,
  )
  assert.equal((await follow(output)).code, 0)
  assert.equal((await undone(0, '/p', '--deleted')).applied, false)
  await follow(output.slice(output.indexOf('Another')))
  await assertState(zk, '/p', state)
})

test('consumed jobs stay deleted, and new jobs keep their names', async () => {
  const jobs = await produce('/q', 8)
  await using operator = await server.client()
  await zk.delete(jobs[0])
  await operator.delete(jobs[7])
  await zk.delete(jobs[1])
  await operator.delete('/q', { recursive: true })
  for (const job of (await produce('/q', 4, 'new')).slice(0, 3)) await zk.delete(job)
  const { create, conflicts } = await undone(1, '/q', '--deleted')
  assert.deepEqual(
    [create, conflicts.map(({ path }) => path)],
    [[jobs[2], ...jobs.slice(4)], [jobs[3]]],
  )
  assert.equal(await zk.get(jobs[3]), 'new')
  assert.ok((await produce('/q', 1))[0] > jobs[7])
  await zk.set(jobs[5], 'taken')
  for (const job of jobs.slice(2, 5)) await zk.delete(job)
  assert.deepEqual((await undone(0, '/q', '--deleted')).create, [jobs[3]])
  assert.equal(await zk.get(jobs[5]), 'taken')
})

for (const newCount of [2, 6])
  test(`${newCount} new jobs with the old names and values do not count as restored`, async () => {
    const queue = `/same${newCount}`
    const jobs = await produce(queue, 4, '')
    const child = await zk.create(`${jobs[1]}/state`)
    await remove(queue)
    for (const job of await produce(queue, newCount, '')) if (job !== jobs[1]) await zk.delete(job)
    assert.deepEqual((await undone(1, queue, '--deleted')).create, jobs.toSpliced(1, 1))
    for (const job of jobs) await zk.delete(job)
    assert.deepEqual((await undone(0, queue, '--deleted')).create, [jobs[1], child])
    assert.equal((await undone(0, queue, '--deleted')).applied, false)
  })

test('an equal job that takes a name during the undo is a conflict', async () => {
  const jobs = await produce('/race', 3, '')
  await remove('/race')
  await using client = await server.client({ codec: 'bytes' })
  const prepared = await prepareUndo(client, { root: '/race', deleted: true })
  await produce('/race', 1, '')
  await prepared.apply()
  assert.equal(prepared.report().conflicts.at(-1)?.path, jobs[0])
  for (const job of jobs) await zk.delete(job)
  assert.deepEqual((await undone(0, '/race', '--deleted')).create, [jobs[0]])
})

test('if an earlier delete was much larger the operator chooses, and is offered only a preview of the reverse', async () => {
  await plant('/two')
  await produce('/two/a', 30)
  await produce('/two/b', 10)
  const state = await stateOf(zk, '/two')
  for (const queue of ['/two/a', '/two/b']) await remove(queue)
  await refused(/Several deletes/, '/two', '--deleted')
  assert.deepEqual(await zk.children('/two'), [])
  await follow((await undo('/two', '--deleted')).output.split('Another')[1])
  assert.doesNotMatch((await undone(0, '/two', '--deleted')).undoCommand!, /--yes/)
  await assertState(zk, '/two', state)
})

test('of two similar deletes the latest is undone, and the other is named', async () => {
  await plant('/twin')
  for (const queue of ['/twin/a', '/twin/b']) await produce(queue, 10)
  for (const queue of ['/twin/a', '/twin/b']) await remove(queue)
  assert.match((await undone(0, '/twin', '--deleted')).warnings.join(), /twin\/a/)
  assert.deepEqual(await zk.children('/twin'), ['b'])
})

test('a parent above the path that has lost its ACL is a conflict', async () => {
  await plant('/up', '/up/a')
  await zk.setAcl('/up', local(Perms.all))
  await remove('/up')
  await zk.create('/up')
  assert.equal((await undone(1, '/up/a', '--deleted')).conflicts[0].path, '/up')
  for (const path of ['/up', '/up/a']) await undone(0, path, '--deleted')
})

test('a delete that reaches the beginning of the history exits with 1', async (t) => {
  await plant('/cut', '/cut/a', '/cut/b')
  for (const path of ['/cut/a', '/cut/b', '/cut']) await zk.delete(path)
  t.mock.method(
    HistoryPages.prototype,
    'page',
    async function (this: HistoryPages, ...args: Parameters<typeof page>) {
      const found = await page.call(this, ...args)
      if (found.extent === undefined || args[0].wanted?.length) return found
      const { zxid } = found.records[2]
      return {
        ...found,
        records: found.records.slice(0, 2),
        extent: { ...found.extent, zxid },
      }
    },
  )
  assert.match((await undone(1, '/cut', '--deleted')).conflicts[0].reason, /before the history/)
})

test('a consumer is told from a batched delete even if sessions are hidden', async () => {
  await plant('/h')
  const jobs = await produce('/h', 6, 'old', local(Perms.all & ~Perms.admin))
  for (const job of jobs.slice(0, 2)) await zk.delete(job)
  await remove('/h')
  const { create, warnings } = await undone(0, '/h', '--deleted')
  assert.deepEqual(create, ['/h', ...jobs.slice(2)])
  assert.match(warnings.join(), /sessions are hidden/)
})

for (const order of ['listed', 'reverse'])
  for (const firstCount of [3, 12, 22, 24])
    test(`a delete that another session resumed after ${firstCount} nodes is two runs, undone in ${order} order`, async () => {
      const root = `/f-${order}-${firstCount}`
      await plant(root, `${root}/q`)
      const jobs = await produce(`${root}/q`, 24)
      const state = await stateOf(zk, root)
      await remove(...jobs.slice(0, firstCount).toReversed())
      await remove(root)
      const { output, notices } = await undo(root, '--deleted')
      assert.match(output + notices.join(), /leaves out 1 other delete/)
      const commands = output.match(/quorate undo .*--to-zxid.*/g)!
      assert.equal(commands.length, 2)
      for (const command of order === 'listed' ? commands : commands.toReversed())
        assert.equal((await follow(command)).code, 0)
      await assertState(zk, root, state)
    })

for (const restCount of [3, 20])
  test(`a cleanup stays deleted when another session deletes the other ${restCount} nodes`, async () => {
    const root = `/tenants${restCount}`
    const tenants = Array.from({ length: 12 + restCount }, (_, at) => `${root}/t${at}`)
    await plant(root, ...tenants)
    await remove(...tenants.slice(0, 12))
    const state = await stateOf(zk, root)
    await remove(root)
    const { code, output } = await undo(root, '--deleted', '--yes')
    assert.match(output, /of 12 nodes/)
    assert.equal(code, restCount < 10 ? 1 : 0)
    if (code === 1) await follow(output.split('Another')[1])
    await undo(root, '--deleted', '--yes')
    await assertState(zk, root, state)
  })

test('a container that the servers deleted comes back with its children', async () => {
  await zk.create('/box', 'label', { container: true })
  await plant('/box/a', '/box/a/b')
  const state = await stateOf(zk, '/box')
  await remove('/box/a')
  await until(async () => (await zk.exists('/box')) === null)
  await undone(0, '/box', '--deleted')
  await assertState(zk, '/box', state)
})

for (const mode of ['deleted', 'to-time'])
  test(`--${mode} gives a re-created parent its ACL before its children, even if it is interrupted`, async (t) => {
    const root = `/${mode}`
    const acl = local(Perms.all & ~Perms.create)
    await plant(root, `${root}/private`)
    await zk.setAcl(root, acl)
    const words = [root, `--${mode}`, ...(mode === 'deleted' ? [] : [await mark()])]
    await remove(root)
    await zk
      .transaction()
      .create(root, '', { container: true })
      .create(`${root}/member`, '', { ephemeral: true })
      .commit()
    const { mock } = t.mock.method(ZooKeeper.prototype, 'setAcl')
    mock.mockImplementationOnce(() => Promise.reject(new Error('killed')), 1)
    await assert.rejects(undo(...words, '--yes'), /killed/)
    assert.deepEqual((await zk.getAcl(root)).acl.slice(0, -1), acl)
    assert.match(
      JSON.stringify(await undone(mode === 'deleted' ? 0 : 1, ...words)),
      /type.* cannot be put back/,
    )
    assert.deepEqual([await zk.get(root), (await zk.getAcl(root)).acl], [root, acl])
    assert.equal((await zk.children(root)).length, 2)
  })

test('a time inside a delete exits with 1, and offers the whole undo', async () => {
  const state = await plant('/i', '/i/a', '/i/b')
  await zk.delete('/i/a')
  const time = await mark()
  await zk.delete('/i', { recursive: true })
  const { code, output } = await undo('/i', '--to-time', time, '--yes')
  assert.equal(code, 1)
  assert.equal((await follow(output)).code, 0)
  await assertState(zk, '/i', state)
})

const pathOf = (it: string): string => posix.join('/app/jobs', it)
/** Each step deletes a path, or several in a batch. `|` is the point, `~N` lets N seconds pass, and `other` changes the session. */
const stories: readonly (readonly [name: string, steps: string, half?: string])[] = [
  ['a cleaner of one leaf per second', '0 ~1 1 ~1 2 ~1 3 ~1 4 | ~1 5 ~1 6 ~1 7 ~1 8 ~1 9'],
  ['a sweep that stalls later', 'a/x a | b/x b ~3 c/x c'],
  ['a cleaner of leaves', 'a/0 a/1 a/2 a/3 a/4 | a/5 a/6 a/7 a/8 a/9'],
  ['a cleaner of deep jobs', 'a/x/y a/x a ~1 | b/x/y b/x b'],
  ['a cleaner with batches', 'a/x,a | b/x,b'],
  ['a cleaner that deletes the parent later', 'a/x a | b/x b ~30 c .'],
  ["a cleaner before another session's recursive delete", 'a/x a | other b/x b .'],
  ['a cleaner before a recursive delete, without ADMIN', 'a/x a ~1 | other b/x b .'],
  ['a consumer', '0000000001/x 0000000001 | 0000000002/x 0000000002'],
  ['a depth-first delete', 'a/x | a b/x b .', '.'],
  ['a depth-first delete, without ADMIN', 'a/x a | b/x b .', '.'],
  ['an interrupted breadth-first delete', 'b/x a/x | b a', '.'],
  ['a delete in batches', 'a/x,a/y | a/z,a', 'a'],
  ["one of a cleaner's jobs", 'a/x a ~1 b/x | b ~1 c/x c', 'b'],
]

for (const [name, story, half] of stories)
  for (const option of ['--to-time', '--to-zxid'])
    test(`${option} ${half ? 'fails inside' : 'succeeds beside'} ${name}`, async (t) => {
      let nowMs = Date.now()
      t.mock.method(Date, 'now', () => nowMs)
      await using own = await startServer()
      const defaultAcl = name.includes('ADMIN') ? local(Perms.all & ~Perms.admin) : openAcl
      let client = await own.client({ defaultAcl })
      for (const it of story.split(/[ ,]/).filter((step) => !/[|~]|other/.test(step)))
        await client.createIfAbsent(pathOf(it), '', { createParents: true })
      const whole = await stateOf(client, pathOf(half ?? '.'))
      let point = ''
      let state = whole
      for (const step of story.split(' ')) {
        nowMs += step.startsWith('~') ? 1_000 * Number(step.slice(1)) : 10
        if (step === 'other') client = await own.client()
        else if (step === '|') {
          const { mzxid } = await client.set('/', '')
          point = option === '--to-time' ? new Date(nowMs).toISOString() : String(mzxid)
          state = await stateOf(client, '/app')
        } else if (!step.startsWith('~')) {
          const batch = client.transaction()
          for (const it of step.split(',')) batch.delete(pathOf(it))
          await batch.commit()
        }
      }
      const { code, output, notices } = await undo(
        '/app',
        option,
        point,
        '--yes',
        '--server',
        own.connectString,
      )
      await assertState(client, '/app', state)
      assert.deepEqual([code, output.includes('--deleted')], half ? [1, true] : [0, false])
      const isWarned = (output + notices.join()).includes('lost nodes before that point')
      if (/per second|deep jobs|consumer/.test(name)) assert.ok(!isWarned)
      if (/sweep|of leaves|with batches/.test(name)) assert.ok(isWarned)
      if (half === undefined) return
      assert.equal((await follow(output)).code, 0)
      await assertState(client, '/app', new Map([...state, ...whole]))
    })

test('with partitions, a time between the deletes of a unit and of its parent exits with 1', async (t) => {
  const own = await BackedUpServer.start(t, partitioned)
  await own.write(2)
  await using client = new ZooKeeper(own.address)
  await client.delete('/t/u', { recursive: true })
  const time = await mark()
  await client.delete('/t')
  const { code, output } = await undo('/t', '--to-time', time, '--yes', '--server', own.address)
  assert.deepEqual([code, (await follow(output)).code], [1, 0])
  assert.equal(await client.allChildrenNumber('/t'), 3)
})

test('a backup file brings back its whole state, even for a time inside a delete', async (t) => {
  const own = await BackedUpServer.start(t)
  await own.write(2)
  const [file] = globSync(`${(await own.backUp()).path}/snapshot.*`)
  await using client = new ZooKeeper(own.address)
  await client.delete('/t/u/1')
  const words = ['/t', '--to-time', await mark(), '--from', file, '--server', own.address]
  await client.delete('/t', { recursive: true })
  assert.equal((await undone(0, ...words)).create.length, 4)
})

test('history offers the undo, also for a node that exists again', async () => {
  const state = await plant('/y', '/y/a')
  await remove('/y')
  await zk.create('/y')
  await follow((await runTool(history, ['/y', '--server', server.connectString])).output)
  await assertState(zk, '/y', state)
})

for (const container of [false, true])
  test(`history pins a delete without ADMIN${container ? ', also if the servers ended it' : ''}`, async () => {
    const root = `/pin-${container}`
    const acl = local(Perms.all & ~Perms.admin)
    await zk.create(root, '', { acl, container })
    const child = await zk.create(`${root}/a`, '', { acl })
    await remove(container ? child : root)
    await until(async () => (await zk.exists(root)) === null)
    await mark()
    await zk.create(root)
    await produce(`${root}/later`, 12)
    await remove(`${root}/later`)
    await follow((await runTool(history, [root, '--server', server.connectString])).output)
    assert.deepEqual(await zk.children(root), ['a'])
  })

test('with partitions, history names a delete by its zxid and its time', async (t) => {
  const own = await BackedUpServer.start(t, partitioned)
  await own.write(2)
  await using client = new ZooKeeper(own.address)
  for (const path of ['/t/u/1', '/t/u', '/t']) {
    await client.delete(path, { recursive: true })
    const { output } = await runTool(history, [path, '--server', own.address])
    assert.match(output, /--to-zxid \S+ --to-time/)
    assert.equal((await follow(output)).code, 0)
    assert.equal(await client.allChildrenNumber('/t'), 3)
  }
})

test('a history that is too short suggests another server', async () => {
  await refused(/another --server/, '/never', '--deleted')
  await refused(/Another --server/, '/never', '--to-time', '2020-01-01T00:00:00Z')
})

test('a zxid, or a time by either clock, finds the state before a clock was set back', async (t) => {
  await using own = await startServer()
  const client = await own.client()
  const { stat } = await client.createWithStat('/k', 'value')
  const before = await mark()
  const now = Date.now
  t.mock.method(Date, 'now', () => now() - 3_600_000)
  for (const point of [
    ['--to-time', await mark()],
    ['--to-time', before],
    ['--to-zxid', `${stat.czxid}`],
  ]) {
    await client.delete('/k')
    assert.deepEqual((await undone(0, '/k', ...point, '--server', own.connectString)).create, [
      '/k',
    ])
    assert.ok((await client.exists('/k'))!.ctime < stat.ctime)
  }
  await refused(/latest zxid is/, '/k', '--to-zxid', '0xffffffffff')
})

test('--partial lists lost values, and leaves a lost parent empty for a later undo', async (t) => {
  const state = await plant('/l', '/l/kept', '/l/lost')
  await remove('/l')
  loseValues(t, (path) => path !== '/l/kept')
  await refused(/value of 2 nodes.*--from.*--partial/, '/l', '--deleted')
  const { create, lost } = await undone(1, '/l', '--deleted', '--partial')
  assert.deepEqual(
    [create, lost],
    [
      ['/l', '/l/kept'],
      ['/l', '/l/lost'],
    ],
  )
  t.mock.restoreAll()
  await undone(0, '/l', '--deleted')
  await assertState(zk, '/l', state)
})

test('a forgotten value is told from one that is missing for another reason', async (t) => {
  await plant('/hid', '/hid/expired', '/hid/secret')
  await remove('/hid')
  loseValues(t, (path) => path === '/hid/expired')
  await refused(/^(?!.*(forgotten|DATADIR)).*such as \/hid\/expired/, '/hid', '--deleted')
  const forgot = await runTool(history, [
    '/hid/secret',
    '--forget',
    '--server',
    server.connectString,
  ])
  assert.equal(forgot.code, 0, forgot.notices.join())
  await refused(
    /1 node, such as \/hid\/secret, was forgotten.*DATADIR.*No server.*1 node, such as \/hid\/expired/,
    '/hid',
    '--deleted',
  )
  const { lost, forgotten } = await undone(1, '/hid', '--deleted', '--partial')
  assert.deepEqual([lost, forgotten], [['/hid/expired', '/hid/secret'], ['/hid/secret']])
})

test('the wait for the files outlasts --timeout, also below a chroot', async (t) => {
  const state = await plant('/w', '/w/a')
  await remove('/w/a')
  loseValues(
    t,
    () => false,
    () => {
      const { mock } = t.mock.method(SubtreeHistory.prototype, 'build', () =>
        emptySubtreePage(ChangeStatus.later),
      )
      setTimeout(() => mock.restore(), 1_600)
    },
  )
  await undone(0, '/a', '--deleted', '--timeout', '1500', '--server', `${server.connectString}/w`)
  await assertState(zk, '/w', state)
})

test('another member supplies the values that the connected one lacks', async (t) => {
  await using ensemble = await startEnsemble(3)
  const client = await ensemble.client()
  await client.delete(await client.create('/o', '/o'))
  loseValues(t, (_, isOtherServer) => !isOtherServer)
  await undone(0, '/o', '--deleted', '--server', ensemble.connectString.split(',')[0])
  assert.equal(await client.get('/o', { read: 'linearizable' }), '/o')
})

test('a server whose pages lack their extent is refused', async (t) => {
  await plant('/v', '/v/a')
  await remove('/v')
  t.mock.method(
    HistoryPages.prototype,
    'page',
    function (this: HistoryPages, ...[request]: Parameters<typeof page>) {
      return page.call(this, { ...request, wanted: undefined })
    },
  )
  await refused(/unsupported release/, '/v', '--deleted')
})

test('a limit refuses a larger undo', async () => {
  await plant('/big', '/big/a')
  const toTimeMs = Date.parse(await mark())
  await remove('/big')
  await using client = await server.client({ codec: 'bytes' })
  for (const limit of [
    { nodeCount: 1, valueBytes: 10 },
    { nodeCount: 2, valueBytes: 9 },
  ])
    for (const deleted of [true, false])
      await assert.rejects(prepareUndo(client, { root: '/big', deleted, toTimeMs, limit }), {
        code: 'UNDO_TOO_LARGE',
      })
})

test('a backup file needs no time, and supplies the values that --deleted lacks', async (t) => {
  const own = await BackedUpServer.start(t)
  const early = await own.mark()
  await own.write(2)
  const [file] = globSync(`${(await own.backUp()).path}/snapshot.*`)
  const words = ['/t', '--from', file, '--server', own.address]
  await using client = new ZooKeeper(own.address)
  await client.delete('/t', { recursive: true })
  loseValues(t, () => true)
  assert.equal((await undone(0, ...words, '--deleted')).create.length, 4)
  await client.delete('/t/u/1')
  await refused(/only one state/, ...words, '--to-time', early)
  assert.deepEqual((await undone(0, ...words)).create, ['/t/u/1'])
})

for (const source of ['stopped backups', 'backups with a gap', 'a copied data directory'])
  test(`--deleted takes values from ${source}`, async (t) => {
    const own = await BackedUpServer.start(t)
    await own.write(2)
    await own.backUp()
    await own.stop()
    const from = source.includes('backups') ? `${own.root}/copy` : own.copyData()
    const copy = (path: string): void =>
      cpSync(path, path.replace(own.directory, from), { recursive: true })
    if (source.includes('backups')) copy(own.directory)
    await own.start()
    await using client = new ZooKeeper(own.address)
    await client.delete('/t', { recursive: true })
    if (source.includes('gap')) copy((await own.backUp()).path)
    loseValues(t, () => true)
    const { create } = await undone(0, '/t', '--deleted', '--from', from, '--server', own.address)
    assert.equal(create.length, 4)
  })
