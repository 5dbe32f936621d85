/** Packs the Helm chart with the published image as its default, and pushes it to `IMAGE_REPOSITORY/charts`. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fail, run, tar, workDirectory } from '../packaging/build-tools.ts'
import { rootDirectory } from '../repository.ts'
import { digestOf, isPlainHttp, publishedManifest } from './container-registry.ts'
import {
  imageRepository,
  isPublished,
  releaseDirectory,
  releaseFile,
  version,
} from './release-settings.ts'

/** Helm's own name for the file is that of the npm package. */
const chartName = `quorate-chart-${version}.tgz`

/** The templates repeat the default, for a value that is null. The comment in values.yaml applies only to a clone, so it is dropped. */
const defaultImageByFile: Readonly<Record<string, RegExp>> = {
  'values.yaml': /^(image:\n)(?: {2}#.*\n)*( {2})repository: quorate$/m,
  'templates/_defaults.tpl': /^(image: \{)( )repository: quorate(?= \})/m,
}

export function packChart(): void {
  const work = workDirectory()
  run('helm', ['package', join(rootDirectory, 'deploy/helm/quorate'), '--destination', work])
  run('tar', ['-xf', `quorate-${version}.tgz`], { cwd: work })
  for (const [name, pattern] of Object.entries(defaultImageByFile)) {
    const file = join(work, 'quorate', name)
    const text = readFileSync(file, 'utf8')
    if (!pattern.test(text))
      fail(
        'DIST_CHART_UNSUPPORTED',
        `The default image in ${name} does not match ${pattern.source}.`,
      )
    writeFileSync(file, text.replace(pattern, `$1$2repository: '${imageRepository()}'`))
  }
  mkdirSync(releaseDirectory, { recursive: true })
  // Helm dates its archive, so a second build would differ from the published chart.
  process.env['SOURCE_DATE_EPOCH'] ||= '0'
  tar(['--mode=u=rwX,go=rX', '-czf', join(releaseDirectory, chartName), '-C', work, 'quorate'])
}

/** Prints the repository and the digest as outputs of a workflow step, for the attestation. */
export function pushChart(): void {
  const file = releaseFile(chartName)
  const image = `${imageRepository()}:${version}`
  if (publishedManifest(image) === undefined)
    fail('DIST_IMAGE_MISSING', `The chart's image ${image} does not exist. Push the images first.`)
  const charts = `${imageRepository()}/charts`
  const reference = `${charts}/quorate:${version}`
  const built = digestOf(readFileSync(file))
  if (!isPublished(reference, { built, published: archiveDigest(publishedManifest(reference)) })) {
    run('helm', ['push', file, `oci://${charts}`, `--plain-http=${isPlainHttp()}`])
    console.error(`Published ${reference}.`)
  }
  console.log(`repository=${charts}/quorate\ndigest=${digestOf(publishedManifest(reference)!)}`)
}

/** The archive is the only layer. The digest of the manifest itself depends on the time of the push. */
function archiveDigest(manifest: Buffer | undefined): string | undefined {
  if (manifest === undefined) return undefined
  return (JSON.parse(manifest.toString()) as { layers: { digest: string }[] }).layers[0]!.digest
}
