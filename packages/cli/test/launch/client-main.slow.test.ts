/** What the client commands of the built `quorate` load. That decides how long they take. */
import assert from 'node:assert/strict'
import { globSync, mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { after, it } from 'node:test'
import { startEnsemble } from '@quorate/testkit'
import { QuorateProgram, startQuorate } from '../../../../harness/quorate-server.ts'
import { repositoryRoot } from '../../../../harness/repository.ts'
import { scratchFolder } from '../scratch-folder.ts'

const scratch = scratchFolder()
const server = await startQuorate()
after(() => server.dispose())

const launcher = join(repositoryRoot, 'packages/cli/bin/quorate')
const bundle = join(repositoryRoot, 'packages/cli/dist/bundle')

const observer = join(scratch, 'observer.cjs')
writeFileSync(
  observer,
  `const vm = require('node:vm')
  let isCached = false
  let scriptBytes = 0
  vm.Script = class extends vm.Script {
    constructor(code, options) {
      super(code, options)
      scriptBytes += code.length
      isCached = this.cachedDataRejected === false
    }
  }
  process.on('exit', () => {
    const report = { isCached, scriptBytes, files: Object.keys(require.cache), builtins: process.moduleLoadList }
    require('node:fs').writeFileSync(process.env.REPORT, JSON.stringify(report))
  })`,
)
const observed = new QuorateProgram([process.execPath, '--require', observer, launcher])

interface Report {
  readonly isCached: boolean
  readonly scriptBytes: number
  readonly files: readonly string[]
  readonly builtins: readonly string[]
}

const newCache = () => ({ QUORATE_CACHE_DIR: mkdtempSync(join(scratch, 'cache-')) })

async function run(line: string, variables: NodeJS.ProcessEnv, exitCode = 0): Promise<Report> {
  const REPORT = join(scratch, 'report.json')
  const environment = { QUORATE_SERVERS: server.address, REPORT, ...variables }
  const { status, errors } = await observed.run(line.split(' '), { environment })
  assert.equal(status, exitCode, errors)
  return JSON.parse(readFileSync(REPORT, 'utf8')) as Report
}

function assertLoadsOnlyBundle({ files }: Report, line: string): void {
  const chunks = files.filter((file) => /\/(?:dist|node_modules)\//.test(file))
  assert.deepEqual(
    chunks.map((file) => basename(file)),
    ['client-main.cjs'],
    line,
  )
}

it('has none of the server in the scripts of the client commands', () => {
  for (const name of ['nodes', 'lock', 'status', 'subtrees', 'admin', 'others']) {
    const code = readFileSync(join(bundle, `client-${name}.cjs`), 'utf8')
    assert.ok(code.includes('"packages/client/src/'), name)
    assert.ok(!/"packages\/(?:replica|simulator|cluster)\/src\//.test(code), name)
  }
})

it('loads at most 0.8 MB of code for get, set, lock and status', async () => {
  for (const line of ['get /', 'set / 1', 'lock /size -- true', 'status']) {
    const { scriptBytes } = await run(line, newCache())
    assert.ok(scriptBytes > 0 && scriptBytes <= 800_000, `${line}: ${scriptBytes} bytes`)
  }
})

it('runs plaintext commands without the main bundle, libraries, TLS, crypto or HTTP', async () => {
  const lines = [
    'create /app',
    'set /app 1',
    'get /app',
    'ls /',
    'lock /app -- true',
    'export /app',
    'delete /app',
    'status',
    'completion bash',
    '--help',
    '--version',
  ]
  for (const line of lines) {
    const report = await run(line, newCache())
    assertLoadsOnlyBundle(report, line)
    const costly = /^NativeModule (?:tls|crypto|https?|zlib|readline|internal\/deps\/undici.*)$/
    assert.deepEqual(
      report.builtins.filter((name) => costly.test(name)),
      [],
      line,
    )
  }
})

it('shows the status of an ensemble, with its autopilot, without loading a library', async (t) => {
  const ensemble = await startEnsemble(2, { settings: { '4lw.commands.whitelist': '*' } })
  t.after(() => ensemble[Symbol.asyncDispose]())
  const line = `status --server ${ensemble.connectString}`
  assertLoadsOnlyBundle(await run(line, newCache()), line)
})

it('has every other command that the launcher lists in the client bundle', async () => {
  const cache = newCache()
  const names = `stat watch history elect shell top sessions locks du limits users grants
    import undo reload transfer-leader drain`
  for (const name of names.split(/\s+/))
    assertLoadsOnlyBundle(await run(`${name} --help`, cache), name)
  assertLoadsOnlyBundle(await run('help undo', cache), 'help undo')
})

it('completes the options of a command from the main bundle', async () => {
  const { output } = await observed.run(['completion', '--suggest', '--', 'server', '--chec'], {
    environment: { ...newCache(), REPORT: join(scratch, 'report.json') },
  })
  assert.match(output, /^--check\t/)
})

it('uses the bytecode of the first successful run of the same command', async () => {
  const cache = newCache()
  await run('stat /missing', cache, 101)
  await run('stat --help', cache)
  assert.equal((await run('stat /', cache)).isCached, false)
  assert.equal((await run('stat /', cache)).isCached, true)
})

it('replaces cached bytecode that V8 rejects', async () => {
  const cache = newCache()
  await run('stat /', cache)
  const [file] = globSync(join(cache.QUORATE_CACHE_DIR, '*/*'))
  // The two copies are equal, so that the data reaches V8.
  const truncated = readFileSync(file).subarray(0, statSync(file).size / 4)
  writeFileSync(file, Buffer.concat([truncated, truncated]))
  assert.equal((await run('stat /', cache)).isCached, false)
  assert.equal((await run('stat /', cache)).isCached, true)
})

it('writes no cache if NODE_DISABLE_COMPILE_CACHE is set', async () => {
  const cache = newCache()
  await run('stat /', { ...cache, NODE_DISABLE_COMPILE_CACHE: '1' })
  assert.deepEqual(globSync(join(cache.QUORATE_CACHE_DIR, '*')), [])
})

it('closes a debugger port that a signal has opened during the start of Node', async (t) => {
  const opener = join(scratch, 'opener.cjs')
  writeFileSync(
    opener,
    `const inspector = require('node:inspector')
    inspector.open(0, '127.0.0.1')
    setInterval(() => inspector.url() ?? console.log('closed'), 20)`,
  )
  const program = new QuorateProgram([process.execPath, '--require', opener, launcher])
  const watch = await program.start(['watch', '/', '--server', server.address], {
    environment: newCache(),
  })
  t.after(() => watch.stop())
  assert.ok(await watch.awaitOutput(/closed/))
})
