/** `npm run dist`: writes the packages for servers. The same commit and tools give the same bytes. */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { cpSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { Command, Option } from 'commander'
import { manifestOf, rootDirectory } from '../repository.ts'
import { fail, requireTool, run, workDirectory } from './build-tools.ts'
import { buildDebianPackage } from './debian-package.ts'
import { buildServerTree } from './server-tree.ts'

const packageBytesMax = 70_000_000

const choice = (flags: string, values: string[]) =>
  new Option(flags).choices(values).default(values, 'both')
const options = new Command('npm run dist --')
  .addOption(choice('--arch <names...>', ['x64', 'arm64']))
  .addOption(choice('--format <names...>', ['tar', 'deb']))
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
  // dpkg-deb reads this variable too.
  const seconds = (process.env['SOURCE_DATE_EPOCH'] ||= commitSeconds())
  const version = manifestOf('cli').version + (revision === undefined ? '' : `-${revision}`)
  for (const arch of options.arch) {
    const name = `quorate-${version}-linux-${arch}`
    const tree = join(workDirectory(), name)
    buildServerTree(tree, { arch, node })
    if (format.includes('tar')) {
      const flags = [
        '--format=gnu',
        '--sort=name',
        `--mtime=@${seconds}`,
        '--owner=root:0',
        '--group=root:0',
      ]
      run('tar', [...flags, '-czf', `${tree}.tar.gz`, '-C', dirname(tree), name])
      publish(`${tree}.tar.gz`)
    }
    if (format.includes('deb')) publish(buildDebianPackage({ tree, version, arch }))
    cpSync(join(tree, 'sbom.cdx.json'), join(out, `${name}.cdx.json`))
  }
  const names = readdirSync(out).filter((name) => /^quorate.*\.(?:gz|deb|json)$/.test(name))
  const sums = names
    .toSorted()
    .map((name) => `${hash('sha256', readFileSync(join(out, name)))}  ${name}\n`)
  writeFileSync(join(out, 'SHA256SUMS'), sums.join(''))
}

function publish(file: string): void {
  const { size } = statSync(file)
  const target = join(options.out, basename(file))
  if (size > packageBytesMax)
    fail(
      'DIST_TOO_LARGE',
      `${target} would have ${size} bytes, but the limit is ${packageBytesMax}. Ship fewer files, or strip Node.js.`,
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
