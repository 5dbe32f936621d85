/** Joins the image archives of both architectures into one index for each variant, and pushes those to `IMAGE_REPOSITORY`. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fail, run } from '../packaging/build-tools.ts'
import { imageTag, imageTargets } from '../packaging/image-config.ts'
import { digestOf, isPlainHttp, publishedManifest } from './container-registry.ts'
import {
  imageRepository,
  isPublished,
  releaseDirectory,
  releaseFile,
  sourceUrl,
  version,
} from './release-settings.ts'

interface Descriptor {
  readonly mediaType: string
  readonly digest: string
  readonly size: number
  readonly platform?: { readonly architecture: string; readonly os: string }
  readonly annotations?: Readonly<Record<string, string>>
}

interface Index {
  readonly manifests: readonly Descriptor[]
}

/** An OCI image layout. It stores the layer that the variants share once. */
const layout = join(releaseDirectory, 'images')
const indexType = 'application/vnd.oci.image.index.v1+json'
const tagAnnotation = 'org.opencontainers.image.ref.name'

const blobFile = (digest: string): string => join(layout, 'blobs', digest.replace(':', '/'))
const readJson = (file: string): unknown => JSON.parse(readFileSync(file, 'utf8'))

export function indexImages(): void {
  mkdirSync(layout, { recursive: true })
  const manifests = imageTargets.map((target) => addIndex(imageTag(version, target)))
  writeFileSync(join(layout, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }))
}

function addIndex(tag: string): Descriptor {
  const index = {
    schemaVersion: 2,
    mediaType: indexType,
    manifests: ['x64', 'arm64'].map((arch) => addImage({ tag, arch })),
    annotations: {
      'org.opencontainers.image.source': sourceUrl(),
      'org.opencontainers.image.version': version,
    },
  }
  const bytes = Buffer.from(JSON.stringify(index))
  const digest = digestOf(bytes)
  writeFileSync(blobFile(digest), bytes)
  return { mediaType: indexType, digest, size: bytes.length, annotations: { [tagAnnotation]: tag } }
}

/** Unpacks an archive into the layout. @returns its entry in an index */
function addImage({ tag, arch }: { readonly tag: string; readonly arch: string }): Descriptor {
  const archive = releaseFile(`quorate-${tag}-linux-${arch}.oci.tar`)
  run('tar', ['-xf', archive, '-C', layout, 'blobs', 'index.json', 'oci-layout'])
  const { mediaType, digest, size } = (readJson(join(layout, 'index.json')) as Index).manifests[0]!
  const { config } = readJson(blobFile(digest)) as { readonly config: Descriptor }
  const { architecture, os } = readJson(blobFile(config.digest)) as Descriptor['platform'] & {}
  if (architecture !== arch.replace('x64', 'amd64'))
    fail('DIST_IMAGE_UNSUPPORTED', `${archive} holds an image for ${architecture}.`)
  return { mediaType, digest, size, platform: { architecture, os } }
}

/** Prints the repository and each variant's digest as outputs of a workflow step, for the attestations. */
export function pushImages(): void {
  const { manifests } = readJson(releaseFile('images/index.json')) as Index
  console.log(`repository=${imageRepository()}`)
  for (const target of imageTargets) {
    const tag = imageTag(version, target)
    const { digest } = manifests.find((it) => it.annotations?.[tagAnnotation] === tag)!
    const reference = `${imageRepository()}:${tag}`
    const published = publishedManifest(reference)
    if (!isPublished(reference, { built: digest, published: published && digestOf(published) })) {
      const flags = ['--all', '--preserve-digests', `--dest-tls-verify=${!isPlainHttp()}`]
      run('skopeo', ['copy', ...flags, `oci:${layout}:${tag}`, `docker://${reference}`])
      console.error(`Published ${reference}.`)
    }
    console.log(`${target}=${digest}`)
  }
}
