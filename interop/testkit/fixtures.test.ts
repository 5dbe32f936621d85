/** The JUnit extension and the pytest fixtures of `examples/`, copied into a project. Set QUORATE to test another installation. */
import assert from 'node:assert/strict'
import { cpSync, globSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { before, describe, it } from 'node:test'
import { ChildProgram, type Command } from '../../harness/child-program.ts'
import { classPath, javaCommand, junitJars, python } from '../../harness/foreign-programs.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { runChecked } from '../../harness/run-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { until } from '../../harness/wait.ts'

const project = scratchDirectory('fixtures')
const quorate = process.env['QUORATE'] ?? join(repositoryRoot, 'packages/cli/bin/quorate')
const jars = classPath(junitJars)

function junit(name: string): Command {
  const properties = {
    'junit.jupiter.execution.parallel.enabled': 'true',
    'junit.jupiter.execution.parallel.mode.default': 'concurrent',
    // Some samples wait for each other, also on a machine with one core.
    'junit.jupiter.execution.parallel.config.strategy': 'fixed',
    'junit.jupiter.execution.parallel.config.fixed.parallelism': '4',
  }
  const main = 'org.junit.platform.console.ConsoleLauncher'
  return javaCommand(['-cp', `${project}:${jars}`, main, '-c', name], { properties })
}

function pytest(...args: readonly string[]): Command {
  return { command: python, args: ['-m', 'pytest', '--basetemp=pytest', '--tb=short', ...args] }
}

const commandsByRunner = {
  JUnit: { examples: junit('ExampleTest'), waits: junit('WaitsTest') },
  pytest: { examples: pytest('-n2', 'test_example.py'), waits: pytest('-s', 'test_waits.py') },
}

/** Runs the tests with a temporary directory of their own, which also marks the processes that they start. */
async function start(
  command: Command,
  QUORATE: string = quorate,
): Promise<ChildProgram & { leftovers(): readonly string[] }> {
  const TMPDIR = mkdtempSync(join(project, 'with space-'))
  const environment = { QUORATE, TMPDIR }
  const program = await ChildProgram.start({
    ...command,
    directory: project,
    environment,
    isGroup: true,
  })
  return Object.assign(program, {
    leftovers: () => [...readdirSync(TMPDIR), ...serverProcessesWith(`TMPDIR=${TMPDIR}`)],
  })
}

function serverProcessesWith(variable: string): readonly string[] {
  return readdirSync('/proc').filter((pid) => {
    try {
      const read = (file: string) => readFileSync(`/proc/${pid}/${file}`, 'utf8').split('\0')
      return read('cmdline').includes('test-servers') && read('environ').includes(variable)
    } catch {
      // The entry is not a process, or the process has exited.
      return false
    }
  })
}

describe('the test servers for Java and Python', { timeout: 600_000 }, () => {
  before(async () => {
    for (const folder of ['examples/junit', 'examples/pytest', 'interop/testkit/samples'])
      cpSync(join(repositoryRoot, folder), project, { recursive: true })
    await runChecked(['javac', '--release', '11', '-cp', jars, ...globSync(`${project}/*.java`)])
  })

  it('JUnit keeps an inherited server until the last class that uses it ends', async () => {
    await using run = await start(junit('InheritsTest'))
    assert.equal((await run.exited).code, 0, run.logTail(80))
    assert.match(run.output, / 5 tests successful/)
    await until(() => run.leftovers().length === 0)
  })

  for (const [runner, { examples, waits }] of Object.entries(commandsByRunner)) {
    it(`${runner} passes the examples in parallel, and leaves nothing behind`, async () => {
      await using run = await start(examples)
      assert.equal((await run.exited).code, 0, run.logTail(80))
      assert.match(run.output, / 4 passed| 3 tests successful/)
      await until(() => run.leftovers().length === 0)
    })

    for (const signal of ['SIGINT', 'SIGKILL'] as const)
      it(`${runner} leaves nothing behind when it gets ${signal}`, async () => {
        await using run = await start(waits)
        await run.awaitOutput(/There is no server "2"/)
        assert.equal(run.leftovers().length, 1)
        // Only the test process gets the signal, so the servers must notice its end.
        process.kill(run.pid, signal)
        await until(() => run.leftovers().length === 0)
      })

    for (const [what, command, message] of [
      ['is missing', 'no-quorate', /Cannot find the command "no-quorate"\. .*set QUORATE/],
      ['fails', '/bin/false', /Quorate did not start/],
    ] as const)
      it(`${runner} reports a command that ${what}`, async () => {
        await using run = await start(waits, command)
        assert.equal((await run.exited).code, 1)
        assert.match(run.output, message)
        assert.deepEqual(run.leftovers(), [])
      })
  }
})
