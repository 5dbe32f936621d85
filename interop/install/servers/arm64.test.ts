/** Runs the arm64 packages under qemu-user. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { it } from 'node:test'
import { scratchDirectory } from '../../../harness/scratch.ts'
import { assertServes, rhel9Loader, useLoader } from './other-libraries.ts'
import { assertLibraries, assertSameFiles, debianRoot, dist, shell, version } from './releases.ts'

const directory = scratchDirectory('arm64')
const tree = join(directory, `quorate-${version}-linux-arm64`)
const emulator = 'qemu-aarch64 -cpu cortex-a72'
const built = await shell(`${dist} --arch arm64; tar -xf release/*.tar.gz`, directory)

it('has the same tree in every package, which needs only the declared libraries', async () => {
  await assertSameFiles(directory, tree)
  await assertLibraries(tree)
  assert.equal(
    await shell(
      "dpkg-deb --field release/*_arm64.deb Architecture; rpm -qp --qf '%{ARCH}' release/*.aarch64.rpm",
      directory,
    ),
    'arm64\naarch64',
  )
})

it("leaves out the image, which would have this machine's libraries", () => {
  assert.match(built, /^Left out oci for arm64\. .*Debian 12 on arm64/m)
})

it("serves from RocksDB and loads Kerberos with Debian's libraries", async () => {
  const libraries = await debianRoot(
    '--variant=extract --arch=arm64 --include=libstdc++6,libgssapi-krb5-2',
  )
  await useLoader(tree, `${emulator} -L ${libraries}`)
  assert.equal(
    await shell(
      `runtime/node -p 'require("koffi").load("libgssapi_krb5.so.2"); process.arch'`,
      tree,
    ),
    'arm64\n',
  )
  assert.match(await assertServes(tree), /arm64-glibc\/rocksdb-js\.node/)
})

it('serves from RocksDB with glibc 2.34 and the libstdc++ of GCC 11', async () => {
  await useLoader(tree, `${emulator} ${await rhel9Loader('linux-aarch64')}`)
  assert.match(await assertServes(tree), /oldest-\w+\/lib\/libstdc/)
})
