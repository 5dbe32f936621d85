/** A pool of child processes, each of which runs one seed at a time. */
import { type ChildProcess, fork } from 'node:child_process'
import { argumentsOf, runRequest, type RunRequest } from '../run-request.ts'
import type { SimulationResult } from '../simulation.ts'

const workerFiles = ['./seed-worker.ts', './seed-worker.js'] as const

/** Each worker has about one core, so garbage collection is tuned to be single-threaded and infrequent. */
const workerFlags = [
  '--single-threaded-gc',
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=256',
  ...['--disable-sigusr1'].filter((flag) => process.allowedNodeEnvironmentFlags.has(flag)),
]

/** A partitioned run that takes this much real time, plus the time that it simulates, is in an endless loop. */
const hangMs = 120_000
const timerMsMax = 2 ** 31 - 1

function defaultBoundMs({ partitions, durationMs = 0 }: RunRequest): number {
  return partitions === true ? hangMs + durationMs : Infinity
}

export interface RunPool {
  /** The maximum number of concurrent runs. */
  readonly size: number
  /**
   * @param boundMs the real time after which a child process is killed. By default only a partitioned run has a bound.
   * @throws Error if the child process hangs or exits. Another one replaces it.
   */
  run(request: RunRequest, boundMs?: number): Promise<SimulationResult>
  close(): void
}

/** @param size child processes; with 0, runs block this process */
export function createPool(size: number): RunPool {
  return size === 0 ? new OwnProcess() : new WorkerPool(size)
}

class OwnProcess implements RunPool {
  readonly size = 1

  run(request: RunRequest): Promise<SimulationResult> {
    return runRequest(request)
  }

  close(): void {}
}

class WorkerPool implements RunPool {
  readonly size: number
  readonly #idle: ChildProcess[] = []
  readonly #waiting: ((child: ChildProcess) => void)[] = []
  readonly #all: ChildProcess[] = []
  #isClosed = false

  constructor(size: number) {
    this.size = size
    for (let i = 0; i < size; i++) this.#idle.push(this.#fork())
  }

  async run(request: RunRequest, boundMs = defaultBoundMs(request)): Promise<SimulationResult> {
    const child = await this.#take()
    const { promise, resolve, reject } = Promise.withResolvers<SimulationResult>()
    const ended = (code: number | null, signal: string | null): void =>
      reject(
        new Error(
          `The worker process for seed ${request.seed} exited with ${signal ?? `code ${code}`}.`,
        ),
      )
    child.once('message', (result: SimulationResult) => resolve(result))
    child.once('exit', ended)
    const hangs = (): void =>
      reject(new Error(`The run hangs: quorate simulate ${argumentsOf(request).join(' ')}`))
    const watchdog = setTimeout(hangs, Math.min(boundMs, timerMsMax))
    child.send(request)
    try {
      const result = await promise
      this.#release(child)
      return result
    } catch (error) {
      child.kill('SIGKILL')
      if (!this.#isClosed) this.#release(this.#fork())
      throw error
    } finally {
      clearTimeout(watchdog)
      child.off('exit', ended)
    }
  }

  close(): void {
    this.#isClosed = true
    for (const child of this.#all) if (child.connected) child.disconnect()
  }

  #fork(): ChildProcess {
    const file = workerFiles[import.meta.url.endsWith('.ts') ? 0 : 1]
    // Results contain Maps, which need advanced serialization.
    const child = fork(new URL(file, import.meta.url), {
      serialization: 'advanced',
      // Of two values for one flag, the later one applies.
      execArgv: [...process.execArgv, ...workerFlags],
    })
    this.#all.push(child)
    return child
  }

  #take(): Promise<ChildProcess> {
    const child = this.#idle.pop()
    if (child !== undefined) return Promise.resolve(child)
    const { promise, resolve } = Promise.withResolvers<ChildProcess>()
    this.#waiting.push(resolve)
    return promise
  }

  #release(child: ChildProcess): void {
    const next = this.#waiting.shift()
    if (next === undefined) this.#idle.push(child)
    else next(child)
  }
}
