import assert from 'node:assert/strict'
import { it } from 'node:test'
import { limited } from '../../src/v1/limited.ts'

it('limits the jobs of each address and of all, until they end', async () => {
  const run = limited(3, 'jobs', 2)
  const ended = Promise.withResolvers<void>()
  const start = (address: string): Promise<void> => run(() => ended.promise, address)
  const jobs = [start('a'), start('a')]
  await assert.rejects(start('a'), { code: 'BUSY', message: /2 jobs for a\./ })
  jobs.push(start('b'))
  await assert.rejects(start('c'), { code: 'BUSY', message: /3 jobs\./ })
  ended.resolve()
  await Promise.all(jobs)
  await Promise.all(['a', 'a', 'c'].map(start))
})
