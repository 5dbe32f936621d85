/** The simulator's list of code probes. */
import { readText, sourceFiles } from './repository.ts'

/** @throws Error if a name is used twice, or is not a literal of the form `area.what-was-decided` */
export function probeNamesIn(texts: readonly string[]): readonly string[] {
  const names = new Set<string>()
  for (const [call, argument] of texts
    .join('\n')
    .matchAll(/(?<!function )\bcodeProbe\(([^)]*)\)/g)) {
    const name = /^\s*'([a-z-]+\.[a-z\d-]+)',?\s*$/.exec(argument!)?.[1]
    if (name === undefined) throw new Error(`${call} needs a literal such as 'zab.repair-waits'.`)
    if (names.has(name)) throw new Error(`${call} occurs twice. Give each probe its own name.`)
    names.add(name)
  }
  return [...names].toSorted()
}

export function renderProbeNames(): string {
  const lines = probeNamesIn(sourceFiles().map(readText)).map((name) => `  '${name}',\n`)
  return `export const probeNames: readonly string[] = [\n${lines.join('')}]`
}
