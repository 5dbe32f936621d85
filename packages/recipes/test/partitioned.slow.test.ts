/** Recipes on a partitioned server, whose events have no zxid and whose replies carry the zxid of a checkpoint. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { ZooKeeper } from '@quorate/client'
import { startServer, type TestServer } from '@quorate/testkit'
import { cache } from '../src/index.ts'
import { cacheSources } from './support/shared-server.ts'

let server: TestServer
let zk: ZooKeeper
let other: ZooKeeper

for (const [source, settings] of cacheSources)
  describe(`a cache on ${source} of a partitioned server`, { timeout: 30_000 }, () => {
    before(async () => {
      const partitions = { 'quorate.partitions': '/units/*', 'quorate.partitions.groups': '2' }
      server = await startServer({ settings: { ...settings, ...partitions } })
      zk = await server.client()
      other = await server.client()
      for (const path of ['/units', '/units/a', '/units/b']) await zk.create(path, '')
    })
    after(() => server.close())

    for (const path of ['/units/a', '/units']) {
      it(`of ${path} has its client's own writes after caughtUp`, async () => {
        await using tree = cache(zk, path)
        await tree.ready()
        for (let count = 0; count < 20; count++) {
          await zk.set('/units/a', `own ${count}`)
          await tree.caughtUp()
          assert.equal(tree.get('/units/a'), `own ${count}`)
        }
      })
    }

    it("has another client's writes in all units after sync", async () => {
      await using tree = cache(zk, '/units')
      await tree.ready()
      assert.ok(tree.isExact && tree.zxid <= zk.lastZxid)
      for (let count = 0; count < 20; count++) {
        await other.set('/units/a', `a ${count}`)
        await other.set('/units/b', `b ${count}`)
        await tree.sync()
        assert.deepEqual([tree.get('/units/a'), tree.get('/units/b')], [`a ${count}`, `b ${count}`])
      }
    })
  })
