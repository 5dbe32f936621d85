/**
 * Runs a `BackupDirectory` in a child process. A call into a file system that hangs cannot be cancelled. In this process it would occupy a
 * thread that the log's fsyncs need, and prevent the exit.
 *
 * 1. Every call ends: a child that is silent for too long is killed, and each request to a bucket has a timeout.
 * 2. No child is started while a killed one is still stuck in the kernel.
 */
import { type ChildProcess, fork } from 'node:child_process'
import type { BackupDirectory } from '@quorate/backup/directory/backup-directory'
import { type DirectoryCalls, DirectoryError } from '@quorate/backup/directory/directory-calls'
import { isBucketUrl } from '@quorate/config/storage/bucket-url'
import { entryUrl } from '@quorate/protocol/platform/entry-point'
import type { DirectorySettings } from './node-directory.ts'

export interface DirectoryCall {
  readonly id: number
  readonly name: keyof BackupDirectory
  readonly args: readonly unknown[]
}

/** Without an ID, it is a heartbeat. */
export interface DirectoryReply {
  readonly id?: number
  readonly value?: unknown
  readonly problem?: string
}

const sourceFlags = ['--conditions=source', '--experimental-strip-types']
/** The child shares the server's memory budget. It has no clients, so it can stop to collect its garbage. */
const memoryFlags = ['--max-semi-space-size=1', '--single-threaded', '--expose-gc']
/** Silence is counted in checks and not in time, so that a pause of this process is not mistaken for a hang. */
const silentChecksMax = 30

export class DirectoryProcess implements DirectoryCalls {
  readonly isBucket: boolean
  readonly #settings: DirectorySettings
  readonly #checkIntervalMs: number
  readonly #callsById = new Map<number, PromiseWithResolvers<unknown>>()
  #child: ChildProcess | undefined
  #stuck: ChildProcess | undefined
  #watchdog: NodeJS.Timeout | undefined
  #silentCheckCount = 0
  #lastId = 0

  constructor(settings: DirectorySettings, checkIntervalMs = 1_000) {
    this.isBucket = isBucketUrl(settings.directory)
    this.#settings = settings
    this.#checkIntervalMs = checkIntervalMs
  }

  async call<Name extends keyof BackupDirectory>(
    name: Name,
    ...args: Parameters<BackupDirectory[Name]>
  ): Promise<Awaited<ReturnType<BackupDirectory[Name]>>> {
    if (this.#stuck !== undefined) throw this.#error('it still does not respond')
    const child = (this.#child ??= this.#start())
    const id = ++this.#lastId
    const call = Promise.withResolvers<unknown>()
    this.#callsById.set(id, call)
    // A child that could not be started has no channel, and reports an error next.
    if (child.connected) child.send({ id, name, args } satisfies DirectoryCall)
    return (await call.promise) as Awaited<ReturnType<BackupDirectory[Name]>>
  }

  /** Ends the child without waiting for it. The next call starts another one. */
  close(problem = 'the work was cancelled'): void {
    const child = this.#child
    this.#child = undefined
    clearInterval(this.#watchdog)
    if (child?.pid !== undefined) child.kill('SIGKILL')
    child?.unref()
    child?.channel?.unref()
    for (const call of this.#callsById.values()) call.reject(this.#error(problem))
    this.#callsById.clear()
  }

  #start(): ChildProcess {
    const isSource = import.meta.url.endsWith('.ts')
    const file = new URL(entryUrl(import.meta, './backup-worker.ts'))
    const child = fork(file, [JSON.stringify(this.#settings)], {
      // The server's own options, such as a debugger port or a heap size, are not meant for this process.
      execArgv: [...memoryFlags, ...(isSource ? sourceFlags : [])],
      // With a fixed threshold, glibc returns each large buffer to the kernel when it is freed.
      env: { ...process.env, NODE_OPTIONS: '', MALLOC_MMAP_THRESHOLD_: '65536' },
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    })
    const ended = (problem: string): void => {
      if (this.#child === child) this.close(problem)
    }
    child.on('message', (reply: DirectoryReply) => this.#received(reply))
    child.on('error', ({ message }) => ended(`the backup process failed (${message})`))
    child.on('exit', (code, signal) => {
      if (this.#stuck === child) this.#stuck = undefined
      ended(`the backup process ended (${signal ?? `exit code ${code}`})`)
    })
    this.#silentCheckCount = 0
    this.#watchdog = setInterval(() => this.#check(), this.#checkIntervalMs).unref()
    return child
  }

  #received({ id = 0, value, problem }: DirectoryReply): void {
    const call = this.#callsById.get(id)
    this.#callsById.delete(id)
    this.#silentCheckCount = 0
    if (problem === undefined) call?.resolve(value)
    else call?.reject(this.#error(problem))
  }

  #check(): void {
    if (this.#callsById.size === 0 || ++this.#silentCheckCount < silentChecksMax) return
    this.#stuck = this.#child
    this.close(`it did not respond for ${(silentChecksMax * this.#checkIntervalMs) / 1_000} s`)
  }

  #error(problem: string): DirectoryError {
    return new DirectoryError(`Cannot use ${this.#settings.directory}: ${problem}`)
  }
}
