/**
 * Keeps two servers from answering each other's answers forever. That happens when they disagree about who votes: while looking, each
 * mistakes the other's answer for a query.
 *
 * 1. The same answer to the same notification is sent once per {@link RecentAnswers} window. No server depends on a second answer:
 *    notifications are repeated at longer intervals, and one lost with a connection is resent on the next connection.
 */
import type { Notification } from '@quorate/protocol/peer/notification'
import type { Vote } from './vote.ts'

/** More than any ensemble has servers. Beyond that, the oldest answer is evicted. */
const answersMax = 256

interface Answer {
  readonly heard: Notification
  readonly vote: Vote
  readonly atMs: number
}

export class RecentAnswers {
  readonly #windowMs: number
  readonly #answerById = new Map<number, Answer>()

  constructor(windowMs: number) {
    this.#windowMs = windowMs
  }

  /** Whether to answer `heard` with `vote`. If so, the answer is recorded. */
  isDue(to: number, answer: Answer): boolean {
    const last = this.#answerById.get(to)
    if (
      last !== undefined &&
      answer.atMs - last.atMs < this.#windowMs &&
      isSameVote(last.vote, answer.vote) &&
      isSameNotification(last.heard, answer.heard)
    ) {
      return false
    }
    this.#answerById.delete(to)
    this.#answerById.set(to, answer)
    if (this.#answerById.size > answersMax) {
      for (const oldest of this.#answerById.keys()) {
        this.#answerById.delete(oldest)
        break
      }
    }
    return true
  }

  clear(): void {
    this.#answerById.clear()
  }
}

function isSameVote(one: Vote, other: Vote): boolean {
  return (
    one.leader === other.leader &&
    one.zxid === other.zxid &&
    one.round === other.round &&
    one.peerEpoch === other.peerEpoch
  )
}

function isSameNotification(one: Notification, other: Notification): boolean {
  return (
    one.state === other.state &&
    one.leader === other.leader &&
    one.zxid === other.zxid &&
    one.electionEpoch === other.electionEpoch &&
    one.peerEpoch === other.peerEpoch
  )
}
