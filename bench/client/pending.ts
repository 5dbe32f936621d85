/**
 * The memory of calls that wait for their replies. The server is suspended with SIGSTOP while the calls are made, and answers them when it
 * resumes. Each case runs in a subprocess (`--case get`), because memory stays resident once it has been used.
 */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { count, parseOptions } from '../runner/options.ts'
import { memoryAfterGc } from '../runner/process-usage.ts'
import { record } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { withCluster } from '../servers/cluster.ts'
import { quorate, snapshotEvery } from '../servers/systems.ts'
import { measureInSubprocess } from './subprocess.ts'

type Call = (zk: ZooKeeper) => Promise<unknown>

const options = parseOptions({
  calls: count(100_000),
  save: false,
  case: '',
  address: '',
  server: '',
})
const callCount = options.calls
const value = 'x'.repeat(100)
/** Within this time, the client sends everything that the socket accepts. */
const sentAfterMs = 500

const calls: Readonly<Record<string, Call>> = {
  get: (zk) => zk.get('/pending'),
  set: (zk) => zk.set('/pending', value),
}

if (options.case === '') await measureAll()
else console.log(JSON.stringify(await measure(calls[options.case]!, Number(options.server))))

function measureAll(): Promise<void> {
  const system = quorate('quorate', { settings: snapshotEvery(1_000_000_000) })
  return record(options, { folder: 'pending' }, (reporter) =>
    withCluster(options, system, 1, async ({ first: server }) => {
      await server.restart()
      const target = { calls: callCount, address: server.address, server: server.pid }
      for (const name of Object.keys(calls)) {
        const figures = await measureInSubprocess(import.meta.filename, { ...target, case: name })
        reporter('quorate')(`${callCount} pending: ${name}`, figures)
      }
    }),
  )
}

async function measure(call: Call, serverPid: number): Promise<Figures> {
  assert.ok(serverPid > 0, '--case is for the subprocess, and needs --server and --address.')
  await using zk = new ZooKeeper(options.address, { timeout: 120_000, pendingMax: callCount })
  if ((await zk.exists('/pending')) === null) await zk.create('/pending', value)
  // The first calls compile code and allocate buffers, which must not count.
  await Promise.all(Array.from({ length: 1000 }, () => call(zk)))
  const before = memoryAfterGc()
  process.kill(serverPid, 'SIGSTOP')
  try {
    const pending = Array.from({ length: callCount }, () => call(zk))
    const refused = await call(zk).catch(({ code }: { readonly code: string }) => code)
    if (refused !== 'Overloaded')
      throw new Error(`one call more than pendingMax was ${String(refused)}`)
    await delay(sentAfterMs)
    const full = memoryAfterGc()
    const beganAtMs = performance.now()
    process.kill(serverPid, 'SIGCONT')
    await Promise.all(pending)
    const answeredMs = performance.now() - beganAtMs
    pending.length = 0
    await delay(sentAfterMs)
    const after = memoryAfterGc()
    return {
      'bytes per call': Math.round((full.rss - before.rss) / callCount),
      'heap bytes per call': Math.round((full.heapUsed - before.heapUsed) / callCount),
      'resident before, MiB': before.rss / 2 ** 20,
      'resident while they wait, MiB': full.rss / 2 ** 20,
      'resident afterwards, MiB': after.rss / 2 ** 20,
      'heap afterwards, MiB more': (after.heapUsed - before.heapUsed) / 2 ** 20,
      'all answered after, ms': Math.round(answeredMs),
    }
  } finally {
    process.kill(serverPid, 'SIGCONT')
  }
}
