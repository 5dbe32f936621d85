/** Wraps a server tree in a Debian package or an RPM. deploy/package has their metadata, and the scripts that they share. */
import { hash } from 'node:crypto'
import { readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { gzipSync } from 'node:zlib'
import { readText, rootDirectory } from '../repository.ts'
import { placeIn, run, workDirectory } from './build-tools.ts'
import type { Release } from './server-tree.ts'

let manPage: string | undefined

const scriptOf = (name: string): string =>
  readText('deploy/package/prelude.sh') + readText(`deploy/package/${name}`)

/** dpkg and RPM order `1.0.0~dev` before `1.0.0`, but `1.0.0-dev` after it. File names keep the hyphen, as in every other format. */
const withTilde = (version: string): string => version.replace('-dev', '~dev')

/** @returns a directory with the files that both packages install */
function installedFiles({ tree }: Release, zshDirectory: string): string {
  const root = join(workDirectory(), 'root')
  const place = (path: string) => placeIn(root, path)
  const shipped = (path: string) => readFileSync(join(tree, path), 'utf8')
  run('cp', ['-al', tree, place('usr/lib/quorate/package')])
  symlinkSync('../lib/quorate/current/bin/quorate', place('usr/bin/quorate'))
  writeFileSync(place('usr/lib/systemd/system/quorate.service'), shipped('share/quorate.service'))
  writeFileSync(place('etc/quorate/zoo_sample.cfg'), shipped('share/zoo_sample.cfg'))
  writeFileSync(
    place('usr/share/doc/quorate/copyright'),
    `${shipped('LICENSE')}\n${shipped('THIRD-PARTY-LICENSES')}`,
  )
  writeFileSync(
    place('usr/share/doc/quorate/changelog.gz'),
    gzipSync(readText('CHANGELOG.md'), { level: 9 }),
  )
  for (const file of ['alerts.yml', 'dashboard.json'])
    writeFileSync(place(`usr/share/quorate/${file}`), shipped(`share/${file}`))
  manPage ??= run(process.execPath, [...process.execArgv, join(import.meta.dirname, 'man-page.ts')])
  writeFileSync(place('usr/share/man/man1/quorate.1.gz'), gzipSync(manPage, { level: 9 }))
  const completionByShell = {
    bash: 'bash-completion/completions/quorate',
    zsh: `zsh/${zshDirectory}/_quorate`,
    fish: 'fish/vendor_completions.d/quorate.fish',
  }
  const command = join(rootDirectory, 'packages/cli/bin/quorate')
  for (const [shell, path] of Object.entries(completionByShell))
    writeFileSync(place(`usr/share/${path}`), run(process.execPath, [command, 'completion', shell]))
  return root
}

/** @returns the path of the package, in a temporary directory */
export function buildRpm(release: Release): string {
  const root = installedFiles(release, 'site-functions')
  const spec = readText('deploy/package/quorate.spec').replaceAll(
    /^@(\w+)@$/gm,
    (_, name: string) => scriptOf(name).replaceAll('%', '%%'),
  )
  writeFileSync(`${root}.spec`, spec)
  const [version = '', ...revision] = release.version.split(/-(?=\d)/)
  const number = [1, ...revision].join('.')
  const machine = release.arch === 'x64' ? 'x86_64' : 'aarch64'
  const file = `quorate-${version}-${number}.${machine}.rpm`
  const macros = [
    ...['_topdir', '_rpmdir', '_tmppath'].map((name) => `${name} ${dirname(root)}`),
    `_rpmfilename ${file}`,
    `quorate_root ${root}`,
    `quorate_version ${withTilde(version)}`,
    `quorate_release ${number}`,
  ].map((it) => `--define=${it}`)
  run('rpmbuild', ['-bb', '--nodeps', `--target=${machine}-linux`, ...macros, `${root}.spec`])
  return join(dirname(root), file)
}

/** @returns the path of the package, in a temporary directory */
export function buildDebianPackage(release: Release): string {
  const { version, arch } = release
  const root = installedFiles(release, 'vendor-completions')
  const place = (path: string) => placeIn(root, path)
  let sums = ''
  let sizeKb = 0
  const files = readdirSync(root, { recursive: true, withFileTypes: true }).filter((it) =>
    it.isFile(),
  )
  for (const file of files.map((it) => join(it.parentPath, it.name)).toSorted()) {
    const bytes = readFileSync(file)
    sums += `${hash('md5', bytes)}  ${relative(root, file)}\n`
    sizeKb += Math.ceil(bytes.length / 1024)
  }
  const architecture = arch.replace('x64', 'amd64')
  const fields = `Version: ${withTilde(version)}\nArchitecture: ${architecture}\nInstalled-Size: ${sizeKb}\n`
  writeFileSync(place('DEBIAN/control'), readText('deploy/package/control') + fields)
  writeFileSync(place('DEBIAN/md5sums'), sums)
  writeFileSync(place('DEBIAN/conffiles'), '/etc/quorate/zoo_sample.cfg\n')
  for (const name of ['postinst', 'prerm', 'postrm'])
    writeFileSync(place(`DEBIAN/${name}`), `#!/bin/sh\n${scriptOf(name)}`, { mode: 0o755 })
  const file = join(root, `../quorate_${version}_${architecture}.deb`)
  run('dpkg-deb', ['--root-owner-group', '-Zgzip', '-z6', '--build', root, file])
  return file
}
