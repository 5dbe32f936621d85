/** In some runs, some clients send almost only reads that must not be stale. Such reads do not wait behind the client's own writes. */
import type { Answer, Operation } from '../client/operation.ts'
import type { Prng } from '../prng.ts'
import type { Workload } from './workload.ts'

/** The fraction of clients that are readers. Each run picks one. */
const parts = [0, 0, 0.2, 0.5, 0.8]
/** How often a reader sends another kind of request. */
const otherChance = 0.05

export class Readers implements Workload {
  readonly #random: Prng
  readonly #reads: Workload
  readonly #others: Workload
  readonly #part: number
  readonly #isOverdue: (client: string) => boolean
  readonly #isReader = new Map<string, boolean>()
  /** The readers' unanswered reads. */
  readonly #isRead = new Set<Operation>()

  constructor(
    random: Prng,
    workloads: { readonly reads: Workload; readonly others: Workload },
    isOverdue: (client: string) => boolean = () => false,
  ) {
    this.#isOverdue = isOverdue
    this.#random = random
    this.#reads = workloads.reads
    this.#others = workloads.others
    this.#part = random.pick(parts)
  }

  next(client: string): Operation | undefined {
    let isReader = this.#isReader.get(client)
    if (isReader === undefined)
      this.#isReader.set(client, (isReader = this.#random.chance(this.#part)))
    if (!isReader || this.#random.chance(otherChance)) return this.#others.next(client)
    // At a low load there may be no register to read. The liveness check still needs a reply for every client, so send a sync.
    const read: Operation | undefined =
      this.#reads.next(client) ??
      (this.#isOverdue(client) ? { type: 'sync', path: '/' } : undefined)
    if (read !== undefined) this.#isRead.add(read)
    return read
  }

  answered(operation: Operation, err: number, answer: Answer): void {
    const asker = this.#isRead.delete(operation) ? this.#reads : this.#others
    asker.answered(operation, err, answer)
  }
}
