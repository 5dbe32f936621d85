/** Waits for a lock, and holds it until a command has exited or, without a command, until this process is interrupted. */
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeperError } from '@quorate/client'
import { mayPass, refusalOf, Setbacks } from '@quorate/client/passing-errors'
import { type FiringOutcome, type HeldLock, type LockLayout, Mutex } from '@quorate/recipes'
import type { Client } from '../../connection/tool-session.ts'
import type { Messages } from '../../terminal/messages.ts'
import { withoutDeadline } from '../script-command.ts'
import { ScriptError } from '../script-error.ts'
import { Job, signalExitCode } from './job.ts'
import { controlSignals, endingSignals, onSignals } from './job-signals.ts'
import { Lease } from './lease.ts'
import { ensurePersistent } from './lock-path.ts'
import { OnceClaim } from './once.ts'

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
  readonly onceKey?: string | undefined
}

type Held = HeldLock<'bytes'>

/** For the processes that outlive an interrupted command. */
const leftoverGraceMs = 10_000
const closeAfterFailureMs = 1_000

export class Holder {
  readonly #zk: Client
  readonly #options: HolderOptions
  readonly #messages: Messages
  readonly #interruption = Promise.withResolvers<void>()
  #signal: NodeJS.Signals | undefined
  #job: Job | undefined
  #outcome: FiringOutcome = 'skipped'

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
    const { path, id, onceKey: key } = this.#options
    let won: OnceClaim | undefined
    try {
      if (key !== undefined) {
        const claim = new OnceClaim(this.#zk, { path, id, key }, this.#messages)
        const isWon = await Promise.race([claim.take(), this.#interruption.promise])
        if (!isWon) return this.#signal === undefined ? 0 : signalExitCode(this.#signal)
        won = claim
      }
      const held = await this.#acquire()
      if (held === undefined || this.#signal !== undefined) return signalExitCode(this.#signal!)
      const exitCode = await this.#hold(held, announce)
      if (exitCode === 0) this.#outcome = 'succeeded'
      await held.release({ deadlineMs: this.#zk.timeout }).catch(() => {
        this.#messages.warn(`The ${this.#options.subject} will be released when its session ends.`)
      })
      return exitCode
    } finally {
      await won?.record(this.#outcome)
      // Ending the session removes any node that is left. The servers may be unreachable, and then they expire it.
      await this.#zk.close({ deadlineMs: closeAfterFailureMs })
    }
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

  async #hold(held: Held, announce: (held: Held) => void): Promise<number> {
    const { path, subject, command } = this.#options
    using lease = new Lease(this.#zk, held)
    let exitCode: number | undefined
    if (lease.problem === undefined) {
      announce(held)
      this.#outcome = 'failed'
      exitCode = await (command.length === 0
        ? Promise.race([this.#interruption.promise.then(() => 0), lease.ending])
        : this.#runCommand(held, lease))
    }
    if (exitCode !== undefined && lease.problem === undefined) return exitCode
    throw new ScriptError('LOCK_LOST', `Lost the ${subject} at ${path}: ${lease.problem}.`)
  }

  /** @returns undefined if the lease has ended first */
  async #runCommand(held: Held, lease: Lease): Promise<number | undefined> {
    using job = new Job(this.#options.command, {
      QUORATE_FENCING_TOKEN: String(held.token),
      QUORATE_LOCK_NODE: held.path,
    })
    this.#job = job
    const exitCode = await Promise.race([job.exited, lease.ending])
    if (lease.problem === undefined && this.#signal === undefined && !job.wasKilled) return exitCode
    // An interrupted shell exits before its children do. They must not run beside the next holder.
    const endMs = performance.now() + leftoverGraceMs
    const survivors = await job.stop(() => Math.min(lease.killInMs, endMs - performance.now()))
    if (survivors.length > 0)
      this.#messages.warn(`Cannot stop these processes of the command: ${survivors.join(', ')}.`)
    return exitCode
  }
}

/** A denial ends the command: a client without access can leave the queue only by closing its session. */
function isTemporary(error: unknown, isRejoining: boolean): error is ZooKeeperError {
  if (!(error instanceof ZooKeeperError) || refusalOf(error) === 'denial') return false
  return mayPass(error, isRejoining) || error.code === 'SessionExpired'
}
