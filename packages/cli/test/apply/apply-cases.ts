/** What `quorate apply` guarantees on Quorate, on a partitioned ensemble and on Apache ZooKeeper. */
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { creatorAcl, Perms, type ZooKeeper } from '@quorate/client'
import { config } from '@quorate/recipes'
import { disabledIdsCodec } from '@quorate/recipes/discovery/disabled-mark'
import { ApplyScene, type Files, numberedFiles } from './apply-scene.ts'

type Interference = (zk: ZooKeeper, root: string) => Promise<unknown>

const interferences: readonly (readonly [what: string, node: string, Interference])[] = [
  ['a new value', 'changed', (zk, root) => zk.set(`${root}/changed`, 'theirs')],
  ['a node that appears', 'new', (zk, root) => zk.create(`${root}/new`, 'theirs')],
  ['a node that is deleted', 'changed', (zk, root) => zk.delete(`${root}/changed`)],
  ['a new value of a node to prune', 'old', (zk, root) => zk.set(`${root}/old`, 'theirs')],
  ['a child below a node to prune', 'old', (zk, root) => zk.create(`${root}/old/child`, '')],
]

export function applyCases(address: () => string): void {
  const test = (title: string, body: (scene: ApplyScene) => Promise<void>): void =>
    void it(title, async () => {
      await using scene = await ApplyScene.start(address())
      await body(scene)
    })

  test('never shows a concurrent reader half of a change', atomicity)
  test('writes no unchanged node, and so fires none of their watches', unchanged)
  test('prunes, but keeps the nodes of sessions and recipes, and their ancestors', pruning)
  test('prunes nothing below the empty directory of a missing submodule', submodule)
  test('puts no disabled instance of a service back into rotation', rotation)
  test("gives a new node its parent's ACL, and leaves existing ACLs", inheritance)
  test("adds its values to a configuration's history, and gives no other node one", versions)
  test('says so first if a change exceeds one request, and deletes last', oversized)

  for (const [what, node, interfere] of interferences)
    test(`reports ${what} after the plan as a conflict, and writes nothing`, async (scene) => {
      await scene.applied({ a: '1', changed: '1', old: '1' })
      scene.proxy.beforeNext(() => interfere(scene.zk, scene.root))
      const { code, notices } = await scene.apply({ a: '2', changed: '2', new: '2' }, '--prune')
      assert.match(
        notices.join(),
        new RegExp(`${scene.root}/${node} .*Nothing was written.*SUBTREE_CHANGED`),
      )
      assert.deepEqual([code, (await scene.files())['a']], [4, '1'])
    })

  for (const loss of ['lose the request', 'lose the reply'] as const)
    test(`applies a change once if the network should ${loss}`, async (scene) => {
      await scene.applied({ a: '1', old: '1' })
      scene.proxy.beforeNext(loss)
      const output = await scene.applied({ a: '2', new: '2' }, '--prune')
      assert.match(output, /Created 1 node, updated 1 and deleted 1 in one transaction/)
      assert.deepEqual(await scene.files(), { a: '2', new: '2' })
      assert.equal((await scene.zk.exists(`${scene.root}/a`))!.version, 1)
    })
}

async function atomicity(scene: ApplyScene): Promise<void> {
  await scene.applied(numberedFiles(300, '0'))
  const reads = ['d0/f0', 'd5/f155', 'd9/f299'].map((name) => ({ get: `${scene.root}/${name}` }))
  const views = new Set<string>()
  const reading = (async () => {
    while (!views.has('333')) {
      const results = await scene.zk.multiRead(reads)
      views.add(results.map((read) => (read.error ? read.error.code : read.value)).join(''))
    }
  })()
  for (const value of '123') await scene.applied(numberedFiles(300, value))
  await reading
  assert.match([...views].join(), /^(?:(\d)\1\1,?)+$/)
  assert.equal(scene.proxy.writeCount, 4)
}

async function unchanged(scene: ApplyScene): Promise<void> {
  const { zk, root, proxy } = scene
  const files = { same: 'a\r\n', empty: '', 'directory/file': '1' }
  await scene.applied(files)
  await zk.set(`${root}/empty`, null, { codec: 'bytes' })
  await zk.set(`${root}/directory`, 'set by hand')
  const fired: string[] = []
  for (const name of ['', '/same', '/empty', '/directory', '/directory/file'])
    await zk.get(root + name, { watch: () => void fired.push(name) })
  assert.equal(await scene.applied(files), ' is up to date, with 5 nodes.\n')
  assert.equal(proxy.writeCount, 1)
  await scene.applied({ ...files, 'directory/file': '2' })
  await scene.files()
  assert.deepEqual(fired, ['/directory/file'])
  assert.match(
    await scene.applied({ ...files, 'directory/file': '2' }, '--prune'),
    /^update \/directory\n/,
  )
  assert.equal(await zk.get(`${root}/directory`), '')
}

async function pruning(scene: ApplyScene): Promise<void> {
  const { zk, root } = scene
  await scene.applied({ config: '1', 'gone/deep/file': '1', 'live/file': '1', history: 'a file' })
  await zk.create(`${root}/live/member`, 'up', { ephemeral: true })
  await zk.create(`${root}/config/history`, '')
  await zk.create(`${root}/config/history/0000000000`, 'entry')
  assert.equal((await scene.apply({ config: '1' }, '--check')).code, 0)
  assert.equal((await scene.apply({ config: '1' }, '--check', '--prune')).code, 3)
  const output = await scene.applied({ config: '1' }, '--prune')
  assert.match(
    output,
    /keep \/config\/history .*\nkeep \/live .*\nkeep \/live\/member \(ephemeral\)/,
  )
  assert.deepEqual(await scene.files(), {
    'config/history/0000000000': 'entry',
    'live/member': 'up',
  })
  assert.equal((await scene.apply({ config: '1' }, '--check', '--prune')).code, 0)
}

async function submodule(scene: ApplyScene): Promise<void> {
  const files = { a: '1', 'module/b': '1', 'other/c': '1' }
  const applyWithEmpty = (name: string, present: Files, ...flags: string[]) => {
    scene.write(present)
    mkdirSync(join(scene.directory, name))
    return scene.run('apply', scene.directory, scene.root, '--prune', ...flags)
  }
  await scene.applied(files)
  const rest = { a: '2', 'other/c': '1' }
  const { notices } = await applyWithEmpty('module', rest)
  assert.match(notices.join(), /module is empty.*DIRECTORY_EMPTY/)
  assert.deepEqual(await scene.files(), files)
  assert.equal((await applyWithEmpty('new', files)).code, 0)
  assert.equal((await applyWithEmpty('module', rest, '--force')).code, 0)
  await scene.applied({ a: '2', 'other/.gitkeep': '' }, '--prune')
  assert.deepEqual(Object.keys(await scene.files()), ['a', 'other'])
}

async function rotation(scene: ApplyScene): Promise<void> {
  const path = `${scene.root}/web`
  await scene.applied({ 'web/.gitkeep': '' })
  await scene.zk.set(path, ['one'], { codec: disabledIdsCodec })
  await scene.applied({ 'web/.gitkeep': '' }, '--prune')
  await scene.applied({ web: '' })
  assert.deepEqual(await scene.zk.get(path, { codec: disabledIdsCodec }), ['one'])
}

async function inheritance(scene: ApplyScene): Promise<void> {
  const { zk, root } = scene
  const login = await scene.logIn('owner')
  const readable = [...creatorAcl, { id: { scheme: 'world', id: 'anyone' }, perms: Perms.read }]
  await zk.create(root, '', { acl: creatorAcl })
  await zk.create(`${root}/public`, '1', { acl: readable })
  await scene.applied({ public: '2', 'new/secret': 's' }, ...login)
  const aclOf = async (name: string) => (await zk.getAcl(root + name)).acl
  assert.deepEqual(
    [await aclOf('/new'), await aclOf('/new/secret')],
    [await aclOf(''), await aclOf('')],
  )
  assert.equal((await aclOf('/public')).length, 2)
  await scene.applied({ public: '3', 'named/file': '' }, '--acl', 'world:anyone:r', ...login)
  assert.deepEqual([await aclOf('/named'), (await aclOf('/public')).length], [[readable[1]], 2])
}

async function oversized(scene: ApplyScene): Promise<void> {
  const flags = ['--prune', '--jute-maxbuffer', '4000']
  await scene.applied({ ...numberedFiles(100, '1'), old: '1' })
  const files = { ...numberedFiles(200, '2'), 'd0/f0': 'x'.repeat(3_900) }
  assert.match(
    (await scene.apply(files, ...flags, '--dry-run')).notices.join(),
    /not one transaction/,
  )
  scene.proxy.beforeNext(() => scene.zk.set(`${scene.root}/d5/f55`, 'theirs'))
  const { code, notices } = await scene.apply(files, ...flags)
  assert.match(
    notices.join('\n'),
    /not one transaction.*\n.*d5\/f55 has been changed.*It has created/,
  )
  const { old, 'd5/f55': theirs } = await scene.files()
  assert.deepEqual([code, old, theirs], [4, '1', 'theirs'])
  assert.equal((await scene.apply(files, ...flags)).code, 0)
  assert.deepEqual(await scene.files(), files)
}

function others(value: string): Files {
  return { plain: value, 'named/.value': value, 'named/history/a': '' }
}

async function versions(scene: ApplyScene): Promise<void> {
  const { zk, root } = scene
  const options = { schema: { parse: Number } }
  await scene.applied({ rate: '1', ...others('1') })
  await using first = config(zk, `${root}/rate`, options)
  await first.set(2)
  await first.close()
  await zk.set(`${root}/rate`, '3')
  for (const value of ['4', '5']) await scene.applied({ rate: value, ...others(value) }, '--prune')

  await zk.sync()
  await using later = config(zk, `${root}/rate`, options)
  const values = (await later.history()).map(({ value }) => value)
  assert.deepEqual(values, [5, 4, 3, 2, 1])
  await later.rollBack(3)
  assert.equal(later.value, 4)
  assert.deepEqual(await zk.children(`${root}/plain`), [])
  assert.deepEqual(await zk.children(`${root}/named/history`), ['a'])
}
