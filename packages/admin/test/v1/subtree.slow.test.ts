import assert from 'node:assert/strict'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { creatorAcl } from '@quorate/client'
import { startEnsemble } from '@quorate/testkit'
import { importSchema } from '../../src/v1/contract/subtree.ts'
import { send, startAdminServer } from '../admin-fixture.ts'

interface Served {
  readonly adminUrl: string
}

const exportOf = ({ adminUrl }: Served, path: string, headers = {}) =>
  send(`${adminUrl}/v1/export?path=${path}`, { headers })

const importOf = ({ adminUrl }: Served, query: string, body: string | Uint8Array, headers = {}) =>
  send(`${adminUrl}/v1/import?${query}`, {
    method: 'POST',
    body,
    headers: { 'content-type': 'application/octet-stream', ...headers },
  })

test('a subtree that spans units is exported from one member and imported through another', async () => {
  const settings = { 'quorate.partitions': '/app/*,/copy/*', 'quorate.partitions.groups': 2 }
  await using ensemble = await startEnsemble(3, { admin: true, storage: 'rocksdb', settings })
  const [first, second] = ensemble.members
  const zk = await first.client()
  for (const unit of 'abc') await zk.create(`/app/${unit}/value`, unit, { createParents: true })
  await zk.set('/app/b/value', 'changed')
  const file = gzipSync((await exportOf(first, '/app')).text)

  const preview = importSchema.parse((await importOf(second, 'path=/copy&preview=true', file)).json)
  assert.deepEqual([preview.created.count, await zk.exists('/copy')], [7, null])
  assert.equal((await importOf(second, 'path=/copy', file)).status, 200)
  await zk.sync('/copy/b')
  assert.equal(await zk.get('/copy/b/value'), 'changed')
  assert.equal((await zk.exists('/copy/b/value'))!.version, 1)
  assert.equal((await importOf(second, 'path=/copy', file)).json['code'], 'IMPORT_NODE_EXISTS')
})

test('a private subtree stays private when its owner copies it, and nobody else can', async () => {
  await using server = await startAdminServer()
  const zk = await server.client()
  await zk.addAuth('digest', 'owner:pw')
  await zk.create('/vault', 'secret', { acl: creatorAcl })
  const owner = { authorization: 'digest owner:pw' }
  assert.equal((await exportOf(server, '/vault')).status, 403)
  const { text } = await exportOf(server, '/vault', owner)
  assert.equal((await importOf(server, 'path=/copy', text, owner)).status, 200)
  assert.deepEqual((await zk.getAcl('/copy')).acl, (await zk.getAcl('/vault')).acl)

  // A preview must not tell a stranger whether a guessed value is right.
  const guess = await importOf(server, 'path=/vault&preview=true&existing=skip', text)
  assert.equal(importSchema.parse(guess.json).unchangedCount, 0)
})

test('an import with a plan makes only the changes that its preview showed', async () => {
  await using server = await startAdminServer()
  const zk = await server.client()
  for (const path of ['/app/a', '/copy/a']) await zk.create(path, path, { createParents: true })
  const { text } = await exportOf(server, '/app')
  const query = 'path=/copy&existing=overwrite'
  const planned = async () =>
    `${query}&plan=${importSchema.parse((await importOf(server, `${query}&preview=true`, text)).json).plan}`
  const stale = await planned()
  await zk.transaction().delete('/copy/a').create('/copy/a', 'theirs').commit()
  const { status, json } = await importOf(server, stale, text)
  assert.deepEqual(
    [status, json['code'], await zk.get('/copy/a')],
    [409, 'SUBTREE_CHANGED', 'theirs'],
  )

  const fresh = await planned()
  assert.equal(
    (await importOf(server, fresh, text.replace('"data":"/app/a"', '"data":""'))).status,
    409,
  )
  await zk.create('/copy/unrelated')
  assert.equal((await importOf(server, fresh, text)).status, 200)
  assert.equal(await zk.get('/copy/a'), '/app/a')
})

test('an import that an ACL forbids in part writes nothing', async () => {
  await using server = await startAdminServer()
  const zk = await server.client()
  await zk.addAuth('digest', 'owner:pw')
  for (const path of ['/app/a', '/copy/a']) await zk.create(path, path, { createParents: true })
  await zk.set('/app', 'new')
  await zk.setAcl('/copy/a', creatorAcl)
  const { text } = await exportOf(server, '/app')
  const { status, json } = await importOf(server, 'path=/copy&existing=overwrite', text)
  assert.deepEqual(
    [status, json['code'], (await zk.exists('/copy'))!.version],
    [403, 'IMPORT_REFUSED', 0],
  )
})

test('an export that leaves out many nodes with any names has a short header', async () => {
  await using server = await startAdminServer()
  const zk = await server.client()
  await zk.addAuth('digest', 'owner:pw')
  await zk.create('/app')
  for (let at = 0; at < 200; at++) await zk.create(`/app/秘密${at}`, '', { acl: creatorAcl })
  const response = await fetch(`${server.adminUrl}/v1/export?path=/app&skipUnreadable=true`)
  const header = response.headers.get('quorate-warnings')!
  assert.match(
    (JSON.parse(header) as string[]).join(),
    /^Left out \/app\/秘密0 .* 1\d\d more warnings/,
  )
  assert.ok(header.length < 3_000)
  assert.doesNotMatch(await response.text(), /秘密/)
})

test('bad input is refused, and nothing is written', async () => {
  await using server = await startAdminServer()
  const zk = await server.client()
  await zk.create('/app/a', 'value', { createParents: true })
  const { text } = await exportOf(server, '/app')
  for (const [query, body, expected] of [
    ['path=/new', text.slice(0, -10), '400 IMPORT_FILE_INVALID'],
    ['path=/new', '', '400 IMPORT_FILE_INVALID'],
    ['path=/new', gzipSync(Buffer.alloc(40 << 20, ' ')), '413 TOO_LARGE'],
    ['path=/new', gzipSync(text).subarray(0, -9), '400 IMPORT_FILE_INVALID'],
    ['path=/zookeeper/new', text, '400 IMPORT_FILE_INVALID'],
    ['path=/new', Buffer.alloc(33 << 20), '413 TOO_LARGE'],
    ['path=/new/child', text, '404 NO_NODE'],
  ] as const) {
    const { status, json } = await importOf(server, query, body)
    assert.equal(`${status} ${String(json['code'])}`, expected, String(json['message']))
  }
  assert.equal(await zk.exists('/new'), null)
  assert.equal((await exportOf(server, '/missing')).json['code'], 'EXPORT_UNREADABLE')
})

test('a read-only admin server previews an import, but does not run it', async () => {
  await using server = await startAdminServer({ 'quorate.admin.readOnly': 'true' })
  await (await server.client()).create('/app')
  const { text } = await exportOf(server, '/app')
  assert.equal((await importOf(server, 'path=/copy&preview=true', text)).status, 200)
  assert.equal((await importOf(server, 'path=/copy', text)).status, 403)
})
