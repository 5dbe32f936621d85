/** Change streams and histories of Quorate's client on a partitioned server whose groups run on threads. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ChangeStream, ZooKeeper } from '@quorate/client'
import { JoinedServers } from '../join/joined-servers.ts'
import { placed } from './placed-units.ts'
import { until } from '../../../../harness/wait.ts'

async function take(stream: ChangeStream<string>, count: number): Promise<string[]> {
  const lines: string[] = []
  while (lines.length < count) {
    const { type, path, value = '' } = (await stream.next()).value!
    lines.push(`${type} ${path} ${value}`.trim())
  }
  return lines
}

test('streams and histories follow units between threads', { timeout: 60_000 }, async (t) => {
  const clients: ZooKeeper[] = []
  t.after(() => Promise.all(clients.map((client) => client.close({ deadlineMs: 0 }))))
  const servers = await JoinedServers.create(t, {
    'quorate.advertise': undefined,
    'quorate.joinSecretFile': undefined,
    'quorate.partitions': '/t/*',
    'quorate.partitions.groups': 2,
    'quorate.partitions.threads': 'true',
    'quorate.history.allowAnonymous': true,
    maxSessionTimeout: 30_000,
  })
  const server = await servers.start(0, {})
  const zk = new ZooKeeper(servers.address(0), { timeout: 30_000 })
  clients.push(zk)
  await zk.create('/t', 'top')
  const above = zk.changes('/t', { recursive: true })
  const within = zk.changes('/t/a/x')
  await Promise.all([above.opened(), within.opened()])
  const start = above.cursor
  for (const path of ['/t/a', '/t/a/x', '/t/b']) await zk.create(path, '0')
  const [group] = await placed(server, ['/t/a', '/t/b'])
  await zk.set('/t/a/x', '1')
  const { groups, placement } = server.parts!.core.partitions!.node
  const move = { unit: '/t/a', to: 3 - group, reason: 'A test asked for it.', restMs: 60_000 }
  groups.call(0, 'beginMove', move, () => {})
  await until(() => placement.units.get('/t/a')?.group === move.to)
  await zk.set('/t/a/x', '2')

  const ofNode = ['created /t/a/x 0', 'changed /t/a/x 1', 'changed /t/a/x 2']
  assert.deepEqual(await take(within, 3), ofNode)
  for (const stream of [above, zk.changes('/t', { recursive: true, from: start })]) {
    const lines = await take(stream, 5)
    const ofUnit = lines.filter((line) => line !== 'created /t/b 0')
    assert.deepEqual(ofUnit, ['created /t/a 0', ...ofNode])
  }
  assert.deepEqual(await take(zk.changes('/t', { recursive: true, initial: true }), 5), [
    'existing /t top',
    'existing /t/a 0',
    'existing /t/a/x 2',
    'existing /t/b 0',
    'ready /t',
  ])
  const { entries } = await zk.history('/t/a/x')
  assert.deepEqual(
    entries.map(({ value, address }) => [value, address?.split(':')[0]]),
    ['2', '1', '0'].map((value) => [value, '127.0.0.1']),
  )
})
