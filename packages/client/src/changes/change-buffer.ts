/**
 * Holds the items of a stream until its consumer takes them, and tracks the consumer's position.
 *
 * 1. A batch stays first in the queue until the consumer has taken its last item and asks for more.
 * 2. The position never passes an item that the consumer has not taken.
 * 3. The error that ends the stream is thrown once, after the queued items.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { ZooKeeperError } from '../zookeeper-error.ts'
import type { Item } from './page-decoder.ts'

export interface Position {
  /** An item, whose cursor is built only if it is read. */
  readonly at: { readonly cursor: string | undefined }
  readonly zxid: Zxid | undefined
}

export interface Waiter {
  resolve(): void
  reject(error: ZooKeeperError): void
}

export interface Batch {
  /** Whole transactions. */
  readonly items: readonly Item[]
  /** The position after the items. */
  end: Position
  /** They are resolved when the consumer has finished with the items. */
  waiters: readonly Waiter[]
}

interface Consumer {
  /** Takes from the first batch, which has an item left. */
  take(): void
  done(): void
  reject(error: ZooKeeperError): void
}

/** One batch that is being consumed, and the next. */
const batchesMax = 2

export class ChangeBuffer {
  readonly #freed: () => void
  #batches: Batch[] = []
  /** How many items of the first batch have been taken. */
  #takenCount = 0
  /** The position before the first batch. */
  #start: Position
  readonly #consumers: Consumer[] = []
  #isEnded = false
  #error: ZooKeeperError | undefined

  /** @param freed called when the consumer has finished with a batch */
  constructor(from: string | undefined, freed: () => void) {
    this.#start = { at: { cursor: from }, zxid: undefined }
    this.#freed = freed
  }

  get isFull(): boolean {
    return this.#batches.length >= batchesMax
  }

  get position(): Position {
    const batch = this.#batches[0]
    if (batch === undefined || this.#takenCount === 0) return this.#start
    if (this.#takenCount === batch.items.length) return batch.end
    return { at: batch.items[this.#takenCount - 1]!, zxid: this.#start.zxid }
  }

  push(batch: Batch): void {
    const last = this.#batches.at(-1)
    if (batch.items.length > 0) {
      this.#batches.push(batch)
      this.#serve()
    } else if (last === undefined) this.#pass(batch)
    else {
      last.end = batch.end
      last.waiters = [...last.waiters, ...batch.waiters]
    }
  }

  /** Accepts no more batches. Their waiters are rejected, because the consumer may never come back. */
  finish(error: ZooKeeperError | undefined): void {
    this.#isEnded = true
    this.#error = error
    for (const { waiters } of this.#batches) rejectAll(waiters, error)
    this.#serve()
  }

  /** Drops the queued items, and the error after them. @param reason for their waiters */
  discard(reason?: ZooKeeperError): void {
    this.#start = this.position
    const batches = this.#batches
    this.#batches = []
    this.#error = undefined
    for (const { waiters } of batches) rejectAll(waiters, reason)
  }

  next(): Promise<IteratorResult<Item, undefined>> {
    const batch = this.#batches[0]
    if (batch !== undefined && this.#takenCount < batch.items.length)
      return Promise.resolve({ done: false, value: batch.items[this.#takenCount++]! })
    return new Promise((resolve, reject) =>
      this.#wait({
        take: () => resolve({ done: false, value: this.#batches[0]!.items[this.#takenCount++]! }),
        done: () => resolve({ done: true, value: undefined }),
        reject,
      }),
    )
  }

  nextBatch(): Promise<readonly Item[] | undefined> {
    return new Promise((resolve, reject) =>
      this.#wait({
        take: () => {
          const { items } = this.#batches[0]!
          resolve(items.slice(this.#takenCount))
          this.#takenCount = items.length
        },
        done: () => resolve(undefined),
        reject,
      }),
    )
  }

  #wait(consumer: Consumer): void {
    this.#consumers.push(consumer)
    this.#serve()
  }

  #serve(): void {
    while (this.#consumers.length > 0) {
      const batch = this.#batches[0]
      if (batch === undefined) {
        if (!this.#isEnded) return
        const consumer = this.#consumers.shift()!
        if (this.#error === undefined) consumer.done()
        else consumer.reject(this.#error)
        this.#error = undefined
      } else if (this.#takenCount < batch.items.length) this.#consumers.shift()!.take()
      else {
        this.#batches.shift()
        this.#takenCount = 0
        this.#pass(batch)
        this.#freed()
      }
    }
  }

  #pass({ end, waiters }: Batch): void {
    this.#start = end
    for (const waiter of waiters) waiter.resolve()
  }
}

/** @param error undefined if the stream has ended normally */
export function rejectAll(waiters: readonly Waiter[], error: ZooKeeperError | undefined): void {
  const message = 'The change stream has ended.'
  for (const waiter of waiters) waiter.reject(error ?? new ZooKeeperError('Closed', { message }))
}
