/** Checks the workflows without GitHub. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { parse } from 'yaml'
import { repositoryRoot } from '../../../harness/repository.ts'
import { scratchDirectory } from '../../../harness/scratch.ts'
import { readText } from '../../../scripts/repository.ts'
import { shell, version } from './releases.ts'

const file = '.github/workflows/release.yml'
const { jobs } = parse(readText(file)) as {
  jobs: Record<string, { steps: { name?: string; run: string }[] }>
}
const steps = Object.values(jobs).flatMap((job) => job.steps)
const step = (name: string, tag = `v${version}`) =>
  `GITHUB_REF_NAME=${tag}\n${steps.find((one) => one.name === name)!.run}`

it('passes actionlint, which checks the scripts with ShellCheck', async () => {
  await shell(`command -v shellcheck; actionlint .github/workflows/*.yml`, repositoryRoot)
})

it('accepts only the tag of the version', async () => {
  await shell(step('Check the tag'), repositoryRoot)
  assert.match(
    await shell(step('Check the tag', 'v0.0.1'), repositoryRoot, 1),
    /The tag is v0\.0\.1/,
  )
})

it('publishes every file with its checksum', async () => {
  const script = `gh() { echo "$@"; }; touch quorate.{deb,tgz}; ${step('Publish')} sha256sum -c SHA256SUMS`
  assert.match(
    await shell(script, scratchDirectory('workflow')),
    / quorate.deb quorate.tgz SHA256SUMS\nquorate.deb: OK\nquorate.tgz: OK\n$/,
  )
})
