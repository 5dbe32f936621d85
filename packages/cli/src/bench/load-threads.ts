/** Spreads a load over worker threads, for machines where one event loop cannot keep the server busy. */
import { Worker } from 'node:worker_threads'
import { entryUrl } from '@quorate/protocol/platform/entry-point'
import { type LoadOptions, runLoad } from './load.ts'
import type { Measured } from './report.ts'

export async function runLoadOnThreads(
  options: LoadOptions,
  threadCount: number,
  ended: AbortSignal,
): Promise<Measured> {
  if (threadCount === 1) return runLoad(options, ended)
  const results = await Promise.all(
    Array.from({ length: threadCount }, (_, i) =>
      runOnThread(shareOf(options, i, threadCount), ended),
    ),
  )
  const [first, ...others] = results
  for (const { latencies } of others) first!.latencies.add(latencies)
  // CPU time is counted per process, so the first thread's sample covers all threads.
  return { ...first!, operationCount: first!.latencies.count }
}

function shareOf(options: LoadOptions, thread: number, threadCount: number): LoadOptions {
  const { connectionCount } = options
  const from = Math.floor((connectionCount * thread) / threadCount)
  const to = Math.floor((connectionCount * (thread + 1)) / threadCount)
  return { ...options, connectionCount: to - from, seed: options.seed + 2 * thread }
}

function runOnThread(options: LoadOptions, ended: AbortSignal): Promise<Measured> {
  const { promise, resolve, reject } = Promise.withResolvers<Measured>()
  const file = new URL(entryUrl(import.meta, './load-worker.ts'))
  const worker = new Worker(file, { workerData: options })
  ended.addEventListener('abort', () => worker.postMessage('end'), { once: true })
  worker.once('message', resolve)
  worker.once('error', reject)
  worker.once('exit', (code) => {
    reject(new Error(`A load thread exited with code ${code} before it reported its result.`))
  })
  return promise
}
