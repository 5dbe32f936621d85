/** A leader's own requests must not hold back the renewal of its lease. The server has its own process, because the leader blocks this one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { ServerProcess } from '../../../../harness/server-process.ts'
import { blockFor } from '../../../server/test/server-fixture.ts'
import { LeaderLatch } from '../../src/index.ts'

const sessionTimeoutMs = 12_000
const batchSize = 500

test(
  'a leader keeps its lease while it works on replies for a whole session timeout',
  { timeout: 120_000 },
  async () => {
    await using server = await ServerProcess.start(quorateFromSource, {
      configuration: ['tickTime=2000'],
    })
    await using zk = new ZooKeeper(server.address, { timeout: sessionTimeoutMs })
    // Each job takes one millisecond.
    const jobs = Array.from({ length: sessionTimeoutMs }, (_, index) => `/job-${index}`)
    for (let first = 0; first < jobs.length; first += batchSize) {
      const batch = zk.transaction()
      for (const job of jobs.slice(first, first + batchSize)) batch.create(job, '.'.repeat(1_500))
      await batch.commit()
    }

    await using latch = new LeaderLatch(zk, '/leader')
    await latch.start()
    const leadership = await latch.untilLeader()
    await Promise.all(
      jobs.map(async (job) => {
        await zk.get(job)
        blockFor(1)
      }),
    )
    assert.deepEqual([leadership.isHeld, leadership.lost.reason], [true, undefined])
  },
)
