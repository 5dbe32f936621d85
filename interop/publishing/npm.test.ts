/** Publishes the npm packages to a local registry with the release workflow's steps, and installs them from there in fresh projects. */
import assert from 'node:assert/strict'
import { appendFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { scratchDirectory } from '../../harness/scratch.ts'
import { codeBlocksOf, documentedAddress } from '../../scripts/code-blocks.ts'
import { tarballName, version } from '../../scripts/publishing/release-settings.ts'
import { outputOf } from '../deploy/chart/api-server.ts'
import { installNode, packRoot, UserProject } from '../install/user-project.ts'
import { startNpmRegistry } from './local-registries.ts'
import { ReleaseJob } from './release-job.ts'

const scratch = scratchDirectory('publish-npm')
const { program, address, token, trusting, failing } = await startNpmRegistry()
after(() => program.kill())
const registry = `http://${address}/`
const chosen = { NPM_SCOPE: '@owner', NPM_PACKAGE: '@owner/command' }
const names = ['@owner/client', '@owner/recipes', '@owner/testkit', '@owner/command']
/** npm takes the job's identity from this variable instead of asking GitHub. */
const identity = { GITHUB_ACTIONS: 'true', NPM_ID_TOKEN: 'identity' }
const job = new ReleaseJob({ NPM_REGISTRY: registry, ...chosen, ...identity })
const npmrc = join(job.directory, '.npmrc')
const anonymous = `registry=${registry}\nupdate-notifier=false\n`
writeFileSync(npmrc, anonymous)
outputOf(await job.step('pack-npm'))

const fileOf = (name: string): string => join(job.release, tarballName(name))
const published = (errors: string): unknown => errors.match(/(?<=^Published )\S+(?=@)/gm)
const view = async (name: string, field: string): Promise<string> =>
  outputOf(await job.run(['npm', 'view', name, field, `--registry=${registry}`])).trim()

test('a second build has the same bytes, and the files of `npm pack`', async () => {
  const again = new ReleaseJob(chosen)
  writeFileSync(join(again.directory, '.npmrc'), anonymous)
  outputOf(await again.step('pack-npm'))
  outputOf(await job.run(['diff', '-r', job.release, again.release]))
  const list = async (file: string): Promise<string> =>
    outputOf(await job.run(['tar', '-tf', file]))
  assert.equal(await list(fileOf('quorate')), await list(packRoot(scratch)))
})

test('names that npm would refuse are refused before packing', async () => {
  for (const wrong of [{ NPM_SCOPE: 'owner' }, { NPM_PACKAGE: '@owner/client' }])
    assert.match((await job.step('pack-npm', wrong)).errors, /Expected four different npm names/)
})

test('the check fails without a registry, and names every package that does not exist', async () => {
  assert.match((await job.step('check-npm', { NPM_REGISTRY: '' })).errors, /Set .* NPM_REGISTRY/)
  const { status, errors } = await job.step('check-npm')
  assert.equal(status, 1)
  assert.deepEqual(errors.match(/(?<=^- )\S+(?=@.*package not found)/gm), names)
})

test("the check passes after the guide's first publication by hand", async () => {
  const { text } = codeBlocksOf('CONTRIBUTING.md').find((it) => it.text.includes('npm trust'))!
  const login = join(scratch, 'npmrc')
  writeFileSync(login, `${anonymous}//${address}/:_authToken=${token}\n`)
  const owner = { npm_config_userconfig: login, GITHUB_ACTIONS: '', TMPDIR: scratch }
  outputOf(await job.run(['bash', '-c', text], owner))
  rmSync(login)
  outputOf(await job.step('check-npm'))
  for (const name of names) assert.doesNotMatch(await view(name, 'versions'), /-dev|[1-9]/)
})

test('nothing is published if only the last package does not trust the workflow', async () => {
  trusting.delete('@owner/command')
  const { status, errors } = await job.step('publish-npm')
  trusting.add('@owner/command')
  assert.equal(status, 1)
  assert.match(errors, /package:\n- @owner\/command@.*\nEach .*DIST_PUBLISHING_REFUSED/)
  assert.equal(published(errors), null)
})

test('a rerun after a partial failure publishes the remaining packages', async () => {
  failing.add('@owner/testkit')
  const first = await job.step('publish-npm')
  failing.clear()
  assert.equal(first.status, 1)
  assert.deepEqual(published(first.errors), names.slice(0, 2))

  const second = await job.step('publish-npm')
  assert.equal(second.status, 0, second.errors)
  assert.deepEqual(published(second.errors), names.slice(2))
})

test('other content under a published version is refused', async () => {
  appendFileSync(fileOf('@quorate/recipes'), 'more')
  const { status, errors } = await job.step('publish-npm')
  assert.equal(status, 1)
  assert.match(errors, /recipes@\S+ is already published as .*DIST_ALREADY_PUBLISHED/)
})

test('every package names the repository, as provenance requires', async () => {
  for (const name of names)
    assert.equal(
      await view(`${name}@${version}`, 'repository.url'),
      'git+https://github.example/Owner/Quorate.git',
    )
})

test("fresh projects install the packages and pass the README's examples", async (t) => {
  const whole = newProject()
  await whole.install('--prefer-offline', `quorate@npm:@owner/command@${version}`)
  const command = join(whole.directory, 'node_modules/.bin/quorate')
  assert.ok((await whole.run(command, '--version')).startsWith(`${version}+`))
  await whole.run(command, 'server', '--check', '--set', 'quorate.storage=rocksdb')
  const { program: ensemble, servers } = await whole.startEnsemble(command)
  t.after(() => ensemble.stop())
  await runExamples(whole, (text) => text.replaceAll(documentedAddress, servers))

  const scoped = newProject()
  await scoped.install(`@owner/client@${version}`, `@owner/recipes@${version}`)
  await scoped.install('--save-dev', '--prefer-offline', `@owner/testkit@${version}`)
  await runExamples(scoped, (text) =>
    text.replaceAll(documentedAddress, servers).replaceAll("'quorate/", "'@owner/"),
  )
})

test('npm warns if its Node is too old for RocksDB', async () => {
  const install = `npm install --dry-run --prefer-offline @owner/command@${version} 2>&1`
  const output = await newProject(installNode('22.15.0')).run('sh', '-c', install)
  assert.match(output, /EBADENGINE +package: '@harperfast\/rocksdb-js@/)
})

test('the test kit brings one copy of the client, and no other Quorate package', async () => {
  const project = newProject()
  await project.install('--prefer-offline', `@owner/testkit@${version}`)
  const lock = readFileSync(join(project.directory, 'package-lock.json'), 'utf8')
  assert.equal(lock.match(/node_modules\/@owner\/client"/g)?.length, 1)
  assert.doesNotMatch(lock, /@quorate/)
  const scope = join(project.directory, 'node_modules/@owner')
  assert.deepEqual(readdirSync(scope), ['client', 'testkit'])
})

function newProject(node = process.execPath): UserProject {
  const project = new UserProject(scratch, node)
  project.write('.npmrc', `@owner:registry=${registry}\n`)
  return project
}

async function runExamples(project: UserProject, adapt: (text: string) => string): Promise<void> {
  const examples = ['README.md', 'packages/testkit/README.md']
    .flatMap((page) => codeBlocksOf(page))
    .filter(({ kind }) => kind === 'ts')
  assert.ok(examples.length >= 6)
  for (const { text } of examples) {
    project.write('example.mts', adapt(text))
    await project.run('node', 'example.mts')
  }
}
