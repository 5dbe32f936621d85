/** Writes each target of the Containerfile as an OCI archive, without root or a container engine. */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { rootDirectory } from '../repository.ts'
import { placeIn, run, tar, workDirectory } from './build-tools.ts'
import { imageConfig, imageTag, imageTargets } from './image-config.ts'
import type { Release } from './server-tree.ts'

const passes = (script: string): boolean => spawnSync('sh', ['-c', script]).status === 0

/** The image gets its shell and libraries from this machine, which must therefore match the Containerfile's first stage. */
export function imageObstacle(arch: string): string | undefined {
  if (arch !== process.arch || !passes('. /etc/os-release && [ "$ID $VERSION_ID" = "debian 12" ]'))
    return `The image needs the libraries of Debian 12 on ${arch}. Build it there, or from deploy/image/Containerfile.`
  const missing = ['busybox', 'libgssapi-krb5-2', 'netcat-openbsd'].filter(
    (name) => !passes(`dpkg-query -W -f '\${Status}' ${name} | grep -q 'ok installed'`),
  )
  return missing.length > 0 ? `The image needs: apt-get install ${missing.join(' ')}` : undefined
}

/** @returns the paths of the archives, in a temporary directory */
export function buildImageArchives({ tree, version, arch }: Release): readonly string[] {
  const files = buildLayer(tree)
  const compressed = gzipSync(files)
  const rootfs = { type: 'layers', diff_ids: [`sha256:${hash('sha256', files)}`] }
  const platform = { architecture: arch.replace('x64', 'amd64'), os: 'linux' }
  const created = new Date(Number(process.env['SOURCE_DATE_EPOCH']) * 1000).toISOString()
  return imageTargets.map((target) => {
    const tag = imageTag(version, target)
    const layout = join(workDirectory(), `quorate-${tag}-linux-${arch}.oci`)
    const addBlob = (type: string, bytes: Buffer) => {
      const blob = {
        mediaType: mediaTypeOf(type),
        digest: `sha256:${hash('sha256', bytes)}`,
        size: bytes.length,
      }
      writeFileSync(placeIn(layout, pathOf(blob)), bytes)
      return blob
    }
    const layers = [addBlob('layer.v1.tar+gzip', compressed)]
    const image = {
      created,
      ...platform,
      config: imageConfig(target),
      rootfs,
      history: [{ created }],
    }
    const config = addBlob('config.v1+json', json(image))
    const type = 'manifest.v1+json'
    const manifest = addBlob(
      type,
      json({ schemaVersion: 2, mediaType: mediaTypeOf(type), config, layers }),
    )
    // Engines expand the `quorate:TAG` of the chart and the Compose file to this name.
    const name = `docker.io/library/quorate:${tag}`
    const annotations = {
      'org.opencontainers.image.ref.name': name,
      'io.containerd.image.name': name,
    }
    const contentByFile = {
      'oci-layout': { imageLayoutVersion: '1.0.0' },
      'index.json': { schemaVersion: 2, manifests: [{ ...manifest, platform, annotations }] },
      // `docker load` reads this instead, unless Docker keeps its images in containerd.
      'manifest.json': [{ Config: pathOf(config), RepoTags: [name], Layers: layers.map(pathOf) }],
    }
    for (const [file, content] of Object.entries(contentByFile))
      writeFileSync(join(layout, file), json(content))
    tar(['-cf', `${layout}.tar`, '-C', layout, ...Object.keys(contentByFile), 'blobs'])
    return `${layout}.tar`
  })
}

const json = (value: object): Buffer => Buffer.from(JSON.stringify(value))
const mediaTypeOf = (type: string): string => `application/vnd.oci.image.${type}`
const pathOf = (blob: { digest: string }): string => `blobs/${blob.digest.replace(':', '/')}`

/** Only root can give files away, so tar sets the owners. The image's user owns the directories that assemble.sh gives mode 775. */
function buildLayer(tree: string): Buffer {
  const root = join(workDirectory(), 'root')
  run(join(rootDirectory, 'deploy/image/assemble.sh'), [root, tree])
  for (const [owner, ...test] of [['root:0', '!'], ['zookeeper:1000']]) {
    const paths = run('find', [root, '-mindepth', '1', ...test, '-perm', '775', '-printf', '%P\n'])
    writeFileSync(`${root}.list`, paths.trim().split('\n').toSorted().join('\n'))
    tar([
      `--owner=${owner}`,
      '-rf',
      `${root}.tar`,
      '-C',
      root,
      '--no-recursion',
      '-T',
      `${root}.list`,
    ])
  }
  return readFileSync(`${root}.tar`)
}
