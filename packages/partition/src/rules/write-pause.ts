/** A leader's pause of all changes, for a consistent backup. It is held in memory, so it ends with the term. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { StatZxid } from '../model/records.ts'

export interface Pause {
  readonly id: string
  readonly pausedAt: StatZxid
  readonly untilMs: number
  isResumed: boolean
}

const pausesKept = 16

export class WritePause {
  readonly #clock: { readonly nowMs: number }
  /** Oldest first. Only the last one can be active; the others answer repeated commands. */
  #pauses: readonly Pause[] = []

  constructor(clock: { readonly nowMs: number }) {
    this.#clock = clock
  }

  get current(): Pause | undefined {
    const last = this.#pauses.at(-1)
    const isInForce = last !== undefined && !last.isResumed && this.#clock.nowMs < last.untilMs
    return isInForce ? last : undefined
  }

  find(id: string): Pause | undefined {
    return this.#pauses.find((pause) => pause.id === id)
  }

  begin(id: string, { pausedAt, durationMs }: { pausedAt: StatZxid; durationMs: number }): void {
    assertInvariant(this.current === undefined, 'a group has one pause at a time', id)
    const pause = { id, pausedAt, untilMs: this.#clock.nowMs + durationMs, isResumed: false }
    this.#pauses = [...this.#pauses, pause].slice(-pausesKept)
  }
}
