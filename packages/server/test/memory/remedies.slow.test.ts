import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { it } from 'node:test'
import { ZooKeeper, type ZooKeeperError } from '@quorate/client'
import { adminRequest, adminSettings } from '../../../../harness/admin-api.ts'
import { quorate } from '../../../../harness/quorate-server.ts'
import { ServerProcess } from '../../../../harness/server-process.ts'
import { until } from '../../../../harness/wait.ts'

const budgetMebibytes = 384
const configuration = [
  'forceSync=no',
  `quorate.memoryBytesMax=${budgetMebibytes * 2 ** 20}`,
  ...Object.entries(adminSettings).map((setting) => setting.join('=')),
]

function assertWithinBudget({ pid }: ServerProcess): void {
  const peak = /^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))!
  assert.ok(Number(peak[1]) < 1_024 * budgetMebibytes, peak[0])
}

it('stays within the budget during du and scattered deletes, and then accepts writes', async () => {
  await using server = await ServerProcess.start(quorate, { configuration })
  await using zk = new ZooKeeper(server.address, { timeout: 40_000 })
  let count = 0
  const grow = async (): Promise<boolean> => {
    try {
      await zk.create(`/${count}`, 'x'.repeat(250_000))
      count++
      return true
    } catch (error) {
      assert.equal((error as ZooKeeperError).code, 'SystemError')
      return false
    }
  }
  while (await grow());
  await adminRequest(server, '/v1/usage')
  for (let i = 0; i < count; i++) if (i % 5 < 2) await zk.delete(`/${i}`)
  await until(grow)
  assertWithinBudget(server)
})
