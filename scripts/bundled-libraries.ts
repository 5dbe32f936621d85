/** Which third-party libraries the bundles contain, and the licences that must accompany them. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Metafile } from 'esbuild'
import { type Manifest, readText, rootDirectory } from './repository.ts'

/** The command and the test kit import these from `node_modules`, because they are large or native. All others are bundled. */
export const externalLibraries: readonly string[] = [
  '@aws-sdk/client-s3',
  '@peculiar/x509',
  'reflect-metadata',
  'pino',
  'node-forge',
  '@opentelemetry/*',
  'fs-native-extensions',
  '@fastify/swagger',
  'fastify',
  'fastify-type-provider-zod',
  'zod',
]

const libraryDirectory = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/

/**
 * The directories of the libraries that the output is made from.
 * @param metafiles of builds that ran in the repository's root
 */
export function librariesIn(...metafiles: readonly Metafile[]): readonly string[] {
  const directories = metafiles
    .flatMap(({ inputs }) => Object.keys(inputs))
    .flatMap((input) => libraryDirectory.exec(input) ?? [])
  return [...new Set(directories)].toSorted()
}

/** The line above a library's licence text. */
export function licenseHeading(library: Pick<Manifest, 'name' | 'version' | 'license'>): string {
  return `======== ${library.name} ${library.version}: ${library.license}\n`
}

/** @throws Error if a library has no licence file */
export function licenseTexts(directories: readonly string[]): string {
  const texts = directories.map((directory) => {
    const manifest = JSON.parse(readText(`${directory}/package.json`)) as Manifest
    const files = readdirSync(join(rootDirectory, directory))
      .filter((name) => /^(?:licen[cs]e|copying|notice)/i.test(name))
      .toSorted()
    if (files.length === 0)
      throw new Error(
        `${manifest.name} has no licence file, so it cannot be bundled. Add it to externalLibraries.`,
      )
    return [licenseHeading(manifest), ...files.map((file) => readText(`${directory}/${file}`))]
  })
  return texts.flat().join('\n')
}
