import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { Settings } from '@quorate/testkit'
import { send, startAdminServer } from '../admin-fixture.ts'
import { serverMetrics } from '../../../../harness/four-letter-words.ts'

const settingsByKind: Record<string, Settings> = {
  standalone: {},
  partitioned: { 'quorate.partitions': '/t/*', 'quorate.partitions.groups': 1 },
}

for (const [kind, settings] of Object.entries(settingsByKind))
  it(`counts each request once by its operation on a ${kind} server`, async () => {
    await using server = await startAdminServer(settings)
    const zk = await server.client()
    await zk.create('/t')
    await zk.create('/t/a', 'value')
    await assert.rejects(zk.create('/t/a'), { code: 'NodeExists' })
    // These arrive together, and are recorded as one run.
    await Promise.all(Array.from({ length: 50 }, () => zk.get('/t/a')))
    await assert.rejects(zk.get('/t/missing'), { code: 'NoNode' })
    await zk.set('/t/a', 'other')
    await zk.delete('/t/a')
    // Resuming the session is not a request.
    const disconnected = new Promise((resolve) => zk.on('state', resolve))
    server.dropConnections()
    await disconnected
    await zk.exists('/t')
    await zk.close()

    const { text } = await send(`${server.adminUrl}/metrics`)
    const counts = Object.fromEntries(
      Array.from(text.matchAll(/^op_count_(\w+) (\d+)$/gm), ([, name, n]) => [name, Number(n)]),
    )
    const { total, ping, ...others } = counts
    assert.deepEqual(Object.fromEntries(Object.entries(others).filter(([, n]) => n > 0)), {
      close_session: 1,
      create: 3,
      create_session: 1,
      delete: 1,
      // The client sent the first one to learn that it was connected.
      exists: 2,
      get_data: 51,
      set_data: 1,
    })
    assert.equal(total - ping, 60)
    assert.equal((await serverMetrics(server.port)).get('op_count_total'), String(total))
  })
