import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { replicaDefaults } from '@quorate/replica/replica-options'
import { startStandalone } from '../../server-fixture.ts'

const childCount = 8_000
const nameLength = 9_000
const batchSize = 500

test(
  'a list of children that exceeds the default output limit reaches a client that reads it',
  { timeout: 180_000 },
  async (t) => {
    assert.ok(childCount * nameLength > replicaDefaults.queuedBytesMax)
    const { port } = await startStandalone(t, 'forceSync=no')
    await using zk = new ZooKeeper(`127.0.0.1:${port}`)
    const names = Array.from({ length: childCount }, (_, at) => `${at}-`.padEnd(nameLength, 'x'))
    await zk.create('/pile')
    for (let start = 0; start < childCount; start += batchSize) {
      const batch = names.slice(start, start + batchSize)
      await Promise.all(batch.map((name) => zk.create(`/pile/${name}`)))
    }
    const listed = new Set(await zk.children('/pile'))
    assert.equal(listed.size, childCount)
    assert.ok(names.every((name) => listed.has(name)))
  },
)
