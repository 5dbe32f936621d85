/** Reads a RocksDB store and its newest checkpoint, at most one slice per round. A slice opens them again, so no file stays pinned in between. */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { mayBeDamage } from '@quorate/log/recovery/stored/open-store'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { entryScript } from '@quorate/protocol/platform/entry-point'
import { StoreFiles } from '../rocksdb/store-files.ts'
import type { CheckPacer } from './check-pacer.ts'
import type { Finding } from './finding.ts'

export interface ScanPlace {
  readonly path: string
  /** The first key to read. */
  readonly start: Uint8Array
}

/** Empty if the scan has reached the end. */
export interface ScanResult {
  readonly start?: Uint8Array
  readonly failure?: { readonly message: string; readonly code: string | undefined }
}

export interface ScanAnswer {
  readonly results: readonly ScanResult[]
  readonly cpuMs: number
}

export interface StoreFindings {
  readonly store?: Finding | undefined
  readonly checkpoint?: Finding | undefined
}

const firstKey = Uint8Array.of(0)

export class StoreScan {
  /** Whether the last slice has found damage in the store itself, and no repair has begun. */
  isDamaged = false
  readonly #files: StoreFiles
  readonly #pacer: CheckPacer
  readonly #signal: AbortSignal
  #start: Uint8Array | undefined

  constructor(dataDir: string, pacer: CheckPacer, signal: AbortSignal) {
    this.#files = new StoreFiles(dataDir)
    this.#pacer = pacer
    this.#signal = signal
  }

  /** Whether the last slice ended a pass. */
  get isComplete(): boolean {
    return this.#start === undefined
  }

  /** @param checkpointZxid undefined if no checkpoint has a marker */
  async next(checkpointZxid: Zxid | undefined): Promise<StoreFindings> {
    const number = await this.#files.findCurrent()
    const paths = [this.#files.databasePath(number)]
    if (checkpointZxid !== undefined) paths.push(this.#files.checkpointPath(number, checkpointZxid))
    const start = this.#start ?? firstKey
    const { results, cpuMs } = await this.#run(paths.map((path) => ({ path, start })))
    const [store, checkpoint] = results.map((result, index) => findingOf(paths[index]!, result))
    this.isDamaged = store !== undefined
    if (store !== undefined) return { store }
    // The two share files, so a new checkpoint helps only if the whole store is intact.
    if (checkpoint !== undefined) {
      const inWhole = await this.#scanAll(paths[0]!)
      this.isDamaged = inWhole !== undefined
      return { checkpoint, store: inWhole }
    }
    this.#pacer.storeScanned(cpuMs)
    const ends = results.flatMap((result) => (result.start ? [result.start] : []))
    this.#start = ends.toSorted((a, b) => Buffer.compare(a, b))[0]
    return {}
  }

  /** Reads at full speed, because a repair waits for the result. */
  async isCheckpointIntact(zxid: Zxid): Promise<boolean> {
    const path = this.#files.checkpointPath(await this.#files.findCurrent(), zxid)
    return (await this.#scanAll(path)) === undefined
  }

  async #scanAll(path: string): Promise<Finding | undefined> {
    let result: ScanResult = { start: firstKey }
    while (result.start !== undefined)
      result = (await this.#run([{ path, start: result.start }])).results[0]!
    return findingOf(path, result)
  }

  async #run(places: readonly ScanPlace[]): Promise<ScanAnswer> {
    this.#signal.throwIfAborted()
    const script = entryScript(import.meta, './scan-worker.ts')
    const worker = new Worker(script, { eval: true, workerData: places })
    let answer: ScanAnswer | undefined
    worker.once('message', (message: ScanAnswer) => (answer = message))
    await once(worker, 'exit')
    if (answer === undefined) throw new Error('the thread that reads the store ended early')
    return answer
  }
}

/** @throws if the cause is the machine */
function findingOf(file: string, { failure }: ScanResult): Finding | undefined {
  if (failure === undefined) return undefined
  const error = Object.assign(new Error(failure.message), { code: failure.code })
  if (!mayBeDamage(error)) throw error
  return { file, reason: failure.message }
}
