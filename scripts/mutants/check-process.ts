/** Runs checks in a child process, which is replaced when a mutant has ended or blocked it. */
import { type ChildProcess, fork } from 'node:child_process'
import type { RunRequest } from '@quorate/simulator/run-request'
import { compileCache, lowCpuFlags } from '../test-runner.ts'

/** Tests of one file (by default all), or one seed. */
export type Check =
  | { readonly file: string; readonly positions?: readonly number[] }
  | { readonly request: RunRequest }

/** One test or, without a position, what belongs to the whole check. */
export interface Part {
  readonly position: number | undefined
  readonly cpuMs: number
  readonly wallMs: number
  readonly reached: readonly number[]
}

export interface Order {
  readonly check: Check
  readonly mutant: number | undefined
  readonly limitMs: number
}

export interface Outcome {
  readonly failure: string | undefined
  readonly parts: readonly Part[]
}

const longestMs = 900_000

export class CheckProcess {
  readonly #sourceByUrl: ReadonlyMap<string, string>
  readonly #importedFiles = new Set<string>()
  #child: ChildProcess | undefined

  constructor(sourceByUrl: ReadonlyMap<string, string>) {
    this.#sourceByUrl = sourceByUrl
  }

  async run(check: Check, mutant?: number, limitMs: number = longestMs): Promise<Outcome> {
    // Imports are neither timed nor mutated.
    if ('file' in check && !this.#importedFiles.has(check.file)) {
      this.#importedFiles.add(check.file)
      await this.run({ ...check, positions: [] })
    }
    if (this.#child?.connected !== true) {
      this.#child = fork(new URL('./worker.ts', import.meta.url), {
        serialization: 'advanced',
        stdio: 'ignore',
        execArgv: ['--conditions=source', '--max-old-space-size=2048', ...lowCpuFlags],
        env: { NODE_COMPILE_CACHE: compileCache, ...process.env },
      })
      await this.#ask(this.#sourceByUrl, longestMs)
    }
    return await this.#ask({ check, mutant, limitMs } satisfies Order, limitMs)
  }

  end(): void {
    this.#child?.kill('SIGKILL')
    this.#child = undefined
    this.#importedFiles.clear()
  }

  async #ask(message: object, limitMs: number): Promise<Outcome> {
    const child = this.#child!
    const { promise, resolve } = Promise.withResolvers<Outcome>()
    const fail = (failure: string) => (): void => {
      this.end()
      resolve({ failure, parts: [] })
    }
    const timer = setTimeout(fail('it did not end'), limitMs)
    child
      .once('exit', fail('its process ended'))
      .once('message', resolve)
      .send(message, () => {})
    const outcome = await promise
    clearTimeout(timer)
    child.removeAllListeners('exit').removeAllListeners('message')
    return outcome
  }
}
