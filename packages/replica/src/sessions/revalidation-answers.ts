/**
 * Keeps a leader's answers to revalidations in order, although some of them wait until a quorum has confirmed the leader.
 *
 * 1. A learner receives the answers about one session in the order in which it asked.
 * 2. A learner that sets `needsOrderedRevalidations` receives all of its answers in that order.
 */
import type { Learner } from '@quorate/consensus/engine/terms'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { Queue } from '../collections/queue.ts'

interface Answer {
  isReady: boolean
  readonly send: () => void
}

export class RevalidationAnswers {
  readonly #waitingByScope = new Map<Learner | SessionId, Queue<Answer>>()

  /** Reserves the answer's place. @returns the function to call when the answer may be sent */
  reserve(learner: Learner, id: SessionId, send: () => void): () => void {
    const scope = learner.needsOrderedRevalidations ? learner : id
    const waiting = this.#waitingByScope.get(scope) ?? new Queue<Answer>()
    const answer: Answer = { isReady: false, send }
    waiting.push(answer)
    this.#waitingByScope.set(scope, waiting)
    return () => {
      assertInvariant(!answer.isReady, 'each revalidation is answered once')
      assertInvariant(
        this.#waitingByScope.get(scope) === waiting,
        'a waiting answer keeps its place',
      )
      answer.isReady = true
      while (waiting.first?.isReady === true) waiting.shift()!.send()
      if (waiting.length === 0) this.#waitingByScope.delete(scope)
    }
  }
}
