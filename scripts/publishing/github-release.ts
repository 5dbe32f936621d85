/** Publishes the files of a release on GitHub, with their checksums. */
import { spawnSync } from 'node:child_process'
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../packaging/build-tools.ts'
import { releaseDirectory, releaseFile, sourceUrl, variable, version } from './release-settings.ts'

function builtFiles(): readonly string[] {
  return readdirSync(releaseFile('.'))
    .filter((name) => name.startsWith('quorate'))
    .toSorted()
}

export function writeChecksums(): void {
  const sums = run('sha256sum', builtFiles(), { cwd: releaseDirectory })
  writeFileSync(join(releaseDirectory, 'SHA256SUMS'), sums)
}

/** The release stays a draft until it has every file. */
export function createRelease(): void {
  const tag = `v${version}`
  const files = [...builtFiles(), 'SHA256SUMS'].map((name) => releaseFile(name))
  const command = (verb: string): string[] => [
    'release',
    verb,
    tag,
    `--repo=${variable('GITHUB_REPOSITORY')}`,
  ]
  const found = spawnSync('gh', [...command('view'), '--json=isDraft', '--jq=.isDraft'], {
    encoding: 'utf8',
  })
  if (found.stdout?.trim() === 'false') return console.error(`${tag} is already published.`)
  if (found.status !== 0) {
    const notes = `--notes=See the [changelog](${sourceUrl()}/blob/${tag}/CHANGELOG.md).`
    run('gh', [
      ...command('create'),
      '--draft',
      '--verify-tag',
      `--title=Quorate ${version}`,
      notes,
    ])
  }
  run('gh', [...command('upload'), '--clobber', ...files])
  run('gh', [...command('edit'), '--draft=false'])
}
