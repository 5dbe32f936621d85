/** Results files. Each has JSON lines: the first describes the machine, and each of the others is one measurement. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'

export type Figures = Readonly<Record<string, string | number>>

export interface Environment {
  readonly type: 'environment'
  /** ISO 8601, UTC. */
  readonly startedAt: string
  /** The version of Quorate that was measured. Between releases it ends in `-dev`. */
  readonly version: string
  readonly host: string
  readonly cpu: string
  readonly cpuCount: number
  readonly memoryGb: number
  readonly kernel: string
  readonly node: string
}

export interface Measurement {
  readonly type: 'measurement'
  readonly server: string
  readonly repetition: number
  readonly case: string
  readonly figures: Figures
}

export type ResultLine = Environment | Measurement

export const resultsDirectory: string = join(import.meta.dirname, '../results')

/** The case under which `compareWarm` reports a warm-up. */
export const warmUpCase = 'warm-up'
export const warmUpSecondsMin = 60
export const runCountMin = 5

/** The reasons why these results must not be published. */
export function shortcomings(lines: readonly ResultLine[]): readonly string[] {
  const reasons = new Set<string>()
  for (const line of lines) {
    if (line.type !== 'measurement' || line.case !== warmUpCase) continue
    const { hasLevelled, warmUp, repetitions } = line.figures
    if (Number(warmUp) < warmUpSecondsMin)
      reasons.add(`--warm-up is ${warmUp}, but must be at least ${warmUpSecondsMin}.`)
    else if (hasLevelled !== 1)
      reasons.add(`${line.server} did not level off. Use an idle machine or a longer --warm-up.`)
    if (Number(repetitions) < runCountMin)
      reasons.add(`The number of runs is ${repetitions}, but must be at least ${runCountMin}.`)
  }
  return [...reasons]
}

/** The lines of the newest file without shortcomings in a folder of bench/results. File names start with the time. */
export function newestResults(folder: string): readonly ResultLine[] {
  const directory = resolve(resultsDirectory, folder)
  const names = existsSync(directory) ? readdirSync(directory) : []
  for (const name of names.toSorted().toReversed()) {
    if (!name.endsWith('.jsonl')) continue
    const texts = readFileSync(join(directory, name), 'utf8').trimEnd().split('\n')
    const lines = texts.map((text) => JSON.parse(text) as ResultLine)
    if (shortcomings(lines).length === 0) return lines
  }
  throw new Error(`${directory} has no results to publish. Run its benchmark.`)
}
