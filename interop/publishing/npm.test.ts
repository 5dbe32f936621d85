/** Publishes the npm packages to a local registry with the release workflow's steps, and installs them from there in fresh projects. */
import assert from 'node:assert/strict'
import { appendFileSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { scratchDirectory } from '../../harness/scratch.ts'
import { codeBlocksOf, documentedAddress } from '../../scripts/code-blocks.ts'
import { publishedPackages } from '../../scripts/package-tarballs.ts'
import { tarballName, version } from '../../scripts/publishing/release-settings.ts'
import { outputOf } from '../deploy/chart/api-server.ts'
import { packRoot, UserProject } from '../install/user-project.ts'
import { startNpmRegistry } from './local-registries.ts'
import { ReleaseJob } from './release-job.ts'

const scratch = scratchDirectory('publish-npm')
const { program, address, token } = await startNpmRegistry()
after(() => program.kill())
const registry = `http://${address}/`
const job = new ReleaseJob({ NPM_REGISTRY: registry })
const npmrc = join(job.directory, '.npmrc')
const anonymous = `registry=${registry}\nupdate-notifier=false\n`
writeFileSync(npmrc, anonymous)
outputOf(await job.step('pack-npm'))

const fileOf = (name: string): string => join(job.release, tarballName(name))
const published = (errors: string): unknown => errors.match(/(?<=^Published )\S+(?=@)/gm)
const view = async (name: string, field: string): Promise<string> =>
  outputOf(await job.run(['npm', 'view', name, field, `--registry=${registry}`])).trim()

test('a second build has the same bytes, and the files of `npm pack`', async () => {
  const again = new ReleaseJob()
  writeFileSync(join(again.directory, '.npmrc'), anonymous)
  outputOf(await again.step('pack-npm'))
  outputOf(await job.run(['diff', '-r', job.release, again.release]))
  const list = async (file: string): Promise<string> =>
    outputOf(await job.run(['tar', '-tf', file]))
  assert.equal(await list(fileOf('quorate')), await list(packRoot(scratch)))
})

test('the step fails without a registry, or without a token', async () => {
  assert.match((await job.step('publish-npm', { NPM_REGISTRY: '' })).errors, /Set .* NPM_REGISTRY/)
  const { status, errors } = await job.step('publish-npm')
  assert.equal(status, 1)
  assert.match(errors, /ENEEDAUTH/)
})

test('a rerun after a partial failure publishes the remaining packages', async () => {
  appendFileSync(npmrc, `//${address}/:_authToken=${token}\n`)
  const file = fileOf('@quorate/testkit')
  renameSync(file, `${file}.whole`)
  writeFileSync(file, 'not a tarball')
  const first = await job.step('publish-npm')
  renameSync(`${file}.whole`, file)
  assert.equal(first.status, 1)
  assert.deepEqual(published(first.errors), ['@quorate/client', '@quorate/recipes'])

  const second = await job.step('publish-npm')
  assert.equal(second.status, 0, second.errors)
  assert.deepEqual(published(second.errors), ['@quorate/testkit', 'quorate'])
})

test('other content under a published version is refused', async () => {
  appendFileSync(fileOf('@quorate/recipes'), 'more')
  const { status, errors } = await job.step('publish-npm')
  assert.equal(status, 1)
  assert.match(errors, /recipes@\S+ is already published as .*DIST_ALREADY_PUBLISHED/)
})

test('every package names the repository, as provenance requires', async () => {
  for (const name of publishedPackages)
    assert.equal(await view(name, 'repository.url'), 'git+https://github.example/Owner/Quorate.git')
})

test("fresh projects install the packages and pass the README's examples", async (t) => {
  // Only a scope can have a registry of its own, so `quorate` is installed by its URL in the local one.
  const whole = new UserProject(scratch, process.execPath)
  await whole.install('--prefer-offline', await view('quorate', 'dist.tarball'))
  const command = join(whole.directory, 'node_modules/.bin/quorate')
  assert.ok((await whole.run(command, '--version')).startsWith(`${version}+`))
  const { program: ensemble, servers } = await whole.startEnsemble(command)
  t.after(() => ensemble.stop())
  await runExamples(whole, (text) => text.replaceAll(documentedAddress, servers))

  const scoped = new UserProject(scratch, process.execPath)
  scoped.write('.npmrc', `@quorate:registry=${registry}\n`)
  await scoped.install('@quorate/client', '@quorate/recipes')
  await scoped.install('--save-dev', '--prefer-offline', '@quorate/testkit')
  await runExamples(scoped, (text) =>
    text.replaceAll(documentedAddress, servers).replaceAll("'quorate/", "'@quorate/"),
  )
})

test('the test kit brings one copy of the client, and no other Quorate package', async () => {
  const project = new UserProject(scratch, process.execPath)
  project.write('.npmrc', `@quorate:registry=${registry}\n`)
  await project.install('--prefer-offline', '@quorate/testkit')
  const lock = readFileSync(join(project.directory, 'package-lock.json'), 'utf8')
  assert.equal(lock.match(/node_modules\/@quorate\/client"/g)?.length, 1)
  const scope = join(project.directory, 'node_modules/@quorate')
  assert.deepEqual(readdirSync(scope), ['client', 'testkit'])
})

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
