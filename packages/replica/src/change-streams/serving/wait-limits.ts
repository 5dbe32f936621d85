/** Bounds the memory of pending requests. A request counts once, and once more for each KiB of its path and cursor. */
import type { ChangeLimits, ChangeReader } from './change-source.ts'

export interface Waiter {
  readonly reader: ChangeReader
  readonly path: { readonly length: number }
  readonly cursor: { readonly length: number } | null
}

/** A connection may have this many whatever the others have, so that one client cannot shut out the rest. */
const assuredCount = 8

export class WaitLimits {
  readonly #limits: ChangeLimits
  readonly #countByReader = new Map<ChangeReader, number>()
  #count = 0

  constructor(limits: ChangeLimits) {
    this.#limits = limits
  }

  /** @returns false, without adding the request, if it would exceed a limit */
  add(waiter: Waiter): boolean {
    const { waitingPerConnection, waitingPerServer } = this.#limits
    const weight = weightOf(waiter)
    const own = (this.#countByReader.get(waiter.reader) ?? 0) + weight
    if (own > waitingPerConnection) return false
    if (own > assuredCount && this.#count + weight > waitingPerServer) return false
    this.#countByReader.set(waiter.reader, own)
    this.#count += weight
    return true
  }

  delete(waiter: Waiter): void {
    const weight = weightOf(waiter)
    const own = this.#countByReader.get(waiter.reader)! - weight
    if (own === 0) this.#countByReader.delete(waiter.reader)
    else this.#countByReader.set(waiter.reader, own)
    this.#count -= weight
  }
}

function weightOf({ path, cursor }: Waiter): number {
  return 1 + ((path.length + (cursor?.length ?? 0)) >> 10)
}
