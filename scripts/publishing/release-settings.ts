/** What a release consists of, and where it goes. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { fail } from '../packaging/build-tools.ts'
import { currentVersion } from '../repository.ts'

export const version: string = currentVersion()
export const isDevelopment: boolean = version.endsWith('-dev')
export const releaseDirectory: string = resolve('release')

/** The name on the registry of a package that has `name` in the checkout. */
export function publishedName(name: string): string {
  if (name === 'quorate') return variable('NPM_PACKAGE')
  return name.replace('@quorate', variable('NPM_SCOPE'))
}

/** The name that `npm pack` gives the file. A release's files keep the names of the checkout. */
export function tarballName(name: string): string {
  return `${name.replace('@', '').replace('/', '-')}-${version}.tgz`
}

/** @returns the path of a file that an earlier step must have written */
export function releaseFile(name: string): string {
  const path = resolve(releaseDirectory, name)
  if (!existsSync(path))
    fail('DIST_FILE_MISSING', `${path} is missing. Run the step that builds it first.`)
  return path
}

export function variable(name: string): string {
  return process.env[name] || fail('DIST_USAGE', `Set the variable ${name}.`)
}

/** A GitHub name can have capital letters, but an image's cannot. */
export function imageRepository(): string {
  return variable('IMAGE_REPOSITORY').toLowerCase()
}

export function sourceUrl(): string {
  return `${variable('GITHUB_SERVER_URL')}/${variable('GITHUB_REPOSITORY')}`
}

/** @param digests `published` is undefined if the destination does not have `name` yet */
export function isPublished(
  name: string,
  digests: { readonly built: string; readonly published: string | undefined },
): boolean {
  const { built, published } = digests
  if (published === undefined) return false
  if (published !== built)
    fail(
      'DIST_ALREADY_PUBLISHED',
      `${name} is already published as ${published}, but this build is ${built}. Rerun only the failed jobs of the run that published it, or release a new version.`,
    )
  console.error(`${name} is already published.`)
  return true
}
