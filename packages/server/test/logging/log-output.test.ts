import assert from 'node:assert/strict'
import fs, { openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { destination } from 'pino'
import { LogOutput } from '../../src/logging/log-output.ts'
import { temporaryDirectory } from '../server-fixture.ts'

const directory = temporaryDirectory()

it('failed output is retried when there is space again, up to a limit', async (context) => {
  const file = join(directory, 'log')
  const output = new LogOutput(destination({ fd: openSync(file, 'w'), sync: false }))
  const flush = async (): Promise<void> => await new Promise((resolve) => output.flush(resolve))
  await flush()
  const full = context.mock.method(fs, 'write', (...request: readonly unknown[]) => {
    const done = request.at(-1) as (error: Error) => void
    setImmediate(() => done(Object.assign(new Error('no room'), { code: 'ENOSPC' })))
  })
  const long = 'x'.repeat(1_048_576)
  for (const text of ['one\n', long, 'too much']) {
    output.write(text)
    await flush()
  }
  full.mock.restore()
  await flush()
  output.write('two\n')
  await flush()
  assert.ok(readFileSync(file, 'utf8') === `one\n${long}two\n`)
})

it('nothing is dropped while writes succeed, even if the stream never drains', async (context) => {
  const file = join(directory, 'busy')
  const output = new LogOutput(destination({ fd: openSync(file, 'w'), sync: false }))
  const { write } = fs
  const line = `${'x'.repeat(99_999)}\n`
  let left = 30
  context.mock.method(fs, 'write', (...request: unknown[]) => {
    const done = request.pop() as (error: Error | null, count: number) => void
    const written: typeof done = (error, count) => {
      // The next line comes before this one is known to be written.
      if (left-- > 0) output.write(line)
      done(error, count)
    }
    Reflect.apply(write, fs, [...request, written])
  })
  await new Promise<void>((resolve) => output.flush(resolve))
  assert.equal(readFileSync(file, 'utf8').length, 30 * line.length)
})
