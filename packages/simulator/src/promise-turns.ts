/**
 * Promises in a simulation. All simulated code is synchronous except the client library, whose callers await promises. Their continuations
 * belong to the event that settled the promise:
 *
 * 1. Code that may settle promises must call {@link PromiseTurns.begin}. The run then drains all continuations before its next event.
 * 2. Continuations run in the order in which they became due, with nothing else in between, so a run stays deterministic.
 * 3. An exception in a continuation ends the run, like an exception in an event.
 */

/** A continuation can trigger others. The client's longest known chain, a second `close()`, has about 30. Its checker detects late results. */
const hopsPerTurn = 48

export class PromiseTurns {
  #isDue = false
  #failure: { readonly error: unknown } | undefined

  /** Whether continuations are to run before the next event. */
  get isDue(): boolean {
    return this.#isDue
  }

  /** Declares that promises may be settled during the current event. */
  begin(): void {
    this.#isDue = true
  }

  /** Wraps `job` for use as a continuation, so that an exception it throws is reported to the run. */
  guarded<A extends readonly unknown[]>(job: (...args: A) => void): (...args: A) => void {
    return (...args) => {
      try {
        job(...args)
      } catch (error) {
        this.#failure ??= { error }
      }
    }
  }

  /** Called after the continuations have run. Rethrows the first exception that they threw. */
  end(): void {
    this.#isDue = false
    if (this.#failure !== undefined) throw this.#failure.error
  }
}

/** Runs all pending continuations, and those that they trigger. */
export async function runContinuations(): Promise<void> {
  for (let hop = 0; hop < hopsPerTurn; hop++) await Promise.resolve()
}
