/** Finds out which checks reach each mutant, and runs those with it, the cheapest first. */
import type { Check, CheckProcess, Part } from './check-process.ts'

/** A check that has passed without mutants. */
export interface Profile {
  readonly check: Check
  readonly parts: readonly Part[]
}

export interface Attempt {
  readonly check: Check
  readonly cpuMs: number
  readonly wallMs: number
}

export function nameOf(check: Check): string {
  return 'file' in check ? check.file : `${check.request.consensus} seed ${check.request.seed}`
}

export function attemptOf({ check, parts }: Profile): Attempt {
  const sum = (key: 'cpuMs' | 'wallMs'): number => parts.reduce((all, it) => all + it[key], 0)
  return { check, cpuMs: sum('cpuMs'), wallMs: sum('wallMs') }
}

export function attemptsFor(mutant: number, profiles: readonly Profile[]): readonly Attempt[] {
  const attempts = profiles.flatMap((profile) => {
    const reaching = profile.parts.filter(({ reached }) => reached.includes(mutant))
    const byMagnitude = Map.groupBy(reaching, ({ position, cpuMs }) =>
      position === undefined ? undefined : Math.floor(Math.log10(cpuMs + 10)),
    )
    return [...byMagnitude].map(([magnitude, parts]) => {
      const check = { ...profile.check, positions: parts.map((it) => it.position!) }
      return attemptOf(magnitude === undefined ? profile : { check, parts })
    })
  })
  return attempts.toSorted((a, b) => a.cpuMs - b.cpuMs)
}

/** @returns what failed with the mutant, and passes without it */
export async function detect(
  runner: CheckProcess,
  mutant: number,
  { check, wallMs }: Attempt,
): Promise<string | undefined> {
  const limitMs = ('file' in check ? 6_000 : 60_000) + 8 * wallMs
  const { failure } = await runner.run(check, mutant, limitMs)
  // Seeds are deterministic, so the profile was their control.
  if (failure === undefined || 'request' in check) return failure
  const passes = async (): Promise<boolean> =>
    (await runner.run(check, undefined, limitMs)).failure === undefined
  if (await passes()) return failure
  // This mutant or an earlier one has left something behind in the process.
  runner.end()
  const repeated = (await passes()) ? await runner.run(check, mutant, limitMs) : undefined
  runner.end()
  return repeated?.failure
}
