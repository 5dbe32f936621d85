import assert from 'node:assert/strict'
import { it } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { LockParentCollector, scanLockParents } from '../../src/monitoring/lock-parents.ts'
import { create, remove, TestReplica } from '../replica-fixture.ts'

function collected(ephemerals: readonly string[], path = '/', after = '') {
  const collector = new LockParentCollector({ path, after })
  for (const ephemeral of ephemerals) collector.add(ephemeral)
  return collector.result()
}

it('finds the parents of lock nodes in the subtree, and of no other nodes', () => {
  const ephemerals = [
    '/a/mutex/_c_0-lock-0000000001',
    '/a/mutex/_c_1-lock-0000000002',
    '/a/wrapped/x__READ__-2147483648',
    `/a/pool/${'f'.repeat(32)}`,
    '/a/members/member-0000000001',
    '/ab/_c_0-lock-0000000001',
  ]
  assert.deepEqual(collected(ephemerals, '/a').paths, ['/a/mutex', '/a/pool', '/a/wrapped'])
})

it('returns many parents in ascending pages', () => {
  const parents = Array.from({ length: 3_000 }, (_, at) => `/${(at * 7) % 3_000}`.padEnd(500, 'x'))
  const ephemerals = parents.map((parent) => `${parent}/lock-0000000001`)
  const pages = [collected(ephemerals)]
  while (pages.at(-1)!.hasMore) pages.push(collected(ephemerals, '/', pages.at(-1)!.paths.at(-1)))
  assert.ok(pages.length > 2)
  assert.deepEqual(
    pages.flatMap(({ paths }) => paths),
    parents.toSorted(),
  )
})

it('pauses within the nodes of one session, and misses none if others are deleted meanwhile', () => {
  const world = new TestReplica()
  const client = world.connectedClient()
  const flags = CreateMode.ephemeral
  create(client, '/lock')
  for (let at = 0; at < 1_500; at++) create(client, `/e${at}`, { flags })
  create(client, '/lock/lock-0000000000', { flags })
  const scan = scanLockParents(world.replica.tree, { path: '/', after: '' })
  assert.equal(scan.next().done, false)
  for (let at = 0; at < 1_500; at++) remove(client, `/e${at}`)
  assert.deepEqual(scan.next().value?.paths, ['/lock'])
})
