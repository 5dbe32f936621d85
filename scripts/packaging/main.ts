/** `npm run dist`: writes the packages for servers. The same commit and tools give the same bytes. */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { cpSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { Command, Option } from 'commander'
import { manifestOf, rootDirectory } from '../repository.ts'
import { fail, hasTool, requireTool, tar, workDirectory } from './build-tools.ts'
import { buildImageArchives, imageObstacle } from './image-archive.ts'
import { buildServerTree } from './server-tree.ts'
import { buildDebianPackage, buildRpm } from './system-packages.ts'

const packageBytesMax = 70_000_000
const imageBytesMax = 80_000_000
const allFormats = ['tar', 'deb', 'rpm', 'oci']

const choice = (flags: string, values: string[]) =>
  new Option(flags).choices(values).default(values, 'all')
const options = new Command('npm run dist --')
  .addOption(choice('--arch <names...>', ['x64', 'arm64']))
  .addOption(choice('--format <names...>', allFormats))
  .option('--node <directory>', 'ship this unpacked Node.js instead of the locked one')
  .option('--revision <number>', 'append this to the version, to tell a rebuild from the original')
  .option('--out <directory>', 'where to write the packages', 'release')
  .option('--tree <directory>', "write only the unpacked tree, for this machine's architecture")
  .parse()
  .opts<
    { arch: string[]; format: string[]; out: string } & Partial<
      Record<'node' | 'revision' | 'tree', string>
    >
  >()

process.umask(0o022)
if (options.tree === undefined) buildPackages()
else buildServerTree(resolve(options.tree), { arch: process.arch, node: options.node })

function buildPackages(): void {
  const { format, node, out, revision } = options
  if (!/^\d+$/.test(revision ?? '0'))
    fail('DIST_USAGE', `--revision must be a number, but is "${revision}".`)
  requireTool('tar', 'GNU tar')
  requireTool('gzip', 'gzip')
  if (format.includes('deb'))
    requireTool('dpkg-deb', 'dpkg-deb', 'Install dpkg, or pass --format tar')
  // A format that was asked for by name must be built for at least one architecture.
  for (const name of format === allFormats ? [] : format)
    if (options.arch.every((arch) => obstacleTo(name, arch)))
      fail('DIST_TOOL_MISSING', obstacleTo(name, options.arch[0]!)!)
  // Every format takes its times from this variable.
  process.env['SOURCE_DATE_EPOCH'] ||= commitSeconds()
  const version = manifestOf('cli').version + (revision === undefined ? '' : `-${revision}`)
  for (const arch of options.arch) {
    const built = format.filter((it) => {
      const obstacle = obstacleTo(it, arch)
      if (obstacle !== undefined) console.error(`Left out ${it} for ${arch}. ${obstacle}`)
      return obstacle === undefined
    })
    if (built.length === 0) continue
    const name = `quorate-${version}-linux-${arch}`
    const tree = join(workDirectory(), name)
    buildServerTree(tree, { arch, node })
    if (built.includes('tar')) {
      tar(['-czf', `${tree}.tar.gz`, '-C', dirname(tree), name])
      publish(`${tree}.tar.gz`)
    }
    if (built.includes('deb')) publish(buildDebianPackage({ tree, version, arch }))
    if (built.includes('rpm')) publish(buildRpm({ tree, version, arch }))
    if (built.includes('oci')) buildImageArchives({ tree, version, arch }).forEach(publish)
    cpSync(join(tree, 'sbom.cdx.json'), join(out, `${name}.cdx.json`))
  }
  const names = readdirSync(out).filter((name) => /^quorate.*\.(?:gz|deb|rpm|tar|json)$/.test(name))
  const sums = names
    .toSorted()
    .map((name) => `${hash('sha256', readFileSync(join(out, name)))}  ${name}\n`)
  writeFileSync(join(out, 'SHA256SUMS'), sums.join(''))
}

/** Why this machine cannot build a format, and what to do about it. */
function obstacleTo(format: string, arch: string): string | undefined {
  if (format === 'rpm' && !hasTool('rpmbuild', 'RPM'))
    return 'rpmbuild is not on the PATH. Install rpm (Debian) or rpm-build (Red Hat).'
  return format === 'oci' ? imageObstacle(arch) : undefined
}

function publish(file: string): void {
  const { size } = statSync(file)
  const target = join(options.out, basename(file))
  const bytesMax = file.endsWith('.oci.tar') ? imageBytesMax : packageBytesMax
  if (size > bytesMax)
    fail(
      'DIST_TOO_LARGE',
      `${target} would have ${size} bytes, but the limit is ${bytesMax}. Ship fewer files, or strip Node.js.`,
    )
  cpSync(file, target)
  console.log(`${target}  ${(size / 1e6).toFixed(1)} MB`)
}

/** The files of a source archive have the time of its commit. */
function commitSeconds(): string {
  const { stdout } = spawnSync('git', ['log', '-1', '--no-show-signature', '--format=%ct'], {
    cwd: rootDirectory,
    encoding: 'utf8',
  })
  return stdout?.trim() || `${Math.floor(statSync(import.meta.filename).mtimeMs / 1000)}`
}
