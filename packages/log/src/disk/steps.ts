/** Work for a disk that takes several steps, each of which may end before it returns, or later. */
import type { DiskFile, Done } from './disk.ts'
import { asError } from '../log-error.ts'

/** Calls `done` once, or throws before it has. */
export type Step = (done: Done) => void

/** What the step throws goes to `done` as well; what `done` itself throws does not. */
export function handOver(step: Step, done: Done): void {
  let isDone = false
  try {
    step((error) => {
      isDone = true
      done(error)
    })
  } catch (error) {
    if (isDone) throw error
    done(asError(error))
  }
}

/** Takes each step when the one before is done, up to the first that fails. */
export function inSteps([first, ...rest]: readonly Step[], done: Done): void {
  if (first === undefined) done()
  else handOver(first, (error) => (error === undefined ? inSteps(rest, done) : done(error)))
}

/** A `done` that closes the file first, whether the step has failed or not. */
export function closing(file: Pick<DiskFile, 'close'>, done: Done): Done {
  return (failure) => {
    try {
      file.close()
    } catch (error) {
      return done(failure ?? asError(error))
    }
    done(failure)
  }
}

/** The `done` of who has a disk that blocks, and wants its failure thrown. */
export function rethrow(error?: Error): void {
  if (error !== undefined) throw error
}

/** Steps that are taken one at a time as they were added, whatever became of the one before. */
export class StepQueue {
  /** The first one is under way. */
  readonly #steps: (() => void)[] = []
  readonly #waiters: (() => void)[] = []

  get isIdle(): boolean {
    return this.#steps.length === 0
  }

  add(step: Step, done: Done): void {
    const take = (): void =>
      handOver(step, (error) => {
        try {
          done(error)
        } finally {
          this.#steps.shift()
          this.#steps[0]?.()
          this.#wake()
        }
      })
    if (this.#steps.push(take) === 1) take()
  }

  /** Calls `run` when no step is left, maybe before it returns; those who wait are called in the order in which they came. */
  whenIdle(run: () => void): void {
    this.#waiters.push(run)
    this.#wake()
  }

  #wake(): void {
    while (this.isIdle && this.#waiters.length > 0) this.#waiters.shift()!()
  }
}
