/** Recipes report a chroot that does not exist, and do not create it. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { CallOptions, ZooKeeper } from '@quorate/client/core'
import {
  atomicLong,
  Barrier,
  config,
  groupMember,
  lockingQueue,
  Mutex,
  persistentNode,
  persistentTtlNode,
  queue,
  Semaphore,
  sharedValue,
} from '../src/index.ts'
import { server, useServer } from './support/shared-server.ts'

useServer()

const schema = { parse: (value: unknown) => value as number }

const calls: Readonly<Record<string, (zk: ZooKeeper, options: CallOptions) => Promise<unknown>>> = {
  'AtomicNumber.add': (zk, options) => atomicLong(zk, '/n').add(1, options),
  'Barrier.set': (zk, options) => new Barrier(zk, '/b').set(options),
  'Config.set': (zk, options) => config(zk, '/c', { schema }).set(1, options),
  'GroupMember.ready': (zk, options) =>
    groupMember(zk, '/g', { id: 'a', value: '' }).ready(options),
  'LockingQueue.put': (zk, options) => lockingQueue(zk, '/q').put('x', options),
  'Mutex.acquire': (zk, options) => new Mutex(zk, '/m').acquire(options),
  'PersistentNode.ready': (zk, options) => persistentNode(zk, '/p', 'x').ready(options),
  'PersistentTtlNode.ready': (zk, options) =>
    persistentTtlNode(zk, '/t', 'x', { ttlMs: 1_000 }).ready(options),
  'Queue.put': (zk, options) => queue(zk, '/q').put('x', options),
  'Queue.take': (zk, options) => queue(zk, '/q').take(options),
  'Semaphore.acquire': (zk, options) => new Semaphore(zk, '/s', 1).acquire(options),
  'SharedValue.ready': (zk, options) => sharedValue(zk, '/v', { initial: '' }).ready(options),
}

for (const [name, call] of Object.entries(calls))
  it(`${name} rejects below a root that does not exist`, { timeout: 10_000 }, async () => {
    const zk = (await server.client()).chroot('/nowhere')
    await assert.rejects(call(zk, { deadlineMs: 1_000 }), { code: 'NoNode' })
  })
