/**
 * The client as it would be published, in a project of its own: installed without scripts, and of use at once on the oldest version of
 * Node that it promises to run on, and on newer ones.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { type TestServer, startServer } from '@quorate/testkit'
import { impatient, installOnce } from '../../harness/cached-install.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { installProject, packTarballs } from '../../scripts/package-tarballs.ts'

const versions = new Set(['22.15.0', process.versions.node, '26.15.1'])

const program = `import { ZooKeeper } from '@quorate/client'
const zk = new ZooKeeper(process.argv[2])
await zk.create('/greeting-', 'hello', { sequential: true })
console.log(process.version)
await zk.close()
`

const project = scratchDirectory('installation')
let server: TestServer

describe('the client in a project of its own', () => {
  before(
    async () => {
      const tarballs = await packTarballs(['client'], project)
      const args = ['--offline', `--cache=${join(project, '.npm')}`]
      await installProject({
        directory: project,
        tarballs,
        others: {},
        args,
        timeoutMs: 60_000,
      })
      writeFileSync(join(project, 'first-call.js'), program)
      server = await startServer()
    },
    { timeout: 120_000 },
  )
  after(() => server.close())

  for (const version of versions)
    test(`makes a call on Node ${version}`, { timeout: 300_000 }, async () => {
      const args = ['first-call.js', server.connectString]
      const { stdout } = await promisify(execFile)(installNode(version), args, { cwd: project })
      assert.equal(stdout.trim(), `v${version}`)
    })
})

/** @returns the path of its program */
function installNode(version: string): string {
  if (version === process.versions.node) return process.execPath
  const { platform, arch } = process
  const name = `node-${platform === 'win32' ? 'win' : platform}-${arch}`
  const modules = installOnce({
    name: `${name}-${version}`,
    packages: [`${name}@${version}`],
    args: ['--ignore-scripts', '--prefer-offline', ...impatient],
    wants: "npm's registry",
  })
  return join(modules, name, 'bin', platform === 'win32' ? 'node.exe' : 'node')
}
