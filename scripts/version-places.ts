/** The places that hold the current version, and how to rewrite each. A mention of a past release is not such a place. */
import { filesBelow, packageNames, readText } from './repository.ts'

export interface VersionChange {
  readonly from: string
  readonly to: string
}

interface Place {
  readonly files: readonly string[]
  /** Matches the text before the version. */
  readonly prefix: RegExp
  /** Matches the text after the version. By default, that can be anything but more of a version. */
  readonly suffix?: RegExp
}

/** A release is X.Y.Z, and the builds that lead to it are X.Y.Z-dev. npm and Helm reject leading zeros. */
export function isVersion(text: string): boolean {
  return /^(?:(?:0|[1-9]\d*)\.){2}(?:0|[1-9]\d*)(?:-dev)?$/.test(text)
}

function inPackages(file: string): readonly string[] {
  return packageNames().map((name) => `packages/${name}/${file}`)
}

function places(): readonly Place[] {
  const manifests = ['package.json', ...inPackages('package.json')]
  const pages = [...filesBelow('docs', '.md'), ...inPackages('README.md')]
  return [
    { files: manifests, prefix: /^ {2}"version": "/ },
    { files: [...manifests, 'package-lock.json'], prefix: /"@quorate\/[\w-]+": "/ },
    // A third-party package in the lock file can have the same version.
    {
      files: ['package-lock.json'],
      prefix: /"name": "(?:quorate|@quorate\/[\w-]+)",\s+"version": "/,
    },
    {
      files: ['packages/server/src/monitoring/server-version.ts', 'api/quorate.api.md'],
      prefix: /const packageVersion = ['"]/,
    },
    { files: ['deploy/helm/quorate/Chart.yaml'], prefix: /^(?:version|appVersion): / },
    // In the manual, only an image tag or the name of a package file means the current version.
    { files: ['deploy/compose/compose.yaml', ...pages], prefix: /\bquorate:/ },
    {
      files: pages,
      prefix: /\bquorate(?:-[a-z]+)?[-_]/,
      suffix: /_\w+\.deb|-linux-|-1\.\w+\.rpm|\.tgz/,
    },
  ]
}

/**
 * @param read returns the text of a file of the repository
 * @returns the new text of each file that changes
 */
export function rewrittenFiles(
  { from, to }: VersionChange,
  read: (file: string) => string = readText,
): ReadonlyMap<string, string> {
  const textByFile = new Map<string, string>()
  const version = from.replaceAll('.', String.raw`\.`)
  for (const { files, prefix, suffix = /(?!\d|-dev)/ } of places()) {
    const pattern = new RegExp(`(${prefix.source})${version}(?=${suffix.source})`, 'gm')
    for (const file of files) {
      const text = textByFile.get(file) ?? read(file)
      const rewritten = text.replaceAll(pattern, (_, before: string) => before + to)
      if (rewritten !== text) textByFile.set(file, rewritten)
    }
  }
  return textByFile
}
