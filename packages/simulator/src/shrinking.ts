/**
 * Shrinks a failing run to fewer events, fault kinds and clients and less time, as long as the same checker reports a violation. Every
 * change yields a different run, so the result may be a different failure of the same kind, but it is shorter to read.
 */
import { defaultsOf, type RunRequest } from './run-request.ts'
import type { SimulationResult } from './simulation.ts'
import { usPerMs } from './world.ts'

export interface ShrinkOptions {
  readonly run: (request: RunRequest) => Promise<SimulationResult>
  /** The maximum number of runs to try. */
  readonly runsMax: number
}

export interface Shrunk {
  readonly request: RunRequest
  readonly result: SimulationResult
  readonly runCount: number
}

export async function shrink(
  request: RunRequest,
  result: SimulationResult,
  options: ShrinkOptions,
): Promise<Shrunk> {
  const shrinking = new Shrinking(request, result, options)
  // A drill does not depend on the options that shrinking changes.
  if (result.violation?.drill !== undefined) return shrinking
  await shrinking.endThere()
  await shrinking.dropFaults()
  await shrinking.dropClients()
  await shrinking.shorten()
  await shrinking.dropSteps()
  return shrinking
}

class Shrinking implements Shrunk {
  request: RunRequest
  result: SimulationResult
  runCount = 0
  readonly #checker: string | undefined
  readonly #options: ShrinkOptions

  constructor(request: RunRequest, result: SimulationResult, options: ShrinkOptions) {
    this.request = request
    this.result = result
    this.#checker = result.violation?.checker
    this.#options = options
  }

  /** Ends the fault phase at the time of the violation. A longer phase would only slow down every further run. */
  async endThere(): Promise<void> {
    const durationMs = Math.ceil((this.result.violation?.atUs ?? Infinity) / usPerMs) + 1
    if (durationMs < (this.request.durationMs ?? defaultsOf(this.request).durationMs))
      await this.#accepts({ durationMs })
  }

  /** Tries to drop half of the fault kinds, then smaller groups, down to one at a time. */
  async dropFaults(): Promise<void> {
    let left = this.request.faultNames ?? defaultsOf(this.request).faults.map(({ name }) => name)
    for (
      let size = Math.ceil(left.length / 2);
      size >= 1;
      size = size > 1 ? Math.ceil(size / 2) : 0
    )
      for (let at = 0; at < left.length;) {
        const without = [...left.slice(0, at), ...left.slice(at + size)]
        if (await this.#accepts({ faultNames: without })) left = without
        else at += size
      }
  }

  async dropClients(): Promise<void> {
    for (;;) {
      // A run that specifies its clients has no bursts, so it starts from the defaults of a steady run.
      const steady = defaultsOf({ ...this.request, clientCount: 1 })
      const clientCount = this.request.clientCount ?? steady.clientCount
      const loadPerSecond = this.request.loadPerSecond ?? steady.loadPerSecond
      const durationMs = this.request.durationMs ?? defaultsOf(this.request).durationMs
      const smaller = {
        durationMs,
        clientCount: clientCount >> 1,
        loadPerSecond: loadPerSecond >> 1,
      }
      if (clientCount < 2 || !(await this.#accepts(smaller))) return
    }
  }

  async shorten(): Promise<void> {
    for (;;) {
      const durationMs = this.request.durationMs ?? defaultsOf(this.request).durationMs
      if (durationMs < 1_000 || !(await this.#accepts({ durationMs: durationMs >> 1 }))) return
    }
  }

  /** Bisects for the fewest events in the fault phase, assuming that if a run fails, so does every longer one. */
  async dropSteps(): Promise<void> {
    let least = 0
    let most = Math.min(this.request.stepsMax ?? Infinity, this.result.violation?.step ?? Infinity)
    while (most - least > 50) {
      const stepsMax = Math.floor((least + most) / 2)
      if (await this.#accepts({ stepsMax })) most = stepsMax
      else least = stepsMax
      if (this.runCount >= this.#options.runsMax) return
    }
  }

  /** Runs the changed request. If the same checker reports a violation, adopts the change and returns true. */
  async #accepts(change: Partial<RunRequest>): Promise<boolean> {
    if (this.runCount >= this.#options.runsMax) return false
    this.runCount++
    const request = { ...this.request, ...change }
    const result = await this.#options.run(request)
    if (result.violation === undefined || result.violation.checker !== this.#checker) return false
    this.request = request
    this.result = result
    return true
  }
}
