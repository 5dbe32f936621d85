// Runs in a process of its own, because it sets the size of the pool and occupies its shares.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { Worker } from 'node:worker_threads'

process.env['UV_THREADPOOL_SIZE'] = '4'
const { inPoolShare, startSharingPool } = await import('../../src/disk/pool-shares.ts')

test('the main thread takes two of four threads, and failed calls release them', async () => {
  const stall = Promise.withResolvers<void>()
  let startedCount = 0
  const run = () => {
    startedCount++
    return stall.promise
  }
  const calls = Array.from({ length: 5 }, () => inPoolShare(run))
  assert.equal(startedCount, 2)
  stall.reject(new Error('EIO'))
  await Promise.allSettled(calls)
  assert.equal(startedCount, 5)
})

test('all groups share one of four threads, and a terminated group releases it', async () => {
  const program = `
    const { parentPort, workerData } = require('node:worker_threads')
    parentPort.on('message', () => {})
    import(workerData).then(({ inPoolShare }) => {
      inPoolShare(() => new Promise(() => parentPort.postMessage('started')))
      parentPort.postMessage('asked')
    })`
  const workerData = import.meta.resolve('../../src/disk/pool-shares.ts')
  const start = () => startSharingPool(() => new Worker(program, { eval: true, workerData }))
  await using first = start()
  assert.deepEqual(await once(first, 'message'), ['started'])
  await using second = start()
  assert.deepEqual(await once(second, 'message'), ['asked'])
  void first.terminate()
  assert.deepEqual(await once(second, 'message'), ['started'])
})
