// Runs in a process of its own, because it sets the clock.
/** Each wake-up per second costs about 0.01% of a core. Arm a new timer on demand, or run its work from the server's ticker. */
import assert from 'node:assert/strict'
import { syncBuiltinESMExports } from 'node:module'
import { it, type TestContext } from 'node:test'
import timers from 'node:timers/promises'
import { startEnsemble, startServer } from '@quorate/testkit'

const stepMs = 50
const measuredMs = 10_000
/** Until then, timers run slightly early in order to coincide. */
const alignedAfterMs = 20_000
const isFileCall = (resource: string): boolean => /^(?:FSReq|CloseReq)/.test(resource)

/** Runs real servers in virtual time, which does not advance during file calls. @returns the timers that fire per second */
async function timerRate(t: TestContext, start: () => Promise<AsyncDisposable>): Promise<number> {
  let nowMs = stepMs * Math.ceil(performance.now() / stepMs)
  let count = 0
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] })
  t.mock.method(performance, 'now', () => nowMs)
  for (const name of ['setTimeout', 'setInterval'] as const) {
    const set = globalThis[name]
    const counting = (run: () => void, delayMs: number) => set(() => (count++, run()), delayMs)
    Object.assign(globalThis, { [name]: counting })
  }
  const sleep = timers.setTimeout
  timers.setTimeout = (...args) => sleep(...args).finally(() => count++)
  syncBuiltinESMExports()

  async function step(): Promise<void> {
    nowMs += stepMs
    t.mock.timers.tick(stepMs)
    for (let i = 0; i < 4 || process.getActiveResourcesInfo().some(isFileCall); i++)
      await timers.setImmediate()
  }
  async function complete<T>(work: PromiseLike<T>): Promise<T> {
    const isDone = work.then(() => true)
    while (!(await Promise.race([isDone, Promise.resolve(false)]))) await step()
    return work
  }

  const servers = await complete(start())
  for (let ms = 0; ms < alignedAfterMs; ms += stepMs) await step()
  count = 0
  for (let ms = 0; ms < measuredMs; ms += stepMs) await step()
  // Rounding ignores the few deadlines that remain from the start.
  const rate = Math.floor((1_000 * count) / measuredMs)
  await complete(servers[Symbol.asyncDispose]())
  return rate
}

/** Near its budget, a server samples its memory more often. */
const settings = { tickTime: 2_000, 'quorate.memoryBytesMax': 2 ** 32 }
/** The ticker, the memory, the free disk space and the load history. */
const perServer = 4

it('an idle standalone server runs four timers per second', async (t) => {
  assert.equal(await timerRate(t, () => startServer({ admin: true, settings })), perServer)
})

for (const engine of ['zab', 'raft', 'paxos'])
  it(`an idle ${engine} ensemble adds only its heartbeats and one tick per member`, async (t) => {
    const options = { admin: true, settings: { ...settings, 'quorate.consensus': engine } }
    const heartbeats = 10 + 2 * 5
    assert.equal(
      await timerRate(t, () => startEnsemble(3, options)),
      3 * (perServer + 1) + heartbeats,
    )
  })
