/** `quorate history --forget` on a standalone server. `interop/undo/forget.test.ts` has the ensembles. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { after, before, describe, it } from 'node:test'
import { creatorAcl, readAcl, ZooKeeper } from '@quorate/client'
import { askToForget } from '@quorate/client/changes/undo-calls'
import { changeFields, hex } from '@quorate/client/node/json-fields'
import { shellWord } from '@quorate/log/tools/printable-text'
import { forgottenPath } from '@quorate/replica/access/forgotten-paths'
import { adminLogin, adminRequest, adminSettings } from '../../../../harness/admin-api.ts'
import { ChildProgram } from '../../../../harness/child-program.ts'
import { quorateFromSource, startQuorate } from '../../../../harness/quorate-server.ts'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { openHistory, type ServerProcess } from '../../../../harness/server-process.ts'
import { run as history } from '../../src/scripting/history-command.ts'
import { run as undo } from '../../src/undo/undo-command.ts'
import { jsonLines, runTool } from '../tool-run.ts'
import { advisedUndo, mark, stateOf } from './undo-scene.ts'

const directory = scratchDirectory('forget')
const alice = 'alice:the-password-of-alice'
const settings = [...Object.entries(adminSettings).map((setting) => setting.join('=')), openHistory]

async function call(
  server: ServerProcess,
  args: readonly string[],
  login = 'stranger:x',
  command = history,
) {
  const [user, password] = login.split(':') as [string, string]
  writeFileSync(`${directory}/${user}`, password, { mode: 0o600 })
  const flags = ['--digest-user', user, '--digest-password-file', `${directory}/${user}`]
  const { code, output, notices } = await runTool(command, [
    ...args,
    '--server',
    server.address,
    ...flags,
  ])
  return { code, text: output + notices.join('\n') }
}

async function valuesOf(zk: ZooKeeper, path: string): Promise<string[]> {
  return (await zk.history(path)).entries.flatMap(({ value }) => value ?? [])
}

async function leak(zk: ZooKeeper, path: string, options: object = {}): Promise<void> {
  await zk.create(path, 'hunter2', options)
  await zk.set(path, 'new')
}

describe('forgetting', () => {
  let server: ServerProcess
  let zk: ZooKeeper
  const forget = async (path: string, login?: string) =>
    (await call(server, [path, '--forget'], login)).code
  before(async () => {
    const audit = ['audit.enable=true', `quorate.audit.file=${directory}/audit`]
    server = await startQuorate({ configuration: [...settings, ...audit] })
    zk = new ZooKeeper(server.address)
    await zk.addAuth('digest', alice)
  })
  after(async () => {
    await zk.close()
    await server.dispose()
  })

  it('hides the earlier values of a subtree, and keeps present, later and other ones', async () => {
    for (const path of ['/a', '/a/b', '/a/gone', '/ab']) await leak(zk, path)
    await zk.delete('/a/gone')
    const { code, text } = await call(server, ['/a', '--forget'])
    assert.equal(code, 0, text)
    assert.match(text, /disks.* by 20\d\d-.*3 more snapshots.*Backups/s)
    await zk.set('/a', 'later')
    const values = await Promise.all(
      ['/a', '/a/b', '/a/gone', '/ab'].map((path) => valuesOf(zk, path)),
    )
    assert.deepEqual(values, [['later', 'new'], ['new'], [], ['new', 'hunter2']])
    assert.match((await call(server, ['/a'], adminLogin)).text, /created.*\(forgotten\)/)
    await server.program.awaitOutput(/HISTORY_FORGOTTEN.*digest:stranger/)
    assert.match(
      readFileSync(`${directory}/audit`, 'utf8'),
      /stranger.*forgetHistory.*\/a\b.*success/,
    )
  })

  it('marks the value in JSON, over HTTP and in a stream, which continues', async () => {
    using start = zk.changes('/marked')
    await start.opened()
    const from = start.cursor
    await leak(zk, '/marked')
    for (const flags of [['--forget'], []])
      assert.equal(
        jsonLines((await call(server, ['/marked', '--json', ...flags])).text).at(-1)!['forgotten'],
        true,
      )
    const [origin] = await server.program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
    const page = await (await fetch(`${origin}/v1/history?path=/marked`)).text()
    assert.match(page, /"forgotten":true/)
    assert.doesNotMatch(page, /hunter2/)
    using stream = zk.changes('/marked', { from, codec: 'bytes' })
    assert.partialDeepStrictEqual((await stream.nextBatch())!.map(changeFields), [
      { type: 'created', forgotten: true },
      { value: 'new' },
    ])
  })

  it('leaves --restore and undo nothing to write', async () => {
    const { stat } = await zk.createWithStat('/undone', 'hunter2')
    const time = await mark()
    await zk.set('/undone', 'new')
    assert.equal(await forget('/undone'), 0)
    const restored = await call(server, ['/undone', '--restore', hex(stat.czxid)])
    assert.match(restored.text, /was forgotten/)
    for (const flags of [[], ['--yes'], ['--partial'], ['--partial', '--yes']]) {
      const args = ['/undone', '--to-time', time, ...flags]
      const { code, text } = await call(server, args, adminLogin, undo)
      assert.equal(code, flags.join() === '--partial' ? 0 : 1)
      assert.match(text, /1 node, such as \/undone, was forgotten.*--from DATADIR/)
      assert.doesNotMatch(text, /No server|is lost/)
    }
    assert.equal(await zk.get('/undone'), 'new')

    const advised = await runTool(undo, advisedUndo(restored.text, server.dataDirectory))
    assert.equal(advised.code, 0, advised.notices.join())
    assert.equal(await zk.get('/undone'), 'hunter2')
  })

  for (const kind of ['time', 'delete'])
    it(`leaves the values in the data directory for the undo of a ${kind}`, async () => {
      const top = await zk.create(`/from-${kind}`)
      await zk.create(`${top}/old`, 'hunter2')
      const point = kind === 'time' ? ['--to-time', await mark()] : ['--deleted']
      await mark()
      await zk.delete(`${top}/old`)
      assert.equal(await forget(top), 0)
      const preview = await call(server, [top, ...point, '--partial', '--json'], adminLogin, undo)
      assert.ok(preview.text.includes(`"lost":["${top}/old"],"forgotten":["${top}/old"]`))
      const args = [top, ...point, '--yes', '--from', server.dataDirectory]
      const { code, text } = await call(server, args, adminLogin, undo)
      assert.equal(code, 0, text)
      assert.doesNotMatch(text, /forgotten/)
      assert.equal(await zk.get(`${top}/old`), 'hunter2')
    })

  it('says what it has covered, in text and in JSON', async () => {
    await leak(zk, '/covered')
    const { mzxid, mtime } = (await zk.exists('/covered'))!
    const { text } = await call(server, ['/covered', '--forget'])
    assert.match(text, /below \/covered .* up to 20\S+Z \(zxid 0x\w+\).*can no longer use/)
    const fields = jsonLines((await call(server, ['/covered', '--forget', '--json'])).text)[0]
    for (const name of ['path', 'forgotten', 'expiresAtMs', 'snapshotCount', 'notes'])
      assert.ok(name in fields, name)
    const later = await zk.set('/covered', 'later')
    const zxid = Number(fields['untilZxid'])
    const timeMs = Number(fields['untilTimeMs'])
    assert.ok(mzxid <= zxid && zxid < later.mzxid)
    assert.ok(mtime <= timeMs && timeMs <= later.mtime)
  })

  /** Runs the command on a pseudo-terminal. Without an answer, a question makes it fail. */
  async function onTerminal(words: readonly string[], answer?: string) {
    const all = ['history', ...words, '--forget', '--server', server.address]
    const { command, args } = quorateFromSource.commandLine(all)
    const line = [command, ...args].map(shellWord).join(' ')
    const terminal = await ChildProgram.start({
      command: 'script',
      args: ['-qfec', line, '/dev/null'],
    })
    const [first] = await terminal.awaitOutput(/\[y\/N]|Forgot the/)
    const hasAsked = first === '[y/N]'
    if (hasAsked) terminal.write(answer ?? '\n')
    return { hasAsked, code: (await terminal.exited).code }
  }

  it('asks on a terminal before it affects other nodes', async () => {
    for (const path of ['/asked', '/asked/child']) await leak(zk, path)
    for (const answer of ['\n', '\u0004'])
      assert.deepEqual(await onTerminal(['/asked'], answer), { hasAsked: true, code: 1 })
    assert.deepEqual(await valuesOf(zk, '/asked/child'), ['new', 'hunter2'])
    assert.deepEqual(await onTerminal(['/asked'], 'y\n'), { hasAsked: true, code: 0 })
    assert.deepEqual(await valuesOf(zk, '/asked/child'), ['new'])
  })

  it('asks about the children of a deleted or re-created node too', async () => {
    for (const path of ['/emptied', '/emptied/child']) await leak(zk, path)
    await zk.delete('/emptied', { recursive: true })
    assert.deepEqual(await onTerminal(['/emptied']), { hasAsked: true, code: 1 })
    await zk.create('/emptied')
    assert.deepEqual(await onTerminal(['/emptied']), { hasAsked: true, code: 1 })
  })

  it('does not ask about a single node, or with --yes or --json', async () => {
    for (const path of ['/quiet', '/quiet/leaf', '/quiet/gone']) await leak(zk, path)
    await zk.delete('/quiet/gone')
    for (const words of [
      ['/quiet/leaf'],
      ['/quiet/gone'],
      ['/quiet', '--yes'],
      ['/quiet', '--json'],
    ])
      assert.deepEqual(await onTerminal(words), { hasAsked: false, code: 0 })
  })

  for (const kind of ['present', 'ephemeral', 'tightened', 'deleted', 'replaced'])
    it(`needs the owner of a private node that is ${kind}, also below an open parent`, async () => {
      const parent = await zk.create(`/${kind}`)
      const path = `${parent}/secret`
      await leak(
        zk,
        path,
        kind === 'tightened' ? {} : { acl: creatorAcl, ephemeral: kind === 'ephemeral' },
      )
      if (kind === 'tightened') await zk.setAcl(path, creatorAcl)
      if (kind === 'deleted' || kind === 'replaced') await zk.delete(path)
      if (kind === 'replaced') await zk.create(path, 'open')
      for (const top of [path, parent, '/']) assert.equal(await forget(top), 102)
      assert.ok((await valuesOf(zk, path)).includes('hunter2'))
      assert.equal(await forget(path, alice), 0)
      assert.ok(!(await valuesOf(zk, path)).includes('hunter2'))
      assert.equal(await forget(parent), 0)
    })

  it('hides a read-only node that its owner has replaced', async () => {
    await zk.delete(await zk.create('/read-only', 'hunter2', { acl: readAcl }))
    await zk.create('/read-only', 'new', { acl: creatorAcl })
    assert.deepEqual([await forget('/read-only'), await forget('/read-only', alice)], [102, 0])
    assert.deepEqual(await valuesOf(zk, '/read-only'), ['new'])
  })

  it('hides a node that was replaced within its own transaction', async () => {
    await zk
      .transaction()
      .create('/m', 'hunter2')
      .delete('/m')
      .create('/m', 'new')
      .create('/m/a')
      .commit()
    assert.equal(await forget('/m'), 0)
    assert.deepEqual(await valuesOf(zk, '/m'), ['new'])
  })

  it('is not imitated by a private ephemeral node that has briefly had the path', async () => {
    await zk.delete(await zk.create('/brief', 'shared'))
    await zk.delete(await zk.create('/brief', '', { acl: creatorAcl, ephemeral: true }))
    assert.match((await call(server, ['/brief'])).text, /shared/)
  })

  it('refuses a mistyped path, a system node and conflicting flags', async () => {
    assert.equal(await forget('/mistyped', adminLogin), 101)
    assert.equal(await forget('/zookeeper/config', adminLogin), 1)
    assert.equal((await call(server, ['/a', '--forget', '--restore', '0x1'])).code, 2)
    assert.equal((await call(server, ['/a', '--yes'])).code, 2)
    await assert.rejects(askToForget(zk, 'relative'))
  })

  it('keeps its list from clients', async () => {
    assert.equal(await forget(await zk.create('/listed')), 0)
    for (const attempt of [
      () => zk.get(forgottenPath),
      () => zk.set(forgottenPath, ''),
      () => zk.delete(forgottenPath),
    ])
      await assert.rejects(attempt, { code: 'NoAuth' })
    assert.deepEqual(await valuesOf(zk, forgottenPath), [])
  })

  it('does not list that node, so a walk of the system nodes reads them all', async () => {
    assert.equal(await forget(await zk.create('/walked')), 0)
    assert.ok((await stateOf(zk, '/zookeeper')).has('/zookeeper/cluster'))
    const [origin] = await server.program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
    const page = await fetch(`${origin}/v1/children?path=/zookeeper/cluster`)
    assert.partialDeepStrictEqual(await page.json(), { total: 0, next: null })
  })

  it('reserves a part of the list for administrators', async () => {
    await zk.create('/full')
    const paths = await Promise.all(
      ['a', 'b'].map((name) => zk.create(`/full/${name.repeat(70_000)}`)),
    )
    assert.deepEqual([await forget(paths[0]), await forget(paths[1])], [0, 1])
    assert.equal(await forget(paths[1], adminLogin), 0)
    assert.equal(await forget('/full'), 0)
  })
})

it('a tenant needs a write grant, and forgets a predecessor’s values only on a present node that it names', async () => {
  await using server = await startQuorate({ configuration: settings })
  await using zk = new ZooKeeper(server.address)
  await zk.addAuth('digest', adminLogin)
  const forget = async (path: string) => (await call(server, [path, '--forget'], alice)).code
  const grant = (allow: string) =>
    adminRequest(server, '/v1/access/grants', { subject: 'alice', path: '/t', allow }, 'PUT')
  await adminRequest(server, '/v1/access/users', { name: 'alice', password: alice.slice(6) })
  await adminRequest(server, '/v1/access/mode', { mode: 'enforce' }, 'PUT')
  await leak(zk, '/t')
  await leak(zk, '/t/old')
  await zk.delete(await zk.create('/t/gone', 'hunter2'))
  await grant('read')
  await leak(zk, '/t/own')
  assert.equal(await forget('/t/own'), 102)
  await grant('write')
  assert.deepEqual([await forget('/t/own'), await forget('/t')], [0, 102])
  assert.deepEqual([await forget('/t/old'), await forget('/t/gone')], [0, 102])
  assert.deepEqual(await valuesOf(zk, '/t'), ['new', 'hunter2'])
})

it('forgetting needs no administrator, and says when nothing purges the logs', async () => {
  await using server = await startQuorate({
    configuration: ['autopurge.purgeInterval=0', openHistory],
  })
  await using zk = new ZooKeeper(server.address)
  await leak(zk, '/a')
  assert.match((await call(server, ['/', '--forget'])).text, /until you purge/)
  assert.deepEqual(await valuesOf(zk, '/a'), ['new'])
})

it('a list of a later version hides all earlier values, and is not overwritten', async () => {
  await using server = await startQuorate({ configuration: settings })
  await using zk = new ZooKeeper(server.address)
  await zk.addAuth('digest', adminLogin)
  await leak(zk, '/a')
  await zk.create(forgottenPath, '{"version":2}', { createParents: true })
  assert.deepEqual(await valuesOf(zk, '/a'), ['new'])
  assert.match((await call(server, ['/a', '--forget'])).text, /Cannot read/)
  await server.program.awaitOutput(/FORGOTTEN_UNREADABLE/)
})

it('a request that is being checked does not keep a stopping server alive', async () => {
  await using server = await startQuorate({ configuration: [openHistory] })
  const zk = new ZooKeeper(server.address)
  assert.equal((await call(server, ['/', '--forget'])).code, 0)
  await Promise.all(Array.from({ length: 5_000 }, (_, at) => leak(zk, `/${at}`)))
  await askToForget(zk, '/')
  await zk.close()
  await server.stop()
  assert.equal(server.program.exitCode, 0)
})
