/**
 * Reads keys on Node's thread pool. The transaction log's fsyncs use the same four threads, so reads get at most two of them. A
 * hand-over to a thread costs more than a cached read, so the requests of one event-loop iteration are combined, as are those that wait.
 */
import type { KeyValueStore } from '@quorate/tree/stored/ports/key-value-store'
import type { Values } from './binding.ts'

type ReadDone = Parameters<KeyValueStore['prefetch']>[1]

interface Request {
  readonly keys: readonly Uint8Array[]
  readonly done: ReadDone
}

const readsInFlightMax = 2
/** Further requests join a read until it has this many keys. */
const combinedKeysMax = 32

export class ReadQueue {
  readonly #read: (keys: readonly Uint8Array[]) => Promise<Values>
  readonly #waiting: Request[] = []
  #inFlightCount = 0

  constructor(read: (keys: readonly Uint8Array[]) => Promise<Values>) {
    this.#read = read
  }

  add(keys: readonly Uint8Array[], done: ReadDone): void {
    if (this.#waiting.push({ keys, done }) === 1) setImmediate(this.#startWaiting)
  }

  readonly #startWaiting = (): void => {
    while (this.#inFlightCount < readsInFlightMax && this.#waiting.length > 0) this.#startNext()
  }

  #startNext(): void {
    let count = 0
    for (let keyCount = 0; count < this.#waiting.length && keyCount < combinedKeysMax; count++)
      keyCount += this.#waiting[count]!.keys.length
    const requests = this.#waiting.splice(0, count)
    this.#inFlightCount++
    void this.#read(requests.flatMap(({ keys }) => keys)).then(
      (values) => this.#finish(requests, undefined, values),
      (error: Error) => this.#finish(requests, error, []),
    )
  }

  #finish(requests: readonly Request[], error: Error | undefined, values: Values): void {
    this.#inFlightCount--
    this.#startWaiting()
    let start = 0
    for (const { keys, done } of requests) done(error, values.slice(start, (start += keys.length)))
  }
}
