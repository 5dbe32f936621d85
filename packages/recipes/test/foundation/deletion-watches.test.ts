import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ZooKeeper } from '@quorate/client/core'
import { startInMemoryServer } from '@quorate/testkit'
import { untilCollected } from '../../../../harness/garbage.ts'
import { type BytesClient, bytesClient } from '../../src/foundation/bytes-client.ts'
import { onDeleted } from '../../src/foundation/deletion-watches.ts'
import { Mutex } from '../../src/index.ts'

/** Returns the view that the recipes have used. */
async function lockOnce(view: ZooKeeper): Promise<WeakRef<BytesClient>> {
  await new Mutex(view, '/mutex').run(() => {})
  await view.close()
  return new WeakRef(bytesClient(view))
}

test('a view that had a lock is let go, though its session lives on', async () => {
  await using server = await startInMemoryServer()
  const zk = await server.client()
  await zk.create('/tenant')
  const used = await lockOnce(zk.chroot('/tenant'))
  await zk.exists('/')
  await untilCollected([used])
})

test('a node is watched on when the first look at it ends by the deadline of the client', async () => {
  await using server = await startInMemoryServer()
  const zk = await server.client({ timeout: 30_000, deadlineMs: 1_000 })
  const other = await server.client()
  await zk.create('/node')
  server.isolate(zk)
  const told: string[] = []
  const failed = (): void => void told.push('failed')
  onDeleted(bytesClient(zk), '/node', { deleted: () => void told.push('deleted'), failed })
  await server.advance(2_000)
  server.heal()
  await server.advance(5_000)
  assert.deepEqual(told, [])
  await other.delete('/node')
  await server.advance(100)
  assert.deepEqual(told, ['deleted'])
})
