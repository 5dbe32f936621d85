/** Packs the npm packages of a release, from a built checkout. They differ from those of `npm run pack` in their manifests. */
import { copyFileSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { packTarballs } from '../package-tarballs.ts'
import { fail, run, workDirectory } from '../packaging/build-tools.ts'
import { type Manifest, type PackageName, publishedPackages } from '../repository.ts'
import {
  publishedName,
  releaseDirectory,
  sourceUrl,
  tarballName,
  version,
} from './release-settings.ts'

const rocksDb = '@harperfast/rocksdb-js'

/** Fields to replace in a manifest. `undefined` removes a field. */
function fieldsOf(name: PackageName, original: Manifest): object {
  if (name === '@quorate/client') return {}
  // As a peer, the client is the application's own copy, so both have the same classes and types.
  if (name !== 'quorate')
    return { peerDependencies: { [publishedName('@quorate/client')]: version } }
  const { [rocksDb]: rocksDbVersion, ...optionalDependencies } = original.optionalDependencies!
  return {
    // The checkout's manifest stays private, so that `npm publish` in a clone publishes nothing.
    private: undefined,
    workspaces: undefined,
    scripts: undefined,
    devDependencies: undefined,
    // On a Node that is too old for RocksDB, npm skips an optional package in silence, but warns of a required one.
    dependencies: { ...original.dependencies, [rocksDb]: rocksDbVersion },
    optionalDependencies,
  }
}

export async function packPackages(): Promise<void> {
  checkNames()
  // npm accepts provenance only for a package that names the repository that built it.
  const repository = { type: 'git', url: `git+${sourceUrl()}.git` }
  const packed = workDirectory()
  await packTarballs(publishedPackages, packed)
  mkdirSync(releaseDirectory, { recursive: true })
  for (const name of publishedPackages) {
    const folder = workDirectory()
    run('tar', ['-xf', join(packed, tarballName(name)), '--strip-components=1', '-C', folder])
    const file = join(folder, 'package.json')
    const original = JSON.parse(readFileSync(file, 'utf8')) as Manifest
    const fields = { ...fieldsOf(name, original), name: publishedName(name), repository }
    writeFileSync(file, `${JSON.stringify({ ...original, ...fields }, undefined, 2)}\n`)
    if (name !== 'quorate') renameReferences(folder)
    run('npm', ['pack', '--ignore-scripts'], { cwd: folder })
    const tarball = join(folder, tarballName(publishedName(name)))
    copyFileSync(tarball, join(releaseDirectory, tarballName(name)))
  }
}

function checkNames(): void {
  const names = publishedPackages.map(publishedName)
  const isValid = /^(?:@[a-z\d][a-z\d._-]*\/)?[a-z\d][a-z\d._-]*$/
  if (!names.every((name) => isValid.test(name)) || new Set(names).size < names.length)
    fail(
      'DIST_USAGE',
      `Expected four different npm names, but found ${names.join(', ')}. Set NPM_SCOPE to a scope such as @example, and NPM_PACKAGE to a name such as @example/quorate.`,
    )
}

/** The scoped packages import each other by name, and their READMEs name them. The root package has only relative imports. */
function renameReferences(folder: string): void {
  for (const path of globSync('**/*.{js,mjs,ts,mts,md}', { cwd: folder })) {
    const file = join(folder, path)
    const text = readFileSync(file, 'utf8')
    writeFileSync(file, text.replaceAll(/@quorate\/(?:client|recipes|testkit)\b/g, publishedName))
  }
}
