/**
 * How long a test waits for a server of the test kit, from its start to the first node that a client creates, and what a thousand starts
 * leave in the process. The first start also compiles the code, and is reported separately; a test file pays for it once.
 */
import { loadavg } from 'node:os'
import { startEnsemble, startInMemoryServer, startServer } from '@quorate/testkit'
import { quantile } from '../runner/medians.ts'
import { count, parseOptions } from '../runner/options.ts'
import { cpuUsSince, liveBytes } from '../runner/process-usage.ts'
import { record } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'

type Start = () => Promise<{
  client(): Promise<{ create(path: string, value: string): Promise<unknown> }>
  close(): Promise<void>
}>

type Timing = Readonly<Record<'startedMs' | 'createdMs' | 'closedMs', number>>

const options = parseOptions({ starts: count(1_000), ensembles: count(200), save: false })

async function timeOnce(start: Start): Promise<Timing> {
  const beginMs = performance.now()
  const started = await start()
  const startedMs = performance.now() - beginMs
  const client = await started.client()
  await client.create('/first', 'value')
  const createdMs = performance.now() - beginMs
  await started.close()
  return { startedMs, createdMs, closedMs: performance.now() - beginMs }
}

async function measure(start: Start, starts: number): Promise<Figures> {
  const first = await timeOnce(start)
  const warmUps = Math.min(50, starts)
  for (let i = 0; i < warmUps; i++) await timeOnce(start)
  const bytes = await liveBytes()
  const resources = process.getActiveResourcesInfo()
  const timings: Timing[] = []
  const cpuBefore = process.cpuUsage()
  for (let i = 0; i < starts; i++) timings.push(await timeOnce(start))
  const cpuUs = cpuUsSince(cpuBefore)
  const all = (step: keyof Timing) => timings.map((timing) => timing[step])
  return {
    starts,
    startMedianMs: quantile(all('startedMs'), 0.5)!,
    firstCreateMedianMs: quantile(all('createdMs'), 0.5)!,
    firstCreateP99Ms: quantile(all('createdMs'), 0.99)!,
    withCloseMedianMs: quantile(all('closedMs'), 0.5)!,
    cpuMsPerStart: cpuUs / 1_000 / starts,
    firstCreateOfTheProcessMs: first.createdMs,
    heapBytesGrownPerStart: ((await liveBytes()) - bytes) / starts,
    loadAverage: loadavg()[0]!,
    resourcesLeft: process.getActiveResourcesInfo().length - resources.length,
  }
}

await record(options, { folder: 'testkit' }, async (reporter) => {
  const report = reporter('testkit')
  report('a server', await measure(startServer, options.starts))
  report('a server without sockets', await measure(startInMemoryServer, options.starts))
  report('three members', await measure(() => startEnsemble(3), options.ensembles))
})
