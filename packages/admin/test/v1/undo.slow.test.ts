import assert from 'node:assert/strict'
import { test } from 'node:test'
import { digestId, type ZooKeeper } from '@quorate/client'
import { startEnsemble } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import { type LargeDelete, timelineSchema } from '../../src/v1/contract/timeline.ts'
import { undoSchema } from '../../src/v1/contract/undo.ts'
import { send, startAdminServer } from '../admin-fixture.ts'
import { fetchUntil, type Served } from '../diagnosis/diagnosis-api.ts'

const owner = { authorization: 'digest owner:pw' }
const owned = [{ perms: 31, id: { scheme: 'digest', id: digestId('owner:pw') } }]

async function fill(
  zk: ZooKeeper,
  top: string,
  {
    count = 120,
    value = 'value',
    ...options
  }: { count?: number; value?: string; acl?: typeof owned } = {},
): Promise<void> {
  await zk.create(top, 'top', { ...options, createParents: true })
  await Promise.all(
    Array.from({ length: count }, (_, at) => zk.create(`${top}/${at}`, value, options)),
  )
}

async function deletesOf(server: Served): Promise<LargeDelete[]> {
  return (await fetchUntil(server, '/v1/timeline', timelineSchema)).deletes!
}

function urlOf(
  { adminUrl }: Served,
  { path, target }: Pick<LargeDelete, 'path' | 'target'>,
): string {
  return `${adminUrl}/v1/undo?path=${encodeURIComponent(path)}&toZxid=${target.toZxid}&toTime=${target.toTime}`
}

for (const [mode, settings] of Object.entries({
  plain: {},
  partitioned: { 'quorate.partitions': '/app/*', 'quorate.partitions.groups': 2 },
}))
  test(`each member of a ${mode} ensemble lists a delete once, and one undoes it`, async () => {
    await using ensemble = await startEnsemble(3, { admin: true, settings })
    const zk = await ensemble.client()
    for (const unit of 'abcd') await fill(zk, `/app/${unit}`, { count: 30 })
    await zk.delete('/app', { recursive: true, batchSize: 7 })
    for (const member of ensemble.members) {
      await until(async () => (await deletesOf(member)).some(({ count }) => count === 125))
      assert.deepEqual(
        (await deletesOf(member)).map((it) => [it.path, BigInt(it.session!)]),
        [['/app', zk.sessionId]],
      )
    }
    const member = ensemble.members[0]
    const preview = await send(urlOf(member, (await deletesOf(member))[0]))
    assert.equal(preview.status, 200, preview.text)
    const { target, restored } = undoSchema.parse(preview.json)
    assert.deepEqual([restored.count, await zk.exists('/app')], [125, null])
    await send(urlOf(member, { path: '/app', target }), { method: 'POST' })
    await zk.sync('/app')
    assert.equal(await zk.allChildrenNumber('/app'), 124)
  })

test('the undo of a node whose TTL has ended says that the servers deleted it', async () => {
  const settings = { 'znode.container.checkIntervalMs': 20, extendedTypesEnabled: 'true' }
  await using server = await startAdminServer(settings)
  const zk = await server.client()
  const path = await zk.create('/lease', 'value', { ttl: 1 })
  await until(async () => (await zk.exists(path)) === null)
  const { zxid, timeMs } = (await zk.history(path)).entries[0]
  const target = { toZxid: `0x${(zxid - 1).toString(16)}`, toTime: timeMs - 1 }
  assert.match((await send(urlOf(server, { path, target }))).text, /servers deleted .* TTL/)
})

test('ACLs decide who sees a delete, its session and its preview', async () => {
  await using server = await startAdminServer()
  const zk = await server.client()
  await zk.addAuth('digest', 'owner:pw')
  await fill(zk, '/private', { acl: owned })
  await zk.create('/closed', '', { acl: owned })
  await fill(zk, '/closed/open')
  await fill(zk, '/readable', {
    acl: [...owned, { perms: 1, id: { scheme: 'world', id: 'anyone' } }],
  })
  for (const path of ['/private', '/closed/open', '/readable'])
    await zk.delete(path, { recursive: true })
  assert.deepEqual(
    (await deletesOf(server)).map((it) => [it.path, it.session]),
    [['/readable', null]],
  )
  const all = await deletesOf({ adminUrl: server.adminUrl, headers: owner })
  assert.equal(all.filter(({ session }) => session !== null).length, 3)
  for (const method of ['GET', 'POST']) {
    const { status, text } = await send(urlOf(server, all[0]), { method })
    assert.equal(status, 403, text)
    assert.doesNotMatch(text, /private\//)
  }
})

test("a consumer's batches are one event, and the end of a session is none", async () => {
  await using server = await startAdminServer()
  for (const ephemeral of [false, false, false, true]) {
    await using zk = await server.client()
    const paths = Array.from({ length: 110 }, (_, at) => `/${ephemeral ? 'live' : 'jobs'}/${at}`)
    await Promise.all(paths.map((it) => zk.create(it, '', { ephemeral, createParents: true })))
    if (!ephemeral) await Promise.all(paths.map((it) => zk.delete(it)))
  }
  assert.deepEqual(
    (await deletesOf(server)).map((it) => [it.path, it.count]),
    [['/jobs', 110]],
  )
})

test('an undo runs alone, keeps to its delete and outlives its connection', async () => {
  await using server = await startAdminServer()
  const zk = await server.client()
  const other = await server.client()
  await fill(zk, '/app', { count: 3_000, value: 'v'.repeat(1_000) })
  await zk.delete('/app', { recursive: true })
  const url = urlOf(server, (await deletesOf(server))[0])
  await fill(other, '/app/later')
  await other.delete('/app/later', { recursive: true })
  const closed = new AbortController()
  const previews = [1, 2].map(() => send(url, { signal: closed.signal }))
  assert.equal((await Promise.race(previews)).status, 429)
  closed.abort()
  await until(async () => (await send(url)).status === 200)
  const left = new AbortController()
  await zk.children('/app', { watch: () => left.abort() })
  await assert.rejects(send(url, { method: 'POST', signal: left.signal }))
  await until(async () => (await send(url)).status !== 429)
  assert.equal(await zk.allChildrenNumber('/app'), 3_000)
})

test('an anonymous preview delays a user, and ends for an administrator', async () => {
  await using server = await startAdminServer({
    'DigestAuthenticationProvider.superDigest': digestId('super:pw'),
  })
  const zk = await server.client()
  await fill(zk, '/app', { count: 3_000 })
  await zk.delete('/app', { recursive: true })
  const url = urlOf(server, (await deletesOf(server))[0])
  const administrator = { authorization: 'digest super:pw' }
  for (const [method, headers, refusedCount] of [
    ['GET', owner, 1],
    ['GET', administrator, 2],
    ['POST', administrator, 2],
  ] as const) {
    const previews = [send(url), send(url)]
    await Promise.race(previews)
    assert.equal((await send(url, { method, headers })).status, 200)
    const refused = (await Promise.all(previews)).filter(({ status }) => status === 429)
    assert.equal(refused.length, refusedCount)
  }
  assert.equal(await zk.allChildrenNumber('/app'), 3_000)
})

const post = async ({ adminUrl }: Served, query: string): Promise<unknown> =>
  (await send(`${adminUrl}/v1/undo?path=${query}`, { method: 'POST' })).json['code']

test('an undo needs a valid target and a writable admin server', async () => {
  await using server = await startAdminServer()
  await using readOnly = await startAdminServer({ 'quorate.admin.readOnly': 'true' })
  for (const query of ['/a', '/a&toZxid=1'])
    assert.equal(await post(server, query), 'INVALID_REQUEST')
  assert.equal(await post(server, '/a&toZxid=0xffffffffffffffff'), 'UNDO_NOT_COVERED')
  assert.equal(await post(readOnly, '/a&toTime=1'), 'ADMIN_READ_ONLY')
})

test('a preview without a target is refused if several deletes may be the mistake', async () => {
  await using server = await startAdminServer()
  for (const count of [120, 12]) {
    await using zk = await server.client()
    await fill(zk, `/app/${count}`, { count })
    await zk.delete(`/app/${count}`, { recursive: true })
  }
  const { status, json } = await send(`${server.adminUrl}/v1/undo?path=/app`)
  assert.deepEqual([status, json['code']], [409, 'UNDO_AMBIGUOUS'])
})
