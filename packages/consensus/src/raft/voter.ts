/**
 * The receiver of RequestVote (sections 5.2 and 5.4.1 of the Raft paper).
 *
 * 1. A server votes for at most one candidate per term, and the vote is on disk before the answer is sent.
 * 2. It votes only for a candidate whose log is at least as up to date as its own.
 */
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { ServerState } from '../replication/network/messages.ts'
import type { Server } from '../replication/protocol.ts'

export class Voter {
  readonly #server: Server

  constructor(server: Server) {
    this.#server = server
  }

  /** A zxid is a term and a position in it, so comparing last zxids is the paper's test. */
  isUpToDate(candidate: ServerState): boolean {
    if (candidate.lastZxid < this.#server.log.lastZxid) codeProbe('raft.shorter-log-refused')
    return candidate.lastZxid >= this.#server.log.lastZxid
  }

  vote(candidateId: number, candidate: ServerState, answer: (isGranted: boolean) => void): void {
    const { state } = this.#server
    const { epoch: term, votedFor } = state.current
    const isFree =
      candidate.epoch > term ||
      (candidate.epoch === term && (votedFor === -1 || votedFor === candidateId))
    const isGranted = isFree && this.isUpToDate(candidate)
    if (isGranted) state.vote(candidate.epoch, candidateId)
    else if (candidate.epoch > term) state.update({ epoch: candidate.epoch, votedFor: -1 })
    state.whenDurable(() => answer(isGranted))
  }
}
