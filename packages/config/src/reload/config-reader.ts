/** Resolves the configuration of a running server on a thread, because that reads files and the data directory, whose disk may stall. */
import { Worker } from 'node:worker_threads'
import { entryUrl } from '@quorate/protocol/platform/entry-point'
import { ConfigError } from '../problems/config-problem.ts'
import type { ConfigSources, ConfigState } from '../server-config.ts'

export interface ReaderSources extends Pick<ConfigSources, 'environment' | 'flags'> {
  readonly configFile: string | undefined
}

/** Never log it. */
export interface SecretContents {
  /** Undefined for a file that does not exist. */
  readonly bytesByPath: ReadonlyMap<string, Uint8Array | undefined>
  readonly jaasProperties: Readonly<Record<string, string>> | undefined
}

export type ReaderAnswer = (ConfigState & SecretContents) | Pick<ConfigError, 'code' | 'message'>

export class ConfigReader {
  readonly #sources: ReaderSources
  readonly #timeoutMs: number
  /** A thread in a system call cannot be ended, so no other one is started until it returns. */
  #isStuck = false

  constructor(sources: ReaderSources, timeoutMs = 20_000) {
    this.#sources = sources
    this.#timeoutMs = timeoutMs
  }

  /** Calls must not overlap. @throws ConfigError; Error if the thread fails */
  async read(secretPaths: readonly string[] = []): Promise<ConfigState & SecretContents> {
    const stalled = new ConfigError(
      'CONFIG_UNREADABLE',
      `The configuration could not be read within ${this.#timeoutMs / 1_000} s. Check the disks of zoo.cfg and the data directories.`,
    )
    if (this.#isStuck) throw stalled
    const file = new URL(entryUrl(import.meta, './config-worker.ts'))
    const worker = new Worker(file, { workerData: [this.#sources, secretPaths] })
    const answer = await new Promise<ReaderAnswer>((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#isStuck = true
        worker.once('exit', () => (this.#isStuck = false))
        reject(stalled)
      }, this.#timeoutMs)
      worker.on('message', resolve).on('error', reject)
      worker.once('exit', () => clearTimeout(timer))
    })
    if ('code' in answer) throw new ConfigError(answer.code, answer.message)
    return answer
  }
}
