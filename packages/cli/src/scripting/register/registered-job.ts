/** Runs a command, or waits for a signal, while its instance is registered. The instance leaves before the command is stopped. */
import type { Messages } from '../../terminal/messages.ts'
import { Job, leftoverGraceMs, signalExitCode } from '../process/job.ts'
import { controlSignals, endingSignals, onSignals } from '../process/job-signals.ts'
import { type CheckOptions, healthChanges } from './health-check.ts'
import type { Listing } from './listing.ts'

export interface JobOptions {
  /** Empty if there is none. */
  readonly command: readonly string[]
  readonly check: CheckOptions | undefined
  readonly drainMs: number
}

/** Servers that accept connections but do not answer must not keep the command from starting. */
const startDelayMsMax = 5_000
/** After a second signal, the removal of the node may still be in flight. */
const lastLeaveMs = 1_000

export class RegisteredJob {
  readonly #options: JobOptions
  readonly #messages: Messages
  readonly #interruption = Promise.withResolvers<void>()
  readonly #secondSignal = Promise.withResolvers<void>()
  #signal: NodeJS.Signals | undefined
  #job: Job | undefined
  #isStopping = false

  constructor(options: JobOptions, messages: Messages) {
    this.#options = options
    this.#messages = messages
  }

  /** @returns the exit code @throws the servers' refusal at the start; ScriptError if the command cannot be started */
  async run(listing: Listing): Promise<number> {
    using _ = onSignals([...endingSignals, ...controlSignals()], (name) => this.#signalled(name))
    const { command } = this.#options
    await this.#awaitStart(listing)
    if (this.#signal !== undefined) return command.length === 0 ? 0 : signalExitCode(this.#signal)
    listing.outlastRefusals()
    using job = command.length === 0 ? undefined : new Job(command, {})
    this.#job = job
    const exited = job?.exited ?? new Promise<never>(() => {})
    const checking = new AbortController()
    void this.#followHealth(listing, checking.signal)
    // If the command cannot be started, the instance leaves before that is reported.
    await Promise.race([exited.catch(() => {}), this.#interruption.promise])
    checking.abort()
    const left = listing.leave()
    if (this.#signal !== undefined) {
      await Promise.race([left, this.#secondSignal.promise])
      if (listing.wasListed)
        await raceWithin(this.#options.drainMs, [exited, this.#secondSignal.promise])
    }
    if (job === undefined) return 0
    return await this.#stop(job).finally(() =>
      this.#isStopping ? raceWithin(lastLeaveMs, [left]) : left,
    )
  }

  /** Gives the servers a chance to refuse the instance before its command starts. */
  async #awaitStart({ accepted, unreachable }: Listing): Promise<void> {
    const ends = [accepted, this.#interruption.promise]
    if (this.#options.command.length === 0) await Promise.race(ends)
    else await raceWithin(startDelayMsMax, [...ends, unreachable])
  }

  async #followHealth(listing: Listing, signal: AbortSignal): Promise<void> {
    const { check } = this.#options
    if (check === undefined) return listing.setHealthy(true)
    for await (const problem of healthChanges(check, signal)) {
      if (problem !== undefined) this.#messages.warn(`${problem} Waiting for it to pass.`)
      listing.setHealthy(problem === undefined)
    }
  }

  async #stop(job: Job): Promise<number> {
    this.#isStopping = this.#signal !== undefined
    if (this.#signal !== undefined) job.forward(this.#signal)
    const exitCode = await job.exited
    if (!this.#isStopping && !job.wasKilled) return exitCode
    const endMs = performance.now() + leftoverGraceMs
    const survivors = await job.stop(() => endMs - performance.now())
    if (survivors.length > 0)
      this.#messages.warn(`Cannot stop these processes of the command: ${survivors.join(', ')}.`)
    return exitCode
  }

  #signalled(signal: NodeJS.Signals): void {
    if (!endingSignals.includes(signal)) return this.#job?.notify(signal)
    if (this.#isStopping) return this.#job?.forward(signal)
    if (this.#signal !== undefined) this.#secondSignal.resolve()
    this.#signal = signal
    this.#interruption.resolve()
  }
}

async function raceWithin(delayMs: number, ends: readonly Promise<unknown>[]): Promise<void> {
  const elapsed = Promise.withResolvers<void>()
  using _ = setTimeout(elapsed.resolve, delayMs)
  await Promise.race([elapsed.promise, ...ends])
}
