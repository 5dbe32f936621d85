/**
 * Limits the change journal while its replica loads its data, when no plan exists yet. A replay records changes again, and must leave
 * space for the store, without which the server cannot start.
 */
export class LoadAllowance {
  readonly #measureFreeBytes: () => Promise<number>
  #freeBytes = Infinity
  #foundBytes: number | undefined
  #isMeasuring = false

  constructor(measureFreeBytes: () => Promise<number>) {
    this.#measureFreeBytes = measureFreeBytes
  }

  /** The journal keeps the size that it had at the first call, and may add a quarter of the space that is still free. */
  historyBytesMax(historyBytes: number): number {
    if (!this.#isMeasuring) void this.#measure()
    return (this.#foundBytes ??= historyBytes) + this.#freeBytes / 4
  }

  async #measure(): Promise<void> {
    this.#isMeasuring = true
    this.#freeBytes = await this.#measureFreeBytes().catch(() => this.#freeBytes)
    this.#isMeasuring = false
  }
}
