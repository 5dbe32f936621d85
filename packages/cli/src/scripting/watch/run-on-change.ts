/**
 * `quorate watch --exec`: runs a command with the subtree on its standard input.
 *
 * 1. Runs never overlap. Each gets the latest state that has been reported.
 * 2. The command runs until it has succeeded with that state.
 */
import { hasCode } from '@quorate/client/zookeeper-error'
import { printableJson } from '@quorate/log/tools/printable-text'
import { printLines } from '../../terminal/text-output.ts'
import { requireReadable } from '../follow.ts'
import { endingSignals, onSignals } from '../process/job-signals.ts'
import { Job, leftoverGraceMs } from '../process/job.ts'
import { ScriptError } from '../script-error.ts'
import { SettledStates } from './settled-states.ts'
import type { Watching } from './watching.ts'

const firstRetryMs = 1_000
const retryMsMax = 30_000

export async function runOnChange(watching: Watching): Promise<void> {
  const { zk, options } = watching
  await requireReadable(zk, options.path)
  const runs = new Runs(watching)
  using _ = onSignals(endingSignals, (signal) => runs.end(signal))
  await using states = new SettledStates(watching)
  let failure: { readonly error: unknown } | undefined
  states
    .follow((json) => runs.offer(json))
    .catch((error: unknown) => {
      failure = { error }
      runs.end()
    })
  await runs.repeat()
  if (failure === undefined) return
  const { error } = failure
  if (!hasCode(error, 'NoAuth') || error.path === options.path) throw error
  const message = `Permission denied on ${error.path}, so the command does not get a part of the subtree. To leave such nodes out, pass --skip-unreadable.`
  throw new ScriptError('NoAuth', message, { cause: error })
}

class Runs {
  readonly #watching: Watching
  #latest: string | undefined
  /** The input of the last run, if that has succeeded. */
  #applied: string | undefined
  #isEnding = false
  #interrupt: ((signal: NodeJS.Signals) => void) | undefined
  #wake = (): void => {}

  constructor(watching: Watching) {
    this.#watching = watching
  }

  offer(json: string): void {
    if (json === this.#latest) return
    this.#latest = json
    this.#wake()
  }

  /** Starts no further run. A signal also stops the current one. */
  end(signal?: NodeJS.Signals): void {
    this.#isEnding = true
    if (signal !== undefined) this.#interrupt?.(signal)
    this.#wake()
  }

  async repeat(): Promise<void> {
    const watching = this.#watching
    for (let retryMs = firstRetryMs; !this.#isEnding && watching.countLeft > 0;) {
      const input = this.#latest
      if (input === undefined || input === this.#applied) {
        await this.#woken()
        continue
      }
      const problem = await this.#run(input)
      this.#applied = problem === undefined ? input : undefined
      if (problem === undefined) {
        watching.countLeft--
        retryMs = firstRetryMs
      } else if (!this.#isEnding) {
        watching.messages.warn(`${problem} It runs again within ${retryMs / 1_000} s.`)
        using _ = setTimeout(() => this.#wake(), retryMs)
        if (input === this.#latest) await this.#woken()
        retryMs = Math.min(2 * retryMs, retryMsMax)
      }
    }
  }

  #woken(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve))
  }

  /** @returns why the run has failed, if it has */
  async #run(input: string): Promise<string | undefined> {
    const { options, output } = this.#watching
    const startMs = performance.now()
    const exit = await this.#exitOf(input).catch((error: unknown) => {
      // A deploy may be replacing the program.
      if (error instanceof ScriptError) return error.message
      throw error
    })
    if (options.isJson) {
      const exitCode = typeof exit === 'number' ? exit : null
      const durationMs = Math.round(performance.now() - startMs)
      printLines(output, [printableJson({ type: 'run', path: options.path, exitCode, durationMs })])
    }
    if (typeof exit === 'string') return exit
    return exit === 0 ? undefined : `The command has exited with ${exit}.`
  }

  /** @returns the exit code, or why the command was stopped */
  async #exitOf(input: string): Promise<number | string> {
    const { command, timeLimitMs } = this.#watching.options
    using job = new Job(command, {}, input)
    const stop = Promise.withResolvers<string>()
    this.#interrupt = (signal) => {
      job.forward(signal)
      stop.resolve('The command was interrupted.')
    }
    const overdue = (): void => stop.resolve('The command has exceeded --time-limit.')
    using _ = timeLimitMs === undefined ? undefined : setTimeout(overdue, timeLimitMs)
    try {
      const exit = await Promise.race([job.exited, stop.promise])
      // An interrupted shell exits before its children do. They must not run beside the next run.
      const endMs = performance.now() + leftoverGraceMs
      if (typeof exit === 'string' || job.wasKilled) await job.stop(() => endMs - performance.now())
      return exit
    } finally {
      this.#interrupt = undefined
    }
  }
}
