/** Builds the packages under test, and the Debian roots that they run in. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { dirname, join } from 'node:path'
import { repositoryRoot } from '../../../harness/repository.ts'
import { runProgram } from '../../../harness/run-program.ts'
import { scratchDirectory } from '../../../harness/scratch.ts'
import { manifestOf } from '../../../scripts/repository.ts'

export const version: string = manifestOf('cli').version

/** `npm run dist` without its build, which would replace the files of other suites. */
export const dist: string = `'${process.execPath}' '${repositoryRoot}/scripts/packaging/main.ts'`

/** Runs a script on this machine. @returns standard output, followed by standard error */
export async function shell(script: string, directory: string, exitCode = 0): Promise<string> {
  const args = [
    `PATH=${dirname(process.execPath)}:${process.env['PATH']}`,
    'bash',
    '--norc',
    '-ec',
    script,
  ]
  const { status, output, errors } = await runProgram({
    command: 'env',
    args,
    directory,
    timeoutMs: 600_000,
  })
  assert.equal(status, exitCode, `${script}\n${output}${errors}`)
  return output + errors
}

/** The path of the Debian package of a commit, which is built once per clone. */
export async function debianPackageAt(commit: string): Promise<string> {
  const cached = join(repositoryRoot, `node_modules/.cache/quorate-${commit}.deb`)
  await shell(
    `if [ ! -e '${cached}' ]; then
      git -C '${repositoryRoot}' archive ${commit} | tar -x
      npm ci; npm run dist -- --arch x64 --format deb
      install -D release/*.deb '${cached}.new'; mv '${cached}'{.new,}
    fi`,
    scratchDirectory('release'),
  )
  return cached
}

/** A new copy of Debian 12, which is downloaded once per clone. */
export async function debianRoot(options: string): Promise<string> {
  const cached = join(repositoryRoot, `node_modules/.cache/debian-${hash('md5', options)}.tar`)
  const directory = scratchDirectory('debian')
  await shell(
    `if [ ! -e '${cached}' ]; then
      unshare --mount mmdebstrap --quiet ${options} bookworm new.tar
      mkdir -p '${dirname(cached)}'; mv new.tar '${cached}'
    fi
    mkdir root; tar --numeric-owner -xf '${cached}' -C root`,
    directory,
  )
  return join(directory, 'root')
}

/** Checks that no program of a tree needs more than deploy/debian/control and the manual say. GCC 8 has GLIBCXX 3.4.25, and GCC 12 has 3.4.30. */
export async function assertLibraries(tree: string): Promise<void> {
  const newest = async (files: string) => {
    const headers = await shell(`objdump -p runtime/node $(find . -name '*.node' ${files})`, tree)
    for (const name of headers.match(/(?<=NEEDED +)\S+/g)!)
      assert.match(name, /^(?:ld-linux|lib(?:c|m|dl|pthread|gcc_s|stdc\+\+)\.)/)
    return ['GLIBC_2', 'GLIBCXX_3.4'].map((prefix) =>
      Math.max(...headers.match(new RegExp(`(?<=${prefix}\\.)\\d+`, 'g'))!.map(Number)),
    )
  }
  assert.deepEqual(await newest(''), [34, 30])
  const [glibc, libstdcxx] = await newest("! -name 'rocksdb*'")
  assert.ok(glibc! <= 28 && libstdcxx! <= 25, `without RocksDB: 2.${glibc} and 3.4.${libstdcxx}`)
}
