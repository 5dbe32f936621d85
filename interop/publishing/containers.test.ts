/**
 * Publishes the images and the chart to a local registry with the release workflow's steps, and installs the chart from there. The
 * process has a network namespace of its own, so it can reach no other registry.
 */
import assert from 'node:assert/strict'
import { readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { imageTag, imageTargets } from '../../scripts/packaging/image-config.ts'
import { digestOf } from '../../scripts/publishing/container-registry.ts'
import { outputOf } from '../deploy/chart/api-server.ts'
import { useCluster } from '../deploy/chart/local-cluster.ts'
import { LocalRelease } from '../deploy/chart/local-release.ts'
import { unpackImage } from '../deploy/image/containerfile.ts'
import { dist, shell, version } from '../install/servers/releases.ts'
import { type LocalRegistry, startContainerRegistry } from './local-registries.ts'
import { ReleaseJob } from './release-job.ts'

const cluster = useCluster()
const tags = imageTargets.map((target) => imageTag(version, target))

describe('the images and the chart', () => {
  let registry: LocalRegistry
  let repository: string
  let job: ReleaseJob

  before(async () => {
    registry = await startContainerRegistry()
    repository = `${registry.address}/owner/quorate`
    job = new ReleaseJob({ IMAGE_REPOSITORY: `${registry.address}/Owner/Quorate` })
    await shell(`${dist} --arch x64 --format oci`, job.directory)
    outputOf(await job.step('pack-chart'))
  })
  after(() => registry?.program.kill())

  const inspect = async (...args: readonly string[]): Promise<string> =>
    outputOf(await job.run(['skopeo', 'inspect', '--tls-verify=false', ...args]))

  async function assertFails(step: string, message: RegExp): Promise<void> {
    const { status, errors } = await job.step(step)
    assert.equal(status, 1)
    assert.match(errors, message)
  }

  test('an index needs an image of each architecture', async () => {
    await assertFails('index-images', /linux-arm64\.oci\.tar is missing/)
    await shell(`cp quorate-${version}-linux-{x64,arm64}.oci.tar`, job.release)
    await assertFails('index-images', /linux-arm64\.oci\.tar holds an image for amd64/)
    for (const tag of tags) await writeArm64StandIn(job, tag)
    outputOf(await job.step('index-images'))
  })

  test('the chart is not published before its image', async () => {
    await assertFails('push-chart', /DIST_IMAGE_MISSING/)
  })

  test('a rerun after a partial failure publishes the remaining images', async () => {
    const { manifests } = JSON.parse(
      readFileSync(join(job.release, 'images/index.json'), 'utf8'),
    ) as {
      manifests: { digest: string }[]
    }
    const last = join(job.release, 'images/blobs', manifests.at(-1)!.digest.replace(':', '/'))
    renameSync(last, `${last}.away`)
    await assertFails('push-images', /^Published .*\nPublished .*-bitnami\.\nskopeo copy /)
    renameSync(`${last}.away`, last)
    const { status, errors } = await job.step('push-images')
    assert.equal(status, 0, errors)
    assert.match(errors, /^(?:.* is already published\.\n){2}Published .*-confluent\.\n$/)
  })

  test('each tag is an index of both architectures, with the digest that is attested', async () => {
    const outputs = [`repository=${repository}`]
    for (const target of imageTargets) {
      const reference = `docker://${repository}:${imageTag(version, target)}`
      outputs.push(`${target}=${digestOf(Buffer.from(await inspect('--raw', reference)))}`)
      for (const arch of ['amd64', 'arm64'])
        assert.match(
          await inspect(`--override-arch=${arch}`, '--config', reference),
          new RegExp(
            `"architecture": "${arch}".*"User": "${target === 'bitnami' ? 1001 : 1000}:`,
            's',
          ),
        )
    }
    assert.equal(outputOf(await job.step('push-images')), `${outputs.join('\n')}\n`)
  })

  test('the chart is published once, also if it is built again', async () => {
    const first = outputOf(await job.step('push-chart'))
    const manifest = await inspect('--raw', `docker://${repository}/charts/quorate:${version}`)
    const digest = digestOf(Buffer.from(manifest))
    assert.equal(first, `repository=${repository}/charts/quorate\ndigest=${digest}\n`)
    outputOf(await job.step('pack-chart'))
    const second = await job.step('push-chart')
    assert.equal(outputOf(second), first)
    assert.match(second.errors, /is already published/)
  })

  test('the published image is also the default if the value is null', async () => {
    const chart = join(job.release, `quorate-chart-${version}.tgz`)
    const objects = await job.run(['helm', 'template', chart, '--set=image.repository=null'])
    assert.ok(outputOf(objects).includes(`image: "${repository}:${version}"`))
  })

  test('Helm installs the chart from the registry, and its default image forms an ensemble', async () => {
    const image = `${repository}:${version}`
    const archive = `quorate-${version}-linux-x64.oci.tar:docker.io/library/quorate:${version}`
    const pulled = join(job.directory, 'pulled')
    await shell(
      `mkdir pulled; skopeo copy --src-tls-verify=false docker://${image} oci-archive:pulled/${archive}`,
      job.directory,
    )
    cluster.imageByName.set('quorate', await unpackImage(join(pulled, 'root'), pulled))

    await using release = await new LocalRelease(cluster, 'published').open()
    const chart = [`oci://${repository}/charts/quorate`, `--version=${version}`, '--plain-http']
    outputOf(await release.helm('install', chart))
    await release.ready()
    assert.deepEqual(
      release.pods.map((pod) => pod.object.spec.containers[0].image),
      [image, image, image],
    )
  })

  test('other content under a published version is refused', async () => {
    outputOf(await job.step('index-images', { GITHUB_REPOSITORY: 'other/quorate' }))
    await assertFails('push-images', /DIST_ALREADY_PUBLISHED/)
    await shell(`echo more >> quorate-chart-${version}.tgz`, job.release)
    await assertFails('push-chart', /DIST_ALREADY_PUBLISHED/)
  })
})

/** Only an arm64 machine can build that image, so this labels the files of the x64 image as arm64. */
async function writeArm64StandIn(job: ReleaseJob, tag: string): Promise<void> {
  await shell(
    `mkdir ${tag}; tar -xf release/quorate-${tag}-linux-x64.oci.tar -C ${tag}; cd ${tag}
    umoci config --image .:docker.io/library/quorate:${tag} --architecture arm64
    tar -cf ../release/quorate-${tag}-linux-arm64.oci.tar *`,
    job.directory,
  )
}
