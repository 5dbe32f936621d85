/**
 * The acceptor. Its state is the promised ballot, the log, and the ballot in which that log was accepted.
 *
 * 1. A ballot is promised to one proposer only, so ballots need not contain a server ID. The promise is on disk before it is sent.
 * 2. A ballot is stored as accepted only when the proposer's whole initial log is durable here. In the other order, a crash would
 *    leave a short log with a high ballot, and the next proposer would prefer it to the logs that hold the chosen entries.
 * 3. Nothing is acknowledged in a ballot before that ballot is stored as accepted.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { DurableState } from '../replication/durable-state.ts'
import type { DurablePrefix, Server } from '../replication/protocol.ts'

export class Acceptor {
  readonly #state: DurableState
  /** The accepted ballot that is known to be on disk. */
  #storedBallot: number

  constructor({ state }: Server) {
    this.#state = state
    this.#storedBallot = state.current.acceptedEpoch
  }

  hasPromised(proposerId: number, ballot: number): boolean {
    const { epoch, votedFor } = this.#state.current
    return epoch === ballot && votedFor === proposerId
  }

  /** Phase 1b. */
  prepare(proposerId: number, ballot: number, answer: (isPromised: boolean) => void): void {
    const state = this.#state
    if (ballot > state.current.epoch) state.vote(ballot, proposerId)
    const isPromised = this.hasPromised(proposerId, ballot)
    state.whenDurable(() => answer(isPromised))
  }

  /** Phase 2b. @returns whether Accepted may be sent for the prefix; if not, `retry` is called when the ballot is on disk */
  accept({ epoch: ballot, startZxid, durableZxid }: DurablePrefix, retry: () => void): boolean {
    const state = this.#state
    assertInvariant(
      ballot === state.current.epoch,
      'an acceptor accepts only in the ballot that it has promised',
      ballot,
      state.current.epoch,
    )
    if (this.#storedBallot === ballot) return true
    if (durableZxid < startZxid) codeProbe('paxos.acceptance-waits-for-log')
    if (durableZxid < startZxid) return false
    state.update({ acceptedEpoch: ballot })
    state.whenDurable(() => {
      this.#storedBallot = Math.max(this.#storedBallot, ballot)
      retry()
    })
    return false
  }
}
