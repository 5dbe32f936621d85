/**
 * The engine of a standalone server: its own disk is the quorum, and it always leads.
 *
 * 1. A proposal is delivered only after the fsync that covers it.
 * 2. One fsync is in flight at a time. Proposals appended meanwhile share the next one (group commit).
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { ConsensusEffects, ConsensusEngine, Proposal } from '../engine/terms.ts'
import { ProposalMemory } from '../parts/log/proposal-memory.ts'

export class StandaloneEngine implements ConsensusEngine {
  readonly role = 'leading'
  /** There are no followers, so none delivers early. */
  readonly offeredZxid = 0
  readonly #effects: ConsensusEffects
  readonly #undelivered: Proposal[] = []
  /** Pending confirmations, ordered by the zxid that must be delivered first. */
  readonly #confirmations: { readonly after: Zxid; readonly confirmed: () => void }[] = []
  readonly #memory = new ProposalMemory()
  #lastZxid: Zxid
  #deliveredZxid: Zxid = -1
  #isSyncing = false

  /** @param lastZxid the last zxid recovered from disk */
  constructor(lastZxid: Zxid, effects: ConsensusEffects) {
    this.#lastZxid = lastZxid
    this.#effects = effects
  }

  get epoch(): number {
    return epochOf(this.#lastZxid)
  }

  get lastZxid(): Zxid {
    return this.#lastZxid
  }

  /** As in a standalone Apache ZooKeeper server, the counter carries into the epoch, because no election can start a new one. */
  nextZxid(): Zxid {
    return this.#lastZxid + 1
  }

  submit({ zxid, bytes }: Proposal): void {
    if (zxid !== this.nextZxid())
      throw new Error(`a proposal has zxid ${zxid}; expected ${this.nextZxid()}`)
    const proposal = { zxid, bytes: this.#memory.copy(zxid, bytes, 0, bytes.length) }
    this.#lastZxid = zxid
    this.#undelivered.push(proposal)
    this.#effects.append(proposal)
  }

  turnEnded(): void {
    this.#memory.turnEnded(this.#deliveredZxid, false)
    if (this.#isSyncing || this.#undelivered.length === 0) return
    this.#isSyncing = true
    this.#effects.sync(this.#lastZxid)
  }

  synced(upTo: Zxid): void {
    assertInvariant(
      upTo <= this.#lastZxid,
      'an fsync covers only what was submitted',
      upTo,
      this.#lastZxid,
    )
    this.#isSyncing = false
    const waiting = this.#confirmations
    let confirmedCount = 0
    let count = 0
    while (count < this.#undelivered.length && this.#undelivered[count]!.zxid <= upTo) {
      const proposal = this.#undelivered[count++]!
      this.#effects.deliver(proposal)
      this.#deliveredZxid = proposal.zxid
      // Confirm before delivering the next proposal, so that each caller sees exactly the state that it waited for.
      while (
        waiting[confirmedCount] !== undefined &&
        waiting[confirmedCount]!.after <= proposal.zxid
      )
        waiting[confirmedCount++]!.confirmed()
    }
    this.#undelivered.splice(0, count)
    waiting.splice(0, confirmedCount)
  }

  confirmLeadership(confirmed: () => void): void {
    if (this.#undelivered.length === 0) confirmed()
    else this.#confirmations.push({ after: this.#lastZxid, confirmed })
  }

  catchUp(reached: () => void): void {
    reached()
  }

  shareBacklog(isBehind: boolean): boolean {
    return isBehind
  }

  /** There are no learners to answer. */
  answerSync(): void {}

  answerRevalidation(): void {}

  planReconfiguration(): number {
    return ErrorCode.Unimplemented
  }
}
