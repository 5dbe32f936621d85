/** A process that runs checks, one after another, with a mutant switched on or with none. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { flushCompileCache, registerHooks, stripTypeScriptTypes } from 'node:module'
import { configureGlobal } from 'fast-check'
import type { Check, Order, Outcome, Part } from './check-process.ts'
import { runFile } from './selected-tests.ts'
import { cpuMs, switches } from './switches.ts'

const [sourceByUrl] = (await once(process, 'message')) as [ReadonlyMap<string, string>]
const testByUrl = new Map<string, string>()
const selectedTests = import.meta.resolve('./selected-tests.ts')
Object.assign(globalThis, { $mutant: switches })
configureGlobal({ seed: 1, endOnFailure: true })
registerHooks({
  resolve: (specifier, context, next) =>
    next(specifier === 'node:test' ? selectedTests : specifier, context),
  load(url, context, next) {
    const [testUrl, repetition] = url.split('?') as [string, string?]
    if (repetition !== undefined && testUrl.endsWith('.test.ts')) {
      if (!testByUrl.has(testUrl))
        testByUrl.set(testUrl, stripTypeScriptTypes(readFileSync(new URL(testUrl), 'utf8')))
      return { format: 'module', source: testByUrl.get(testUrl)!, shortCircuit: true }
    }
    const source = sourceByUrl.get(url)
    if (source === undefined) return next(url, context)
    return { format: 'module-typescript', source, shortCircuit: true }
  },
})

let uncaught: string | undefined
for (const event of ['uncaughtException', 'unhandledRejection'])
  process.on(event, (error) => (uncaught = String(error)))

async function run(check: Check): Promise<Outcome> {
  const simulator = 'request' in check ? await import('@quorate/simulator/run-request') : undefined
  const parts: Part[] = []
  let last = { cpuMs: cpuMs(), wallMs: Number(process.hrtime.bigint()) / 1e6 }
  const ran = (position?: number): void => {
    const now = { cpuMs: cpuMs(), wallMs: Number(process.hrtime.bigint()) / 1e6 }
    const cost = { cpuMs: now.cpuMs - last.cpuMs, wallMs: now.wallMs - last.wallMs }
    parts.push({ ...cost, position, reached: switches.takeReached() })
    last = now
  }
  if ('file' in check)
    return { parts, failure: await runFile(check.file, { positions: check.positions, ran }) }
  const { violation } = await simulator!.runRequest(check.request)
  ran()
  return { parts, failure: violation?.checker }
}

process.on('message', async ({ check, mutant, limitMs }: Order) => {
  // A test that waits for something that cannot happen then ends the process.
  process.channel!.unref()
  uncaught = undefined
  switches.active = mutant
  switches.deadlineCpuMs = cpuMs() + limitMs / 4
  const { parts, failure } = await run(check).catch((it) => ({ parts: [], failure: String(it) }))
  switches.active = undefined
  if ('request' in check || check.positions?.length === 0) flushCompileCache()
  process.channel!.ref()
  process.send!({ parts, failure: failure ?? uncaught })
})
process.once('disconnect', () => process.exit())
process.send!({ parts: [] })
