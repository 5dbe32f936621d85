import { OpCode } from '@quorate/protocol/client/op-code'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import type { Fired } from '../../history/member-observation.ts'
import type { Observation } from '../../history/observation.ts'
import { CommittedCursor, type TxnChronicle } from '../../history/txn-chronicle.ts'
import { effectiveBodies } from '../../history/txn-steps.ts'
import type { Checker } from '../checker.ts'
import { claimsIn } from './single-firings.ts'

/**
 * A job with a period keeps its rate, by the times of its committed transactions. A stretch ends when those times go back, and the rules
 * then start again.
 *
 * 1. Any n + 1 claims in a stretch span at least n − ½ periods.
 * 2. The job is not stuck. Once a call has lost, a call that starts two periods later wins, unless the record has changed in between. This
 *    also holds after any fault and after any jump of a clock.
 */
export class PeriodicFirings implements Checker {
  readonly name = 'periodic-firings'
  readonly reads: Checker['reads'] = ['fired']
  readonly #cursor: CommittedCursor
  readonly #path: string
  readonly #everyMs: number
  readonly #keys = new Set<string>()
  /** The time of the job's latest transaction. */
  #timeMs = -Infinity
  /** When the next claim is due at the earliest. */
  #dueMs = -Infinity
  /** Since the record's last change in this stretch: the time after which each process has started its next call. */
  readonly #askedAfterMsById = new Map<string, number>()
  /** Since then: the time by which a call had lost. */
  #lostByMs = Infinity

  constructor(chronicle: TxnChronicle, job: { readonly path: string; readonly everyMs: number }) {
    this.#cursor = new CommittedCursor(chronicle)
    this.#path = job.path
    this.#everyMs = job.everyMs
  }

  observe(observation: Observation): string | undefined {
    if (observation.type !== 'fired' || observation.path !== this.#path) return undefined
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next())
      for (const body of effectiveBodies(next.txn)) {
        const problem = this.#committed(body, next.txn.header.time)
        if (problem !== undefined) return problem
      }
    return this.#fired(observation)
  }

  #committed(body: TxnBody, timeMs: number): string | undefined {
    if (body.type !== OpCode.setData || !body.path.startsWith(`${this.#path}/`)) return undefined
    const isRecord = body.path === `${this.#path}/firings`
    if (timeMs < this.#timeMs) this.#dueMs = -Infinity
    if (timeMs < this.#timeMs || isRecord) {
      this.#askedAfterMsById.clear()
      this.#lostByMs = Infinity
    }
    this.#timeMs = timeMs
    const last = isRecord && body.data !== null ? claimsIn(body.data).at(-1) : undefined
    if (last === undefined || this.#keys.has(last.key)) return undefined
    this.#keys.add(last.key)
    const earlyMs = this.#dueMs - timeMs
    this.#dueMs = Math.max(this.#dueMs, timeMs) + this.#everyMs
    if (earlyMs <= this.#everyMs / 2) return undefined
    return `${last.id} claims the firing ${last.key} ${earlyMs} ms before it is due, with a period of ${this.#everyMs} ms`
  }

  #fired({ id, hasRun }: Fired): string | undefined {
    const askedAfterMs = this.#askedAfterMsById.get(id)
    this.#askedAfterMsById.set(id, this.#timeMs)
    if (hasRun || askedAfterMs === undefined) return undefined
    this.#lostByMs = Math.min(this.#lostByMs, this.#timeMs)
    const idleMs = askedAfterMs - this.#lostByMs
    if (idleMs <= 2 * this.#everyMs) return undefined
    return `${id} does not run the job, although nobody has run it for ${idleMs} ms, with a period of ${this.#everyMs} ms`
  }
}
