import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Perms, ZooKeeperError } from '@quorate/client/core'
import { bytesClient } from '../../src/foundation/bytes-client.ts'
import { type OncePerFiring, oncePerFiring } from '../../src/index.ts'
import { other, server, useInMemoryServer, zk } from '../support/in-memory-server.ts'

useInMemoryServer()

const path = '/jobs/report'
const never = () => assert.fail('the job must not run')

/** Retries pause on the virtual clock. */
async function inTime<T>(call: Promise<T>, ms = 1_000): Promise<T> {
  call.catch(() => {})
  await server.advance(ms)
  return call
}

async function lastOf(job: OncePerFiring<'utf8'>): Promise<object> {
  const { key, id, outcome } = (await job.last())!
  return { key, id, outcome }
}

describe('a firing', () => {
  it('runs in one of many processes that fire at once, and leaves two nodes', async () => {
    const clients = await Promise.all(Array.from({ length: 10 }, () => server.client()))
    const runs: string[] = []
    const results = await inTime(
      Promise.all(
        clients.flatMap((client) =>
          [1, 2, 3].map((key) => oncePerFiring(client, path).run(key, (one) => runs.push(one.key))),
        ),
      ),
    )
    assert.deepEqual(runs.toSorted(), ['1', '2', '3'])
    assert.equal(results.filter(Boolean).length, 3)
    assert.deepEqual((await zk.children(path)).toSorted(), ['firings', 'firings-clock'])
  })

  it('does not run again after its job and its session have ended', async () => {
    const date = new Date('2027-01-04T03:00:00Z')
    assert.equal(await oncePerFiring(zk, path).run(date, () => {}), true)
    await zk.close()
    await server.advance(120_000)
    assert.equal(await oncePerFiring(other, path).run(date.toISOString(), never), false)
  })

  it('runs although a later one was claimed first', async () => {
    assert.equal(await oncePerFiring(zk, path).claim(12), true)
    assert.equal(await oncePerFiring(other, path).claim(10), true)
  })

  it('is rejected once it is older than all that are remembered', async () => {
    const job = oncePerFiring(zk, path)
    for (let key = 1; key <= 51; key++) await job.claim(key)
    await assert.rejects(job.run(1, never), { code: 'FiringTooOld', message: /\/jobs.*firing "1"/ })
    assert.equal(await job.claim(2), false)
  })

  it('runs if the reply to its claim is lost and the server cannot tell the outcome', async (context) => {
    const client = bytesClient(zk)
    const set = client.set.bind(client)<string, 'bytes'>
    context.mock.method(client, 'set', async (...args: Parameters<typeof set>) => {
      const stat = await set(...args)
      if (!args[0].endsWith('/firings')) return stat
      throw new ZooKeeperError('ConnectionLoss', { applied: 'unknown' })
    })
    const job = oncePerFiring(zk, path)
    let runCount = 0
    assert.equal(await inTime(job.run(1, () => runCount++)), true)
    assert.equal(runCount, 1)
    assert.equal((await job.last())?.outcome, 'succeeded')
  })

  it('is claimed in the next session if the session expires first', async () => {
    server.isolate(zk)
    const claimed = oncePerFiring(zk, path).claim(1, { deadlineMs: 60_000 })
    await server.advance(15_000)
    server.heal()
    assert.equal(await inTime(claimed, 20_000), true)
  })

  it('is left to others after a session timeout without a server', async () => {
    server.isolate(zk)
    const run = oncePerFiring(zk, path).run(1, never)
    await assert.rejects(inTime(run, zk.timeout), { code: 'OperationTimeout', applied: 'no' })
    assert.equal(await oncePerFiring(other, path).claim(1), true)
  })

  it('fails at once without permission', async () => {
    const acl = [{ perms: Perms.read, id: { scheme: 'world', id: 'anyone' } }]
    await zk.create(path, '', { createParents: true })
    await zk.create(`${path}/firings`, '', { acl })
    await assert.rejects(oncePerFiring(zk, path).run(1, never), { code: 'NoAuth' })
  })

  it('leaves a foreign value as it is', async () => {
    await zk.create(`${path}/firings`, 'mine', { createParents: true })
    await assert.rejects(oncePerFiring(zk, path).run(1, never), { code: 'InvalidValue' })
    assert.equal(await zk.get(`${path}/firings`), 'mine')
  })

  it('is not claimed with an invalid key or without a job', async () => {
    const job = oncePerFiring(zk, path)
    for (const key of ['', 'x'.repeat(129), -1, 0.5, new Date(Number.NaN), undefined, {}])
      await assert.rejects(job.run(key as never, never), { code: 'BadArguments' })
    await assert.rejects(job.run(1, undefined as never), { code: 'BadArguments' })
    assert.equal(await job.last(), undefined)
  })
})

describe('the last firing', () => {
  it('shows who claimed it and how it ended', async () => {
    const job = oncePerFiring(zk, path, { id: 'web-1' })
    const reader = oncePerFiring(other, path)
    await job.run('a', async () => {
      assert.deepEqual(await lastOf(reader), { key: 'a', id: 'web-1', outcome: 'unfinished' })
    })
    assert.equal((await reader.last())?.outcome, 'succeeded')
    await assert.rejects(
      job.run('b', () => Promise.reject(new Error('no paper'))),
      /no paper/,
    )
    assert.deepEqual(await lastOf(reader), { key: 'b', id: 'web-1', outcome: 'failed' })
  })

  it('stays the last when an earlier one ends', async () => {
    const job = oncePerFiring(zk, path, { id: 'web-1' })
    await job.run(1, () => job.claim(2))
    assert.deepEqual(await lastOf(job), { key: '2', id: 'web-1', outcome: 'unfinished' })
  })

  it('stays unfinished if the client closes during the job, which still succeeds', async () => {
    assert.equal(await oncePerFiring(zk, path).run(1, () => zk.close()), true)
    assert.equal((await oncePerFiring(other, path).last())?.outcome, 'unfinished')
  })
})

describe('with noOverlap', () => {
  it('a firing is skipped while an earlier one runs, and the next one runs', async () => {
    const first = oncePerFiring(zk, path, { noOverlap: true })
    const second = oncePerFiring(other, path, { noOverlap: true })
    await first.run(1, async ({ lock }) => {
      await lock!.guarded.create('/report')
      assert.equal(await second.run(2, never), false)
      assert.equal((await first.last())?.outcome, 'skipped')
    })
    assert.equal(await first.run(2, never), false)
    assert.equal(await second.run(3, () => {}), true)
    assert.deepEqual((await zk.children(path)).toSorted(), ['firings', 'firings-clock'])
  })

  it('a job may take longer than the deadline of its claim', async () => {
    const job = oncePerFiring(zk, path, { noOverlap: true })
    await job.run(1, async ({ lock }) => {
      await server.advance(3 * zk.timeout)
      assert.ok(lock!.isHeld)
    })
    assert.equal((await job.last())?.outcome, 'succeeded')
  })
})
