import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Credentials } from '../../src/access/access.ts'
import { JobQueue } from '../../src/v1/jobs/job-queue.ts'

test('administrators pass a full queue, and displace only the running job of another user', async () => {
  const queue = new JobQueue()
  let order = ''
  const jobs = 'a a b c d e f g h i X X'.split(' ').map((digest) =>
    queue.run({ digest, isAdministrator: digest === 'X' } as Credentials, (displaced) => {
      order += displaced.aborted ? `(${digest})` : digest
      return digest === 'c' ? Promise.reject(new Error('failed')) : Promise.resolve()
    }),
  )
  await Promise.allSettled(jobs)
  assert.equal(order, '(a)XXbcdefgh')
  for (const at of [1, 9]) await assert.rejects(jobs[at], { code: 'BUSY' })
})
