/**
 * Follows the imports of TypeScript files through the repository. Paths are relative to its root.
 * Any quoted path of a file counts as an import, because tests name the programs that they start in that way.
 */
import { posix } from 'node:path'
import { exists, readText, workspaceFile } from '../scripts/repository.ts'

/** The build checks these, and they load no code. */
const typeImport = /^(?:import|export) type [^']*'[^']*'/gm
const packageImport = /(?:from |import\(|resolve\()'((?:@quorate\/|quorate\b)[^']*)'/g
/** Many helpers read or write a manifest of their own, which is not the repository's. */
const quotedPath = /['"`](?!package\.json)([\w.][\w./-]*\.[a-z]+)['"`]/g

export class ImportGraph {
  readonly #importsByFile = new Map<string, readonly string[]>()

  /**
   * @param isFollowed decides for each imported file whether it counts
   * @returns each file that the given ones load, with the number of imports that lead to it
   */
  distancesFrom(
    files: readonly string[],
    isFollowed: (file: string) => boolean,
  ): ReadonlyMap<string, number> {
    const distanceByFile = new Map(files.map((file) => [file, 0]))
    // A map's iterator also visits the entries that are added meanwhile.
    for (const [file, distance] of distanceByFile)
      for (const imported of this.#importsOf(file))
        if (!distanceByFile.has(imported) && isFollowed(imported))
          distanceByFile.set(imported, distance + 1)
    return distanceByFile
  }

  #importsOf(file: string): readonly string[] {
    let imports = this.#importsByFile.get(file)
    if (imports === undefined) {
      const text = codeOf(file).replaceAll(typeImport, '')
      const entries = [...text.matchAll(packageImport)].flatMap(
        ([, specifier]) => sourceOf(specifier!) ?? [],
      )
      imports = [...namedFiles(file, text), ...entries]
      this.#importsByFile.set(file, imports)
    }
    return imports
  }
}

function codeOf(file: string): string {
  return /\.tsx?$/.test(file) && exists(file) ? readText(file) : ''
}

/** A path is relative to the file's folder, or else to the root. A missing file counts too, because the change may have deleted it. */
function namedFiles(file: string, text: string): readonly string[] {
  return [...text.matchAll(quotedPath)].flatMap(([, path]) => {
    const candidates = [posix.join(posix.dirname(file), path!), posix.normalize(path!)]
    return candidates.find((candidate) => exists(candidate)) ?? candidates
  })
}

/** `quorate/NAME` is an entry point of the installed package. */
function sourceOf(specifier: string): string | undefined {
  const [, name] = /^quorate\/(\w+)$/.exec(specifier) ?? []
  return name === undefined
    ? workspaceFile(specifier, 'source')
    : `packages/cli/src/exports/${name}.ts`
}
