/**
 * Delays a leader's refusals of sessions, and its grants of longer timeouts, until its leadership is confirmed.
 *
 * A learner receives the answers about a session in the order in which it asked. An answer that could be sent at once therefore waits for
 * the session's pending refusals.
 *
 * Compatibility: an Apache ZooKeeper leader refuses at once, even if it has been deposed and does not know it yet. It does not know the
 * sessions that its successor created, so their clients lose live sessions. In Quorate a quorum confirms the leader first.
 */
import type { LeaderTerm } from '@quorate/consensus'
import type { SessionId } from '@quorate/protocol'

export class SessionRefusals {
  readonly #term: Pick<LeaderTerm, 'confirmLeadership'>
  /** Refusals that are not confirmed yet. */
  readonly #countBySession = new Map<SessionId, number>()

  constructor(term: Pick<LeaderTerm, 'confirmLeadership'>) {
    this.#term = term
  }

  delay(id: SessionId, answer: () => void): void {
    this.#countBySession.set(id, (this.#countBySession.get(id) ?? 0) + 1)
    this.#term.confirmLeadership(() => {
      const left = this.#countBySession.get(id)! - 1
      if (left === 0) this.#countBySession.delete(id)
      else this.#countBySession.set(id, left)
      answer()
    })
  }

  /** Calls `answer` at once, or after the session's pending refusals. Confirmations arrive in the order in which they were requested. */
  answer(id: SessionId, answer: () => void): void {
    if (this.#countBySession.has(id)) this.#term.confirmLeadership(answer)
    else answer()
  }
}
