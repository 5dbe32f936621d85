/**
 * Ephemerals whose owner looks like a TTL. The fixture is the data directory of server 255 of release 0.1.0, whose clock stood at
 * 2^40 ms plus ten minutes. That gives it the session ids of an Apache server 255 on a machine that has been up for ten minutes.
 */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { recover } from '@quorate/log/recovery/recovery'
import { createTtlRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { readSessionId, type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'
import { absent } from '@quorate/tree/store/node-store'
import { Tree } from '@quorate/tree/tree'
import { emptyTree } from '../../../tree/test/tree-fixture.ts'
import {
  closeSession,
  create,
  createDefaults,
  exists,
  remove,
  TestReplica,
} from '../replica-fixture.ts'
import { EnginelessEnsemble } from '../roles/engineless-ensemble.ts'

const fixture = new URL('../fixtures/server-255/', import.meta.url)
const liveSession = 0xff00_0009_2818_0001n as SessionId

/** @param skipped a snapshot to leave out, so that the whole log is replayed */
function recovered(skipped?: string): Tree {
  const disk = new MemoryDisk()
  for (const name of readdirSync(fixture))
    if (name !== skipped)
      disk.install(`/data/version-2/${name}`, new Uint8Array(readFileSync(new URL(name, fixture))))
  const tree = emptyTree()
  const target = {
    newLoader: () => tree.loader(),
    replay: (_zxid: number, bytes: Uint8Array, start: number, end: number) =>
      tree.apply(bytes, start, end),
  }
  recover({ disk, dataDirectory: '/data', logDirectory: '/data', target }, rethrow)
  return tree
}

/** A server on this tree, at the time of the fixture. */
function serverOf(tree: Tree): TestReplica {
  const world = new TestReplica({ containerCheckIntervalMs: 1_000 }, tree)
  world.wallMs = 2 ** 40 + 700_000
  world.endTurn()
  return world
}

function kinds(tree: Tree): Record<string, string> {
  const paths = [
    '/usual-id',
    '/live',
    '/live-in-log',
    '/ended-before-snapshot',
    '/ended-after-snapshot',
    '/parent',
    '/ttl',
  ]
  return Object.fromEntries(
    paths.flatMap((path) => {
      const node = tree.znodes.find(utf8Encode(path), 0, path.length)
      return node === absent ? [] : [[path, tree.ownerKind(node)]]
    }),
  )
}

for (const [source, skipped] of [
  ['a snapshot and the log after it', undefined],
  ['the log alone', 'snapshot.200000018'],
] as const) {
  test(`from ${source}, only the ephemerals of ended sessions are deleted`, () => {
    assert.deepEqual(kinds(serverOf(recovered(skipped)).tree), {
      '/usual-id': 'session',
      '/live': 'session',
      '/live-in-log': 'session',
      '/parent': 'session',
      '/ttl': 'ttl',
    })
  })

  test(`from ${source}, ephemerals expire with their session on every member`, () => {
    const world = serverOf(recovered())
    world.advance(60_000)
    const follower = recovered(skipped)
    for (const txn of world.txns) follower.apply(txn, 0, txn.length)
    for (const tree of [world.tree, follower])
      assert.deepEqual(kinds(tree), { '/parent': 'session', '/ttl': 'ttl' })
  })
}

test('a live session continues, owns its nodes, and deletes them when it closes', () => {
  const world = serverOf(recovered())
  const client = world.client()
  client.connect({ sessionId: liveSession, passwd: sessionPassword(liveSession) })
  assert.equal(readSessionId(exists(client, '/live').body, 44), liveSession)
  create(client, '/new', { flags: 1 })
  assert.equal(create(client, '/new/child').err, ErrorCode.NoChildrenForEphemerals)
  closeSession(client)
  const other = world.connectedClient()
  for (const path of ['/live', '/live-in-log', '/new'])
    assert.equal(exists(other, path).err, ErrorCode.NoNode)
})

test('an ephemeral that got children as a TTL node stays until they are deleted', () => {
  const world = serverOf(recovered())
  const client = world.connectedClient()
  world.advance(1_000)
  const { lastZxid } = world.tree
  world.advance(1_000)
  assert.equal(world.tree.lastZxid, lastZxid)
  assert.equal(remove(client, '/parent/child').err, ErrorCode.Ok)
  world.advance(1_000)
  assert.equal(exists(client, '/parent').err, ErrorCode.NoNode)
})

test('a TTL node whose TTL equals the id of a live session stays a TTL node', () => {
  const world = serverOf(recovered())
  const client = world.connectedClient()
  const ttl = Number(liveSession & 0xff_ffff_ffffn)
  client.ask(OpCode.createTTL, createTtlRequest, { ...createDefaults, path: '/t', flags: 5, ttl })
  world.advance(60_000)
  assert.equal(create(world.connectedClient(), '/t/child').err, ErrorCode.Ok)
})

test('a new leader reports TTL nodes that resemble ephemerals of server 255, and keeps them', () => {
  const world = new EnginelessEnsemble()
  const client = world.leading.connectedClient()
  for (const [path, ttl] of [
    ['/suspect', 600_001 * 65_536 + 3],
    ['/year', 365 * 86_400_000],
    ['/short', 1_234],
    ['/round', 8_000 * 65_536],
    ['/many-sessions', 600_001 * 65_536 + 4_096],
  ] as const)
    client.ask(OpCode.createTTL, createTtlRequest, { ...createDefaults, path, flags: 5, ttl })
  world.elect(world.servers[1])
  assert.deepEqual(
    world.leading.reports.map(({ code, fields }) => [code, fields]),
    [['TTL_NODES_SUSPECT', { count: 1, paths: ['/suspect'] }]],
  )
  assert.equal(world.leading.tree.znodes.cleanableCount('ttl'), 5)
})

test('the report of suspect TTL nodes counts all and names 16', () => {
  const world = new EnginelessEnsemble()
  const client = world.leading.connectedClient()
  const request = { ...createDefaults, path: '/t', flags: 6, ttl: 600_001 * 65_536 }
  for (let count = 0; count < 17; count++) client.ask(OpCode.createTTL, createTtlRequest, request)
  world.elect(world.servers[1])
  const { count, paths } = world.leading.reports[0].fields!
  assert.deepEqual([count, (paths as string[]).length], [17, 16])
})
