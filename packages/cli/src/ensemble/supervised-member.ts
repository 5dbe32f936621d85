/**
 * One server of the ensemble: a child process that is restarted when it exits.
 *
 * 1. At most one process runs at a time.
 * 2. No process is started after `stop`, and `stop` returns once the process has exited.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync, readSync, renameSync, statSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import type { SecureContext } from 'node:tls'
import { ExitCode } from '@quorate/server/lifecycle/server-error'
import { EnsembleError } from './ensemble-error.ts'
import type { MemberFiles } from './ensemble-folder.ts'
import type { MemberPlan } from './ensemble-plan.ts'
import { memberMode } from './member-mode.ts'
import { loopback } from './port-choice.ts'
import { developmentArguments } from './user-settings.ts'

export interface MemberOptions {
  readonly plan: MemberPlan
  /** Its name in messages. Default: `server` and its ID. */
  readonly name?: string
  readonly files: MemberFiles
  /** The `quorate` command, without its arguments. */
  readonly command: readonly [string, ...string[]]
  /** Returns further arguments for each start of the server. */
  readonly furtherArguments?: () => readonly string[]
  /** The client credentials, if the client port uses TLS. */
  readonly secureContext?: SecureContext | undefined
  /** How long the server may take to shut down gracefully before it is killed. */
  readonly stopMs: number
  /** Receives messages for the operator. */
  readonly say: (text: string) => void
}

const pollMs = 50
const reminderMs = 10_000
/** A longer log is rotated when the server starts. */
const logLengthMax = 16 * 1_024 * 1_024
const lastOutputLengthMax = 4_096

export class SupervisedMember {
  readonly plan: MemberPlan
  /** Resolves when the member fails in a way that a restart cannot fix. */
  readonly refusal: Promise<EnsembleError>
  readonly #options: MemberOptions
  readonly #refuse: (error: EnsembleError) => void
  readonly #restartDelay = new RestartDelay()
  readonly #stopped = new AbortController()
  #child: ChildProcess | undefined
  #mode: string | undefined
  #servingWaiters: (() => void)[] = []
  #running: Promise<void> | undefined

  constructor(options: MemberOptions) {
    this.plan = options.plan
    this.#options = options
    const { promise, resolve } = Promise.withResolvers<EnsembleError>()
    this.refusal = promise
    this.#refuse = resolve
  }

  get pid(): number | undefined {
    return this.#child?.pid
  }

  /** The mode that the server reported when it began to serve. Undefined until then, and after it exits. */
  get mode(): string | undefined {
    return this.#mode
  }

  start(): void {
    this.#running ??= this.#run()
  }

  /** Returns at once while the member serves. */
  async untilServing(): Promise<void> {
    if (this.#mode !== undefined) return
    await new Promise<void>((resolve) => this.#servingWaiters.push(resolve))
  }

  /** Lets the process run on, but does not start it again when it exits. */
  expectExit(): void {
    this.#stopped.abort()
  }

  /** Sends SIGTERM, and then SIGKILL if the server does not exit in time. */
  async stop(): Promise<void> {
    this.#stopped.abort()
    // On Windows, any signal ends a process at once. The server treats the end of its input as SIGTERM.
    if (process.platform === 'win32') this.#child?.stdin?.end()
    else this.#child?.kill('SIGTERM')
    const { stopMs } = this.#options
    const timer = setTimeout(() => {
      this.#say(`did not stop within ${stopMs / 1_000} s; killing it`)
      this.#child?.kill('SIGKILL')
    }, stopMs)
    await this.#running
    clearTimeout(timer)
  }

  /** Runs the server and restarts it after each exit. */
  async #run(): Promise<void> {
    for (let life = 1; !this.#isStopped; life++) {
      const isTaken = (await this.#askMode()) !== undefined
      if (this.#isStopped) return
      const death = isTaken ? this.#portTaken() : this.#live(life).catch(notStarted)
      const { servedMs, reason, exitCode } = await death
      if (this.#isStopped) return
      if (exitCode === ExitCode.invalidInvocation && life === 1) return this.#giveUp(reason)
      const delayMs = this.#restartDelay.after(servedMs)
      const log = this.#options.files.log
      this.#say(`${reason}; restarting it in ${delayMs / 1_000} s (log: ${log})`)
      await delay(delayMs, undefined, { signal: this.#stopped.signal }).catch(() => {})
    }
  }

  /** Another server, perhaps of another ensemble, has the port. It would be mistaken for this member, and clients would be sent to it. */
  #portTaken(): Death {
    const place = `${loopback}:${this.plan.clientPort}`
    const reason = `was not started because another server is listening on ${place}`
    return { reason, servedMs: 0, exitCode: null }
  }

  async #live(life: number): Promise<Death> {
    const { log } = this.#options.files
    makeRoom(log)
    const logLength = lengthOf(log)
    const child = this.#spawn()
    this.#child = child
    const death = untilDead(child)
    const ended = new AbortController()
    void death.then(() => ended.abort())
    const serving = this.#awaitServing(ended.signal, life)
    const reason = (await death) + lastOutput(log, logLength)
    const servingSince = await serving
    this.#child = undefined
    this.#mode = undefined
    const servedMs = servingSince === undefined ? 0 : performance.now() - servingSince
    return { reason, servedMs, exitCode: child.exitCode }
  }

  #spawn(): ChildProcess {
    const { command, files, furtherArguments } = this.#options
    const [program, ...words] = command
    const args = [
      'server',
      files.configuration,
      '--stop-with-stdin',
      ...developmentArguments(files.directory),
      ...(furtherArguments?.() ?? []),
    ]
    const log = openSync(files.log, 'a', 0o640)
    try {
      return spawn(program, [...words, ...args], {
        cwd: files.directory,
        // The stdin pipe closes when this process exits, which stops the server.
        stdio: ['pipe', log, log],
        // Only the supervisor should receive the terminal's Ctrl-C. It then stops the members gracefully.
        detached: true,
        windowsHide: true,
      })
    } finally {
      closeSync(log)
    }
  }

  /** @returns the time at which the member began to serve; undefined if it exited first */
  async #awaitServing(ended: AbortSignal, life: number): Promise<number | undefined> {
    let reminderAt = performance.now() + reminderMs
    while (!ended.aborted) {
      const mode = await this.#askMode()
      if (ended.aborted) return undefined
      if (mode !== undefined) {
        this.#mode = mode
        for (const wake of this.#servingWaiters.splice(0)) wake()
        if (life > 1) this.#say(`is serving again as ${mode} (process ${this.pid})`)
        return performance.now()
      }
      if (performance.now() > reminderAt) {
        this.#say(`is not serving yet (log: ${this.#options.files.log})`)
        reminderAt += reminderMs
      }
      await delay(pollMs, undefined, { signal: ended }).catch(() => {})
    }
    return undefined
  }

  #askMode(): Promise<string | undefined> {
    return memberMode(this.plan.clientPort, this.#options.secureContext)
  }

  #giveUp(reason: string): void {
    const { configuration, log } = this.#options.files
    this.#refuse(
      new EnsembleError(
        'ENSEMBLE_MEMBER_REFUSED',
        `${this.#name.replace(/^./, (first) => first.toUpperCase())} rejected its configuration and ${reason}. See the end of ${log}, and correct ${configuration}.`,
      ),
    )
  }

  #say(text: string): void {
    this.#options.say(`${this.#name} ${text}`)
  }

  get #name(): string {
    return this.#options.name ?? `server ${this.plan.id}`
  }

  get #isStopped(): boolean {
    return this.#stopped.signal.aborted
  }
}

interface Death {
  readonly reason: string
  readonly servedMs: number
  readonly exitCode: number | null
}

/** A failed start, for example because the member's folder is gone, must not stop the other members. */
function notStarted(error: Error): Death {
  return { reason: `could not be started (${error.message})`, servedMs: 0, exitCode: null }
}

/** @returns what happened, as the end of a sentence whose subject is the server */
function untilDead(child: ChildProcess): Promise<string> {
  return new Promise((resolve) => {
    child.once('error', (error) => resolve(`could not be started (${error.message})`))
    child.once('exit', (code, signal) =>
      resolve(signal === null ? `exited with code ${code}` : `was killed by ${signal}`),
    )
    // Ignore the pipe error from a server that exits before it reads its input.
    child.stdin?.once('error', () => {})
  })
}

function makeRoom(log: string): void {
  if (lengthOf(log) > logLengthMax) renameSync(log, `${log}.1`)
}

function lengthOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0
}

/** The server's last `quorate server:` error message, as opposed to its log entries. Empty if there is none. */
function lastOutput(log: string, start: number): string {
  const length = lengthOf(log)
  // The log may have been deleted or truncated in the meantime.
  if (length <= start) return ''
  const text = readEnd(log, Math.max(start, length - lastOutputLengthMax))
  const line = text.split('\n').findLast((each) => each.startsWith('quorate server: '))
  return line === undefined ? '' : `: "${line.slice('quorate server: '.length)}"`
}

function readEnd(file: string, start: number): string {
  const bytes = Buffer.alloc(lastOutputLengthMax)
  const descriptor = openSync(file, 'r')
  try {
    return bytes.toString('utf8', 0, readSync(descriptor, bytes, 0, bytes.length, start))
  } finally {
    closeSync(descriptor)
  }
}

/**
 * The delay before a dead member is restarted. It starts at 250 ms, because the other members wait for it, and then doubles, so that a
 * member that keeps failing does not take CPU time from the others.
 */
const firstMs = 250
const maxMs = 30_000

/** A member that has served this long counts as healthy, which resets the delay. */
const healthyAfterMs = 30_000

export class RestartDelay {
  #nextMs = firstMs

  /** @param servedMs how long the member has served before it died */
  after(servedMs: number): number {
    if (servedMs >= healthyAfterMs) this.#nextMs = firstMs
    const delayMs = this.#nextMs
    this.#nextMs = Math.min(maxMs, delayMs * 2)
    return delayMs
  }
}
