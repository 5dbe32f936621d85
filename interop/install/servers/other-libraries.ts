/** Runs a server tree with C and C++ libraries other than this machine's. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { repositoryRoot } from '../../../harness/repository.ts'
import { scratchDirectory } from '../../../harness/scratch.ts'
import { shell } from './releases.ts'

const gcc11ByPlatform = {
  'linux-64': {
    packages: 'libstdcxx-ng=11.2 libgcc-ng=11.2',
    script: 'cp -L env/lib/libstdc++.so.6 lib',
  },
  // Debian's libstdc++-11-pic-arm64-cross has the library's objects and symbol versions.
  'linux-aarch64': {
    packages: 'libgcc',
    script: `gcc=/usr/lib/gcc-cross/aarch64-linux-gnu/11
      aarch64-linux-gnu-ld -shared --eh-frame-hdr -soname libstdc++.so.6 -o lib/libstdc++.so.6 --version-script $gcc/libstdc++_pic.map \
        $gcc/crtbeginS.o --whole-archive $gcc/libstdc++_pic.a --no-whole-archive lib/lib{m,c,gcc_s}.so.? \
        env/*/sysroot/usr/lib64/libc_nonshared.a $gcc/{libgcc.a,crtendS.o}`,
  },
}

/** AlmaLinux 9's glibc 2.34, from conda-forge, and the libstdc++ of GCC 11. @returns the command that starts a program with them */
export async function oldestLoader(platform: keyof typeof gcc11ByPlatform): Promise<string> {
  const directory = scratchDirectory('oldest')
  const { packages, script } = gcc11ByPlatform[platform]
  await shell(
    `micromamba create -y -r '${repositoryRoot}/node_modules/.cache/mamba' -p $PWD/env --override-channels -c conda-forge --no-deps \
      --platform ${platform} sysroot_${platform}=2.34 ${packages}
    cp -a env/*/sysroot/lib64/ lib; cp -L env/lib/libgcc_s.so.1 lib; ${script}
    if grep GLIBCXX_3.4.30 lib/libstdc++.so.6; then exit 1; fi`,
    directory,
  )
  return `${directory}/lib/ld-linux-*.so.? --library-path ${directory}/lib`
}

/** Starts every Node.js process of a tree through `loader`. */
export async function useLoader(tree: string, loader: string): Promise<void> {
  await shell('[ -e runtime/loaded ] || mv runtime/node runtime/loaded', tree)
  writeFileSync(join(tree, 'path.cjs'), `process.execPath = '${tree}/runtime/node'`)
  const script = `#!/bin/sh\nexec ${loader} ${tree}/runtime/loaded -r ${tree}/path.cjs "$@"`
  writeFileSync(join(tree, 'runtime/node'), script, { mode: 0o755 })
}

/** Checks TLS, the console and every addon, and that RocksDB keeps a write through kill -9. @returns the server's memory map */
export async function assertServes(tree: string): Promise<string> {
  const script = `ip link set lo up; PATH=${tree}/bin:$PATH
    (cd ${tree}; runtime/node -e 'require("fs-native-extensions"); require("koffi")')
    quorate certificates localhost --out $PWD/tls
    printf '%s\n' dataDir=$PWD/data quorate.storage=rocksdb admin.forceHttps=true | cat - tls/server-localhost.cfg > zoo.cfg
    export QUORATE_SERVERS=localhost:2281 QUORATE_TLS_CA=tls/ca.pem QUORATE_TLS_CERT=tls/client-admin.pem
    get() { curl -fs --noproxy '*' --cacert tls/ca.pem https://localhost:8080/$1; }
    start() { quorate server zoo.cfg >&2 & until get readyz; do kill -0 $!; sleep 1; done; }
    start; quorate create /app kept; kill -9 $!; wait
    start; echo; quorate get /app; get; cat /proc/$!/maps > maps; kill $!; wait $!`
  const directory = scratchDirectory('server')
  writeFileSync(join(directory, 'try.sh'), script)
  const output = await shell(
    'exec unshare --net --pid --mount-proc --kill-child bash -e try.sh',
    directory,
  )
  assert.match(output, /^kept.*<title>/ms)
  return shell('grep -q rocksdb-js.node maps; cat maps', directory)
}
