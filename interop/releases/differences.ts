/** Matches the differences between a release and this checkout against the list of corrections. */
import type { Results } from './observe.ts'
import { type Version, versions } from './release-table.ts'

/** The releases whose behaviour and types are compared: 0.5.0 and every later one. */
export const comparedReleases: readonly ComparedRelease[] = versions.filter(isCompared)
export type ComparedRelease = Exclude<Version, '0.1.0' | '0.2.0'>

function isCompared(version: Version): version is ComparedRelease {
  return version !== '0.1.0' && version !== '0.2.0'
}

/** The value of a result that a version does not have, such as a node that it did not create. */
export const absent = '(absent)'

export interface Correction {
  readonly reason: string
  /** The releases that had other results. */
  readonly releases: readonly ComparedRelease[]
  /** A pattern for the names of results, and their correct value or a release that had it. */
  readonly results: readonly (readonly [
    names: RegExp,
    correct: string | { readonly asIn: ComparedRelease },
  ])[]
}

/** @returns the differences that are not listed, and the listed ones that do not occur */
export function problemsWith(
  release: ComparedRelease,
  resultsByVersion: Readonly<Record<ComparedRelease | 'current', Results>>,
  corrections: readonly Correction[],
): string[] {
  const valueIn = (version: ComparedRelease | 'current', name: string): string =>
    resultsByVersion[version].get(name) ?? absent
  const names = new Set([...resultsByVersion[release].keys(), ...resultsByVersion.current.keys()])
  const changed = [...names].filter((name) => valueIn(release, name) !== valueIn('current', name))
  const unlisted = new Set(changed)
  const problems: string[] = []
  for (const { reason, results } of corrections.filter(({ releases }) =>
    releases.includes(release),
  ))
    for (const [pattern, correct] of results) {
      const corrected = changed.filter(
        (name) =>
          pattern.test(name) &&
          valueIn('current', name) ===
            (typeof correct === 'string' ? correct : valueIn(correct.asIn, name)),
      )
      if (corrected.length === 0) problems.push(`No longer corrected: ${pattern.source}. ${reason}`)
      for (const name of corrected) unlisted.delete(name)
    }
  for (const name of unlisted)
    problems.push(
      `Not listed: ${name} was ${valueIn(release, name)}, and is ${valueIn('current', name)}`,
    )
  return problems
}
