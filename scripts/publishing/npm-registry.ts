/** Publishes the npm packages to `NPM_REGISTRY`. npm's own configuration provides the credentials, and turns provenance on. */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { publishedPackages } from '../package-tarballs.ts'
import { fail, run } from '../packaging/build-tools.ts'
import {
  isDevelopment,
  isPublished,
  releaseFile,
  tarballName,
  variable,
  version,
} from './release-settings.ts'

export function publishPackages(): void {
  // A registry that is configured for the scope would take precedence over --registry.
  const flags = ['--registry', '--@quorate:registry'].map(
    (flag) => `${flag}=${variable('NPM_REGISTRY')}`,
  )
  // npm never replaces a version, so every package is checked before the first is published.
  const missing = publishedPackages
    .map((name) => ({ release: `${name}@${version}`, file: releaseFile(tarballName(name)) }))
    .filter(({ release, file }) => {
      const built = `sha512-${hash('sha512', readFileSync(file), 'base64')}`
      return !isPublished(release, { built, published: publishedIntegrity(release, flags) })
    })
  // Only a rehearsal publishes a development version, and npm requires a tag for it.
  const tag = isDevelopment ? ['--tag=dev'] : []
  for (const { release, file } of missing) {
    run('npm', ['publish', file, '--access=public', '--ignore-scripts', ...tag, ...flags])
    console.error(`Published ${release}.`)
  }
}

function publishedIntegrity(release: string, flags: readonly string[]): string | undefined {
  const args = ['view', release, 'dist.integrity', '--prefer-online', ...flags]
  const { status, stdout, stderr, error } = spawnSync('npm', args, { encoding: 'utf8' })
  if (status === 0) return stdout.trim() || undefined
  if (/\bE404\b/.test(stderr)) return undefined
  return fail('DIST_TOOL_FAILED', `npm cannot look up ${release}:\n${error?.message ?? stderr}`)
}
