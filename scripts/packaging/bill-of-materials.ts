/** Describes the third-party code of a server tree: its licence texts, and a CycloneDX bill of materials. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { licenseHeading } from '../bundled-libraries.ts'
import { manifestOf, readText } from '../repository.ts'
import { fail } from './build-tools.ts'
import type { LockedPackage } from './locked-packages.ts'

export interface Component extends Pick<
  LockedPackage,
  'name' | 'version' | 'license' | 'integrity'
> {
  /** Where it is unpacked. */
  readonly directory: string
}

/** These have no licence file. An addon has that of its main package, and notices.txt covers the rest. */
const coveredElsewhere =
  /^(?:@harperfast\/rocksdb-js-|@koromix\/koffi-|@aws-sdk\/|abstract-logging$)/

export function writeBillOfMaterials(
  tree: string,
  node: Component,
  libraries: readonly Component[],
): void {
  const distinct = [...new Map(libraries.map((it) => [`${it.name}@${it.version}`, it])).values()]
  const notices = readText('deploy/runtime/notices.txt')
  writeFileSync(
    join(tree, 'THIRD-PARTY-LICENSES'),
    [notices, ...[node, ...distinct].map(licenseText)].join('\n'),
  )
  const linked = Array.from(notices.matchAll(/^ {2}(\w+) +(\S+) +Copyright/gm), ([, name, id]) => ({
    type: 'library',
    name,
    licenses: [{ expression: id }],
  }))
  const { name, version, license } = manifestOf('cli')
  const bill = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: {
      component: { type: 'application', name, version, licenses: [{ expression: license }] },
    },
    components: [
      // Scanners match advisories for Node.js by its CPE name.
      {
        ...describe(node, 'generic'),
        type: 'platform',
        cpe: `cpe:2.3:a:nodejs:node.js:${node.version}:*:*:*:*:*:*:*`,
      },
      ...distinct.map((it) => describe(it, 'npm')),
      ...linked,
    ],
  }
  writeFileSync(join(tree, 'sbom.cdx.json'), `${JSON.stringify(bill, undefined, 2)}\n`)
}

function licenseText({ name, version, license, directory }: Component): string {
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((path) => /^(?:vendor\/[^/]+\/)?(?:licen[cs]e|copying|notice)[^/]*$/i.test(path))
    .toSorted()
  if (files.length === 0 && !coveredElsewhere.test(name))
    fail(
      'DIST_LICENSE_MISSING',
      `${name} has no licence file. Add it to deploy/runtime/notices.txt and to coveredElsewhere.`,
    )
  const texts = files.map((file) => readFileSync(join(directory, file), 'utf8'))
  return [licenseHeading({ name, version, license }), ...texts].join('\n')
}

function describe({ name, version, license, integrity }: Component, kind: string): object {
  const hash = integrity?.match(/sha512-(\S+)/)?.[1]
  return {
    type: 'library',
    name,
    version,
    purl: `pkg:${kind}/${name.replace('@', '%40')}@${version}`,
    licenses: [{ expression: license }],
    hashes: hash && [{ alg: 'SHA-512', content: Buffer.from(hash, 'base64').toString('hex') }],
  }
}
