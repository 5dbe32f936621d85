/** Builds the packages under test, and the Debian roots that they run in. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { repositoryRoot } from '../../../harness/repository.ts'
import { runProgram } from '../../../harness/run-program.ts'
import { scratchDirectory } from '../../../harness/scratch.ts'
import { codeBlocksOf } from '../../../scripts/code-blocks.ts'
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

/** The code block of the page on server packages that contains `part`. */
export function reference(part: string): string {
  return codeBlocksOf('docs/reference/server-packages.md').find(({ text }) => text.includes(part))!
    .text
}

/** The newest symbol versions of glibc 2.28 with GCC 8, and of glibc 2.34 with GCC 11. */
const rhel8 = { GLIBC: '2.28', GLIBCXX: '3.4.25', CXXABI: '1.3.11', GCC: '7.0.0' }
const rhel9 = { GLIBC: '2.34', GLIBCXX: '3.4.29', CXXABI: '1.3.13', GCC: '7.0.0' }

/** Checks that no ELF file of a tree, whatever its name, needs more than deploy/package and the manual say. */
export async function assertLibraries(tree: string): Promise<void> {
  const files = readdirSync(tree, { recursive: true, withFileTypes: true })
    .filter((it) => it.isFile())
    .map((it) => join(it.parentPath, it.name))
    .filter((file) => readFileSync(file).toString('latin1', 0, 4) === '\u007FELF')
  assert.ok(files.length >= 4, files.join())
  for (const file of files) {
    const headers = await shell(`objdump -p '${file}'`, tree)
    for (const name of headers.match(/(?<=NEEDED +)\S+/g)!)
      assert.match(name, /^(?:ld-linux|lib(?:c|m|dl|pthread|gcc_s|stdc\+\+)\.)/)
    const newest: Record<string, string> = file.includes('rocksdb') ? rhel9 : rhel8
    for (const needed of headers.match(/(?<=^ +0x\w+ 0x\w+ \d+ )\S+$/gm)!) {
      const [family, number] = needed.split('_') as [string, string]
      assert.ok(
        number.localeCompare(newest[family] ?? '', 'en', { numeric: true }) <= 0,
        `${file} needs ${needed}`,
      )
    }
  }
}

/** Unpacks the packages in `directory`/release to deb/ and rpm/, and compares them with each other and with `tree`. */
export async function assertSameFiles(directory: string, tree: string): Promise<void> {
  await shell(
    `dpkg-deb --extract release/*.deb deb; mkdir rpm; rpm2archive -n - < release/*.rpm | tar -xC rpm
    diff -r deb/usr/lib/quorate/package ${tree}; diff -r --no-dereference -x zsh deb rpm; cmp {deb,rpm}/usr/share/zsh/*/_quorate`,
    directory,
  )
}
