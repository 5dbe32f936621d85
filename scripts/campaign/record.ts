/**
 * The files of a campaign. `runs.jsonl` has one line for each finished seed, so an interrupted campaign loses only the seeds that were
 * running. `failures/` has the report of each failed seed.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export interface FinishedRun {
  readonly seed: number
  readonly commit: string
  readonly mode: string
  /** The arguments of `quorate simulate`. */
  readonly arguments: string
  readonly seconds: number
  /** The checker that reported a violation, or `process` if the run hung or its process died. */
  readonly failedChecker?: string
}

export class CampaignRecord {
  readonly runs: FinishedRun[] = []
  readonly #directory: string
  readonly #file: string

  constructor(directory: string) {
    this.#directory = directory
    this.#file = join(directory, 'runs.jsonl')
    mkdirSync(join(directory, 'failures'), { recursive: true })
    if (!existsSync(this.#file)) return
    const text = readFileSync(this.#file, 'utf8')
    // A power failure may have cut off the last line. That seed runs again.
    const whole = text.slice(0, text.lastIndexOf('\n') + 1)
    if (whole !== text) writeFileSync(this.#file, whole)
    for (const line of whole.split('\n').slice(0, -1))
      this.runs.push(JSON.parse(line) as FinishedRun)
  }

  /** The seeds from `first` upwards that have not finished. */
  *openSeeds(first: number): Generator<number, never> {
    const finished = new Set(this.runs.map(({ seed }) => seed))
    for (let seed = first; ; seed++) if (!finished.has(seed)) yield seed
  }

  add(run: FinishedRun, report?: string): void {
    if (report !== undefined)
      writeFileSync(this.reportPathOf(run), `commit ${run.commit}\n${report}\n`)
    appendFileSync(this.#file, `${JSON.stringify(run)}\n`)
    this.runs.push(run)
  }

  reportPathOf({ seed }: FinishedRun): string {
    return join(this.#directory, 'failures', `${seed}.txt`)
  }

  /** The number of seeds that have passed on this commit since the last failure or other commit. */
  passedInARow(commit: string): number {
    const last = this.runs.findLastIndex(
      (it) => it.commit !== commit || it.failedChecker !== undefined,
    )
    return this.runs.length - 1 - last
  }

  summary(): readonly string[] {
    const { runs } = this
    const failed = runs.filter(({ failedChecker }) => failedChecker !== undefined)
    const partitioned = runs.filter((it) => it.arguments.includes('--partitions'))
    const hours = runs.reduce((sum, { seconds }) => sum + seconds, 0) / 3_600
    const byMode = Map.groupBy(runs, ({ mode }) => mode)
    const commit = runs.at(-1)?.commit ?? 'no commit'
    return [
      ...failed.map(
        (it) =>
          `FAILED ${it.failedChecker} at ${it.commit}: quorate simulate ${it.arguments} (${this.reportPathOf(it)})`,
      ),
      `modes: ${Array.from(byMode, ([mode, { length }]) => `${mode} ${length}`).join(', ')}`,
      `${runs.length} seeds in ${hours.toFixed(2)} hours of one core, ${partitioned.length} with partitions, ${failed.length} failed`,
      `${this.passedInARow(commit)} passed in a row at ${commit}`,
    ]
  }
}
