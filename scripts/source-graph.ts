/** Which source files of a workspace are reached from outside: through its exports, its command, or a worker's URL. */
import { posix } from 'node:path'
import { exists, filesBelow, readText, type Manifest } from './repository.ts'

/** A quoted relative path to a TypeScript file: an import, an export, or the URL of a worker. */
const reference = /['"`](\.{1,2}\/[^'"`\s]+\.tsx?)['"`]/g

/** Source files of `workspace` that nothing outside the workspace and none of its entries leads to. */
export function unreachedFiles(workspace: string): readonly string[] {
  const source = `packages/${workspace}/src`
  const { exports = {} } = JSON.parse(
    readText(`packages/${workspace}/package.json`),
  ) as Partial<Manifest>
  const entries = [
    ...Object.values(exports).map((entry) => posix.join('packages', workspace, entry['source']!)),
    `${source}/main.ts`,
  ]
  const reached = new Set<string>()
  const open = entries.filter((entry) => exists(entry))
  for (let file = open.pop(); file !== undefined; file = open.pop()) {
    if (reached.has(file)) continue
    reached.add(file)
    open.push(...referencedFiles(file, readText(file)).filter((other) => exists(other)))
  }
  return ['.ts', '.tsx']
    .flatMap((suffix) => filesBelow(source, suffix))
    .filter((file) => !reached.has(file))
}

/** The files that `text`, the content of `file`, names. */
export function referencedFiles(file: string, text: string): readonly string[] {
  return [...text.matchAll(reference)].map(([, path]) => posix.join(posix.dirname(file), path!))
}
