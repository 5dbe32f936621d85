/**
 * Builds the tree that the archive, the system packages and the image share, from a built checkout. The tree can be moved, and uses
 * nothing outside itself but bash, readlink and the C and C++ libraries.
 */
import { cpSync, existsSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { licenseHeading } from '../bundled-libraries.ts'
import { readText, rootDirectory } from '../repository.ts'
import { type Component, writeBillOfMaterials } from './bill-of-materials.ts'
import { fail, run, workDirectory } from './build-tools.ts'
import { lockedPackages, unpack } from './locked-packages.ts'
import { bindToOlderLibrary } from './rocksdb-addon.ts'

export interface Release {
  readonly tree: string
  /** As in package.json, followed by `-REVISION` in a rebuild. */
  readonly version: string
  readonly arch: string
}

export interface TreeOptions {
  /** As in `process.arch`. */
  readonly arch: string
  /** An installation of Node.js that replaces the locked one. */
  readonly node?: string | undefined
}

const elfMachineByArch: Readonly<Record<string, number>> = { x64: 62, arm64: 183 }

const sourceByPath = {
  LICENSE: 'LICENSE',
  'bin/quorate': 'deploy/runtime/quorate',
  'share/quorate.service': 'deploy/systemd/quorate.service',
  'share/zoo_sample.cfg': 'deploy/runtime/zoo_sample.cfg',
  'share/alerts.yml': 'deploy/prometheus/alerts.yml',
  'share/dashboard.json': 'deploy/grafana/quorate.json',
  'packages/cli/bin': 'packages/cli/bin',
  'packages/cli/dist/bundle': 'packages/cli/dist/bundle',
  'packages/cli/package.json': 'packages/cli/package.json',
}

/** The checkout's Node.js, and msgpackr-extract with its loaders, which speeds up an encoding that Quorate does not use. */
const unusedPackages =
  /^(?:node-linux-|@?msgpackr-extract|node-gyp-build-optional-packages$|detect-libc$)/
const unusedFiles =
  /\.(?:map|[cm]?ts|bare|md|cc?|hh?|inc|S|asm)$|\/(?:\.[^/]+|tests?|docs|examples?|benchmarks?|musl_\w+)$/

export function buildServerTree(tree: string, { arch, node }: TreeOptions): void {
  if (!(arch in elfMachineByArch))
    fail('DIST_USAGE', `There is no package for ${arch}. Use x64 or arm64.`)
  const work = workDirectory()
  const locked = lockedPackages('package-lock.json', arch)
  const shipped = locked.filter(
    ({ name, dev, devOptional }) =>
      dev !== true && devOptional !== true && !unusedPackages.test(name),
  )
  const pinned = node === undefined ? lockedPackages('deploy/runtime/package-lock.json', arch) : []
  unpack([...shipped, ...pinned], work)
  const runtime = {
    ...pinned[0],
    ...inspectNode(node ?? join(work, `node_modules/node-linux-${arch}`), arch),
  }

  const otherAddons = new RegExp(`/prebuilds/(?!linux-${arch}(?:/|$))`)
  const filter = (_from: string, to: string) =>
    ![unusedFiles, otherAddons].some((it) => it.test(relative(tree, to)))
  const copy = (from: string, path: string) =>
    cpSync(from, join(tree, path), { recursive: true, dereference: true, filter })
  for (const [path, source] of Object.entries(sourceByPath)) copy(join(rootDirectory, source), path)
  for (const { path } of shipped) copy(join(work, path), path)
  bindToOlderLibrary(
    join(tree, `node_modules/@harperfast/rocksdb-js-linux-${arch}-glibc/rocksdb-js.node`),
  )
  // It is not in bin/, which users add to their PATH.
  copy(join(runtime.directory, 'bin/node'), 'runtime/node')

  const consoleLicenses = readText('packages/cli/dist/bundle/console/licenses.txt')
  const inConsole = locked.filter((it) => consoleLicenses.includes(licenseHeading(it)))
  writeBillOfMaterials(tree, runtime, [
    ...shipped.map((it) => ({ ...it, directory: join(work, it.path) })),
    ...inConsole.map((it) => ({ ...it, directory: join(rootDirectory, it.path) })),
  ])
  run('chmod', ['-R', 'u=rwX,go=rX', tree])
}

/** It may be built for another machine, so it is not run. */
function inspectNode(directory: string, arch: string): Component {
  const [program, header] = ['bin/node', 'include/node/node_version.h', 'LICENSE'].map((file) =>
    existsSync(join(directory, file))
      ? readFileSync(join(directory, file))
      : fail(
          'DIST_NODE_UNUSABLE',
          `${directory} has no ${file}. Use a complete release of Node.js.`,
        ),
  )
  if (program![18] !== elfMachineByArch[arch])
    fail(
      'DIST_NODE_UNUSABLE',
      `${directory}/bin/node is not a Linux program for ${arch}. Pass its architecture as --arch.`,
    )
  const numbers = header!.toString().match(/(?<=#define NODE_(?:MAJOR|MINOR|PATCH)_VERSION )\d+/g)!
  return { name: 'node', version: numbers.join('.'), license: 'MIT', directory }
}
