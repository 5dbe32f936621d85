/** Builds the image without a container engine: as the Containerfile does, or from the archive of `npm run dist`. */
import { repositoryRoot } from '../../../harness/repository.ts'
import { scratchDirectory } from '../../../harness/scratch.ts'
import { type ImageConfig, imageConfig } from '../../../scripts/packaging/image-config.ts'
import { readText } from '../../../scripts/repository.ts'
import { dist, shell, version } from '../../install/servers/releases.ts'

export interface Image {
  readonly root: string
  /** `UID:GID`. */
  readonly user: string
  readonly environment: Readonly<Record<string, string>>
  readonly volumes: readonly string[]
  readonly entryPoint: readonly string[]
  readonly command: readonly string[]
  readonly healthCheck: readonly string[]
}

/** The image that `--target` builds. */
export function targetOf({ root }: Image, target: 'bitnami' | 'confluent'): Image {
  return imageOf(root, imageConfig(target))
}

/** Runs the Containerfile's assembly step. @param root an empty directory. The checkout must be built. */
export async function buildImage(root: string): Promise<Image> {
  const [, script] = /^RUN (\S+) \/rootfs$/m.exec(readText('deploy/image/Containerfile'))!
  await shell(`${script} '${root}'`, repositoryRoot)
  return imageOf(root, imageConfig('quorate'))
}

/** Unpacks the default image's archive with umoci. @param release where the archive is. By default it is built. */
export async function unpackImage(root: string, release?: string): Promise<Image> {
  const directory = scratchDirectory('layout')
  if (release === undefined) await shell(`${dist} --format oci`, directory)
  const archive = `${release ?? 'release'}/quorate-${version}-linux-${process.arch}.oci.tar`
  await shell(
    `tar -xf ${archive}; umoci raw unpack --image .:docker.io/library/quorate:${version} '${root}'`,
    directory,
  )
  const text = await shell(`skopeo inspect --config --raw oci-archive:${archive}`, directory)
  return imageOf(root, (JSON.parse(text) as { config: ImageConfig }).config)
}

function imageOf(root: string, config: ImageConfig): Image {
  return {
    root,
    user: config.User,
    environment: Object.fromEntries(config.Env.map((pair) => pair.split('=') as [string, string])),
    volumes: Object.keys(config.Volumes),
    entryPoint: config.Entrypoint,
    command: config.Cmd,
    healthCheck: config.Healthcheck.Test.slice(1),
  }
}
