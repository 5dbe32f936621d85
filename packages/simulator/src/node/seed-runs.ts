/** Runs many seeds, and prints a report for each that fails, followed by a summary. */
import { performance } from 'node:perf_hooks'
import { reportRun } from '../report.ts'
import { runRequest, type RunRequest } from '../run-request.ts'
import { RunSummary } from '../run-summary.ts'
import { shrink } from '../shrinking.ts'
import type { SimulationResult } from '../simulation.ts'
import { createPool, type RunPool } from './worker-pool.ts'

export interface SeedRuns {
  readonly firstSeed: number
  /** Infinity to run until `minutes` have passed. */
  readonly lastSeed: number
  /** No seed is started after this many minutes of real time. */
  readonly minutes?: number | undefined
  /** The request for every run, without the seed. */
  readonly request: Omit<RunRequest, 'seed'>
  /** Every line of the event logs goes to the output. */
  readonly isTraced: boolean
  /** Processes that run seeds at the same time. */
  readonly jobs: number
  /** The maximum number of runs spent on shrinking a failing run. 0 disables shrinking. */
  readonly shrinkRunsMax: number
}

export interface Output {
  /** Whether runs must not block this process. */
  readonly needsEventLoop?: boolean
  line(text: string): void
  /** Called after each seed, with the totals so far. */
  progress(text: string): void
}

const msPerMinute = 60_000
/** The maximum number of failing runs to shrink. The others are only reported. */
const shrunkMax = 3

/** @returns the number of seeds that found a violation */
export async function runSeeds(runs: SeedRuns, output: Output): Promise<number> {
  // Only a child process can be stopped when it hangs. Its garbage collector also suits a series of seeds better.
  const needsChild =
    output.needsEventLoop === true ||
    runs.request.partitions === true ||
    runs.lastSeed > runs.firstSeed + 1
  const isInProcess = runs.isTraced || (runs.jobs === 1 && !needsChild)
  const pool = createPool(isInProcess ? 0 : runs.jobs)
  try {
    return await new SeedRun(runs, output, pool).run()
  } finally {
    pool.close()
  }
}

class SeedRun {
  readonly #runs: SeedRuns
  readonly #output: Output
  readonly #pool: RunPool
  readonly #summary = new RunSummary()
  readonly #startMs = performance.now()
  readonly #failed: { readonly request: RunRequest; readonly result: SimulationResult }[] = []
  #nextSeed: number

  constructor(runs: SeedRuns, output: Output, pool: RunPool) {
    this.#runs = runs
    this.#output = output
    this.#pool = pool
    this.#nextSeed = runs.firstSeed
  }

  async run(): Promise<number> {
    await Promise.all(Array.from({ length: this.#pool.size }, () => this.#runOneAfterAnother()))
    for (const { request, result } of this.#failed.slice(0, shrunkMax))
      await this.#shrink(request, result)
    const seconds = (performance.now() - this.#startMs) / 1_000
    const rate = this.#summary.virtualMs / 1_000 / seconds
    const { consensus = 'zab' } = this.#runs.request
    for (const line of this.#summary.lines(consensus)) this.#output.line(line)
    this.#output.line(
      `${seconds.toFixed(1)} s of real time, ${rate.toFixed(1)} simulated seconds per second`,
    )
    return this.#summary.failedSeeds.length
  }

  async #runOneAfterAnother(): Promise<void> {
    const { lastSeed, minutes = Infinity, request, isTraced } = this.#runs
    while (
      this.#nextSeed <= lastSeed &&
      performance.now() - this.#startMs < minutes * msPerMinute
    ) {
      const run = { ...request, seed: this.#nextSeed++ }
      const result = isTraced
        ? await runRequest(run, (line) => this.#output.line(line))
        : await this.#pool.run(run)
      this.#told(run, result)
    }
  }

  #told(request: RunRequest, result: SimulationResult): void {
    this.#summary.add(result)
    const isAlone = this.#runs.firstSeed === this.#runs.lastSeed
    if (result.violation !== undefined) this.#failed.push({ request, result })
    if (isAlone || result.violation !== undefined) this.#output.line(reportRun(result, request))
    this.#output.progress(this.#summary.progress())
  }

  async #shrink(request: RunRequest, result: SimulationResult): Promise<void> {
    const runsMax = this.#runs.shrinkRunsMax
    if (runsMax === 0 || this.#runs.isTraced || request.crashesSteps === true) return
    this.#output.line(`shrinking seed ${request.seed} with at most ${runsMax} runs`)
    const shrunk = await shrink(request, result, {
      runsMax,
      run: (smaller) => this.#pool.run(smaller),
    })
    this.#output.line(reportRun(shrunk.result, shrunk.request))
  }
}
