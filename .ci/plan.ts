/** Decides in which order suites run, and which of them at the same time. */
import type { Load, Stage, Suite } from './suite.ts'

/** The limit for the recorded seconds. The rest of the gate's 15 minutes is a margin for a slow run. */
export const gateSecondsMax = 840

/** The share of the machine that a suite takes. */
const slotsByLoad: Readonly<Record<Load, number>> = { alone: 6, heavy: 3, light: 2 }

export function stopsRun({ stage }: Suite): boolean {
  return stage === 'static' || stage === 'tests'
}

function width({ load }: Suite): number {
  return slotsByLoad[load]
}

/** The order that leaves the machine idle least: the widest suites first, and among those the longest. */
export function widestFirst(a: Suite, b: Suite): number {
  return width(b) - width(a) || b.seconds - a.seconds
}

/** A phase starts when the previous one has ended. Affected suites come last, because they can take hours, and keep their order. */
export function phasesOf(suites: readonly Suite[]): Suite[][] {
  const sorted = suites.toSorted(widestFirst)
  return [
    inStage(sorted, 'static'),
    inStage(sorted, 'tests'),
    [...inStage(sorted, 'always'), ...inStage(suites, 'affected')],
  ]
}

function inStage(suites: readonly Suite[], stage: Stage): Suite[] {
  return suites.filter((suite) => suite.stage === stage)
}

/** The suites of every gate. */
export function fixedSuites(suites: readonly Suite[]): readonly Suite[] {
  return suites.filter(({ stage }) => stage !== 'affected')
}

/** Removes and returns the first waiting suite, if it fits beside the running ones. If later ones could pass it, a wide suite would run last. */
export function takeNext(waiting: Suite[], running: readonly Suite[]): Suite | undefined {
  const free = running.reduce((slots, suite) => slots - width(suite), slotsByLoad.alone)
  const [first] = waiting
  return first !== undefined && width(first) <= free ? waiting.shift() : undefined
}

/** The duration of a run in which each suite takes its recorded seconds. */
export function plannedSeconds(suites: readonly Suite[]): number {
  let now = 0
  for (const waiting of phasesOf(suites)) {
    const endBySuite = new Map<Suite, number>()
    while (waiting.length + endBySuite.size > 0) {
      const next = takeNext(waiting, [...endBySuite.keys()])
      if (next === undefined) now = Math.min(...endBySuite.values())
      else endBySuite.set(next, now + next.seconds)
      for (const [suite, end] of endBySuite) if (end <= now) endBySuite.delete(suite)
    }
  }
  return now
}

/** @param names of suites, or of groups such as `interop` @throws Error if one matches no suite */
export function suitesNamed(suites: readonly Suite[], names: readonly string[]): readonly Suite[] {
  const chosen = names.flatMap((name) => {
    const found = suites.filter((suite) => `${suite.name}/`.startsWith(`${name}/`))
    if (found.length > 0) return found
    throw new Error(`No suite is named "${name}". Run .ci/run --full --list to see the names.`)
  })
  return [...new Set(chosen)]
}
