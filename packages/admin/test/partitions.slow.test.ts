/** The JSON API of a partitioned server. */
import assert from 'node:assert/strict'
import { after, it } from 'node:test'
import { creatorAcl, ZooKeeper } from '@quorate/client'
import { addWatchRequest, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { PartitionHost } from '@quorate/server/partitions/partition-host'
import type { NodeHistory } from '../src/v1/contract/changes.ts'
import { ensembleSchema } from '../src/v1/contract/ensemble.ts'
import { lockListSchema } from '../src/v1/contract/locks.ts'
import { partitionsSchema, partitionUnitPageSchema } from '../src/v1/contract/partitions.ts'
import { sessionDetailSchema, sessionPageSchema } from '../src/v1/contract/sessions.ts'
import { administrator, type Answer, send, startAdminServer } from './admin-fixture.ts'
import { endSession } from './diagnosis/diagnosis-api.ts'
import { alice, TreeClient } from './v1/tree/tree-client.ts'
import { RawSession } from '../../../harness/raw-session.ts'
import { until } from '../../../harness/wait.ts'

const server = await startAdminServer({
  'quorate.partitions': '/t/*',
  'quorate.partitions.groups': 2,
  '4lw.commands.whitelist': 'srvr',
})
const zk = new ZooKeeper(server.connectString)
after(async () => {
  await zk.close()
  await server[Symbol.asyncDispose]()
})
for (const path of ['/t', '/t/a', '/t/b']) await zk.create(path, '')

function get(path: string, headers = {}): Promise<Answer> {
  return send(`${server.adminUrl}/v1/${path}`, { headers })
}

function move(unit: string, to: number): Promise<Answer> {
  return send(`${server.adminUrl}/v1/partitions/moves`, { method: 'POST', body: { unit, to } })
}

async function place(unit: string, to: number): Promise<void> {
  await until(async () => {
    const { json } = await move(unit, to)
    return json['group'] === to && json['move'] === null
  })
}

it('reports that partitioning is off', async () => {
  await using plain = await startAdminServer()
  const { json } = await send(`${plain.adminUrl}/v1/partitions`)
  assert.equal(partitionsSchema.parse(json).enabled, false)
  const units = await send(`${plain.adminUrl}/v1/partitions/units`)
  assert.deepEqual([units.status, units.json['code']], [409, 'PARTITION_NOT_ENABLED'])
})

it('moves units, and lists them page by page', async () => {
  await Promise.all([place('/t/a', 1), place('/t/b', 2)])
  const { groups } = partitionsSchema.parse((await get('partitions')).json)
  assert.deepEqual(
    groups.map(({ state, unitCount }) => `${state} ${unitCount}`),
    ['serving 0', 'serving 1', 'serving 1'],
  )
  const first = partitionUnitPageSchema.parse((await get('partitions/units?limit=1')).json)
  const second = partitionUnitPageSchema.parse(
    (await get(`partitions/units?after=${first.next}`)).json,
  )
  assert.deepEqual([first.units[0].unit, second.units[0].unit, second.next], ['/t/a', '/t/b', null])
})

async function lockPaths(): Promise<unknown> {
  const { locks, stoppedBy } = lockListSchema.parse((await get('locks')).json)
  return [locks.map(({ path }) => path), stoppedBy]
}

it('lists the locks of all groups, also if a group does not know the query', async (t) => {
  await Promise.all([place('/t/a', 1), place('/t/b', 2)])
  await using holder = new ZooKeeper(server.connectString)
  const paths = ['/outside', '/t/a', '/t/b']
  for (const path of paths)
    await holder.create(`${path}/_c_0-lock-`, '', {
      ephemeral: true,
      sequential: true,
      createParents: true,
    })
  const listings = t.mock.method(PartitionHost.prototype, 'listEphemerals')
  const calls = t.mock.method(PartitionHost.prototype, 'call')
  assert.deepEqual(await lockPaths(), [paths, null])
  assert.equal(listings.mock.callCount(), 0)
  calls.mock.mockImplementationOnce(() => Promise.resolve(undefined))
  assert.deepEqual(await lockPaths(), [paths, null])
  assert.equal(listings.mock.callCount(), 1)
})

it('needs an administrator for a move with requireAdministrator, and says how to log in', async () => {
  await using guarded = await startAdminServer({
    'quorate.partitions': '/t/*',
    'quorate.partitions.requireAdministrator': 'true',
  })
  const options = { method: 'POST', body: { unit: '/t/a', to: 7 } }
  const url = `${guarded.adminUrl}/v1/partitions/moves`
  assert.match((await send(url, options)).text, /AUTHENTICATION_REQUIRED.*--digest-user/)
  const { json } = await send(url, { ...options, headers: administrator })
  assert.equal(json['code'], 'PARTITION_NO_GROUP')
})

it('refuses a move with a status and a code', async () => {
  const answers = await Promise.all([
    move('/t/a', 7),
    move('/t', 1),
    move('/t/none', 1),
    move('/t/a', -1),
  ])
  assert.deepEqual(
    answers.map(({ status }) => status),
    [404, 400, 409, 400],
  )
  assert.equal(answers[2].json['code'], 'PARTITION_MOVE_REFUSED')
})

it("lists a session's ephemeral nodes in all groups, as far as the user may see them", async () => {
  await zk.addAuth('digest', 'owner:secret')
  await zk.create('/t/b/private', '', { acl: creatorAcl })
  const paths = ['/own', '/t/a/own', '/t/b/private/own']
  for (const path of paths) await zk.create(path, '', { ephemeral: true })
  const id = `0x${zk.sessionId!.toString(16)}`
  const all = sessionDetailSchema.parse((await get(`sessions/${id}`, administrator)).json)
  assert.deepEqual(all.ephemerals.toSorted(), paths)
  const some = sessionDetailSchema.parse((await get(`sessions/${id}`)).json)
  assert.deepEqual([some.ephemerals, some.ephemeralCount], [['/own', '/t/a/own'], 3])
  const { sessions } = sessionPageSchema.parse((await get('sessions')).json)
  const listed = sessions.find((session) => session.id === id)!
  assert.deepEqual([listed.state, listed.ephemeralCount], ['connected', null])
})

it("lists a session's watches in all groups, as far as the user may see them", async (t) => {
  const watcher = await RawSession.open(Number(server.connectString.split(':').at(-1)))
  t.after(() => watcher.abandon())
  for (const path of ['/own', '/t/a/own', '/t/a/absent', '/t/b/private/absent'])
    await watcher.call(OpCode.exists, pathWatchRequest, { path, watch: true })
  await watcher.call(OpCode.addWatch, addWatchRequest, { path: '/t/b', mode: 0 })
  await watcher.call(OpCode.addWatch, addWatchRequest, { path: '/t', mode: 1 })
  const watchesFor = async (headers: object): Promise<unknown> => {
    const { json } = await get(`sessions/0x${watcher.sessionId.toString(16)}`, headers)
    const { watches, watchCount } = sessionDetailSchema.parse(json)
    return [watchCount, watches.map(({ path, kind }) => `${path} ${kind}`).toSorted()]
  }
  const visible = ['/own data', '/t recursive', '/t/a/own data', '/t/b persistent']
  const hidden = ['/t/a/absent data', '/t/b/private/absent data']
  assert.deepEqual(await watchesFor(administrator), [6, [...visible, ...hidden].toSorted()])
  assert.deepEqual(await watchesFor({}), [6, visible])
})

it('ends a session that has ephemeral nodes in several groups', async () => {
  const owner = await RawSession.open(server.port)
  const paths = ['/ended', '/t/a/ended', '/t/b/ended']
  for (const path of paths) assert.equal((await owner.create(path, '', 1)).err, 0)
  assert.equal((await endSession(server, owner.sessionId)).status, 204)
  for (const path of paths) assert.equal(await zk.exists(path, { read: 'linearizable' }), null)
})

async function resultOf(name: string): Promise<Answer['json']> {
  return (await send(`${server.adminUrl}/commands/${name}`, { headers: administrator })).json
}

it('covers all groups in the commands and the metrics', async () => {
  const dump = await resultOf('dump')
  const paths = Object.values(
    dump['session_id_to_ephemeral_paths'] as Record<string, string[]>,
  ).flat()
  assert.deepEqual(paths.toSorted(), ['/own', '/t/a/own', '/t/b/private/own'])
  assert.equal(dump['incomplete'], undefined)
  assert.deepEqual(Object.keys((await resultOf('hash'))['group_digests'] as object), ['1', '2'])
  await until(async () => {
    const metrics = await (await fetch(`${server.adminUrl}/metrics`)).text()
    const counts = Array.from(
      metrics.matchAll(/^quorate_(?:group_)?applied_transactions_total\S* (\d+)$/gm),
      ([, count]) => Number(count),
    )
    const [total, ...byGroup] = counts
    assert.equal(
      total,
      byGroup.reduce((sum, count) => sum + count),
    )
    return byGroup.filter((count) => count > 0).length === 3
  })
})

it('searches and deletes a subtree that spans groups', async () => {
  await zk.create('/t/b/needle', '')
  assert.match((await get('search?text=needle')).text, /\/t\/b\/needle/)
  const url = `${server.adminUrl}/v1/node?path=/t&version=0&recursive=true`
  const { status, text } = await send(url, { method: 'DELETE', headers: administrator })
  assert.equal(status, 200, text)
  await zk.sync()
  assert.equal(await zk.exists('/t'), null)
})

const command = (name: string): Promise<Response> =>
  fetch(`${server.adminUrl}/commands/${name}`, { method: 'POST', headers: administrator })
const readiness = async (): Promise<unknown[]> => {
  const { status, json } = await send(`${server.adminUrl}/readyz`)
  const metrics = await (await fetch(`${server.adminUrl}/metrics`)).text()
  const { members } = ensembleSchema.parse((await get('ensemble')).json)
  const figures = metrics.match(/^quorate_(ready|partition_writes_stopped) \d/gm)
  return [status, json['code'], members[0].notReady, figures?.join()]
}

it('is not ready while a merge has stopped the writes', async () => {
  await (await command('merge')).arrayBuffer()
  await assert.rejects(zk.create('/t/late', ''), { code: 'NotReadOnly' })
  assert.deepEqual(await readiness(), [
    503,
    'WRITES_STOPPED',
    'WRITES_STOPPED',
    'quorate_ready 0,quorate_partition_writes_stopped 1',
  ])
  await (await command('cancel_merge')).arrayBuffer()
  assert.deepEqual(await readiness(), [
    200,
    undefined,
    null,
    'quorate_ready 1,quorate_partition_writes_stopped 0',
  ])
})

it('streams the changes of a unit and lists its history across a move', async () => {
  const api = new TreeClient(server, alice)
  const query = { path: await zk.create('/t/moved', 'one', { createParents: true }) }
  await place('/t/moved', 1)
  const stream = api.changes({ path: '/t', recursive: true })
  await stream.next()
  await api.ok('PUT node', query, { value: { encoding: 'utf8', data: 'two' }, version: 0 })
  await place('/t/moved', 2)
  await zk.set('/t/moved', 'three')
  const values = []
  for await (const event of stream)
    if (event.type === 'changed' && values.push(event.value) === 2) break
  assert.deepEqual(values, ['two', 'three'])
  const { entries } = await api.ok<NodeHistory>('GET history', query)
  assert.deepEqual(
    entries.map(({ value, identities }) => [value?.data, identities.includes('digest:alice')]),
    [
      ['three', false],
      ['two', true],
      ['one', false],
    ],
  )
})
