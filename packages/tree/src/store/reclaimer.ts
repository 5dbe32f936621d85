/** Runs the work that frees memory in slices, between requests (docs/adr/0059). */
import { threadHooks } from '@quorate/protocol/platform/thread-hooks'

/**
 * Work that yields after a few milliseconds at most. Its tables are consistent at each yield, and may change before it continues. A
 * yielded array covers a buffer that is never accessed again.
 */
export type Reclamation = Generator<ArrayBufferView | undefined, void, void>

/** The records that one slice moves or removes. */
export const sliceRecords = 2_048

export class Reclaimer {
  readonly #begin: () => Reclamation
  #pass: Reclamation | undefined
  /** A pass moves a bounded amount, so one that has freed memory is followed by another. */
  #hasFreed = false
  #runCount = 0

  /** @param begin starts a pass, which ends without a yield if there is little to free */
  constructor(begin: () => Reclamation) {
    this.#begin = begin
  }

  /** Starts or continues a pass. Call it regularly. Each call replaces the timer of the previous one, so timers may be cancelled. */
  run(timers: { after(delayMs: number, run: () => void): unknown }): void {
    const run = ++this.#runCount
    const slice = (): void => {
      if (run !== this.#runCount) return
      const { done, value } = (this.#pass ??= this.#begin()).next()
      if (value !== undefined) threadHooks.discard(value)
      if (done === true) this.#pass = undefined
      if (done !== true || this.#hasFreed) timers.after(1, slice)
      this.#hasFreed = done !== true && (this.#hasFreed || value !== undefined)
    }
    slice()
  }
}
