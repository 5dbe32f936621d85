/** `quorate apply` on Quorate. `interop/` runs the shared cases on Apache ZooKeeper. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, describe, it } from 'node:test'
import { creatorAcl, openAcl, Perms } from '@quorate/client'
import { startEnsemble, startServer } from '@quorate/testkit'
import { applyCases } from './apply-cases.ts'
import { ApplyScene, type Files, numberedFiles } from './apply-scene.ts'

const server = await startServer()
const partitioned = await startEnsemble(3, {
  settings: { 'quorate.partitions': '/units/*', 'quorate.partitions.groups': 2 },
})
const partitionedAddress = partitioned.connectString.split(',')[1]
after(() => Promise.all([server.close(), partitioned.close()]))

const start = (): Promise<ApplyScene> => ApplyScene.start(server.connectString)

describe('on one server', () => applyCases(() => server.connectString))

describe('on a partitioned ensemble', () => {
  applyCases(() => partitionedAddress)

  it('says first that a change across units is not one transaction', async () => {
    await using scene = await ApplyScene.start(partitionedAddress)
    const open = ['--acl', 'world:anyone:cdrwa']
    for (const value of '12') {
      scene.write({ 'east/file': value, 'west/file': value })
      for (const flags of [[...open, '--dry-run'], open]) {
        const { code, notices } = await scene.run('apply', scene.directory, '/units', ...flags)
        assert.match(`${code} ${notices.join()}`, /^0 .*not one transaction.*partition units/)
      }
      await scene.zk.sync()
      assert.equal(await scene.zk.get('/units/west/file'), value)
    }
  })
})

describe('a conflict', () => {
  it('is also a node that was deleted and created again, or has a new ACL', async () => {
    await using scene = await start()
    const { zk, root } = scene
    await scene.applied({ a: '1' })
    for (const interfere of [
      () => zk.transaction().delete(`${root}/a`).create(`${root}/a`, '1').commit(),
      () => zk.setAcl(`${root}/a`, openAcl),
    ]) {
      scene.proxy.beforeNext(interfere)
      assert.equal((await scene.apply({ a: '2' })).code, 4)
    }
    assert.deepEqual(await scene.files(), { a: '1' })
  })
})

describe('the output', () => {
  const before = { text: 'a\nb\n', binary: Uint8Array.of(0, 255), old: 'their secret' }
  const files = { text: 'a\n\u001b[31m\r\n', binary: Uint8Array.of(0), new: 'n\n' }

  it('of a dry run is an escaped diff, and that of a real run has no value', async () => {
    await using scene = await start()
    await scene.applied(before)
    assert.deepEqual((await scene.applied(files, '--prune', '--dry-run')).split('\n'), [
      'update /binary',
      '2 bytes -> 1 byte',
      'create /new',
      '--- /dev/null',
      '+++ /new',
      '@@ -0,0 +1,1 @@',
      '+n',
      'update /text',
      '--- /text',
      '+++ /text',
      '@@ -1,2 +1,2 @@',
      ' a',
      '-b',
      String.raw`+\u001b[31m\r`,
      'delete /old',
      'Would create 1 node, update 2 and delete 1. Nothing was written.',
      '',
    ])
    assert.equal(scene.proxy.writeCount, 1)
    assert.equal(
      await scene.applied(files, '--prune'),
      'update /binary\ncreate /new\nupdate /text\ndelete /old\nCreated 1 node, updated 2 and deleted 1 in one transaction.\n',
    )
  })

  it('has the value of a protected node only on request', async () => {
    await using scene = await start()
    const login = await scene.logIn('pipeline')
    await scene.applied({ old: 'their secret' }, '--acl', 'auth::cdrwa', ...login)
    const changed = { old: 'our secret', new: 'next secret' }
    for (const format of [[], ['--json']]) {
      const flags = ['--dry-run', ...format, ...login]
      assert.doesNotMatch(await scene.applied(changed, ...flags), /secret/)
      const shown = await scene.applied(changed, '--show-protected', ...flags)
      assert.match(shown, /next secret[^]*their secret[^]*our secret/)
    }
  })

  it('is JSON on request', async () => {
    await using scene = await start()
    await scene.applied({ a: '1\n', b: '' })
    const { code, output } = await scene.apply({ a: '2\n' }, '--json', '--check')
    assert.match(`${code} ${output}`, /^3 .*"applied":false.*"diff":".*-1\\n\+2"/)
    assert.deepEqual(JSON.parse(await scene.applied({ a: '2\n' }, '--json')), {
      path: '',
      applied: true,
      atomic: true,
      changes: [{ action: 'update', path: '/a' }],
      unchangedCount: 1,
      kept: [],
    })
  })
})

describe('--prune', () => {
  const app = { 'config/a': '1', 'config/b': '2', 'config/README': 'r', 'state/c': '3' }
  const innocent: Readonly<Record<string, readonly [Files, Files]>> = {
    'renames and edits the only file': [{ a: '1' }, { b: '2' }],
    'renames the only directory': [
      { 'v1/a': '1', 'v1/b': '2' },
      { 'v2/a': '1', 'v2/b': '2' },
    ],
    'removes most files': [numberedFiles(100, '1'), { 'd1/f1': '2' }],
    'adds many files and removes one': [{ a: '1', 'd0/f0': '1' }, numberedFiles(100, '2')],
  }
  const mistyped: Readonly<Record<string, readonly [Files, Files]>> = {
    'a path that lacks its last component': [app, { a: '1', b: '2', README: 'r' }],
    'the parent of the directory': [{ a: '1' }, { 'config/a': '1' }],
    'an unrelated directory with one common name': [
      { ...numberedFiles(20, '1'), README: 'r' },
      { a: '', b: '', c: '', d: '', e: '', README: 'other' },
    ],
  }

  for (const [title, [first, second]] of Object.entries(innocent))
    it(title, async () => {
      await using scene = await start()
      await scene.applied(first, '--prune')
      await scene.applied(second, '--prune')
      assert.deepEqual(await scene.files(), second)
    })

  for (const [title, [first, second]] of Object.entries(mistyped))
    it(`refuses ${title}, unless it is forced`, async () => {
      await using scene = await start()
      await scene.applied(first)
      for (const flags of [['--dry-run'], []]) {
        const { code, notices } = await scene.apply(second, '--prune', ...flags)
        assert.match(`${code} ${notices.join()}`, /^1 .*--force.*APPLY_UNRELATED/)
      }
      assert.deepEqual(await scene.files(), first)
      await scene.applied(second, '--prune', '--force')
      assert.deepEqual(await scene.files(), second)
    })

  it('refuses a missing directory, and one with only .git', async () => {
    await using scene = await start()
    await scene.applied({ a: '1' })
    assert.match((await scene.apply({}, '--prune', '--force')).notices[0], /DIRECTORY_UNREADABLE/)
    assert.match((await scene.apply({ '.git/HEAD': '' }, '--prune')).notices[0], /DIRECTORY_EMPTY/)
    assert.deepEqual(await scene.files(), { a: '1' })
  })

  it('keeps /zookeeper, and the nodes that it cannot read', async () => {
    await using own = await startServer()
    await using scene = await ApplyScene.start(own.connectString)
    await scene.logIn('owner')
    await scene.zk.create('/private', 'secret', { acl: creatorAcl })
    scene.write({ a: '1', b: '2' })
    const prune = (...flags: string[]) =>
      scene.run('apply', scene.directory, '/', '--prune', ...flags)
    assert.match((await prune()).notices[0], /APPLY_UNRELATED/)
    const { output } = await prune('--force', '--acl', 'world:anyone:cdrwa')
    assert.match(output, /keep \/private \(not readable\)\nkeep \/zookeeper /)
    assert.deepEqual((await scene.zk.children('/')).toSorted(), ['a', 'b', 'private', 'zookeeper'])
  })
})

describe('a new node', () => {
  it("gets its protected siblings' ACL below an open parent, and needs --acl if they differ", async () => {
    await using scene = await start()
    const { zk, root } = scene
    const login = await scene.logIn('owner')
    await zk.create(root, '')
    await zk.create(`${root}/first`, 'secret', { acl: creatorAcl })
    await scene.applied({ second: 'secret' }, ...login)
    assert.deepEqual(
      (await zk.getAcl(`${root}/second`)).acl,
      (await zk.getAcl(`${root}/first`)).acl,
    )
    await zk.create(`${root}/public`, 'text')
    assert.match(
      (await scene.apply({ third: '?' }, ...login)).notices[0],
      /third.*--acl.*APPLY_REFUSED/,
    )
    await scene.applied({ third: '?' }, '--acl', 'auth::cdrwa', ...login)
  })

  it('stays open beside a protected directory', async () => {
    await using scene = await start()
    const login = await scene.logIn('owner')
    await scene.applied({ public: '1' })
    await scene.zk.create(`${scene.root}/secrets`, '', { acl: creatorAcl })
    await scene.applied({ other: '2' }, ...login)
    assert.deepEqual((await scene.zk.getAcl(`${scene.root}/other`)).acl, openAcl)
  })

  it("gets its parent's ACL even if the user may not see the hashes in it", async () => {
    await using scene = await start()
    const login = await scene.logIn('pipeline')
    await scene.zk.create(scene.root, '', {
      acl: [{ ...creatorAcl[0], perms: Perms.all & ~Perms.admin }],
    })
    await scene.applied({ 'new/secret': 's' }, ...login)
    assert.deepEqual(await scene.files(), { 'new/secret': 's' })
    assert.match(
      (await scene.apply({ 'new/secret': 's' })).notices[0],
      /Cannot compare.*APPLY_REFUSED/,
    )
  })

  it('is refused below an ephemeral node', async () => {
    await using scene = await start()
    await scene.zk.create(`${scene.root}/member`, '', { ephemeral: true, createParents: true })
    assert.match(
      (await scene.apply({ a: '', 'member/b': '' })).notices[0],
      /ephemeral.*APPLY_REFUSED/,
    )
    assert.equal(scene.proxy.writeCount, 0)
  })
})

it('takes an export file, whose versions it ignores', async () => {
  await using scene = await start()
  const { zk, root } = scene
  const file = join(scene.scratch, 'export.json')
  await scene.applied({ a: '1', b: '1' })
  for (const value of '23') await zk.set(`${root}/b`, value)
  await scene.run('export', root, '--output', file)
  await zk.transaction().set(`${root}/a`, '2').delete(`${root}/b`).create(`${root}/c`, '').commit()
  assert.equal((await scene.run('apply', file, root, '--prune')).code, 0)
  assert.deepEqual(await scene.files(), { a: '1', b: '3' })
  const stats = [await zk.exists(`${root}/a`), await zk.exists(`${root}/b`)]
  assert.deepEqual(
    stats.map((stat) => stat!.version),
    [2, 0],
  )
})

it('creates a missing chroot and missing parents', async () => {
  await using scene = await start()
  scene.write({ a: '1' })
  const chroot = ['--server', server.connectString + scene.root]
  assert.equal((await scene.run('apply', scene.directory, '/app/config', ...chroot)).code, 0)
  assert.deepEqual(await scene.files(), { 'app/config/a': '1' })
})

it('goes in small transactions if the server has a lower request limit than was named', async () => {
  await using strict = await startServer({ settings: { 'jute.maxbuffer': '65536' } })
  await using scene = await ApplyScene.start(strict.connectString)
  const files = numberedFiles(200, 'x'.repeat(1_000))
  const { code, notices } = await scene.apply(files)
  assert.match(`${code} ${notices.join()}`, /^0 .*not one transaction/)
  assert.deepEqual(await scene.files(), files)
})
