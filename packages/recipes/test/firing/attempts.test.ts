import assert from 'node:assert/strict'
import { once } from 'node:events'
import { describe, it } from 'node:test'
import { ZooKeeperError } from '@quorate/client/core'
import { bytesClient } from '../../src/foundation/bytes-client.ts'
import { oncePerFiring } from '../../src/index.ts'
import { other, server, zk } from '../support/in-memory-server.ts'
import { startMs, useServersClock, warnings } from './servers-clock.ts'

useServersClock()

const path = '/jobs/report'
const everyMs = 86_400_000
const never = () => assert.fail('the job must not run')
const fail = () => Promise.reject(new Error('password=secret'))

async function inTime<T>(call: Promise<T>, ms: number): Promise<T> {
  call.catch(() => {})
  await server.advance(ms)
  return call
}

describe('a failed firing', () => {
  it('is not run again by default, and a later call warns of that', async () => {
    await assert.rejects(oncePerFiring(zk, path, { id: 'web-1' }).run(1, fail), /secret/)
    assert.equal(await oncePerFiring(other, path).run(1, never), false)
    assert.match(warnings[0].message, /FiringFailed.*has failed on "web-1"/)
    assert.doesNotMatch(await zk.get(`${path}/firings`), /secret/)
  })

  it('is retried until it succeeds', async () => {
    const job = oncePerFiring(zk, path, { everyMs, retries: 5, id: 'me', noOverlap: true })
    const keys: string[] = []
    const run = job.run(({ key, attempt }) => (keys.push(key), attempt < 3 && fail()))
    assert.equal(await inTime(run, 4_000), true)
    const [key] = keys
    assert.deepEqual(keys, [key, key, key])
    const startedAt = new Date(startMs)
    assert.deepEqual(await job.recent(), [
      { key, id: 'me', outcome: 'succeeded', startedAt, durationMs: 0, attempts: 3 },
    ])
  })

  it('has a limited number of attempts among all processes', async () => {
    const attempts: number[] = []
    const runs = [zk, other, other, other].map(async (client, at) => {
      const job = oncePerFiring(client, path, { retries: 2 })
      await new Promise<void>((resolve) => void zk.world.clock.wakeAfter(at * 700, resolve))
      await job.run(1, ({ attempt }) => (attempts.push(attempt), fail()))
    })
    await inTime(Promise.allSettled(runs), 10_000)
    assert.deepEqual(attempts, [1, 2, 3])
  })

  it('is not marked as failed again by a repeated write while its retry runs', async (context) => {
    const first = oncePerFiring(zk, path)
    await first.claim(1)
    const client = bytesClient(zk)
    const set = client.set.bind(client)<string, 'bytes'>
    context.mock.method(client, 'set', async (...args: Parameters<typeof set>) => {
      await set(...args)
      assert.equal(await oncePerFiring(other, path, { retries: 1 }).claim(1), true)
      throw new ZooKeeperError('ConnectionLoss', { applied: 'unknown' })
    })
    await inTime(first.finish(1, 'failed'), 1_000)
    assert.equal((await first.last())?.outcome, 'unfinished')
  })
})

it('an unfinished firing is never retried', async () => {
  await oncePerFiring(zk, path).claim(1)
  await zk.close()
  assert.equal(await oncePerFiring(other, path, { retries: 3 }).run(1, never), false)
})

describe('with a time limit', () => {
  it('a job gets a signal, and has failed even if it then returns', async () => {
    const job = oncePerFiring(zk, path, { everyMs, timeLimitMs: 500 })
    const run = job.run(({ signal }) => once(signal, 'abort'))
    await assert.rejects(inTime(run, 600), { code: 'FiringTimedOut' })
    const { outcome, reason, durationMs } = (await job.last())!
    assert.deepEqual([outcome, reason, durationMs], ['failed', 'timed out', 500])
  })

  it('a job that ignores its signal has failed, is not retried and keeps its lock', async () => {
    const job = oncePerFiring(zk, path, { timeLimitMs: 500, retries: 1, noOverlap: true })
    const hang = Promise.withResolvers<void>()
    let runCount = 0
    const run = job.run(1, () => (runCount++, hang.promise))
    await assert.rejects(inTime(run, 3_000), { code: 'FiringTimedOut' })
    assert.equal(runCount, 1)
    assert.equal((await job.last())?.reason, 'timed out')
    assert.equal(await job.run(2, never), false)
    hang.resolve()
    await server.advance(1)
    assert.equal(await job.run(3, () => {}), true)
  })

  it('a job that ends in time is not aborted later', async () => {
    let given: AbortSignal | undefined
    await oncePerFiring(zk, path, { timeLimitMs: 500 }).run(1, ({ signal }) => (given = signal))
    await server.advance(1_000)
    assert.equal(given?.aborted, false)
  })
})

describe('close', () => {
  it('waits for a running job and its outcome, and starts no other', async () => {
    const job = oncePerFiring(zk, path)
    const work = Promise.withResolvers<void>()
    const run = job.run(1, () => work.promise)
    const closed = job.close().then(() => zk.close())
    assert.equal(await job.run(2, never), false)
    await server.advance(60_000)
    work.resolve()
    await Promise.all([run, closed])
    assert.equal((await oncePerFiring(other, path).last())?.outcome, 'succeeded')
  })

  it('ends the pause before a retry', async () => {
    const job = oncePerFiring(zk, path, { retries: 3 })
    const rejected = assert.rejects(job.run(1, fail), /secret/)
    await server.advance(10)
    await Promise.all([job.close(), rejected])
    assert.equal((await job.last())?.attempts, 1)
  })
})
