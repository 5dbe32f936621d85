/**
 * Adjustments that let V8 treat the bundle's constants and functions as constants; see docs/adr/0009. V8 folds a `const` of the
 * same module into compiled code, but it loads a `var`, or an imported or exported name, again on every use.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Metafile, Plugin } from 'esbuild'
import { rootDirectory } from './repository.ts'

/** This module imports, directly or not, the code that every request passes through. */
const replica = join(rootDirectory, 'packages/replica/src/composition/server-replica.ts')
const corePackages = 'protocol|tree|log|consensus|replica'
const coreImport = new RegExp(`^import (?!type )[^']*'@quorate/(${corePackages})/`, 'm')
const coreFile = new RegExp(`[\\\\/]packages[\\\\/](${corePackages})[\\\\/]src[\\\\/]`)

/**
 * Keeps the request path in one chunk. esbuild groups files by the entry points that reach them, so code that imports a file of the
 * core packages is made to import the replica too.
 */
export const oneCoreChunk: Plugin = {
  name: 'one-core-chunk',
  setup(bundle) {
    // The first import that esbuild resolves decides whether a file has side effects, so this matches all of them.
    bundle.onResolve({ filter: /\/server-replica(\.ts)?$/ }, () => ({
      path: replica,
      sideEffects: true,
    }))
    bundle.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const text = readFileSync(path, 'utf8')
      if (coreFile.test(path) || !coreImport.test(text)) return undefined
      return { contents: `${text}import './server-replica.ts'\n`, loader: 'ts' }
    })
  },
}

const variable = /^(?:export )?(?:let|var) (\w+)/gm

/** esbuild turns every top-level declaration into a `var`. This restores `const`, except for the names that a source declares as variables. */
export function restoreConstants({ outputs }: Metafile): void {
  for (const [file, { inputs }] of Object.entries(outputs)) {
    if (!file.endsWith('.js')) continue
    const variables = new Set(
      Object.keys(inputs)
        .filter((input) => existsSync(input))
        .flatMap((input) => [...readFileSync(input, 'utf8').matchAll(variable)])
        .map(([, name]) => withoutSuffix(name!)),
    )
    const code = readFileSync(file, 'utf8').replaceAll(/^var (\w+) = /gm, (text, name: string) =>
      variables.has(withoutSuffix(name)) ? text : `const ${name} = `,
    )
    writeFileSync(file, exportingCopies(code))
  }
}

/** Exports a copy of each constant and function, so that the chunk's own code does not use an exported name. */
function exportingCopies(code: string): string {
  const constants = new Set(
    [...code.matchAll(/^(?:const|function) (\w+)/gm)].map(([, name]) => name),
  )
  return code.replace(/^export \{\n[^}]+\};$/m, (list) => {
    let copies = ''
    const renamed = list.replaceAll(
      /^ {2}(\w+)(?: as (\w+))?(?=,?$)/gm,
      (text, name: string, alias: string = name) => {
        if (!constants.has(name)) return text
        copies += `const ${alias}$exported = ${name}; `
        return `  ${alias}$exported as ${alias}`
      },
    )
    return copies + renamed
  })
}

/** esbuild appends a number to a name that is taken. */
function withoutSuffix(name: string): string {
  return name.replace(/\d+$/, '')
}
