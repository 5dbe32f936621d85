/** `quorate export` and `quorate import`, against one server. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { creatorAcl, openAcl, Perms, ZooKeeper } from '@quorate/client'
import { counted } from '@quorate/protocol/platform/message-parts'
import { startServer } from '@quorate/testkit'
import { run as exportCommand } from '../../src/export/export-command.ts'
import { run as importCommand } from '../../src/import/import-command.ts'
import { JsonSplitter } from '../../../data-tools/src/subtree/json-splitter.ts'
import { WriteProxy } from '../apply/write-proxy.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { fixture, runTool, type ToolRun } from '../tool-run.ts'

const scratch = scratchFolder()
const server = await startServer({ settings: { extendedTypesEnabled: 'true' } })
const zk = new ZooKeeper(server.connectString, { codec: 'bytes' })
after(async () => {
  await zk.close()
  await server[Symbol.asyncDispose]()
})

const sample = fixture('export-v3.json').toString()
const empty = new Uint8Array(0)

function exported(...args: string[]): Promise<ToolRun> {
  return runTool(exportCommand, ['--server', server.connectString, ...args])
}

function imported(contents: string | Buffer, ...args: string[]): Promise<ToolRun> {
  const file = join(scratch, 'input.json')
  writeFileSync(file, contents)
  return runTool(importCommand, [file, '--server', server.connectString, ...args])
}

function keyOf({ path }: { readonly path: string }): string {
  return path.replaceAll('/', '\0')
}

describe('export and import', () => {
  it('reproduce the fixture: values, types, and ACLs that forbid creating children', async () => {
    assert.deepEqual((await imported(sample)).notices, [])
    assert.deepEqual([...(await zk.get('/app/binary'))!], [0, 255])
    assert.equal(await zk.get('/app/container/null'), null)
    assert.deepEqual(await zk.nodeType('/app/ttl'), { type: 'ttl', ttl: 86_400_000_000 })
    await zk.create('/app/binary/lock', empty, { ephemeral: true })
    const { output, notices } = await exported('/app')
    assert.equal(output, sample.replace('"sequence":3', '"sequence":4'))
    assert.deepEqual(notices, ['quorate export: Left out 1 ephemeral node.'])
    assert.equal((await imported(sample, '--existing', 'overwrite')).code, 0)
  })

  it('accept a file that an editor or jq has rewritten', async () => {
    const { nodes, ...head } = JSON.parse(sample) as Record<string, unknown>
    const edited = `\uFEFF${JSON.stringify({ nodes, ...head }, undefined, 2).replaceAll('\n', ' \r\n')}\r\n`
    for (const encoding of ['utf8', 'utf16le'] as const) {
      const to = `/copies/${encoding}`
      assert.deepEqual((await imported(Buffer.from(edited, encoding), '--to', to)).notices, [])
      assert.equal((await exported(to)).output, sample.replaceAll('"/app', `"${to}`))
    }
  })

  it('read version 2, whose nodes have no versions', async () => {
    const old = fixture('export-v2.json').toString().replaceAll('"/app', '"/v2')
    assert.deepEqual((await imported(old)).notices, [])
    assert.equal((await exported('/v2')).output, old.replace('"version":2', '"version":3'))
  })

  it('keep the version of a read-only parent whose value fits in no multi', async () => {
    const long = sample.replaceAll('"/app', '"/long').replace(/grüß.*?\\n/, 'x'.repeat(1_048_520))
    assert.deepEqual((await imported(long)).notices, [])
    assert.ok((await exported('/long')).output === long)
  })

  it('read gzip, and refuse it if it is cut off', async () => {
    const gzipped = gzipSync(sample)
    const cut = await imported(gzipped.subarray(0, -4), '--to', '/gzipped')
    assert.match(cut.notices.join(), /Nothing was written.*IMPORT_FILE_INVALID/)
    assert.deepEqual((await imported(gzipped, '--to', '/gzipped')).notices, [])
    assert.equal((await exported('/gzipped')).output, sample.replaceAll('"/app', '"/gzipped'))
  })

  it('validate the whole file before the first write', async () => {
    const edits = [
      ['"version":3', '"version":4', /version is 4/],
      [':2500', ':2147483648', /"version" must be/],
      [':700', ':-1', /"sequence" must be/],
      [':700', ':2147483648', /"sequence" must be/],
      ['\n]}', '', /before the JSON is complete/],
      ['\n]}', ',\n]}', /not valid JSON/],
      ['\n]}', ',7]}', /one list of objects/],
      ['AP8=', 'AP8', /line 3.*base64/],
      ['-7,"acl"', '-7,"acls"', /unknown field "acls"/],
      ['/app/ttl', '/app/binary', /appears twice/],
      ['/app/ttl', '/other/ttl', /does not follow its parent/],
      ['/app/ttl', '/app/../x', /relative component/],
      ['"ra"', '"rx"', /letters/],
      ['"data":"t"', `"data":"${'x'.repeat(1_048_576)}"`, /jute-maxbuffer/],
    ] as const
    for (const [from, to, expected] of edits) {
      const { code, notices } = await imported(sample.replace(from, to), '--to', '/invalid')
      assert.match(notices[0], expected)
      assert.match(notices[0], /\(IMPORT_FILE_INVALID\)$/)
      assert.equal(code, 1)
    }
    assert.match(
      (await imported(sample, '--to', '/zookeeper/x')).notices[0],
      /belongs to the server/,
    )
    assert.equal((await imported(sample, '--to', '/invalid', '--dry-run')).code, 0)
    assert.equal(await zk.exists('/invalid'), null)
  })

  it('refuse, keep or overwrite existing nodes', async () => {
    await zk.create('/used', Uint8Array.of(1))
    await zk.create('/used/binary', Uint8Array.of(2))
    assert.match((await imported(sample, '--to', '/used')).notices[0], /IMPORT_NODE_EXISTS/)
    assert.deepEqual(await zk.children('/used'), ['binary'])
    const { output } = await imported(sample, '--to', '/used', '--existing', 'skip')
    assert.equal(output, 'Created 3 nodes at /used, and kept 2 existing nodes.\n')
    assert.deepEqual([...(await zk.get('/used/binary'))!], [2])
    assert.equal((await imported(sample, '--to', '/used', '--existing', 'overwrite')).code, 0)
    assert.equal(
      (await exported('/used')).output,
      sample.replaceAll('"/app', '"/used').replace('AP8=",', '$&"version":1,'),
    )
  })

  it('create each node once if a multi is refused while later ones are in flight', async () => {
    const parents = Array.from({ length: 10 }, (_, at) => `/many/p${at}`)
    const paths = parents.flatMap((parent) => [
      parent,
      ...Array.from({ length: 150 }, (_, at) => `${parent}/n${at}`),
    ])
    const nodes = ['/many', ...paths].map((path) => ({ path, data: 'x'.repeat(100), version: 2 }))
    const file = JSON.stringify({ format: 'quorate-export', version: 3, root: '/many', nodes })
    await zk.create('/many/p0/n7', Uint8Array.of(1), { createParents: true })
    await using proxy = await WriteProxy.start(server.connectString)
    proxy.beforeNext(() => zk.create('/many/p0/n8', Uint8Array.of(1)))
    const { output } = await imported(file, '--existing', 'skip', '--server', proxy.address)
    assert.match(output, /not one transaction, because another client has just created/)
    assert.ok(output.endsWith(`${counted(1_507, 'node')} at /many, and kept 4 existing nodes.\n`))
    assert.equal(await zk.allChildrenNumber('/many'), paths.length)
    assert.equal((await zk.exists(paths.at(-1)!))?.version, 2)
  })

  it('write nothing if the server refuses a node of an import that fits one transaction', async () => {
    const { notices } = await imported(sample.replace('127.0.0.1', 'nonsense'), '--to', '/none/app')
    assert.match(notices[0], /at \/none\/app\/container.*Nothing was written.*IMPORT_INCOMPLETE/)
    assert.equal(await zk.exists('/none'), null)
  })

  it('show no value in a dry run, and overwrite in one transaction', async () => {
    const nodes = ['/shown', '/shown/a', '/shown/b'].map((path) => ({ path, data: 'new\n' }))
    const file = JSON.stringify({ format: 'quorate-export', version: 3, root: '/shown', nodes })
    await zk.create('/shown', Buffer.from('new\n'))
    await zk.create('/shown/a', Buffer.from('old\n'))
    const overwrite = ['--existing', 'overwrite']
    const { output } = await imported(file, ...overwrite, '--dry-run')
    assert.match(output, /^update \/shown\/a\ncreate \/shown\/b\nDry run: [^\n]*\n$/)
    const kept = await imported(file, '--existing', 'skip', '--dry-run')
    assert.match(kept.output, /^keep \/shown\/a \(differs: value\)\ncreate /)
    assert.equal((await imported(file, ...overwrite)).code, 0)
    const [root, a, b] = await Promise.all(nodes.map(({ path }) => zk.exists(path)))
    assert.deepEqual([root!.version, a!.mzxid], [0, b!.czxid])
  })

  it('overwrite the nodes that another client changes or creates meanwhile', async () => {
    const names = ['changed', 'raised', 'created', 'equal']
    const nodes = ['/busy', ...names.map((name) => `/busy/${name}`)].map((path) => ({
      path,
      data: 'file',
      version: path === '/busy/raised' ? 2 : 0,
    }))
    const file = JSON.stringify({ format: 'quorate-export', version: 3, root: '/busy', nodes })
    for (const { path } of nodes.slice(0, 3)) await zk.create(path, Buffer.from('old'))
    await using proxy = await WriteProxy.start(server.connectString)
    proxy.beforeNext(async () => {
      for (const name of ['changed', 'raised', 'raised', 'raised'])
        await zk.set(`/busy/${name}`, Buffer.from('theirs'))
      await zk.create('/busy/created', Buffer.from('theirs'))
      await zk.create('/busy/equal', Buffer.from('file'))
    })
    const { code, output } = await imported(file, '--existing=overwrite', '--server', proxy.address)
    assert.match(output, /has just changed \/busy\/changed.*\n.*overwrote 5 existing nodes/)
    for (const { path } of nodes) assert.equal(await zk.get(path, { codec: 'utf8' }), 'file')
    assert.deepEqual([code, (await zk.exists('/busy/equal'))!.version], [0, 0])
  })

  it('report a refused write, and still remove the temporary ACL entries', async () => {
    const invalid = sample.replace('127.0.0.1', 'nonsense')
    const { output, notices } = await imported(invalid, '--to', '/half', '--jute-maxbuffer', '400')
    assert.match(output, /^The import is not one transaction/)
    assert.match(notices[0], /at \/half\/container.*InvalidACL.*IMPORT_INCOMPLETE/)
    assert.equal((await zk.getAcl('/half')).acl.length, 1)
  })

  it('do not advise overwriting the nodes that the user asked to keep', async () => {
    const invalid = sample.replace('127.0.0.1', 'nonsense')
    const { notices } = await imported(invalid, '--to', '/kept', '--existing', 'skip')
    assert.match(notices[0], /repeat the import with --existing skip.*IMPORT_INCOMPLETE/)
  })

  it('give every node and missing parent the ACL of --acl', async () => {
    const args = ['--to', '/own/er/app', '--acl', 'ip:127.0.0.1:r']
    assert.deepEqual((await imported(fixture('export-v1.json'), ...args)).notices, [])
    const acl = [{ perms: Perms.read, id: { scheme: 'ip', id: '127.0.0.1' } }]
    for (const path of ['/own', '/own/er', '/own/er/app', '/own/er/app/container/null'])
      assert.deepEqual((await zk.getAcl(path)).acl, acl)
  })

  it('create a missing chroot with the missing parents', async () => {
    const args = ['--to', '/a/app', '--server', `${server.connectString}/new/root`]
    assert.deepEqual((await imported(sample, ...args)).notices, [])
    assert.deepEqual(await zk.children('/new/root/a'), ['app'])
  })

  it('export a wide and deep tree in order, also if the server refuses batched reads', async () => {
    await using strict = await startServer({ settings: { 'multiRead.maxOps': '1' } })
    const paths = ['/tree']
    for (let at = 1; at < 1_500; at++) paths.push(`${paths[at < 600 ? 0 : at - 300]}/n${at}`)
    const nodes = paths.map((path, at) => ({ path, data: 'x'.repeat(at % 100 === 1 ? 20_000 : 9) }))
    const file = join(scratch, 'tree.json')
    writeFileSync(
      file,
      JSON.stringify({ format: 'quorate-export', version: 3, root: '/tree', nodes }),
    )
    for (const { connectString } of [server, strict]) {
      assert.equal((await runTool(importCommand, [file, '--server', connectString])).code, 0)
      const { output } = await runTool(exportCommand, ['/tree', '--server', connectString])
      assert.deepEqual(
        (JSON.parse(output) as { nodes: typeof nodes }).nodes.map(({ path, data }) => ({
          path,
          data,
        })),
        nodes.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1)),
      )
    }
  })

  it('never write a silently incomplete export', async () => {
    await using owner = new ZooKeeper(server.connectString)
    await owner.addAuth('digest', 'owner:secret')
    await owner.create('/guarded', '')
    await owner.create('/guarded/closed', 'secret', { acl: creatorAcl })
    await owner.create('/guarded/closed/child', '', { acl: creatorAcl })
    await owner.create('/guarded/masked', '', {
      acl: [...creatorAcl, { ...openAcl[0], perms: Perms.read }],
    })
    const file = join(scratch, 'guarded.json')
    assert.match((await exported('/guarded', '--output', file)).notices[0], /EXPORT_UNREADABLE/)
    assert.ok(!existsSync(file))
    assert.equal((await exported('/guarded', '--skip-unreadable')).notices.length, 2)
    assert.doesNotMatch((await exported('/', '--skip-unreadable')).output, /zookeeper/)
    writeFileSync(join(scratch, 'password'), 'secret\n')
    const login = ['--digest-user', 'owner', '--digest-password-file', join(scratch, 'password')]
    assert.equal((await exported('/guarded', '--output', file, ...login)).code, 0)
    assert.equal(statSync(file).mode & 0o777, 0o600)
    assert.equal((await imported(readFileSync(file), '--to', '/moved', ...login)).code, 0)
    assert.equal(
      (await exported('/moved', ...login)).output,
      readFileSync(file, 'utf8').replaceAll('/guarded', '/moved'),
    )
  })
})

const split = (node: string) => [...new JsonSplitter().push(`{"nodes":[${node},${node}]}`)]

describe('JsonSplitter', () => {
  it('refuses deep nesting, and a node with too many values, before they are parsed', () => {
    assert.throws(() => split(`{"data":${'['.repeat(40)}`), /line 1 is nested more than 32 levels/)
    assert.throws(() => [...new JsonSplitter().push('['.repeat(40))], /nested more than 32 levels/)
    assert.throws(() => split(`{"acl":[${'{},'.repeat(130_000)}{}]}`), /more than 250000 JSON/)
  })

  it('accepts an ACL that fills a request, and a value that is deeply nested JSON', () => {
    const acl = Array.from({ length: 50_000 }, () => ({ scheme: 'ip', id: '::1', perms: 'r' }))
    assert.equal(split(JSON.stringify({ acl, data: '['.repeat(300_000) })).length, 2)
  })

  it('finds the same nodes as JSON.parse, wherever the chunks end', () => {
    let seed = 1
    const below = (limit: number): number => (seed = (seed * 48_271) % 0x7fff_ffff) % limit
    const text = (): string =>
      Array.from({ length: below(8) }, () => '"\\{}[],\né'[below(9)]).join('')
    for (let round = 0; round < 500; round++) {
      const nodes = Array.from({ length: 1 + below(5) }, () => ({ [text()]: [{ a: text() }] }))
      const root = text()
      const json = JSON.stringify({ root, nodes }, undefined, below(3))
      const splitter = new JsonSplitter()
      const found: unknown[] = []
      for (let at = 0; at < json.length;)
        for (const piece of splitter.push(json.slice(at, (at += below(9)))))
          found.push(JSON.parse(piece.text))
      assert.deepEqual(found, nodes)
      assert.deepEqual(JSON.parse(splitter.end()), { root, nodes: [{}] })
    }
  })
})
