/**
 * The steps of the release workflow, which interop/publishing rehearses: `node scripts/publishing/main.ts STEP`. They work on `release/`
 * in the working directory, and read their destinations from the environment. No destination has a default.
 *
 * 1. Only `pack-npm` loads an npm dependency, so a job that can publish installs none.
 * 2. A step that publishes can be repeated. It skips what is already published, and fails if that has other content.
 */
import { fail } from '../packaging/build-tools.ts'
import { packChart, pushChart } from './chart.ts'
import { checkVersion } from './check-version.ts'
import { createRelease, writeChecksums } from './github-release.ts'
import { indexImages, pushImages } from './images.ts'
import { checkPackages, publishPackages } from './npm-registry.ts'

const stepByName = new Map<string, () => Promise<void> | void>([
  ['check-version', checkVersion],
  ['pack-npm', async () => (await import('./npm-packages.ts')).packPackages()],
  ['pack-chart', packChart],
  ['index-images', indexImages],
  ['write-checksums', writeChecksums],
  ['check-npm', () => void checkPackages()],
  ['push-images', pushImages],
  ['push-chart', pushChart],
  ['publish-npm', publishPackages],
  ['create-release', createRelease],
])

const name = process.argv.slice(2).join(' ')
const step =
  stepByName.get(name) ??
  fail(
    'DIST_USAGE',
    `There is no step "${name}". Use one of: ${[...stepByName.keys()].join(', ')}.`,
  )
await step()
