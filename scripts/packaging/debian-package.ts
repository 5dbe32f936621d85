/** Wraps a server tree in a Debian package. deploy/debian has its control file and its scripts. */
import { hash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { gzipSync } from 'node:zlib'
import { readText, rootDirectory } from '../repository.ts'
import { run, workDirectory } from './build-tools.ts'

export interface Release {
  readonly tree: string
  readonly version: string
  readonly arch: string
}

const completionByShell = {
  bash: 'bash-completion/completions/quorate',
  zsh: 'zsh/vendor-completions/_quorate',
  fish: 'fish/vendor_completions.d/quorate.fish',
}

/** @returns the path of the package, in a temporary directory */
export function buildDebianPackage({ tree, version, arch }: Release): string {
  const root = join(workDirectory(), 'root')
  const place = (path: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    return join(root, path)
  }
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
  const command = join(rootDirectory, 'packages/cli/bin/quorate')
  for (const [shell, path] of Object.entries(completionByShell))
    writeFileSync(place(`usr/share/${path}`), run(process.execPath, [command, 'completion', shell]))

  let [sums, sizeKb] = ['', 0]
  const files = readdirSync(root, { recursive: true, withFileTypes: true }).filter((it) =>
    it.isFile(),
  )
  for (const file of files.map((it) => join(it.parentPath, it.name)).toSorted()) {
    const bytes = readFileSync(file)
    sums += `${hash('md5', bytes)}  ${relative(root, file)}\n`
    sizeKb += Math.ceil(bytes.length / 1024)
  }
  const architecture = arch.replace('x64', 'amd64')
  const fields = `Version: ${version}\nArchitecture: ${architecture}\nInstalled-Size: ${sizeKb}\n`
  writeFileSync(place('DEBIAN/control'), readText('deploy/debian/control') + fields)
  writeFileSync(place('DEBIAN/md5sums'), sums)
  writeFileSync(place('DEBIAN/conffiles'), '/etc/quorate/zoo_sample.cfg\n')
  for (const name of ['postinst', 'prerm', 'postrm']) {
    const script = readText('deploy/debian/prelude.sh') + readText(`deploy/debian/${name}`)
    writeFileSync(place(`DEBIAN/${name}`), script, { mode: 0o755 })
  }
  const file = join(root, `../quorate_${version}_${architecture}.deb`)
  run('dpkg-deb', ['--root-owner-group', '-Zgzip', '-z6', '--build', root, file])
  return file
}
