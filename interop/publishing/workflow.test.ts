/** Checks the workflows, and the release's steps that need no registry, without GitHub. */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'yaml'
import { repositoryRoot } from '../../harness/repository.ts'
import { readText } from '../../scripts/repository.ts'
import { outputOf } from '../deploy/chart/api-server.ts'
import { shell } from '../install/servers/releases.ts'
import { ReleaseJob } from './release-job.ts'

interface Job {
  readonly if?: string
  readonly environment?: string
  readonly needs?: string | readonly string[]
  readonly permissions?: Readonly<Record<string, string>>
  readonly steps: readonly { readonly run?: string }[]
}

const { jobs, permissions } = parse(readText('.github/workflows/release.yml')) as {
  readonly jobs: Readonly<Record<string, Job>>
  readonly permissions: object
}
const scriptOf = (job: Job): string => job.steps.map(({ run = '' }) => run).join('\n')

/** Stands in for GitHub's command. The file `draft` holds the state of the release, and an upload fails while `outage` exists. */
const fakeGh = `#!/bin/sh
case $2 in
  view) exec cat draft ;;
  create) echo true > draft ;;
  upload) [ ! -e outage ] || exit 1 ;;
  edit) echo false > draft ;;
esac
echo "$@" >> calls`

test('the workflows pass actionlint, which checks the scripts with ShellCheck', async () => {
  await shell(`command -v shellcheck; actionlint .github/workflows/*.yml`, repositoryRoot)
})

test('the jobs run the steps in order, after the check of the version', () => {
  const outline = Object.entries(jobs).map(([name, job]) => [
    name,
    job.needs,
    scriptOf(job).match(/(?<=node scripts\/publishing\/main\.ts )\S+/g),
  ])
  assert.deepEqual(outline, [
    ['version', undefined, ['check-version']],
    ['servers', 'version', null],
    ['libraries', 'version', ['pack-npm', 'pack-chart']],
    ['assemble', ['servers', 'libraries'], ['index-images', 'write-checksums']],
    ['npm-check', 'assemble', ['check-npm']],
    ['containers', 'npm-check', ['push-images', 'push-chart']],
    ['npm', 'containers', ['publish-npm']],
    ['github', 'npm', ['create-release']],
  ])
})

test('a job that can publish runs only for a tag, and installs nothing from npm', () => {
  assert.deepEqual(permissions, { contents: 'read' })
  const privileged = Object.keys(jobs).filter((name) => jobs[name]!.permissions !== undefined)
  assert.deepEqual(privileged, ['npm-check', 'containers', 'npm', 'github'])
  for (const name of privileged) {
    assert.equal(jobs[name]!.if, "github.event_name == 'push'")
    assert.doesNotMatch(scriptOf(jobs[name]!), /(?<!-)\bnp[mx]\b/)
  }
})

test('the workflow uses no stored secret, and checks npm with the identity that publishes', () => {
  assert.doesNotMatch(JSON.stringify(jobs), /secrets\./)
  assert.deepEqual(identityOf(jobs['npm-check']!), identityOf(jobs['npm']!))
})

test('a tag must be that of a release version, but a dry run accepts any', async () => {
  const job = new ReleaseJob()
  const check = async (version: string, event: string, ref: string): Promise<string> => {
    job.setVersion(version)
    const variables = { GITHUB_EVENT_NAME: event, GITHUB_REF_NAME: ref }
    const { status, errors } = await job.step('check-version', variables)
    return `${status} ${errors}`
  }
  assert.equal(await check('1.2.3', 'push', 'v1.2.3'), '0 ')
  assert.equal(await check('1.2.3-dev', 'workflow_dispatch', 'main'), '0 ')
  assert.match(await check('1.2.3', 'push', 'v1.2.4'), /^1 The tag is v1\.2\.4/)
  assert.match(await check('1.2.3-dev', 'push', 'v1.2.3-dev'), /^1 .* is a development version/)
})

test('the GitHub release appears once, with every file and its checksum, also after a failed upload', async () => {
  const job = new ReleaseJob()
  const file = (name: string): string => join(job.directory, name)
  const variables = { PATH: `${job.directory}:${process.env['PATH']}` }
  job.setVersion('1.2.3')
  writeFileSync(file('gh'), fakeGh, { mode: 0o755 })
  mkdirSync(file('release/images'))
  for (const name of ['release/quorate.deb', 'release/quorate.tgz', 'outage'])
    writeFileSync(file(name), name)
  outputOf(await job.step('write-checksums'))
  assert.equal(
    await shell('sha256sum -c SHA256SUMS', job.release),
    'quorate.deb: OK\nquorate.tgz: OK\n',
  )

  assert.equal((await job.step('create-release', variables)).status, 1)
  rmSync(file('outage'))
  outputOf(await job.step('create-release', variables))
  assert.match((await job.step('create-release', variables)).errors, /already published/)
  const calls = readFileSync(file('calls'), 'utf8').replaceAll(`${job.release}/`, '')
  assert.match(
    calls,
    /^release create v1\.2\.3 .*--draft .*\nrelease upload .* quorate\.deb quorate\.tgz SHA256SUMS\nrelease edit .*--draft=false\n$/,
  )
})

function identityOf(job: Job): unknown {
  return [job.environment, job.permissions]
}
