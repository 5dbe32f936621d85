/**
 * The test kit as it would be published, under the test runners that it promises to work with: in a project of its own, with the
 * runners from npm's registry, tests as `samples` has them pass, fail where they have to, and let the runner end.
 */
import assert from 'node:assert/strict'
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { installProject, packTarballs } from '../../scripts/package-tarballs.ts'
import { impatient } from '../../harness/cached-install.ts'
import { ChildProgram } from '../../harness/child-program.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { runProgram } from '../../harness/run-program.ts'
import { installTool } from '../install/tools.ts'
import {
  jest,
  nodeTest,
  sampleFor,
  sinon,
  type Tally,
  type TestRunner,
  vitest,
} from './test-runner.ts'

/** Less than a client that a test forgot looks for its server. */
const runTimeoutMs = 30_000
const timeout = 60_000

const typedProgram = `import type { ZooKeeper } from '@quorate/client'
import { Mutex } from '@quorate/client/recipes'
import { startServer } from '@quorate/testkit'

export async function use(): Promise<void> {
  const server = await startServer()
  const zk: ZooKeeper = await server.client()
  await new Mutex(zk, '/lock').run(() => server.expire(zk))
  // @ts-expect-error A path is a string.
  await (await server.client()).get(1)
}
`

let project = ''

describe('the test kit in a project of its own', () => {
  before(makeProject, { timeout: 400_000 })
  after(() => rmSync(project, { recursive: true, force: true }))

  describe('tests of servers, ensembles and virtual time pass, and the runner ends', () => {
    test('under node:test', { timeout }, () => passes(nodeTest, 5, ['passes.js']))
    test('under Vitest', { timeout }, () => passes(vitest, 5, ['passes.js']))
    test('under Jest, with a CommonJS file beside the one that imports', { timeout }, () =>
      passes(jest, 6, ['passes.js', 'requires.cjs']),
    )
  })

  test('Jest loads it without a flag or configuration', { timeout }, () =>
    passes({ ...jest, args: (it) => jest.args(it).slice(1) }, 1, ['requires.cjs']),
  )

  test("its types are the client's, in CommonJS and in ES modules", { timeout }, async () => {
    const files = ['typed.cts', 'typed.mts'].map((file) => join(project, file))
    for (const file of files) writeFileSync(file, typedProgram)
    const options = '--ignoreConfig --noEmit --strict --module node16 --target esnext --types node'
    const { status, output } = await runProgram({
      command: join(repositoryRoot, 'node_modules/.bin/tsc'),
      args: [
        ...options.split(' '),
        '--typeRoots',
        join(repositoryRoot, 'node_modules/@types'),
        ...files,
      ],
      timeoutMs: timeout,
    })
    assert.equal(status, 0, output)
  })

  describe('fake timers do not stop it', () => {
    const sample = ['fake-timers.js']
    for (const runner of [nodeTest, sinon, vitest])
      test(`under ${runner.name}`, { timeout }, () => passes(runner, 12, sample))

    test('under Jest, enabled by its configuration', { timeout }, () => {
      const config = { transform: {}, fakeTimers: { enableGlobally: true } }
      return passes(withArgs(jest, `--config=${JSON.stringify(config)}`), 12, sample)
    })

    test('from the quorate package, under Vitest with a setup file', { timeout }, () => {
      // Vitest would transform the modules behind a link.
      for (const file of ['dist', 'package.json'])
        cpSync(join(repositoryRoot, file), join(project, 'node_modules/quorate', file), {
          recursive: true,
        })
      // The test kit's tarball bundles some libraries that this package imports.
      const libraries = join(project, 'node_modules/quorate/node_modules')
      symlinkSync(join(repositoryRoot, 'node_modules'), libraries)
      const alias = {
        '@quorate/client/recipes': 'quorate/recipes',
        '@quorate/client': 'quorate/client',
        '@quorate/testkit': 'quorate/testkit',
      }
      const config = {
        test: { alias, setupFiles: 'setup.js', fakeTimers: { fakeNodeBuiltins: true } },
      }
      writeFileSync(join(project, 'setup.js'), "import { vi } from 'vitest'\nvi.useFakeTimers()")
      writeFileSync(join(project, 'early.config.js'), `export default ${JSON.stringify(config)}`)
      return passes(withArgs(vitest, '--config=early.config.js'), 12, sample)
    })

    test('or it explains that node:test mocked them before the import', { timeout }, () =>
      passes(nodeTest, 1, ['mocked-early.js']),
    )
  })

  describe('a test that fails amid its servers and clients fails the run, and the runner ends', () => {
    test('under node:test', { timeout }, () => fails(nodeTest))
    test('under Vitest', { timeout }, () => fails(vitest))
    test('under Jest', { timeout }, () => fails(jest))
  })
})

async function makeProject(): Promise<void> {
  project = mkdtempSync(join(tmpdir(), 'quorate-runners-'))
  const tarballs = await packTarballs(['@quorate/client', '@quorate/testkit'], project)
  await installProject({
    directory: project,
    tarballs,
    others: {},
    args: ['--prefer-offline', '--no-package-lock', ...impatient],
    timeoutMs: 120_000,
  })
  for (const name of ['vitest', 'jest', 'sinon'] as const)
    symlinkSync(installTool(name), join(project, 'node_modules', name))
  // As the guide on testing tells users of Jest; the project is one of ES modules already.
  writeFileSync(join(project, 'jest.config.json'), '{ "transform": {} }\n')
}

function withArgs(runner: TestRunner, ...args: readonly string[]): TestRunner {
  return { ...runner, args: (it) => [...runner.args(it), ...args] }
}

async function passes(
  runner: TestRunner,
  count: number,
  samples: readonly string[],
): Promise<void> {
  const { exitCode, tally, log } = await run(runner, samples)
  assert.deepEqual(tally, { passed: count, failed: 0, others: 0 }, log)
  assert.equal(exitCode, 0, log)
}

async function fails(runner: TestRunner): Promise<void> {
  const { exitCode, tally, log } = await run(runner, ['fails.js'])
  assert.deepEqual(tally, { passed: 1, failed: 1, others: 0 }, log)
  assert.equal(exitCode, 1, log)
}

/** @throws Error when the runner does not end by itself, or says that something was left open */
async function run(
  runner: TestRunner,
  samples: readonly string[],
): Promise<{ readonly exitCode: number | null; readonly tally: Tally; readonly log: string }> {
  const { name } = runner
  mkdirSync(join(project, name), { recursive: true })
  writeFileSync(join(project, name, 'timers.js'), runner.timers)
  const files = samples.map((sample) => {
    const file = join(name, runner.testName(sample))
    const source = readFileSync(join(import.meta.dirname, 'samples', sample), 'utf8')
    writeFileSync(join(project, file), sampleFor(runner, source))
    return file
  })
  const report = `${files[0]}.report`
  const program = await ChildProgram.start({
    command: process.execPath,
    args: runner.args({ files, report }),
    directory: project,
    // With it Node's runner takes itself for a part of this run, and does not run anything.
    environment: { NODE_TEST_CONTEXT: undefined },
    isGroup: true,
    logFile: join(project, `${report}.log`),
  })
  await ended(program, name)
  const log = program.logTail(200)
  assert.doesNotMatch(log, runner.complaint)
  const tally = runner.tally(readFileSync(join(project, report), 'utf8'))
  return { exitCode: program.exitCode, tally, log }
}

async function ended(program: ChildProgram, name: string): Promise<void> {
  const controller = new AbortController()
  const { signal } = controller
  const tooLate = delay(runTimeoutMs, true, { signal }).catch(() => false)
  const isTooLate = await Promise.race([program.exited.then(() => false), tooLate])
  controller.abort()
  if (!isTooLate) return
  await program.kill()
  assert.fail(`${name} did not end by itself within ${runTimeoutMs} ms:\n${program.logTail(100)}`)
}
