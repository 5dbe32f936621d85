/** `bin/quorate` in a copy of the package, with a program in place of the bundle that reports how it was started. */
import assert from 'node:assert/strict'
import { spawnSync, type SpawnSyncOptions } from 'node:child_process'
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
import { after, describe, it } from 'node:test'

const scratch = mkdtempSync(join(tmpdir(), 'quorate launcher-'))
after(() => rmSync(scratch, { recursive: true }))

/** The only program on the PATH is Node: there is no sh and no readlink. */
const path = join(scratch, 'path')
mkdirSync(path)
symlinkSync(process.execPath, join(path, 'node'))

const reporter = `
  process.kill(process.pid, 'SIGUSR1')
  setTimeout(() => {
    const { pid, execArgv, argv, env } = process
    const input = process.getBuiltinModule('fs').readFileSync(0, 'utf8')
    const debuggerUrl = process.getBuiltinModule('inspector').url()
    const isModule = typeof require === 'undefined'
    console.log(JSON.stringify({ pid, execArgv, args: argv.slice(2), env, input, debuggerUrl, isModule }))
    process.exitCode = 7
  }, 100)`

interface Report {
  readonly pid: number
  readonly execArgv: readonly string[]
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly input: string
  readonly debuggerUrl?: string
  /** The main bundle is an ES module, and the entry point of the client commands is not. */
  readonly isModule: boolean
}

/** @returns a symbolic link to the launcher, such as npm creates */
function install({
  oldestNode = '22.15',
  hasOptionalPackages = false,
  isBuilt = true,
  program = reporter,
} = {}): string {
  const root = mkdtempSync(join(scratch, 'package-'))
  cpSync(new URL('../bin', import.meta.url), join(root, 'bin'), { recursive: true })
  const manifest = { type: 'module', engines: { node: `>=${oldestNode}` } }
  writeFileSync(join(root, 'package.json'), JSON.stringify(manifest))
  mkdirSync(join(root, 'dist', 'bundle'), { recursive: true })
  for (const file of isBuilt ? ['main.js', 'client-main.cjs'] : [])
    writeFileSync(join(root, 'dist', 'bundle', file), program)
  if (hasOptionalPackages)
    symlinkSync(join(import.meta.dirname, '../../../node_modules'), join(root, 'node_modules'))
  symlinkSync(join(root, 'bin', 'quorate'), `${root}.link`)
  return `${root}.link`
}

function launch(
  command: string,
  args: readonly string[] = [],
  { env, input }: SpawnSyncOptions = {},
) {
  const result = spawnSync(command, args, {
    env: { PATH: path, NODE_OPTIONS: '--inspect-port=127.0.0.1:0', ...env },
    input: input ?? '',
    encoding: 'utf8',
    timeout: 60_000,
  })
  return { ...result, report: () => JSON.parse(result.stdout) as Report }
}

function assertReplacesItself(command: string): void {
  const args = ['server', 'two words', '', 'ü"$x']
  const { pid, status, stderr, report } = launch(command, args, { input: 'typed' })
  assert.deepEqual({ status, stderr }, { status: 7, stderr: '' })
  assert.equal(report().pid, pid)
  assert.deepEqual(report().args, args)
  assert.equal(report().input, 'typed')
  assert.ok(report().execArgv.includes('--max-semi-space-size=6'))
  assert.equal(report().env['UV_THREADPOOL_SIZE'], '16')
  assert.equal(report().debuggerUrl, undefined)
}

describe('the launcher', () => {
  it('replaces itself with a tuned Node that ignores SIGUSR1, without a shell', () => {
    assertReplacesItself(install())
  })

  it('replaces an unsupported Node with the pinned one, which exists for Linux x64 only', () => {
    const command = install({ oldestNode: '999.0', hasOptionalPackages: true })
    if (process.platform === 'linux' && process.arch === 'x64') assertReplacesItself(command)
    else assert.match(launch(command).stderr, /needs Node 999\.0 or later/)
  })

  it('runs a client command and its help without restarting Node, and ignores SIGUSR1', () => {
    for (const args of [['get', '/app'], ['help', 'get'], ['--help'], []]) {
      const { execArgv, isModule, debuggerUrl } = launch(install(), args).report()
      assert.deepEqual([execArgv, isModule, debuggerUrl], [[], false, undefined])
    }
    assert.equal(launch(install(), ['help', 'server']).report().isModule, true)
  })

  it('runs undo from the main bundle if it loads a backup', () => {
    const sources = [['--deleted'], ['--from', 'backups'], ['--from=backups']]
    assert.deepEqual(
      sources.map((args) => launch(install(), ['undo', '/', ...args]).report().isModule),
      [false, true, true],
    )
  })

  it('restarts Node for export, import and undo only under a memory limit', () => {
    const container = join(scratch, 'container.cjs')
    writeFileSync(container, 'process.constrainedMemory = () => Number(process.env.LIMIT)')
    const flagsOf = (name: string, limitBytes: number): readonly string[] => {
      const args = ['--require', container, install(), name]
      const report = launch(process.execPath, args, { env: { LIMIT: String(limitBytes) } }).report()
      assert.equal(report.isModule, false)
      return report.execArgv.slice(0, -2)
    }
    const serverFlags = launch(process.execPath, ['--require', container, install(), 'server'], {
      env: { LIMIT: String(2 ** 27) },
    }).report().execArgv
    for (const name of ['export', 'import', 'undo'])
      assert.deepEqual(flagsOf(name, 2 ** 27), serverFlags.slice(0, -2))
    assert.deepEqual([flagsOf('undo', 0), flagsOf('undo', 2 ** 64)], [[], []])
    assert.deepEqual(flagsOf('get', 2 ** 27), [])
  })

  it('keeps SIGUSR1 and the inherited descriptors for lock, with either Node', () => {
    const hasPinnedNode = process.platform === 'linux' && process.arch === 'x64'
    for (const oldestNode of hasPinnedNode ? ['22.15', '999.0'] : ['22.15']) {
      const program = `
        const { writeSync } = require('node:fs')
        const timer = setTimeout(() => {}, 30_000)
        process.on('SIGUSR1', () => {
          writeSync(4, 'signalled')
          clearTimeout(timer)
        })
        process.kill(process.pid, 'SIGUSR1')`
      const { output } = spawnSync(
        install({ oldestNode, hasOptionalPackages: true, program }),
        ['lock'],
        {
          env: { PATH: path },
          stdio: ['ignore', 'ignore', 'ignore', 'ignore', 'pipe'],
        },
      )
      assert.equal(String(output[4]), 'signalled')
    }
  })

  it("sizes each thread's heap by the machine on Linux, unless the user has chosen a size", () => {
    const machine = join(scratch, 'machine.cjs')
    writeFileSync(
      machine,
      `Object.defineProperty(process, 'platform', { value: 'linux' })
      require('os').totalmem = () => 3000 * 2 ** 20
      process.constrainedMemory = () => 2 ** 27`,
    )
    const program = `
      import { getHeapStatistics } from 'node:v8'
      import { isMainThread, Worker } from 'node:worker_threads'
      console.log('%s', 100 * Math.floor(getHeapStatistics().heap_size_limit / 2 ** 20 / 100))
      if (isMainThread) new Worker(new URL(import.meta.url))`
    const args = ['--require', machine, install({ program }), 'server']
    assert.equal(launch(process.execPath, args).stdout, '1500\n1500\n')
    const env = { NODE_OPTIONS: '--max_old_space_size=300' }
    assert.equal(launch(process.execPath, args, { env }).stdout, '300\n300\n')
  })

  it('says in one sentence which Node it needs', () => {
    const { status, stderr } = launch(install({ oldestNode: '999.0' }))
    assert.equal(
      stderr,
      `quorate: Quorate needs Node 999.0 or later, but this is Node ${process.versions.node}.\n`,
    )
    assert.equal(status, 1)
  })

  it('runs the command in its own process on Windows', () => {
    const windows = join(scratch, 'windows.cjs')
    writeFileSync(windows, `Object.defineProperty(process, 'platform', { value: 'win32' })`)
    const { status, report } = launch(process.execPath, ['--require', windows, install(), 'server'])
    assert.equal(status, 7)
    assert.deepEqual(report().args, ['server'])
    assert.deepEqual(report().execArgv, ['--require', windows])
    assert.equal(report().debuggerUrl, undefined)
  })

  it('has the first line from which npm derives a Windows shim that runs Node', () => {
    assert.match(readFileSync(install(), 'utf8'), /^#!\/usr\/bin\/env node\n/)
  })

  it('reports a package that was not built', () => {
    const { status, stderr } = launch(install({ isBuilt: false }))
    assert.match(stderr, /has not been built: run "npm run build"/)
    assert.equal(status, 1)
  })

  it('has SIGHUP ignored when it is not connected to a terminal, as under nohup', () => {
    assert.equal(launch(install()).report().env['QUORATE_IGNORES_SIGHUP'], 'yes')
  })

  it('keeps the settings of the caller', () => {
    const env = { QUORATE_IGNORES_SIGHUP: 'no', UV_THREADPOOL_SIZE: '3' }
    assert.partialDeepStrictEqual(launch(install(), [], { env }).report().env, env)
  })
})
