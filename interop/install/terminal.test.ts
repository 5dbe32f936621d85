/** The command on a terminal, which `script` from util-linux provides. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, it, type TestContext } from 'node:test'
import { stripVTControlCharacters } from 'node:util'
import { eventually } from '../../harness/wait.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { fourLetterWord } from '../../harness/four-letter-words.ts'

const scratch = mkdtempSync(join(tmpdir(), 'quorate-terminal-'))
after(() => rmSync(scratch, { recursive: true, force: true }))

const timeoutMs = 60_000
const server = '"$QUORATE" server --client-port 0'

/** @param command replaces the terminal's shell */
async function onTerminal(context: TestContext, command: string) {
  const directory = mkdtempSync(join(scratch, 'run-'))
  const env = {
    ...process.env,
    QUORATE: join(repositoryRoot, 'packages/cli/bin/quorate'),
    SHELL: '/bin/sh',
    TERM: 'xterm',
    QUORATE_IGNORES_SIGHUP: undefined,
  }
  const terminal = spawn('script', ['-qfec', `echo "pid $$."; exec ${command}`, '/dev/null'], {
    cwd: directory,
    env,
  })
  const exited = once(terminal, 'exit')
  let screen = ''
  terminal.stdout.setEncoding('utf8').on('data', (text: string) => (screen += text))
  const shown = (pattern: RegExp) =>
    eventually(
      { what: `${pattern} on the terminal`, timeoutMs },
      () => pattern.exec(stripVTControlCharacters(screen)) ?? undefined,
    )
  const pid = Number((await shown(/pid (\d+)\./))[1])
  context.after(async () => {
    try {
      if (terminal.exitCode === null) process.kill(pid, 'SIGTERM')
    } catch (error) {
      // The command ends before its terminal does, for example a benchmark whose server was stopped.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
    await exited
  })
  return { directory, pid, exited, shown }
}

describe('on a terminal', () => {
  it('the server logs text, and SIGHUP stops it', async (context) => {
    const { pid, exited, shown } = await onTerminal(context, server)
    await shown(/^\d\d:\d\d:\d\d\.\d{3} INFO {2}.* SERVER_SERVING/m)
    process.kill(pid, 'SIGHUP')
    await shown(/SERVER_STOPPED/)
    assert.deepEqual(await exited, [0, null])
  })

  it('a server under nohup logs JSON and survives SIGHUP', async (context) => {
    const { directory, pid, exited, shown } = await onTerminal(context, `nohup ${server}`)
    await shown(/nohup\.out/)
    const log = (): string => readFileSync(join(directory, 'nohup.out'), 'utf8')
    const line = await eventually(
      { what: 'the log', timeoutMs },
      () => /^.*SERVER_SERVING.*\n/m.exec(log())?.[0],
    )
    const { port } = JSON.parse(line) as { readonly port: number }
    process.kill(pid, 'SIGHUP')
    assert.match(await fourLetterWord(port, 'srvr'), /Mode: standalone/)
    process.kill(pid, 'SIGTERM')
    await exited
    assert.match(log(), /SIGTERM.*\n.*SERVER_STOPPED/)
  })

  it('simulate shows progress while a single seed runs', async (context) => {
    const { shown } = await onTerminal(context, '"$QUORATE" simulate --seed 1 --duration-ms 30000')
    assert.ok(await shown(/Simulating: 0 of 1 seeds/))
  })

  it('bench shows progress', async (context) => {
    const { shown } = await onTerminal(context, server)
    const [address] = await shown(/127\.0\.0\.1:\d+(?=.*SERVER_SERVING)/)
    const bench = await onTerminal(
      context,
      `"$QUORATE" bench pauses --server ${address} --seconds 600`,
    )
    assert.ok(await bench.shown(/Measuring: \d+ of 600 seconds/))
  })
})
