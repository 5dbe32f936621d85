/** Waits for a lock, and holds it until a command has exited or, without a command, until this process is interrupted. */
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeperError } from '@quorate/client'
import { mayPass, refusalOf, Setbacks } from '@quorate/client/passing-errors'
import { type HeldLock, type LockLayout, Mutex } from '@quorate/recipes'
import type { AttemptEnd } from '@quorate/recipes/firing/firing-claims'
import type { Client } from '../../connection/tool-session.ts'
import type { Messages } from '../../terminal/messages.ts'
import { withoutDeadline } from '../script-command.ts'
import { ScriptError } from '../script-error.ts'
import { Job, leftoverGraceMs, signalExitCode } from '../process/job.ts'
import { controlSignals, endingSignals, onSignals } from '../process/job-signals.ts'
import { Lease } from './lease.ts'
import { ensurePersistent } from './lock-path.ts'
import { OnceClaim, type Schedule } from './once.ts'

export interface HolderOptions {
  readonly path: string
  readonly id: string
  readonly layout: LockLayout
  /** What is held, for messages. */
  readonly subject: 'lock' | 'leadership'
  /** Undefined to wait without a limit. */
  readonly waitMs: number | undefined
  /** Empty if there is none. */
  readonly command: readonly string[]
  /** The firing to claim. If another process has claimed it, nothing is run. */
  readonly schedule?: Schedule | undefined
  /** Undefined to let the command run without a limit. */
  readonly timeLimitMs: number | undefined
}

type Held = HeldLock<'bytes'>
type Variables = Readonly<Record<string, string>>
/** The command's exit code, unless it was stopped at its time limit. */
type Exit = number | 'timed out'

const closeAfterFailureMs = 1_000

export class Holder {
  readonly #zk: Client
  readonly #options: HolderOptions
  readonly #messages: Messages
  readonly #interruption = Promise.withResolvers<void>()
  #signal: NodeJS.Signals | undefined
  #job: Job | undefined
  /** How the current attempt has ended so far. */
  #end: AttemptEnd = { outcome: 'skipped' }

  constructor(zk: Client, options: HolderOptions, messages: Messages) {
    this.#zk = zk
    this.#options = options
    this.#messages = messages
  }

  /**
   * @param announce called when the lock is granted, before the command starts
   * @returns the exit code
   * @throws ScriptError; ZooKeeperError
   */
  async run(announce: (held: Held) => void): Promise<number> {
    using _ = onSignals([...endingSignals, ...controlSignals()], (name) => this.#signalled(name))
    const { path, id, schedule } = this.#options
    try {
      if (schedule === undefined) return await this.#runLocked(announce)
      const claim = new OnceClaim(this.#zk, { path, id, ...schedule }, this.#messages)
      return await this.#runFiring(claim, announce)
    } finally {
      // Ending the session removes any node that is left. The servers may be unreachable, and then they expire it.
      await this.#zk.close({ deadlineMs: closeAfterFailureMs })
    }
  }

  /** The result is that of the last attempt that this process has made. */
  async #runFiring(claim: OnceClaim, announce: (held: Held) => void): Promise<number> {
    const interruption = this.#interruption.promise
    let attempt = await Promise.race([claim.take(), interruption])
    let result = Promise.resolve(0)
    while (attempt !== undefined) {
      this.#end = { outcome: 'skipped' }
      result = this.#runLocked(announce, {
        QUORATE_FIRING: attempt.key,
        QUORATE_ATTEMPT: String(attempt.number),
      })
      // After a lost lock, this process may no longer reach the servers.
      const mayGoOn = await result.then(
        () => true,
        (error: ScriptError) => error.code === 'COMMAND_TIMEOUT',
      )
      // The ID of its process may be given to another.
      this.#job = undefined
      const end = this.#end
      await claim.record(attempt, end)
      const pauseMs = claim.retryPauseMs(attempt)
      const hasFailed = end.outcome === 'failed' && !end.mayBeRunning
      if (!mayGoOn || !hasFailed || pauseMs === undefined || this.#signal !== undefined)
        return result
      this.#messages.warn(
        `Attempt ${attempt.number} has failed (${end.reason}). The next one starts in ${pauseMs / 1_000} s.`,
      )
      await this.#pause(pauseMs)
      if (this.#signal !== undefined) break
      attempt = await Promise.race([claim.take(attempt), interruption])
    }
    return this.#signal === undefined ? result : signalExitCode(this.#signal)
  }

  async #pause(delayMs: number): Promise<void> {
    const elapsed = Promise.withResolvers<void>()
    using _ = setTimeout(elapsed.resolve, delayMs)
    await Promise.race([elapsed.promise, this.#interruption.promise])
  }

  async #runLocked(announce: (held: Held) => void, variables: Variables = {}): Promise<number> {
    const held = await this.#acquire()
    if (held === undefined || this.#signal !== undefined) return signalExitCode(this.#signal!)
    const exitCode = await this.#hold(held, announce, variables)
    await held.release({ deadlineMs: this.#zk.timeout }).catch(() => {
      this.#messages.warn(`The ${this.#options.subject} will be released when its session ends.`)
    })
    if (exitCode !== 'timed out') return exitCode
    const message = `The command was stopped after its time limit of ${this.#options.timeLimitMs} ms.`
    throw new ScriptError('COMMAND_TIMEOUT', message)
  }

  #signalled(signal: NodeJS.Signals): void {
    if (!endingSignals.includes(signal)) return this.#job?.notify(signal)
    this.#signal = signal
    this.#interruption.resolve()
    this.#job?.forward(signal)
  }

  /** @returns undefined after an interruption */
  async #acquire(): Promise<Held | undefined> {
    const { path, subject, waitMs } = this.#options
    const waiting = new AbortController()
    const abort = (): void => waiting.abort()
    const { signal } = waiting
    const timer = waitMs === undefined || waitMs === 0 ? undefined : setTimeout(abort, waitMs)
    void this.#interruption.promise.then(abort)
    try {
      const held =
        waitMs === 0
          ? await (await this.#mutex(this.#zk, signal)).tryAcquire({ signal })
          : await this.#wait(signal)
      if (held !== undefined) return held
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      clearTimeout(timer)
    }
    if (this.#signal !== undefined) return undefined
    if (this.#zk.state !== 'connected')
      throw new ScriptError('ConnectionLoss', `The connection was lost while waiting for ${path}.`)
    const message = `The ${subject} at ${path} was not granted within ${waitMs} ms.`
    throw new ScriptError('LOCK_TIMEOUT', message)
  }

  /** Waits through outages of any length. A slow reply must not cost the place in the queue, so --timeout does not apply. */
  async #wait(signal: AbortSignal): Promise<Held> {
    const zk = withoutDeadline(this.#zk)
    const { sessionId, world } = zk
    const setbacks = new Setbacks({ clock: world.clock, random: world.random }, 'The wait')
    let reported: string | undefined
    using _ = { [Symbol.dispose]: zk.on('renewed', () => void (reported = undefined)) }
    for (;;) {
      try {
        return await (await this.#mutex(zk, signal)).acquire({ signal })
      } catch (error) {
        if (!isTemporary(error, zk.sessionId !== sessionId)) throw error
        if (error.code !== reported)
          this.#messages.warn(
            `Cannot join the queue at ${this.#options.path} (${error.code}). Still waiting.`,
          )
        reported = error.code
        await delay(setbacks.failed(error), undefined, { signal })
      }
    }
  }

  async #mutex(zk: Client, signal: AbortSignal): Promise<Mutex<'bytes'>> {
    const { path, id, layout } = this.#options
    if (layout === 'kazoo') await ensurePersistent(zk, path, signal)
    return new Mutex(zk, path, { id, layout })
  }

  async #hold(held: Held, announce: (held: Held) => void, variables: Variables): Promise<Exit> {
    const { path, subject, command } = this.#options
    using lease = new Lease(this.#zk, held)
    let exit: Exit | undefined
    if (lease.problem === undefined) {
      announce(held)
      exit = await (command.length === 0
        ? Promise.race([this.#interruption.promise.then(() => 0), lease.ending])
        : this.#runCommand(held, lease, variables))
    }
    if (exit !== undefined && lease.problem === undefined) return exit
    throw new ScriptError('LOCK_LOST', `Lost the ${subject} at ${path}: ${lease.problem}.`)
  }

  /** @returns undefined if the lease has ended first */
  async #runCommand(held: Held, lease: Lease, variables: Variables): Promise<Exit | undefined> {
    const { command, timeLimitMs } = this.#options
    const startMs = performance.now()
    this.#end = { outcome: 'failed', reason: 'not started' }
    using job = new Job(command, {
      ...variables,
      QUORATE_FENCING_TOKEN: String(held.token),
      QUORATE_LOCK_NODE: held.path,
    })
    this.#job = job
    const overdue = Promise.withResolvers<'timed out'>()
    using _ =
      timeLimitMs === undefined ? undefined : setTimeout(overdue.resolve, timeLimitMs, 'timed out')
    const exit = await Promise.race([job.exited, lease.ending, overdue.promise])
    const isInterrupted = exit === 'timed out' || this.#signal !== undefined || job.wasKilled
    const mayBeRunning =
      (isInterrupted || lease.problem !== undefined) && !(await this.#stop(job, lease))
    const reason = reasonOf(lease.problem === undefined ? exit : undefined)
    const outcome = reason === undefined ? 'succeeded' : 'failed'
    this.#end = { outcome, reason, mayBeRunning, durationMs: performance.now() - startMs }
    return exit
  }

  /**
   * An interrupted shell exits before its children do. They must not run beside the next holder.
   * @returns whether all have stopped
   */
  async #stop(job: Job, lease: Lease): Promise<boolean> {
    const endMs = performance.now() + leftoverGraceMs
    const survivors = await job.stop(() => Math.min(lease.killInMs, endMs - performance.now()))
    if (survivors.length > 0)
      this.#messages.warn(`Cannot stop these processes of the command: ${survivors.join(', ')}.`)
    return survivors.length === 0
  }
}

/** @param exit undefined after a lost lock */
function reasonOf(exit: Exit | undefined): string | undefined {
  if (typeof exit !== 'number') return exit ?? 'lock lost'
  return exit === 0 ? undefined : `exit code ${exit}`
}

/** A denial ends the command: a client without access can leave the queue only by closing its session. */
function isTemporary(error: unknown, isRejoining: boolean): error is ZooKeeperError {
  if (!(error instanceof ZooKeeperError) || refusalOf(error) === 'denial') return false
  return mayPass(error, isRejoining) || error.code === 'SessionExpired'
}
