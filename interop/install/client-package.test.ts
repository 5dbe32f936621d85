/** The tarball for applications, installed in projects outside the checkout and used against a server process. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { build } from 'esbuild'
import { Kdc } from '../../harness/kdc.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { codeBlocksOf } from '../../scripts/code-blocks.ts'
import { packTarballs, type Tarball } from '../../scripts/package-tarballs.ts'
import { installTool } from './tools.ts'
import { installNode, newestNodeVersion, packRoot, UserProject } from './user-project.ts'

const scratch = scratchDirectory('client-package')
const oldestNode = '22.15.0'
const jest = (): string => installTool('jest', 'bin/jest.js')

const imports = `import * as client from '@quorate/client'
import * as recipes from '@quorate/client/recipes'
import application from './application.cjs'
`
const requires = `const client = require('@quorate/client')
const recipes = require('@quorate/client/recipes')
`
const typedProgram = `import { ZooKeeper, ZooKeeperError } from '@quorate/client'
import { ZooKeeper as Core } from '@quorate/client/core'
import { Mutex } from '@quorate/client/recipes'

const zk: Core = new ZooKeeper('zk1', { tls: {} })
export const value: Promise<string> = new Mutex(zk, '/lock').run(() => zk.get('/a'))
export const codeOf = (error: unknown) => error instanceof ZooKeeperError && error.code
// @ts-expect-error A path is a string.
zk.get(1)
`

describe('the package for applications', { timeout: 900_000 }, () => {
  let client: Tarball
  let recipes: Tarball
  let server: ServerProcess
  let project: UserProject

  before(async () => {
    const tarballs = await packTarballs(['@quorate/client', '@quorate/recipes'], scratch)
    client = tarballs[0]!
    recipes = tarballs[1]!
    server = await startQuorate()
    project = await offlineProject(client.path)
    project.write('required.cjs', `${requires}module.exports = { client, recipes }`)
    project.write(
      'both.mjs',
      `${imports}import required from './required.cjs'
      await ${use()}
      console.log(required.client.ZooKeeper === client.ZooKeeper && required.recipes.Mutex === recipes.Mutex ? 'one copy' : 'two')`,
    )
  })
  after(() => server?.dispose())

  const use = (): string => `application(client, recipes, '${server.address}')`

  it('installs offline as one package of less than 3 MB, without scripts', async () => {
    const lock = readFileSync(join(project.directory, 'package-lock.json'), 'utf8')
    assert.deepEqual(lock.match(/node_modules[^"]*/g), ['node_modules/@quorate/client'])
    assert.deepEqual(
      lock.match(/@quorate\/(?!client).*|hasInstallScript|(peer|optional)Dependencies/g),
      null,
    )
    const bytes = Number.parseInt(await project.run('du', '-sB1', 'node_modules'))
    assert.ok(bytes < 3_000_000, `${bytes} bytes`)
  })

  const commandByRuntime: Readonly<Record<string, () => [string, ...string[]]>> = {
    'the oldest Node': () => [installNode(oldestNode)],
    'this Node': () => ['node'],
    'the newest Node': () => [installNode(newestNodeVersion)],
    Bun: () => [installTool('@oven/bun-linux-x64-baseline', 'bin/bun'), '--no-install'],
    Deno: () => [
      'env',
      'DENO_NO_UPDATE_CHECK=1',
      `DENO_DIR=${join(scratch, 'deno')}`,
      installTool('@deno/linux-x64-glibc', 'deno'),
      'run',
      '--allow-net',
      '--allow-read',
      '--allow-sys',
    ],
  }
  for (const [runtime, command] of Object.entries(commandByRuntime))
    it(`gives import and require the same classes on ${runtime}`, async () => {
      assert.equal(await project.run(...command(), 'both.mjs'), 'one copy\n')
    })

  it("is bundled once into an application's ES module", async () => {
    await build({
      absWorkingDir: project.directory,
      entryPoints: ['both.mjs'],
      external: ['./application.cjs'],
      outfile: 'bundle.mjs',
      bundle: true,
      format: 'esm',
      platform: 'node',
    })
    assert.equal(await project.run('node', 'bundle.mjs'), 'one copy\n')
  })

  it('works in Jest without configuration', async () => {
    project.write(
      'jest.test.js',
      `${requires}const application = require('./application.cjs')
      test('works', () => ${use()}, 60_000)`,
    )
    for (const node of ['node', installNode(oldestNode)])
      await project.run(node, jest(), 'jest.test.js')
  })

  it('works in Vitest without configuration', async () => {
    project.write('vitest.test.ts', `${imports}test('works', () => ${use()}, 60_000)`)
    await project.run(installTool('vitest', 'vitest.mjs'), 'run', '--globals', 'vitest.test.ts')
  })

  for (const [moduleResolution, module] of [
    ['node10', 'commonjs'],
    ['node16', 'node16'],
    ['nodenext', 'nodenext'],
    ['bundler', 'preserve'],
  ])
    it(`has types under the module resolution ${moduleResolution}`, async () => {
      const files = ['typed.cts', 'typed.mts']
      for (const file of files) project.write(file, typedProgram)
      await checkTypes(project, files, { module, moduleResolution, lib: ['es2022'], types: [] })
    })

  it('passes publint and Are the Types Wrong', async () => {
    const publint = installTool('publint', 'src/cli.js')
    for (const { path } of [client, recipes])
      assert.match(await project.run(publint, '--strict', path), /All good/)
    const attw = installTool('@arethetypeswrong/cli', 'dist/index.js')
    assert.match(await project.run(attw, '--no-definitely-typed', client.path), /No problems found/)
  })

  it('provides @quorate/recipes with a second tarball', async () => {
    const other = await offlineProject(client.path, recipes.path)
    other.write(
      'old.test.js',
      `${requires}test('works', () => expect(require('@quorate/recipes').Mutex).toBe(recipes.Mutex))`,
    )
    await other.run(jest())
    other.write('old.mjs', `${imports.replace('client/recipes', 'recipes')}await ${use()}`)
    await other.run('node', 'old.mjs')
  })

  it('provides quorate/client and quorate/recipes when installed under that name', async () => {
    const other = await offlineProject(`quorate@file:${client.path}`)
    const renamed = imports.replace('client/recipes', 'recipes').replaceAll('@', '')
    other.write('alias.mjs', `${renamed}await ${use()}`)
    await other.run('node', 'alias.mjs')
  })

  it('logs in with Kerberos once koffi is installed', async (t) => {
    const kdc = await Kdc.start()
    t.after(() => kdc.stop())
    const keytab = await kdc.addPrincipals('alice', 'zookeeper/localhost')
    const other = await offlineProject(client.path)
    const jaasFile = join(kdc.directory, 'jaas.conf')
    writeFileSync(jaasFile, kdc.jaasSection('Server', 'zookeeper/localhost', keytab))
    const secured = await startQuorate({
      properties: {
        'java.security.auth.login.config': jaasFile,
        'java.security.krb5.conf': kdc.configFile,
      },
    })
    t.after(() => secured.dispose())
    other.write(
      'login.cjs',
      `${requires}const zk = new client.ZooKeeper('${secured.address}', { sasl: { kerberos: { keytab: '${keytab}' } } })
      zk.whoAmI().then(console.log, console.log).finally(() => zk.close())`,
    )
    const login = (...flags: readonly string[]): Promise<string> =>
      other.run('env', `KRB5_CONFIG=${kdc.configFile}`, 'node', ...flags, 'login.cjs')
    assert.match(await login(), /npm install koffi/)
    const koffi = 'node_modules/koffi'
    symlinkSync(join(repositoryRoot, koffi), join(other.directory, koffi))
    assert.match(await login(), /user: 'alice/)
    assert.match(await login('--no-experimental-require-module'), /user: 'alice/)

    // In a CommonJS bundle, `import.meta` is empty.
    const entry = readFileSync(join(other.directory, 'login.cjs'), 'utf8').replace(
      requires,
      imports,
    )
    await build({
      stdin: { contents: entry, resolveDir: other.directory },
      outfile: join(other.directory, 'login.cjs'),
      bundle: true,
      platform: 'node',
      format: 'cjs',
      logLevel: 'error',
    })
    assert.match(await login(), /user: 'alice/)
  })

  describe('beside the test kit of the quorate package', () => {
    let both: UserProject
    before(async () => {
      both = await offlineProject(client.path)
      await both.install('--save-dev', '--omit=optional', '--prefer-offline', packRoot(scratch))
      assert.deepEqual(readdirSync(join(both.directory, 'node_modules/@quorate')), ['client'])
    })

    it("accepts the test kit's clients and their errors", async () => {
      both.write(
        'mixed.mjs',
        `import assert from 'node:assert/strict'
        import { ZooKeeperError } from '@quorate/client'
        import { Barrier, Mutex } from '@quorate/client/recipes'
        import { startServer } from 'quorate/testkit'

        await using server = await startServer()
        const zk = await server.client()
        await assert.rejects(zk.get('/missing'), ZooKeeperError)
        await new Barrier(zk, '/missing').remove()
        await new Mutex(zk, '/new/lock').acquire()
        await server.expire(zk)
        await new Mutex(await server.client(), '/new/lock').run(() => {})`,
      )
      await both.run('node', 'mixed.mjs')
    })

    it("runs the testing guide's example for Jest as written", async () => {
      const blocks = codeBlocksOf('docs/guides/testing.md')
      const textOf = (kind: string): string => blocks.find((one) => one.kind === kind)!.text
      both.write('guide.test.js', textOf('js'))
      const programs = join(both.directory, 'node_modules/.bin')
      symlinkSync(jest(), join(programs, 'jest'))
      await both.run('sh', '-c', textOf('sh'))
      symlinkSync(installNode(oldestNode), join(programs, 'node'))
      await both.run('sh', '-c', textOf('sh'))
    })
  })
})

/** npm's cache is empty, so the installation fails if it needs anything from a registry. */
async function offlineProject(...packages: readonly string[]): Promise<UserProject> {
  const project = new UserProject(scratch, process.execPath)
  await project.install('--offline', `--cache=${join(project.prefix, 'cache')}`, ...packages)
  const sample = join(import.meta.dirname, 'samples/application.cjs')
  project.write('application.cjs', readFileSync(sample, 'utf8'))
  return project
}

/** Uses TypeScript 6, because version 7 has no `node10` resolution. */
async function checkTypes(
  project: UserProject,
  files: readonly string[],
  options: object,
): Promise<void> {
  const shared = { strict: true, target: 'es2022', noEmit: true, ignoreDeprecations: '6.0' }
  project.write('types.json', JSON.stringify({ compilerOptions: { ...shared, ...options }, files }))
  await project.run(join(repositoryRoot, 'node_modules/.bin/tsc6'), '--project', 'types.json')
}
