/**
 * Publishes the npm packages to `NPM_REGISTRY` as their trusted publisher: for each package, npm exchanges the job's identity for a
 * short-lived token, and adds provenance. No token is stored.
 */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { fail, run } from '../packaging/build-tools.ts'
import { publishedPackages } from '../repository.ts'
import {
  isDevelopment,
  isPublished,
  publishedName,
  releaseFile,
  tarballName,
  variable,
  version,
} from './release-settings.ts'

interface Release {
  /** `NAME@VERSION`. */
  readonly release: string
  readonly file: string
}

export function publishPackages(): void {
  for (const { release, file } of checkPackages()) {
    run('npm', publishArguments(file))
    console.error(`Published ${release}.`)
  }
}

/**
 * Fails unless this job can publish every package that is missing. npm never replaces a version, so all are checked before the first.
 * @returns the missing packages
 */
export function checkPackages(): readonly Release[] {
  const missing = publishedPackages
    .map((name) => ({
      release: `${publishedName(name)}@${version}`,
      file: releaseFile(tarballName(name)),
    }))
    .filter(({ release, file }) => {
      const built = `sha512-${hash('sha512', readFileSync(file), 'base64')}`
      return !isPublished(release, { built, published: publishedIntegrity(release) })
    })
  const refusals = missing.flatMap(refusalsOf)
  if (refusals.length > 0)
    fail(
      'DIST_PUBLISHING_REFUSED',
      `This job cannot publish every package:\n${refusals.join('\n')}\nEach package must exist, and have this workflow as its trusted publisher. If a name belongs to somebody else, change NPM_PACKAGE or NPM_SCOPE in the workflow. See "The first release" in CONTRIBUTING.md.`,
    )
  return missing
}

/** A dry run obtains the token as a real run does, but succeeds without one, so only its log has the result. */
function refusalsOf({ release, file }: Release): readonly string[] {
  const args = [...publishArguments(file), '--dry-run', '--loglevel=verbose']
  const { status, stderr } = spawnSync('npm', args, { encoding: 'utf8', maxBuffer: 2 ** 26 })
  if (status === 0 && stderr.includes('oidc Successfully retrieved and set token')) return []
  const reasons = stderr.match(/(?<=^npm (?:error |verbose oidc (?=Fail))).*/gm) ?? [
    'npm did not ask for a token. That needs npm 11.5.1 or later, and the permission id-token: write.',
  ]
  return [`- ${release}: ${reasons.join(' ')}`]
}

function publishArguments(file: string): readonly string[] {
  // Only a rehearsal publishes a development version, and npm requires a tag for it.
  const tag = isDevelopment ? ['--tag=dev'] : []
  return ['publish', file, '--access=public', '--ignore-scripts', ...tag, ...registryFlags()]
}

/** A registry that is configured for the scope would take precedence over --registry. */
function registryFlags(): readonly string[] {
  const flags = ['--registry', `--${variable('NPM_SCOPE')}:registry`]
  return flags.map((flag) => `${flag}=${variable('NPM_REGISTRY')}`)
}

function publishedIntegrity(release: string): string | undefined {
  const args = ['view', release, 'dist.integrity', '--prefer-online', ...registryFlags()]
  const { status, stdout, stderr, error } = spawnSync('npm', args, { encoding: 'utf8' })
  if (status === 0) return stdout.trim() || undefined
  if (/\bE404\b/.test(stderr)) return undefined
  return fail('DIST_TOOL_FAILED', `npm cannot look up ${release}:\n${error?.message ?? stderr}`)
}
