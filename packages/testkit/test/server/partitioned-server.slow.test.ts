import assert from 'node:assert/strict'
import { EventEmitter, once } from 'node:events'
import { test } from 'node:test'
import { startServer } from '../../src/index.ts'

for (const storage of ['memory', 'rocksdb'])
  test(
    `a partitioned server keeps its units through a kill and a full disk, with ${storage}`,
    { timeout: 60_000 },
    async () => {
      const events = new EventEmitter()
      await using server = await startServer({
        settings: {
          'quorate.partitions': '/t/*',
          'quorate.partitions.groups': 1,
          'quorate.storage': storage,
        },
        log: { write: ({ code }) => events.emit(code) },
      })
      const moved = once(events, 'UNIT_MOVED')
      const zk = await server.client()
      await zk.create('/t', '')
      await zk.create('/t/a', 'root')
      await moved
      await zk.set('/t/a', 'group')
      await server.kill()
      await server.start()
      assert.equal(await zk.get('/t/a'), 'group')

      const full = once(events, 'DISK_FULL')
      server.failDisk('ENOSPC')
      const created = zk.create('/t/a/b', 'later').catch(() => {})
      await full
      server.repairDisk()
      await created
      assert.equal(await zk.get('/t/a'), 'group')

      await server.stop()
      server.failDisk('ENOSPC')
      const fullAgain = once(events, 'DISK_FULL')
      const resumed = once(events, 'DISK_HAS_ROOM')
      await server.start()
      await fullAgain
      server.repairDisk()
      await resumed
      assert.equal(await zk.get('/t/a'), 'group')
    },
  )
