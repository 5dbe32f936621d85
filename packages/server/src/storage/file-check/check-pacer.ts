/** Spreads the work of the background check over time. */

/** The limits of a whole server, which its replicas share. Stores get the same share of CPU again. */
const bytesPerMs = 8_192
const cpuShare = 0.003
/** Shorter pauses are put off, so that small files need none. */
const pauseMsMin = 1_000
export const roundIntervalMs = 60_000
const postponedMs = 3_600_000

export class CheckPacer {
  /** A slice of a store costs far more than the other files, which must not wait for it. */
  isStoreDue = true
  readonly #pause: (delayMs: number) => Promise<void>
  readonly #replicaCount: number
  #owedMs = 0

  constructor(pause: (delayMs: number) => Promise<void>, replicaCount: number) {
    this.#pause = pause
    this.#replicaCount = replicaCount
  }

  spent({ bytes = 0, cpuMs = 0 }: { readonly bytes?: number; readonly cpuMs?: number }): void {
    this.#owedMs += this.#replicaCount * Math.max(bytes / bytesPerMs, cpuMs / cpuShare)
  }

  storeScanned(cpuMs: number): void {
    this.#restStore((this.#replicaCount * cpuMs) / cpuShare)
  }

  /** Call this after work at full speed that the next round would only repeat. */
  postponeStore(): void {
    this.#restStore(postponedMs)
  }

  async beforeRead(): Promise<void> {
    if (this.#owedMs >= pauseMsMin) await this.#rest(0)
  }

  beforeRound(): Promise<void> {
    return this.#rest(roundIntervalMs)
  }

  #restStore(delayMs: number): void {
    this.isStoreDue = false
    // The pause rejects only when the check stops.
    this.#pause(delayMs).then(
      () => (this.isStoreDue = true),
      () => {},
    )
  }

  #rest(delayMsMin: number): Promise<void> {
    const delayMs = Math.max(this.#owedMs, delayMsMin)
    this.#owedMs = 0
    return this.#pause(delayMs)
  }
}
