/** Results files. Each has JSON lines: the first describes the machine, and each of the others is one measurement. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export type Figures = Readonly<Record<string, string | number>>

export interface Environment {
  readonly type: 'environment'
  /** ISO 8601, UTC. */
  readonly startedAt: string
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

/** The lines of the newest file in a folder of bench/results. File names start with the time. */
export function newestResults(folder: string): readonly ResultLine[] {
  const directory = join(resultsDirectory, folder)
  const names = existsSync(directory) ? readdirSync(directory) : []
  const newest = names.toSorted().findLast((name) => name.endsWith('.jsonl'))
  if (newest === undefined) throw new Error(`${directory} has no results. Run its benchmark.`)
  const lines = readFileSync(join(directory, newest), 'utf8').trimEnd().split('\n')
  return lines.map((line) => JSON.parse(line) as ResultLine)
}
