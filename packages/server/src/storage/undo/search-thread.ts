/**
 * Runs a replica's searches for earlier values on a thread, which exists only while they go on.
 *
 * 1. A caller waits at most a second, because its client's pings wait too. The search continues, and a repeated request gets its result.
 * 2. The searches that wait, and the threads of all replicas together, are limited.
 */
import { Worker } from 'node:worker_threads'
import type { UndoSources } from '@quorate/log/directory/undo-files'
import { entryScript } from '@quorate/protocol/platform/entry-point'
import type { FoundValues } from '@quorate/replica/change-journal/value-archive'
import type { Search, SearchResult } from './value-search.ts'

export interface SearchThreadParts {
  readonly threadCount: BigInt64Array
  readonly threadCountMax: () => number
  readonly failed: (cause: string) => void
}

interface Running {
  readonly worker: Worker
  /** Set to 1 to end a search early. A thread that has RocksDB open must not be terminated. */
  readonly stopFlag: Int32Array
  readonly replies: ((result: SearchResult) => void)[]
  readonly exited: Promise<unknown>
}

const waitMs = 1_000
const idleMs = 5_000
const searchCountMax = 8

export class SearchThread {
  readonly #parts: SearchThreadParts
  readonly #resultByKey = new Map<string, Promise<FoundValues | 'later'>>()
  #running: Running | undefined
  #idleTimer: NodeJS.Timeout | undefined
  #isStopped = false

  constructor(parts: SearchThreadParts) {
    this.#parts = parts
  }

  /** It never rejects. After a failure, the values count as missing. */
  async find(
    search: Omit<Search, 'files'>,
    listFiles: () => Promise<UndoSources>,
  ): Promise<FoundValues | 'later'> {
    const key = JSON.stringify(search.wanted)
    const results = this.#resultByKey
    if (this.#running === undefined || this.#running.replies.length === 0)
      for (const abandoned of [...results.keys()].slice(0, -searchCountMax / 2))
        results.delete(abandoned)
    if (!results.has(key) && results.size >= searchCountMax) return 'later'
    const result = results.get(key) ?? this.#run(search, listFiles)
    results.set(key, result)
    const late = Promise.withResolvers<undefined>()
    const timer = setTimeout(() => late.resolve(undefined), waitMs)
    const found = await Promise.race([result, late.promise])
    // The timer would keep the values in memory.
    clearTimeout(timer)
    if (found !== undefined) results.delete(key)
    clearTimeout(this.#idleTimer)
    this.#idleTimer = setTimeout(() => this.forget(), idleMs).unref()
    return found ?? 'later'
  }

  /** Ends the thread with its indexes. The next search starts another. */
  forget(): void {
    this.#resultByKey.clear()
    if (this.#running === undefined) return
    Atomics.store(this.#running.stopFlag, 0, 1)
    this.#running.worker.postMessage(undefined, [])
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.forget()
    await this.#running?.exited
  }

  async #run(
    search: Omit<Search, 'files'>,
    listFiles: () => Promise<UndoSources>,
  ): Promise<FoundValues | 'later'> {
    const { found, problem } = await listFiles()
      .then((files) => this.#post({ ...search, files }))
      .catch((error: Error): SearchResult => ({ problem: error.message }))
    if (problem !== undefined) this.#parts.failed(problem)
    return found ?? (problem === undefined ? 'later' : search.wanted.map(() => undefined))
  }

  async #post(search: Search): Promise<SearchResult> {
    const running = this.#isStopped ? undefined : (this.#running ??= this.#start())
    if (running === undefined) return {}
    running.worker.postMessage(search, [])
    return await new Promise((resolve) => running.replies.push(resolve))
  }

  #start(): Running | undefined {
    const { threadCount, threadCountMax } = this.#parts
    if (Atomics.load(threadCount, 0) >= threadCountMax()) return undefined
    const stopFlag = new Int32Array(new SharedArrayBuffer(4))
    const options = {
      eval: true,
      workerData: stopFlag,
      resourceLimits: { maxYoungGenerationSizeMb: 2 },
    }
    const worker = new Worker(entryScript(import.meta, './search-worker.ts'), options)
    const replies: Running['replies'] = []
    let problem: string | undefined
    Atomics.add(threadCount, 0, 1n)
    this.#idleTimer?.refresh()
    worker.on('message', (result: SearchResult) => replies.shift()!(result))
    worker.on('error', (error: Error) => (problem = error.message))
    worker.once('exit', () => {
      this.#running = undefined
      Atomics.sub(threadCount, 0, 1n)
      for (const reply of replies.splice(0)) reply({ problem })
    })
    return {
      worker,
      stopFlag,
      replies,
      exited: new Promise((resolve) => worker.once('exit', resolve)),
    }
  }
}
