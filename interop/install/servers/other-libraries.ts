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
export function rhel9Loader(platform: keyof typeof gcc11ByPlatform): Promise<string> {
  return loaderOf({
    platform,
    glibc: '2.34',
    lacks: 'GLIBCXX_3.4.30',
    ...gcc11ByPlatform[platform],
  })
}

/** The same for x64 with glibc 2.28 and the libstdc++ of GCC 8. */
export function rhel8Loader(): Promise<string> {
  return loaderOf({
    ...gcc11ByPlatform['linux-64'],
    platform: 'linux-64',
    glibc: '2.28',
    packages: 'libstdcxx-ng=8.5 libgcc-ng=8.5',
    lacks: 'GLIBCXX_3.4.26',
  })
}

interface Libraries {
  readonly platform: string
  readonly glibc: string
  /** The packages of conda-forge with GCC's libraries, and the script that puts libstdc++ in lib/. */
  readonly packages: string
  readonly script: string
  /** The first symbol version of the next GCC. */
  readonly lacks: string
}

async function loaderOf({ platform, glibc, packages, script, lacks }: Libraries): Promise<string> {
  const directory = scratchDirectory('oldest')
  await shell(
    `micromamba create -y -r '${repositoryRoot}/node_modules/.cache/mamba' -p $PWD/env --override-channels -c conda-forge --no-deps \
      --platform ${platform} sysroot_${platform}=${glibc} ${packages}
    cp -a env/*/sysroot/lib64/ lib; cp -L env/lib/libgcc_s.so.1 lib; ${script}
    if grep ${lacks} lib/libstdc++.so.6; then exit 1; fi`,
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

/** Checks TLS, the console and the addons, and that the storage keeps a write through kill -9. @returns the server's memory map */
export async function assertServes(
  tree: string,
  storage: 'memory' | 'rocksdb' = 'rocksdb',
): Promise<string> {
  const script = `ip link set lo up; PATH=${tree}/bin:$PATH
    (cd ${tree}; runtime/node -e 'require("fs-native-extensions"); require("koffi")')
    quorate certificates localhost --out $PWD/tls
    printf '%s\n' dataDir=$PWD/data quorate.storage=${storage} admin.forceHttps=true | cat - tls/server-localhost.cfg > zoo.cfg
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
  const maps = await shell('cat maps', directory)
  assert.equal(maps.includes('rocksdb-js.node'), storage === 'rocksdb')
  return maps
}
