/** The results of the seed searches, in results.json. They omit real time, so that the same source gives the same file. */
import { readFileSync, writeFileSync } from 'node:fs'
import { allMutants } from './all-mutants.ts'
import type { Search } from './seed-search.ts'
import type { Mutant } from './mutant.ts'

interface Result {
  /** Null: it was not found. */
  readonly seed: number | null
  readonly checker: string | null
  readonly seedCount: number
  readonly simulatedSeconds: number
}

const resultsUrl = new URL('./results.json', import.meta.url)

export function readResults(): Readonly<Record<string, Result>> {
  return JSON.parse(readFileSync(resultsUrl, 'utf8')) as Record<string, Result>
}

/** Puts new results in the place of older ones of the same mutants. */
export function writeResults(
  searches: readonly { readonly mutant: Mutant; readonly outcome: Search }[],
): void {
  const results: Record<string, Result> = { ...readResults() }
  for (const { mutant, outcome } of searches)
    results[mutant.name] = {
      seed: outcome.found?.seed ?? null,
      checker: outcome.found?.checker ?? null,
      seedCount: outcome.seedCount,
      simulatedSeconds: Math.round(outcome.simulatedMs / 1_000),
    }
  const present = allMutants.filter(({ name }) => results[name] !== undefined)
  const sorted = Object.fromEntries(present.map(({ name }) => [name, results[name]]))
  writeFileSync(resultsUrl, `${JSON.stringify(sorted, undefined, 2)}\n`)
}
