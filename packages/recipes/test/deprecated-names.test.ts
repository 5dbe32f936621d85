import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startServer } from '@quorate/testkit'
import {
  groupMember,
  LineLock,
  Mutex,
  persistentNode,
  persistentTtlNode,
  QueuedLock,
  serviceDiscovery,
} from '../src/index.ts'

test('deprecated names behave like their replacements', { timeout: 20_000 }, async () => {
  await using server = await startServer()
  const zk = await server.client()
  assert.equal(LineLock, QueuedLock)
  assert.ok(new Mutex(zk, '/lock') instanceof LineLock)

  const node = persistentNode(zk, '/node', '')
  const ttlNode = persistentTtlNode(zk, '/ttl', '', { ttlMs: 60_000 })
  const member = groupMember(zk, '/group', { id: 'a', value: '' })
  const registration = await serviceDiscovery(zk, '/services').register({ name: 'api' })
  await Promise.all([node.ready(), ttlNode.ready(), member.ready()])
  const assertAll = (expected: boolean): void => {
    const all = [expected, expected, expected, expected]
    assert.deepEqual([node.exists, ttlNode.exists, member.isMember, registration.isRegistered], all)
    assert.deepEqual([node.isThere, ttlNode.isThere, member.isIn, registration.isThere], all)
  }
  assertAll(true)
  await Promise.all([node, ttlNode, member, registration].map((one) => one.close()))
  assertAll(false)
})
