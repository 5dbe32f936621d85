/**
 * Confirms that this server still leads, for reads that must not be stale (ReadIndex; Ongaro's dissertation, section 6.4).
 *
 * Pings are numbered in rounds. A follower stops answering before it votes in a later epoch, so if a majority answers a round that was
 * sent after a read arrived, no other leader existed at that time. Reads that arrive while a round is in flight share the next one.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Server } from '../protocol.ts'
import type { Peers } from './peers.ts'

interface Read {
  readonly round: number
  /** Everything up to here must have been delivered. */
  readonly after: Zxid
  readonly confirmed: () => void
}

export class ReadIndex {
  /** The last round that was sent. */
  round = 0
  readonly #server: Server
  readonly #peers: Peers
  #confirmedRound = 0
  /** In order of round. */
  #reads: Read[] = []

  constructor(server: Server, peers: Peers) {
    this.#server = server
    this.#peers = peers
  }

  get pendingCount(): number {
    return this.#reads.filter(({ after }) => after >= 0).length
  }

  ask(confirmed: () => void, after: Zxid): void {
    this.#reads.push({ round: this.round + 1, after, confirmed })
  }

  /** Pings every peer. This is also the heartbeat. @returns the round */
  pingAll(): number {
    this.round++
    for (const peer of this.#peers.all) peer.ping(this.round)
    return this.round
  }

  isConfirmed(round: number): boolean {
    return this.#peers.isQuorum((peer) => peer.answeredRound >= round)
  }

  /** Starts a round if reads wait for one, and answers those that are confirmed. */
  turnEnded(): void {
    if (this.#reads.length === 0) return
    this.#advance()
    const isInFlight = this.#reads.some(
      ({ round }) => round > this.#confirmedRound && round <= this.round,
    )
    if (!isInFlight && this.#reads.at(-1)!.round > this.round) {
      this.pingVoters()
      this.#advance()
    }
    assertInvariant(this.#confirmedRound <= this.round, 'only a round that was sent is confirmed')
    const { lastDelivered } = this.#server.log.window
    const isDue = ({ round, after }: Read): boolean =>
      round <= this.#confirmedRound && after <= lastDelivered
    const due = this.#reads.filter(isDue)
    if (due.length > 0) this.#reads = this.#reads.filter((read) => !isDue(read))
    for (const { confirmed } of due) confirmed()
  }

  #advance(): void {
    for (const { round } of this.#reads) {
      if (round <= this.#confirmedRound) continue
      if (round > this.round || !this.isConfirmed(round)) return
      this.#confirmedRound = round
    }
  }

  pingVoters(): void {
    const { quorums } = this.#server.configurations.latest
    this.round++
    for (const peer of this.#peers.all) if (quorums.isVoter(peer.serverId)) peer.ping(this.round)
  }
}
