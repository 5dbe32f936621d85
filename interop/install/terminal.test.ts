/** The command on a terminal, which `script` from util-linux provides. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it, type TestContext } from 'node:test'
import { stripVTControlCharacters } from 'node:util'
import { ChildProgram } from '../../harness/child-program.ts'
import { fourLetterWord } from '../../harness/four-letter-words.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { eventually } from '../../harness/wait.ts'

const scratch = scratchDirectory('terminal')

const timeoutMs = 60_000
const server = '"$QUORATE" server --client-port 0'

/** @param command replaces the terminal's shell */
async function onTerminal(context: TestContext, command: string) {
  const directory = mkdtempSync(join(scratch, 'run-'))
  const environment = {
    QUORATE: join(repositoryRoot, 'packages/cli/bin/quorate'),
    SHELL: '/bin/sh',
    TERM: 'xterm',
    QUORATE_IGNORES_SIGHUP: undefined,
  }
  const args = ['-qfec', `echo "pid $$."; exec ${command}`, '/dev/null']
  const terminal = await ChildProgram.start({ command: 'script', args, directory, environment })
  const { exited } = terminal
  const shown = (pattern: RegExp) =>
    terminal.eventually(
      `${pattern} on the terminal`,
      () => pattern.exec(stripVTControlCharacters(terminal.output)) ?? undefined,
    )
  const pid = Number((await shown(/pid (\d+)\./))[1])
  context.after(async () => {
    try {
      if (terminal.isRunning) process.kill(pid, 'SIGTERM')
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
    assert.deepEqual(await exited, { code: 0, signal: null })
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
