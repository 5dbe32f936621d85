import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startEnsemble, startServer } from '@quorate/testkit'

const limits = { timeout: 30_000 }

test('mendDisk repairs the disk', limits, async () => {
  await using server = await startServer()
  const zk = await server.client()
  server.failDisk()
  server.mendDisk()
  assert.equal(await zk.create('/written'), '/written')
})

for (const [name, start] of Object.entries({
  'a server': () => startServer(),
  'an ensemble': () => startEnsemble(2),
}))
  test(`cutConnections drops a connection to ${name}`, limits, async () => {
    await using servers = await start()
    const zk = await servers.client()
    const changed = new Promise((resolve) => zk.on('state', ({ state }) => resolve(state)))
    servers.cutConnections(zk)
    assert.notEqual(await changed, 'connected')
  })
