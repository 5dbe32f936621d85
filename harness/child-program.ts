/** A child process that a test or benchmark started. Its output is recorded, and it never outlives this process. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, fstatSync, openSync, readdirSync, readFileSync } from 'node:fs'
import { eventually, until } from './wait.ts'

export interface Command {
  readonly command: string
  readonly args: readonly string[]
  /** Added to the environment of this process. The value undefined removes a variable. */
  readonly environment?: Readonly<Record<string, string | undefined>> | undefined
}

export interface ProgramOptions extends Command {
  /** The working directory. */
  readonly directory?: string | undefined
  /** Starts a process group, so that signals also reach the program's own children. */
  readonly isGroup?: boolean
  /** Standard output and standard error are appended to this file. Without it, all three standard streams are pipes. */
  readonly logFile?: string | undefined
}

export interface Exit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

const running = new Set<ChildProgram>()
let isCleanupInstalled = false

export class ChildProgram implements AsyncDisposable {
  readonly child: ChildProcess
  /** Resolves when the process has exited and its pipes have been read to their end. */
  readonly exited: Promise<Exit>
  readonly #options: ProgramOptions
  readonly #terminated: Promise<unknown>
  /** The size that the log file had when the process started. */
  readonly #logStart: number
  #output = ''
  #errors = ''

  private constructor(options: ProgramOptions) {
    const { command, args, logFile } = options
    const log = logFile === undefined ? undefined : openSync(logFile, 'a')
    this.#options = options
    this.#logStart = log === undefined ? 0 : fstatSync(log).size
    this.child = spawn(command, args, {
      cwd: options.directory,
      env: { ...process.env, ...options.environment },
      stdio: log === undefined ? 'pipe' : ['ignore', log, log],
      detached: options.isGroup === true,
    })
    if (log !== undefined) closeSync(log)
    this.child.stdout?.setEncoding('utf8').on('data', (text: string) => (this.#output += text))
    this.child.stderr?.setEncoding('utf8').on('data', (text: string) => (this.#errors += text))
    // A program may exit without reading its input.
    this.child.stdin?.on('error', () => {})
    this.#terminated = new Promise((resolve) => this.child.once('exit', resolve))
    this.exited = new Promise((resolve) => {
      this.child.once('close', (code, signal) => {
        running.delete(this)
        resolve({ code, signal })
      })
    })
  }

  /** @throws Error when the command cannot be run */
  static async start(options: ProgramOptions): Promise<ChildProgram> {
    installCleanup()
    const program = new ChildProgram(options)
    running.add(program)
    await once(program.child, 'spawn').catch((cause: unknown) => {
      throw new Error(`${options.command} does not start`, { cause })
    })
    return program
  }

  get pid(): number {
    return this.child.pid!
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null
  }

  /** Null while the process runs, and when a signal ended it. */
  get exitCode(): number | null {
    return this.child.exitCode
  }

  /** Standard output so far. With a log file, it includes standard error. */
  get output(): string {
    const { logFile } = this.#options
    if (logFile === undefined) return this.#output
    return readFileSync(logFile).subarray(this.#logStart).toString('utf8')
  }

  /** Standard error so far. It is empty if there is a log file. */
  get errors(): string {
    return this.#errors
  }

  /** The last lines of the output, for failure messages. */
  logTail(lineCount = 20): string {
    return `${this.output}${this.errors}`.trimEnd().split('\n').slice(-lineCount).join('\n')
  }

  /** As {@link eventually}, but fails as soon as the process has exited, and quotes its output. */
  eventually<R>(
    what: string,
    probe: () => Promise<R | undefined> | R | undefined,
    timeoutMs = 60_000,
  ): Promise<R> {
    const explain = (): string => this.logTail(30)
    return eventually({ what, timeoutMs, explain }, async () => {
      const hadExited = !running.has(this)
      const result = await probe()
      if (result === undefined && hadExited)
        throw new Error(`the process exited during the wait for ${what}:\n${explain()}`)
      return result
    })
  }

  /** Waits until the output matches `pattern`, and returns the first match. */
  awaitOutput(pattern: RegExp, timeoutMs?: number): Promise<RegExpExecArray> {
    return this.eventually(String(pattern), () => pattern.exec(this.output) ?? undefined, timeoutMs)
  }

  /** Waits for the first JSON log record with this code, such as `SERVER_SERVING`. */
  async awaitLogRecord(code: string): Promise<Readonly<Record<string, unknown>>> {
    const [line] = await this.awaitOutput(new RegExp(`^\\{.*"code":"${code}".*\\n`, 'm'))
    return JSON.parse(line) as Record<string, unknown>
  }

  /** Writes to standard input. */
  write(text: string): void {
    assert.ok(this.child.stdin !== null, 'a program with a log file has no standard input')
    this.child.stdin.write(text)
  }

  signal(signal: NodeJS.Signals): void {
    try {
      if (this.#options.isGroup === true && this.isRunning) process.kill(-this.pid, signal)
      else this.child.kill(signal)
    } catch (error) {
      // Node reaps all processes that have exited before it reports the first of them.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
  }

  /** Sends SIGSTOP and waits until all threads have stopped, which takes some milliseconds on a busy machine. */
  async suspend(): Promise<void> {
    this.signal('SIGSTOP')
    const wait = { what: `process ${this.pid} to be suspended`, timeoutMs: 5_000 }
    await until(() => !this.isRunning || isSuspended(this.pid), wait)
  }

  /** Sends SIGTERM, and SIGKILL if the process still runs after `graceMs`. */
  async stop(graceMs = 5_000): Promise<void> {
    if (!this.isRunning) return
    this.signal('SIGTERM')
    const timer = setTimeout(() => this.signal('SIGKILL'), graceMs)
    await this.#terminated
    clearTimeout(timer)
  }

  async kill(): Promise<void> {
    if (!this.isRunning) return
    this.signal('SIGKILL')
    await this.#terminated
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill()
  }
}

function installCleanup(): void {
  if (isCleanupInstalled) return
  isCleanupInstalled = true
  process.on('exit', () => {
    for (const program of running) program.signal('SIGKILL')
  })
  process.once('SIGINT', () => process.exit(130))
  process.once('SIGTERM', () => process.exit(143))
}

function isSuspended(pid: number): boolean {
  const threads = `/proc/${pid}/task`
  try {
    return readdirSync(threads).every((thread) =>
      /\) T [^)]*$/.test(readFileSync(`${threads}/${thread}/stat`, 'utf8')),
    )
  } catch {
    // A thread has just exited.
    return false
  }
}
