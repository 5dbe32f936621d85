import assert from 'node:assert/strict'
import { test } from 'node:test'
import { digestId, type ZooKeeper } from '@quorate/client'
import { askToForget } from '@quorate/client/changes/undo-calls'
import { hex } from '@quorate/client/node/json-fields'
import type { ForgetReply } from '@quorate/protocol/client/subtree-records'
import { forgottenPath } from '@quorate/replica/access/forgotten-paths'
import type { TestServer } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import { timelineSchema } from '../../src/v1/contract/timeline.ts'
import { storeRules } from '../access/stored-rules.ts'
import { administratorLogin, send, startAdminServer } from '../admin-fixture.ts'

const owned = [{ perms: 31, id: { scheme: 'digest', id: digestId('owner:pw') } }]

async function administrator(server: TestServer): Promise<ZooKeeper> {
  const zk = await server.client()
  await zk.addAuth('digest', administratorLogin)
  return zk
}

async function forget(zk: ZooKeeper, path: string): Promise<ForgetReply> {
  let reply!: ForgetReply
  await until(async () => (reply = await askToForget(zk, path)).code !== 'pending')
  assert.equal(reply.code, 'ok', reply.message)
  return reply
}

async function eventsOf({ adminUrl }: TestServer, login?: string) {
  const headers = login === undefined ? {} : { authorization: `digest ${login}` }
  return timelineSchema.parse((await send(`${adminUrl}/v1/timeline`, { headers })).json).forgotten!
}

async function pathsOf(server: TestServer, login?: string): Promise<string[]> {
  const events = await eventsOf(server, login)
  return events.map(({ path, isExact }) => (isExact ? path : `below ${path}`))
}

test('a forget is on the timeline with its time and zxid, also after a restart', async () => {
  await using server = await startAdminServer()
  assert.deepEqual(await eventsOf(server), [])
  const { timeMs, zxid } = (await forget(await server.client(), '/')).until!
  const expected = [{ at: timeMs, zxid: hex(zxid!), path: '/', isExact: true }]
  assert.deepEqual(await eventsOf(server), expected)
  await server.restart()
  assert.deepEqual(await eventsOf(server), expected)
})

test('a partitioned server gives no zxid', async () => {
  await using server = await startAdminServer({
    'quorate.partitions': '/app/*',
    'quorate.partitions.groups': 1,
  })
  const zk = await administrator(server)
  const unit = await zk.create('/app/a', '', { createParents: true })
  await until(async () =>
    /"group":[1-9]\d*,"move":null/.test(
      await zk.partitionAdmin(JSON.stringify({ type: 'unit', unit })),
    ),
  )
  await forget(zk, '/')
  assert.partialDeepStrictEqual(await eventsOf(server), [{ zxid: null, path: '/' }])
})

test('a reader sees only the part of a path that it can find and read', async () => {
  await using server = await startAdminServer()
  const zk = await administrator(server)
  await zk.create('/é/a', '', { createParents: true })
  await zk.create('/é/private', '', { acl: owned })
  await zk.create('/é/private/open')
  await zk.create('/gone', '', { acl: owned })
  await zk.create('/gone/name')
  await zk.delete('/gone', { recursive: true })
  await zk.create('/gone')
  const paths = ['/é/a', '/é/private/open', '/gone/name']
  for (const path of paths) await forget(zk, path)
  assert.deepEqual(await pathsOf(server), ['/é/a', 'below /é', 'below /gone'])
  assert.deepEqual(await pathsOf(server, 'owner:pw'), ['/é/a', '/é/private/open', 'below /gone'])
  assert.deepEqual(await pathsOf(server, administratorLogin), paths)
})

test('a tenant sees only the forgets that concern its grants', async () => {
  await using server = await startAdminServer()
  const zk = await administrator(server)
  for (const path of ['/t/mine/a', '/t/theirs']) await zk.create(path, '', { createParents: true })
  for (const path of ['/t', '/t/mine/a', '/t/theirs']) await forget(zk, path)
  await storeRules(zk, ['app'], {
    grants: [{ subject: 'user:app', path: '/t/mine', allow: 'read' }],
  })
  assert.deepEqual(await pathsOf(server, 'app:pw'), ['/t', '/t/mine/a'])
})

test('neither merged entries nor an unreadable list are events', async () => {
  await using server = await startAdminServer()
  const zk = await administrator(server)
  const paths = [{ path: '/', zxids: { 0: 1 }, timeMs: 0 }]
  await zk.create(forgottenPath, JSON.stringify({ version: 1, paths }), { createParents: true })
  assert.deepEqual(await eventsOf(server), [])
  await zk.set(forgottenPath, '{')
  assert.deepEqual(await eventsOf(server), [])
})
