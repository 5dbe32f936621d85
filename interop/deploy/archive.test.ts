/** Compares the image archives of `npm run dist` with the Containerfile's image. The chart's tests also run the default archive. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { repositoryRoot } from '../../harness/repository.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { dist, shell, version } from '../install/servers/releases.ts'
import { type Image, unpackImage } from './image/containerfile.ts'
import { image, outputOf, scratch, start, status } from './image/image-hosts.ts'

const directory = scratchDirectory('archive')
const podman =
  'podman --root $PWD/store --runroot $PWD/run --tmpdir $PWD/tmp --storage-driver vfs --events-backend none'
const archiveOf = (tag: string) => `quorate-${tag}-linux-${process.arch}.oci.tar`
let unpacked: Image

test("the archive has the files, owners and modes of the Containerfile's image", async () => {
  await shell(`${dist} --format oci --out .`, directory)
  unpacked = await unpackImage(join(scratch, 'unpacked'), directory)
  await shell(
    `cp {root,unpacked}/etc/hosts; diff -r --no-dereference root unpacked
    list() { find $1 -printf '%P %U:%G %M\n' | sort; }; diff <(list root) <(list unpacked)`,
    scratch,
  )
  assert.deepEqual({ ...unpacked, root: image.root }, image)
})

test("its entry point runs a healthy server with RocksDB, as the image's user", async () => {
  const server = await start('archive', {
    image: unpacked,
    environment: { ZOO_CFG_EXTRA: 'quorate.storage=rocksdb' },
  })
  await server.until(...status)
  await server.until(...unpacked.healthCheck)
  assert.match(
    await outputOf(server, 'zkCli.sh create /a b && cat /proc/1/status /proc/1/maps'),
    /^Uid:\t1000\t.*rocksdb-js/ms,
  )
  assert.equal(await server.stop(), 0)
})

for (const target of ['', 'bitnami', 'confluent']) {
  const tag = target === '' ? version : `${version}-${target}`

  test(`Podman loads quorate:${tag}, which has the settings that it builds from the Containerfile`, async () => {
    await shell(
      `${podman} load -i ${archiveOf(tag)}; ${podman} image exists docker.io/library/quorate:${tag}
      mkdir -p context; touch context/file
      sed -n '/^FROM scratch/,$p' '${repositoryRoot}/deploy/image/Containerfile' | sed 's/^COPY .*/COPY file ./' > context/Containerfile
      ${podman} build --pull=never --network none --format docker --identity-label=false --target '${target}' -t built context
      rm -f built.tar; ${podman} save -o built.tar built`,
      directory,
    )
    assert.deepEqual(await settingsOf(archiveOf(tag)), await settingsOf('built.tar'))
  })
}

/** Reads an archive as `docker load` does, and omits what is empty or describes the build. */
async function settingsOf(archive: string): Promise<object> {
  const text = await shell(`skopeo inspect --config --raw docker-archive:${archive}`, directory)
  const entries = Object.entries((JSON.parse(text) as { config: object }).config)
  return Object.fromEntries(
    entries.filter(([key, value]) => value && !['Hostname', 'Image', 'OnBuild'].includes(key)),
  )
}
