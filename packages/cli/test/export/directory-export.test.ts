/** `quorate export --directory`, against one server. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, describe, it } from 'node:test'
import { Perms, ZooKeeper } from '@quorate/client'
import { config, lockingQueue, oncePerFiring, queue, Semaphore } from '@quorate/recipes'
import { startServer } from '@quorate/testkit'
import { run as applyCommand } from '../../src/apply/apply-command.ts'
import { run as exportCommand } from '../../src/export/export-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool, type ToolRun } from '../tool-run.ts'

const scratch = scratchFolder()
const server = await startServer({ settings: { extendedTypesEnabled: 'true' } })
const zk = new ZooKeeper(server.connectString, { codec: 'bytes' })
after(async () => {
  await zk.close()
  await server[Symbol.asyncDispose]()
})

/** Exports the path to the directory of the same name in the scratch folder. */
function exported(path: string, ...args: string[]): Promise<ToolRun> {
  const target = ['--directory', join(scratch, path), '--server', server.connectString]
  return runTool(exportCommand, [path, ...target, ...args])
}

/** Applies the directory that {@link exported} has written for `source`. */
function applied(source: string, path: string, ...args: string[]): Promise<ToolRun> {
  return runTool(applyCommand, [
    join(scratch, source),
    path,
    '--server',
    server.connectString,
    ...args,
  ])
}

async function valuesOf(path: string): Promise<unknown> {
  const names = (await zk.children(path)).toSorted()
  const children = names.map(async (name) => [name, await valuesOf(`${path}/${name}`)])
  return [await zk.get(path), await Promise.all(children)]
}

/** Without the version marker, which every export must have. */
function filesOf(path: string): Record<string, string> {
  const directory = join(scratch, path)
  const files = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
  const { '.quorate-format': marker, ...others } = Object.fromEntries(
    files.map((file) => [file.slice(directory.length + 1), readFileSync(file, 'latin1')]),
  )
  assert.equal(marker, 'quorate/1 directory\n')
  return others
}

async function createAll(textByPath: Readonly<Record<string, string | null>>): Promise<void> {
  for (const [path, text] of Object.entries(textByPath))
    await zk.create(path, text === null ? null : Buffer.from(text, 'latin1'))
}

describe('export --directory', () => {
  it('writes a file for each persistent node', async () => {
    await createAll({
      '/app': 'top',
      '/app/db': null,
      '/app/db/url': 'a\r\n\u00FF',
      '/app/empty': '',
      '/app/null': null,
      '/app/.value': 'x',
    })
    await zk.create('/app/db/url/session', null, { ephemeral: true })
    const { code, output, notices } = await exported('/app')
    assert.deepEqual(filesOf('/app'), {
      '.value': 'top',
      'db/url': 'a\r\n\u00FF',
      empty: '',
      'null/.gitkeep': '',
      '%.value': 'x',
    })
    assert.equal(code, 0)
    assert.match(output, /^Exported 6 nodes to /)
    assert.deepEqual(notices, ['quorate export: Left out 1 ephemeral node.'])
  })

  it("leaves out recipes' own nodes, but not a configuration below a container", async () => {
    await createAll({ '/mixed': null, '/mixed/history': 'mine' })
    await using settings = config(zk, '/mixed/team/settings', {
      schema: { parse: (value: unknown) => value },
    })
    await settings.set({ size: 1 })
    await settings.set({ size: 2 })
    await queue(zk, '/mixed/mail').put('a')
    await lockingQueue(zk, '/mixed/work').put('b')
    await oncePerFiring(zk, '/mixed/job').run('first', () => {})
    await new Semaphore(zk, '/mixed/pool', 1).acquire()
    await zk.create('/mixed/lease', null, { ttl: 3_600_000 })
    const { notices } = await exported('/mixed')
    assert.deepEqual(filesOf('/mixed'), {
      history: 'mine',
      'team/settings': '{"size":2}',
      'team/.value': '',
      mail: '',
      work: '',
    })
    assert.match(notices.join(), /Left out \d+ recipe nodes/)
    assert.equal((await applied('/mixed', '/mixed', '--prune', '--check')).code, 0)
  })

  it('writes one file for a configuration, whose apply changes nothing', async () => {
    await using settings = config(zk, '/settings', { schema: { parse: (value: unknown) => value } })
    await settings.set({ size: 1 })
    await exported('/settings')
    assert.deepEqual(filesOf('/settings'), { '.value': '{"size":1}' })
    const before = await valuesOf('/settings')
    assert.match((await applied('/settings', '/settings', '--prune')).output, /is up to date/)
    assert.deepEqual(await valuesOf('/settings'), before)
  })

  it('writes what apply turns into an equal subtree, whose export is equal too', async () => {
    await createAll({
      '/original': null,
      '/original/both': '\u00EF\u00BB\u00BFa\r\n',
      '/original/both/.value': '\0\u00FF',
      '/original/both/%.value': '',
      '/original/.git': '',
      '/original/.git/.gitkeep': null,
      '/original/100% grüße': null,
      '/original/100% grüße/設定': 'x',
    })
    await exported('/original')
    assert.deepEqual((await applied('/original', '/copy')).notices, [])
    assert.deepEqual(await valuesOf('/copy'), await valuesOf('/original'))
    await exported('/copy')
    assert.deepEqual(filesOf('/copy'), filesOf('/original'))
  })

  it('creates nothing if a node is missing or unreadable', async () => {
    await createAll({ '/closed': 'a' })
    await zk.create('/closed/secret', null, {
      acl: [{ perms: Perms.write, id: { scheme: 'world', id: 'anyone' } }],
    })
    for (const path of ['/missing', '/closed']) {
      assert.match((await exported(path)).notices.join(), /EXPORT_UNREADABLE/)
      assert.ok(!existsSync(join(scratch, path)))
    }
    assert.equal((await exported('/closed', '--skip-unreadable')).code, 0)
    assert.deepEqual(filesOf('/closed'), { '.value': 'a' })
  })

  it('refuses a directory with files before it reads the subtree', async () => {
    mkdirSync(join(scratch, 'used'))
    writeFileSync(join(scratch, 'used/notes'), 'mine')
    const { code, notices } = await exported('/used')
    assert.equal(code, 1)
    assert.match(notices.join(), /contains "notes".*EXPORT_DIRECTORY_IN_USE/)
  })

  it('cannot be combined with --output', async () => {
    const { code, notices } = await exported('/app', '--output', join(scratch, 'app.json'))
    assert.equal(code, 2)
    assert.match(notices.join(), /only one of --output and --directory/)
  })
})
