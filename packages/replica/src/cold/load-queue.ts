/**
 * Events that wait for their nodes to be loaded. Their loads run concurrently, and the events run in order.
 *
 * The queue is bounded: beyond its limits the oldest event runs at once and blocks on whatever is missing, which slows the sender.
 */
import { Queue } from '../collections/queue.ts'
import type { ColdReads, Load } from './cold-reads.ts'

const queuedEventsMax = 10_000
const queuedBytesMax = 16 * 1_048_576

interface QueuedEvent {
  readonly run: () => void
  readonly load: Load | undefined
  readonly lengthBytes: number
}

export class LoadQueue {
  readonly #cold: ColdReads
  readonly #events = new Queue<QueuedEvent>()
  #bytes = 0

  constructor(cold: ColdReads) {
    this.#cold = cold
  }

  get isEmpty(): boolean {
    return this.#events.length === 0
  }

  /** Runs an event that needs no nodes after those that are queued. */
  runInOrder(run: () => void): void {
    if (this.isEmpty) run()
    else this.#add({ run, load: undefined, lengthBytes: 0 })
  }

  /** @param paths must not change until the event has run */
  push(paths: readonly Uint8Array[], lengthBytes: number, run: () => void): void {
    this.#add({ run, load: this.#cold.load(paths, this.#cold.requestTurnEnd), lengthBytes })
  }

  /** Runs the events whose nodes are loaded, until this event-loop iteration's allowance of blocking reads is spent. */
  advance(): void {
    while (!this.isEmpty && !this.#cold.isStopped) {
      if (this.#events.first!.load?.isDone === false || this.#cold.waitsForBudget()) return
      this.#runFirst()
    }
  }

  /** Runs all events, blocking if necessary. */
  runAll(): void {
    while (!this.isEmpty) this.#runFirst()
  }

  discard(): void {
    while (!this.isEmpty) this.#takeFirst().load?.release()
  }

  #add(event: QueuedEvent): void {
    this.#events.push(event)
    this.#bytes += event.lengthBytes
    while (this.#events.length > queuedEventsMax || this.#bytes > queuedBytesMax) {
      if (this.#cold.isStopped) return
      this.#runFirst()
    }
  }

  #runFirst(): void {
    const { run, load } = this.#takeFirst()
    run()
    load?.release()
  }

  #takeFirst(): QueuedEvent {
    const event = this.#events.shift()!
    this.#bytes -= event.lengthBytes
    return event
  }
}
