/**
 * Tracks instances that are skipped for a while after errors (Curator's DownInstancePolicy). Their nodes still exist: a live session does
 * not mean that the service works, or that this process can reach it.
 */
import type { Clock } from '@quorate/client/core'

/** When a provider skips an instance that has caused errors. If that would leave no instance, it skips none. */
export interface DownPolicy {
  /** The number of errors within {@link forMs} after which the instance is skipped. Default 2. */
  readonly errorsMax?: number
  /**
   * The time from an instance's first error until its error count is reset and it is used again, in
   * ms. Default 30,000.
   */
  readonly forMs?: number
}

interface Errors {
  readonly sinceMs: number
  count: number
}

export class DownInstances {
  readonly #clock: Clock
  readonly #errorsMax: number
  readonly #forMs: number
  readonly #errorsById = new Map<string, Errors>()

  constructor(clock: Clock, { errorsMax = 2, forMs = 30_000 }: DownPolicy) {
    this.#clock = clock
    this.#errorsMax = errorsMax
    this.#forMs = forMs
  }

  note(id: string): void {
    this.#forget()
    const errors = this.#errorsById.get(id)
    if (errors === undefined) this.#errorsById.set(id, { sinceMs: this.#clock.nowMs(), count: 1 })
    else errors.count++
  }

  /** The ids of the instances that are skipped now. */
  ids(): ReadonlySet<string> {
    this.#forget()
    const ids = new Set<string>()
    for (const [id, { count }] of this.#errorsById) if (count >= this.#errorsMax) ids.add(id)
    return ids
  }

  #forget(): void {
    const untilMs = this.#clock.nowMs() - this.#forMs
    for (const [id, { sinceMs }] of this.#errorsById)
      if (sinceMs <= untilMs) this.#errorsById.delete(id)
  }
}
