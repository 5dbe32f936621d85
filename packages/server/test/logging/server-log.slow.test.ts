import assert from 'node:assert/strict'
import { closeSync, openSync } from 'node:fs'
import { it } from 'node:test'
import { runScript, runWithFileLimit } from '../server-fixture.ts'

/** A process that writes to its log before, while and after it finds that this can't be written. */
const program = `
  import { setTimeout as pause } from 'node:timers/promises'
  import { ServerLog } from ${JSON.stringify(new URL('../../src/logging/server-log.ts', import.meta.url).href)}
  const log = new ServerLog('info')
  for (let i = 0; i < 3; i++) {
    log.write({ level: 'error', code: 'DISK_FULL', message: 'full' })
    await log.flush()
    await pause(10)
  }
  process.stderr.write('goes on')`

it('a process keeps running, and can exit, while the disk of its log is full', (context) => {
  const full = openSync('/dev/full', 'w')
  context.after(() => closeSync(full))
  const { status, stderr } = runScript(program, { stdio: ['ignore', full, 'pipe'] })
  assert.equal(stderr, 'goes on')
  assert.equal(status, 0)
})

/** A process whose clients have taken all descriptors before its log is opened, as those do that wait for a server to come back. */
const crowded = `
  import { openSync } from 'node:fs'
  import { reserveDescriptors } from ${JSON.stringify(new URL('../../src/network/descriptor-reserve.ts', import.meta.url).href)}
  import { ServerLog } from ${JSON.stringify(new URL('../../src/logging/server-log.ts', import.meta.url).href)}
  reserveDescriptors()
  try {
    for (;;) openSync('/dev/null')
  } catch {}
  const log = new ServerLog('info')
  log.write({ level: 'info', code: 'SERVER_SERVING', message: 'serving' })
  await log.flush()`

it('the log opens even if clients have taken all descriptors right after the start', () => {
  const stdout = runWithFileLimit(96, '--input-type=module', '--eval', crowded)
  assert.match(stdout, /"code":"SERVER_SERVING"/)
})

/** A program that hosts a server, and knows nothing of the log but that the server writes to it. */
const host = `
  import { mock } from 'node:test'
  import { ServerLog } from ${JSON.stringify(new URL('../../src/logging/server-log.ts', import.meta.url).href)}
  mock.timers.enable({ apis: ['setTimeout'] })
  const log = new ServerLog('warn')
  log.write({ level: 'fatal', code: 'LOG_WRITE_FAILED', message: 'failed' })
  mock.timers.tick(1_000)`

it('the log of an embedded server opens by itself', () => {
  assert.match(runScript(host).stdout, /"code":"LOG_WRITE_FAILED"/)
})

it('a warning about logins is written without waiting for the log to be opened', () => {
  // The timer that would open the log does not keep this process alive.
  const script = `
    import { ServerLog } from ${JSON.stringify(import.meta.resolve('../../src/logging/server-log.ts'))}
    new ServerLog('info').write({ level: 'warn', code: 'CONFIG_AUTH_UNUSABLE', message: 'line 2' })`
  assert.match(runScript(script).stdout, /"code":"CONFIG_AUTH_UNUSABLE"/)
})

for (const [style, expected] of [
  [{ isJournal: true }, /^<4>WARN {2}one\S+<2>two {2}CODE\n$/],
  [{ isJournal: true, format: 'json' }, /^<4>\{"level":40,.*\}\n$/],
  [{ format: 'text' }, /^\d{4}-\S+Z WARN {2}one.*\n$/],
  [{ format: 'auto' }, /^\{"level":40,.*\}\n$/],
] as const)
  it(`an event is one line with ${JSON.stringify(style)}`, () => {
    const script = `
      import { ServerLog } from ${JSON.stringify(import.meta.resolve('../../src/logging/server-log.ts'))}
      new ServerLog('info', ${JSON.stringify(style)}).write({ level: 'warn', code: 'CODE', message: 'one\\n<2>two' })`
    assert.match(runScript(script).stdout, expected)
  })
