import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { quorate, startQuorate } from '../../../../harness/quorate-server.ts'
import { slowDiskWrapper, VariableDelay } from '../../../../harness/slow-disk.ts'
import { until } from '../../../../harness/wait.ts'

const limits = { timeout: 120_000 }

test('a write that waits for the disk of a data group is logged as slow', limits, async () => {
  const fsyncMs = new VariableDelay()
  await using server = await startQuorate({
    wrapper: await slowDiskWrapper({ fsyncMs }),
    configuration: [
      'quorate.slowRequestMs=1500',
      'quorate.partitions=/tenants/*',
      'quorate.partitions.groups=1',
    ],
  })
  await using zk = new ZooKeeper(server.address)
  await zk.create('/tenants/a', '', { createParents: true })
  const move = ['partitions', 'move', '/tenants/a', '1', '--server', server.address]
  await until(async () => (await quorate.run(move)).status === 0)
  // The session's first write to the group also waits for the session to be registered there.
  await zk.create('/tenants/a/first')

  fsyncMs.set(2_000)
  await zk.set('/tenants/a', 'slow')
  fsyncMs.set(0)
  const [line] = await server.program.awaitOutput(/^.*REQUEST_SLOW.*setData.*$/m)
  const { commitMs } = JSON.parse(line) as { commitMs: number }
  assert.ok(commitMs >= 1_500, line)
})
