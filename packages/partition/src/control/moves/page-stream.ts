/** Carries the pages of one export to the target of a move, with a few imports in flight. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Attempt, Calls } from '../../model/commands.ts'
import type { Move, StatZxid } from '../../model/records.ts'
import { type RetryOptions, StepFailed } from '../caller.ts'
import { type ControlParts, defaultRetry } from '../control-parts.ts'

const importsInFlightMax = 4
/** If the backlog has not shrunk for this many pages, clients write faster than the copy runs, and only a freeze lets it finish. */
const stalledPagesMax = 16

export class PageStream {
  /** The pages sent in the current attempt. */
  pageCount = 0
  readonly #parts: ControlParts
  readonly #move: Move
  readonly #id: Zxid
  #current: Attempt
  #sequence = 0
  /** Oldest first. Each resolves to its failure, if any. */
  #imports: Promise<unknown>[] = []

  constructor(parts: ControlParts, move: Move, first: Attempt) {
    this.#parts = parts
    this.#move = move
    this.#id = first.attempt
    this.#current = first
  }

  get attempt(): Zxid {
    return this.#current.attempt
  }

  /** The target has kept the copy for this attempt. */
  continueIn(attempt: Attempt): void {
    assertInvariant(this.#imports.length === 0, 'an attempt inherits no imports in flight')
    this.#current = attempt
    this.pageCount = 0
  }

  /** Copies until little is left, while clients keep writing. @throws StepFailed */
  async catchUp(): Promise<void> {
    let remainingMin = Infinity
    for (let stalled = 0; stalled < stalledPagesMax; stalled++) {
      const { remainingCount, isWalked } = await this.#forward(defaultRetry)
      if (remainingCount === 0) break
      if (!isWalked || remainingCount < remainingMin) stalled = 0
      if (isWalked) remainingMin = Math.min(remainingMin, remainingCount)
    }
    await this.#settle(0)
  }

  /** Copies the rest of a frozen unit. @throws StepFailed */
  async drain(frozenAt: StatZxid, retry: RetryOptions): Promise<void> {
    for (;;) {
      const { remainingCount, position } = await this.#forward(retry)
      if (position < frozenAt) throw new StepFailed('stale', 'The exporting replica is behind.')
      if (remainingCount === 0) return this.#settle(0)
    }
  }

  close(): void {
    const args = { unit: this.#current.unit, id: this.#id }
    void this.#parts.caller.call(this.#move.from, 'endExport', args, { timeoutMs: 1_000 })
  }

  async #forward(retry: RetryOptions): Promise<Calls['exportPage']['result']> {
    const { caller, observer } = this.#parts
    const { unit } = this.#current
    const query = { unit, id: this.#id, sequence: this.#sequence++ }
    const { from, to } = this.#move
    const { value, payload } = await caller.callOrThrow(from, 'exportPage', query, retry)
    if (payload === undefined || payload.length === 0) return value
    await this.#settle(importsInFlightMax - 1)
    observer?.('import', unit)
    const args = { ...this.#current, page: this.pageCount++ }
    const result = caller.callOrThrow(to, 'importPage', args, { ...retry, payload })
    this.#imports.push(result.catch((error: unknown) => error))
    return value
  }

  async #settle(inFlightMax: number): Promise<void> {
    while (this.#imports.length > inFlightMax) {
      const result = await this.#imports.shift()
      if (result instanceof Error) throw result
    }
  }
}
