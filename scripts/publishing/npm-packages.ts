/** Packs the npm packages of a release, from a built checkout. They differ from those of `npm run pack` in their manifests. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { packTarballs, publishedPackages } from '../package-tarballs.ts'
import { run, workDirectory } from '../packaging/build-tools.ts'
import { releaseDirectory, sourceUrl, tarballName, version } from './release-settings.ts'

/** As a peer, the client is the application's own copy, so both have the same classes and types. */
const needsClient = { peerDependencies: { '@quorate/client': version } }

/** Fields to replace in each manifest. `undefined` removes a field. */
const fieldsByPackage: Readonly<Record<string, object>> = {
  '@quorate/recipes': needsClient,
  '@quorate/testkit': needsClient,
  // The checkout's manifest stays private, so that `npm publish` in a clone publishes nothing.
  quorate: {
    private: undefined,
    workspaces: undefined,
    scripts: undefined,
    devDependencies: undefined,
  },
}

export async function packPackages(): Promise<void> {
  // npm accepts provenance only for a package that names the repository that built it.
  const repository = { type: 'git', url: `git+${sourceUrl()}.git` }
  const packed = workDirectory()
  await packTarballs(publishedPackages, packed)
  mkdirSync(releaseDirectory, { recursive: true })
  for (const name of publishedPackages) {
    const folder = workDirectory()
    run('tar', ['-xf', join(packed, tarballName(name)), '--strip-components=1', '-C', folder])
    const file = join(folder, 'package.json')
    const original = JSON.parse(readFileSync(file, 'utf8')) as object
    const manifest = { ...original, ...fieldsByPackage[name], repository }
    writeFileSync(file, `${JSON.stringify(manifest, undefined, 2)}\n`)
    run('npm', ['pack', '--ignore-scripts', '--pack-destination', releaseDirectory], {
      cwd: folder,
    })
  }
}
