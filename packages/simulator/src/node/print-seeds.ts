/** The simulator as a process: runs seeds and prints what they found. */
import { type Output, runSeeds, type SeedRuns } from './seed-runs.ts'

export type { SeedRuns } from './seed-runs.ts'

/** A progress line that the caller draws. */
export interface SeedProgress {
  seedFinished(): void
  /** Called before anything is printed. */
  clear(): void
}

/**
 * @param progress if given, seeds that are not traced run in child processes, so that the caller's timers keep firing
 * @returns the number of seeds that found a violation
 */
export function printSeeds(runs: SeedRuns, progress?: SeedProgress): Promise<number> {
  return runSeeds(runs, new PrintedOutput(progress))
}

const seedsPerSummary = 50

class PrintedOutput implements Output {
  readonly needsEventLoop: boolean
  readonly #progress: SeedProgress | undefined
  #seedCount = 0

  constructor(progress: SeedProgress | undefined) {
    this.needsEventLoop = progress !== undefined
    this.#progress = progress
  }

  line(text: string): void {
    this.#progress?.clear()
    process.stdout.write(`${text}\n`)
  }

  progress(text: string): void {
    this.#progress?.seedFinished()
    const isOnScreen = this.#progress !== undefined && process.stdout.isTTY
    if (++this.#seedCount % seedsPerSummary === 0 && !isOnScreen) this.line(text)
  }
}
