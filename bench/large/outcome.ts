/** Reduces one or more phases to their figures, and decides whether the load was served, refused or failed. */
import { sum } from '../runner/medians.ts'
import type { Figures } from '../runner/results.ts'
import type { Progress } from './load-process.ts'
import type { Phase } from './scenarios.ts'
import type { Reading } from './server-meter.ts'

export interface PhaseResult {
  readonly phase: Phase
  readonly failure: string | undefined
  readonly seconds: number
  readonly elections: number
  /** One for each server. */
  readonly readings: readonly Reading[]
  readonly errors: Progress['errors']
}

/** An injected fault causes these, so they are not refusals in its phase. */
const faultErrors = new Set(['ConnectionLoss', 'SessionRefused', 'SessionMoved'])

export function summarise(results: readonly PhaseResult[]): Figures {
  const total = (value: (result: PhaseResult) => number) => sum(results.map(value))
  const counts: Record<string, number> = {}
  for (const [name, count] of results.flatMap(({ errors }) => errors))
    counts[name] = (counts[name] ?? 0) + count
  const expired = counts['SessionExpired'] ?? 0
  const unplannedElections = total(({ elections, phase }) =>
    Math.max(0, elections - (phase.fault?.endsWith('leader') ? 1 : 0)),
  )
  const { failure } = results.at(-1)!
  const hasFailed = failure !== undefined || unplannedElections + expired > 0
  const isRefused = results.some(({ errors, phase }) =>
    errors.some(([name]) => phase.fault === undefined || !faultErrors.has(name)),
  )
  const errors = Object.entries(counts).map(([name, count]) => `${count} ${name}`)
  // After a fault, a bystander waits for the election and not for another client.
  const calm = results.length === 1 ? results : results.filter(({ phase }) => !phase.fault)
  return {
    outcome: hasFailed ? 'failed' : isRefused ? 'refused' : 'served',
    detail: (failure === undefined ? errors : [failure, ...errors]).join(', '),
    seconds: total(({ seconds }) => seconds),
    cpuSeconds: total(({ readings }) => sum(readings.map(({ cpuMs }) => cpuMs))) / 1_000,
    peakMb: largest(results, 'peakMb'),
    residentMb: largest(results.slice(-1), 'residentMb'),
    diskMb: largest(results, 'diskMb'),
    blockMs: largest(calm, 'blockMs'),
    blockCpuMs: largest(calm, 'blockCpuMs'),
    elections: total(({ elections }) => elections),
    unplannedElections,
    expired,
  }
}

function largest(results: readonly PhaseResult[], figure: keyof Reading): number {
  return Math.round(
    Math.max(...results.flatMap(({ readings }) => readings.map((it) => it[figure]))),
  )
}
