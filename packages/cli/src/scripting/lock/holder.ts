/** Waits for a lock, and holds it until a command has exited or, without a command, until this process is interrupted. */
import { type HeldLock, Mutex } from '@quorate/recipes'
import type { Client } from '../../connection/tool-session.ts'
import type { Messages } from '../../terminal/messages.ts'
import { stopSignals } from '../../terminal/signals.ts'
import { ScriptError } from '../script-error.ts'
import { Job, signalExitCode } from './job.ts'
import { Lease } from './lease.ts'

export interface HolderOptions {
  readonly path: string
  readonly id: string
  /** What is held, for messages. */
  readonly subject: 'lock' | 'leadership'
  /** Undefined to wait without a limit. */
  readonly waitMs: number | undefined
  /** Empty if there is none. */
  readonly command: readonly string[]
}

type Held = HeldLock<'bytes'>

const endingSignals: readonly NodeJS.Signals[] = [...stopSignals, 'SIGQUIT']
const userSignals: readonly NodeJS.Signals[] = ['SIGUSR1', 'SIGUSR2']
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
    const signals = [...endingSignals, ...userSignals]
    const listener = (signal: NodeJS.Signals): void => this.#signalled(signal)
    for (const signal of signals) process.on(signal, listener)
    try {
      const held = await this.#acquire()
      if (held === undefined || this.#signal !== undefined) return signalExitCode(this.#signal!)
      const exitCode = await this.#hold(held, announce)
      await held.release({ deadlineMs: this.#zk.timeout }).catch(() => {
        this.#messages.warn(`The ${this.#options.subject} will be released when its session ends.`)
      })
      return exitCode
    } finally {
      for (const signal of signals) process.off(signal, listener)
      // Ending the session removes any node that is left. The servers may be unreachable, and then they expire it.
      await this.#zk.close({ deadlineMs: closeAfterFailureMs })
    }
  }

  #signalled(signal: NodeJS.Signals): void {
    if (userSignals.includes(signal)) return this.#job?.notify(signal)
    this.#signal = signal
    this.#interruption.resolve()
    this.#job?.forward(signal)
  }

  /** @returns undefined after an interruption */
  async #acquire(): Promise<Held | undefined> {
    const { path, id, subject, waitMs } = this.#options
    const mutex = new Mutex(this.#zk, path, { id })
    const waiting = new AbortController()
    const abort = (): void => waiting.abort()
    const { signal } = waiting
    const timer = waitMs === undefined || waitMs === 0 ? undefined : setTimeout(abort, waitMs)
    void this.#interruption.promise.then(abort)
    try {
      const held = await (waitMs === 0 ? mutex.tryAcquire({ signal }) : mutex.acquire({ signal }))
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

  async #hold(held: Held, announce: (held: Held) => void): Promise<number> {
    const { path, subject, command } = this.#options
    using lease = new Lease(this.#zk, held)
    let exitCode: number | undefined
    if (lease.problem === undefined) {
      announce(held)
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
    if (lease.problem === undefined && this.#signal === undefined) return exitCode
    // An interrupted shell exits before its children do. They must not run beside the next holder.
    const endMs = performance.now() + leftoverGraceMs
    const survivors = await job.stop(() => Math.min(lease.killInMs, endMs - performance.now()))
    if (survivors.length > 0)
      this.#messages.warn(`Cannot stop these processes of the command: ${survivors.join(', ')}.`)
    return exitCode
  }
}
