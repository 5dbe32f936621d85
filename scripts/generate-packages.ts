/** Renders the layering rules of dependency-cruiser as a table and a diagram for docs/internals/architecture.md. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { readText, rootDirectory } from './repository.ts'

interface CruiserRule {
  readonly name: string
  readonly to: { readonly pathNot?: string }
}

/** The packages that each package may import, as `.dependency-cruiser.cjs` has them. */
function allowedImports(): ReadonlyMap<string, readonly string[]> {
  const require = createRequire(import.meta.url)
  const { forbidden } = require(join(rootDirectory, '.dependency-cruiser.cjs')) as {
    readonly forbidden: readonly CruiserRule[]
  }
  const importsByPackage = new Map<string, readonly string[]>()
  for (const { name, to } of forbidden) {
    if (!name.startsWith('packages:')) continue
    const packageName = name.slice('packages:'.length)
    const alternatives = /\((.*)\)/.exec(to.pathNot ?? '')?.[1]?.split('|') ?? []
    importsByPackage.set(
      packageName,
      alternatives.filter((other) => other !== packageName),
    )
  }
  return importsByPackage
}

export function renderPackages(): string {
  const importsByPackage = allowedImports()
  const rows = [...importsByPackage].map(
    ([packageName, others]) =>
      `| \`${packageName}\` | ${description(packageName)} | ${others.join(', ') || '–'} |`,
  )
  const edges = [...importsByPackage].flatMap(([packageName, others]) =>
    directImports(others, importsByPackage).map((other) => `  ${packageName} --> ${other}`),
  )
  return [
    '| package | purpose | may import |',
    '|---|---|---|',
    ...rows,
    '',
    '```mermaid',
    'graph BT',
    ...edges,
    '```',
  ].join('\n')
}

/** Drops transitive edges to keep the diagram readable. The table lists every import. */
function directImports(
  packages: readonly string[],
  importsByPackage: ReadonlyMap<string, readonly string[]>,
): readonly string[] {
  return packages.filter(
    (packageName) => !packages.some((via) => importsByPackage.get(via)?.includes(packageName)),
  )
}

function description(packageName: string): string {
  return (JSON.parse(readText(`packages/${packageName}/package.json`)) as { description: string })
    .description
}
