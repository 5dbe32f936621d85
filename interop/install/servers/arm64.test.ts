/** Runs the arm64 packages under qemu-user, with Debian's arm64 libraries. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { scratchDirectory } from '../../../harness/scratch.ts'
import { assertLibraries, debianRoot, dist, shell, version } from './releases.ts'

const directory = scratchDirectory('arm64')
const tree = join(directory, `quorate-${version}-linux-arm64`)
await shell(`${dist} --arch arm64; tar -xf release/*.tar.gz`, directory)

it('has the same tree in both packages, which needs only the declared libraries', async () => {
  await shell(
    `dpkg-deb --extract release/*_arm64.deb deb; diff -r deb/usr/lib/quorate/package ${tree}`,
    directory,
  )
  await assertLibraries(tree)
})

it('serves TLS and the console, keeps a write in RocksDB through kill -9, and loads Kerberos', async () => {
  const libraries = await debianRoot(
    '--variant=extract --arch=arm64 --include=libstdc++6,libgssapi-krb5-2',
  )
  // Without a binfmt handler, each start of Node.js must name the emulator.
  await shell('mv runtime/node runtime/emulated', tree)
  writeFileSync(join(tree, 'path.cjs'), `process.execPath = '${tree}/runtime/node'`)
  const emulator = `#!/bin/sh\nexec qemu-aarch64 -cpu cortex-a72 -L ${libraries} ${tree}/runtime/emulated -r ${tree}/path.cjs "$@"`
  writeFileSync(join(tree, 'runtime/node'), emulator, { mode: 0o755 })
  const script = `ip link set lo up
    runtime/node -p 'require("fs-native-extensions"); require("koffi").load("libgssapi_krb5.so.2"); process.arch'
    bin/quorate certificates localhost --out $PWD/tls
    printf '%s\n' dataDir=$PWD/data quorate.storage=rocksdb admin.forceHttps=true | cat - tls/server-localhost.cfg > zoo.cfg
    export QUORATE_SERVERS=localhost:2281 QUORATE_TLS_CA=tls/ca.pem QUORATE_TLS_CERT=tls/client-admin.pem
    get() { curl -fs --noproxy '*' --cacert tls/ca.pem https://localhost:8080/$1; }
    start() { bin/quorate server zoo.cfg >&2 & until get readyz; do kill -0 $!; sleep 1; done; }
    start; bin/quorate create /app kept; kill -9 $!; wait
    start; echo; bin/quorate get /app; get; grep rocksdb /proc/$!/maps; kill $!; wait $!`
  writeFileSync(join(tree, 'try.sh'), script)
  const output = await shell(
    'exec unshare --net --pid --mount-proc --kill-child bash -e try.sh',
    tree,
  )
  assert.match(output, /^arm64$.*^kept.*<title>.*arm64-glibc\/rocksdb-js\.node/ms)
})
