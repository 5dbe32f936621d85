/**
 * Gives a vote to a server that started with an empty disk. It may have lost its disk, and with it three things:
 *
 * 1. Entries that it had acknowledged. It must first have made durable everything that this leader had when it connected.
 * 2. A vote for a later leader. A majority that does not include it must first confirm that this server still leads.
 * 3. A vote for a candidate that is still counting. Either every other voter confirms this leader, so that there is no such
 *    candidate, or the longest candidacy must have passed before the confirmation.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { candidacyLimitMs } from '../election/timing.ts'
import { Message } from '../network/messages.ts'
import type { Server } from '../protocol.ts'
import type { Peer } from './peer.ts'
import type { Peers } from './peers.ts'
import type { ReadIndex } from './read-index.ts'

interface Applicant {
  readonly sinceMs: number
  readonly zxid: Zxid
  /** The number of the first round of pings after the applicant connected. */
  readonly round: number
  /** The first round of pings after every candidacy that the applicant may have voted in has timed out. */
  lateRound: number | undefined
  isInvited: boolean
}

export class VoteRestoration {
  readonly #server: Server
  readonly #peers: Peers
  readonly #reads: ReadIndex
  readonly #applicantByPeer = new Map<Peer, Applicant>()

  constructor(server: Server, peers: Peers, reads: ReadIndex) {
    this.#server = server
    this.#peers = peers
    this.#reads = reads
  }

  /** Called for every peer that connects, because admitting a server with an empty disk may depend on this peer's ping response. */
  connected(peer: Peer): void {
    const { ports, log } = this.#server
    const round = this.#reads.round + 1
    if (peer.join.isJoining && !peer.join.isDiskless)
      this.#applicantByPeer.set(peer, {
        sinceMs: ports.clock.nowMs,
        zxid: log.lastZxid,
        round,
        lateRound: undefined,
        isInvited: false,
      })
    if (this.#applicantByPeer.size > 0) this.#reads.pingAll()
  }

  left(peer: Peer): void {
    this.#applicantByPeer.delete(peer)
  }

  /** Whether the peer is about to be admitted. It then starts to serve as a voter, not before. */
  isImminent(peer: Peer): boolean {
    return this.#applicantByPeer.has(peer) && this.#isUnanimous(peer, () => true)
  }

  /** Admits the applicants that qualify. Called once the leader is established. */
  review(): void {
    if (this.#applicantByPeer.size === 0) return
    const { ports, options } = this.#server
    for (const [peer, applicant] of this.#applicantByPeer) {
      if (ports.clock.nowMs - applicant.sinceMs > candidacyLimitMs(options))
        applicant.lateRound ??= this.#reads.round + 1
      if (
        applicant.isInvited ||
        peer.ackedZxid < applicant.zxid ||
        !this.#isConfirmed(peer, applicant)
      )
        continue
      if (isSimulated())
        assertInvariant(this.#reads.isConfirmed(applicant.round), 'a quorum confirms an admission')
      codeProbe('replication.admission-begins')
      applicant.isInvited = true
      peer.feed.send(Message.admit, 0)
    }
  }

  /** The peer has stored its admission on disk. Only now does it count in quorums, since a reconfiguration may rely on its vote. */
  stored(peer: Peer): void {
    const { serverId } = peer
    if (this.#applicantByPeer.get(peer)?.isInvited !== true)
      return peer.channel.fail('it claims an admission that it was not given')
    this.#applicantByPeer.delete(peer)
    assertInvariant(!peer.isCounted && !peer.join.isDiskless, 'only a joining server is admitted')
    peer.isCounted = true
    this.#server.ports.report({
      level: 'info',
      code: 'SERVER_ADMITTED',
      message: `server ${serverId} started with an empty data directory and has caught up`,
      fields: { serverId },
    })
  }

  #isConfirmed(peer: Peer, { round, lateRound }: Applicant): boolean {
    if (lateRound !== undefined && this.#reads.isConfirmed(lateRound)) return true
    return (
      this.#reads.isConfirmed(round) &&
      this.#isUnanimous(peer, (voter) => voter.answeredRound >= round)
    )
  }

  /** Whether all other voters are connected and satisfy `isIn`. Always true for a non-voter, whose vote no candidate can have counted. */
  #isUnanimous(applicant: Peer, isIn: (voter: Peer) => boolean): boolean {
    const { configurations, options } = this.#server
    const { quorums } = configurations.latest
    if (!quorums.isVoter(applicant.serverId)) return true
    return quorums.voterIds.every((id) => {
      if (id === options.serverId || id === applicant.serverId) return true
      const voter = this.#peers.get(id)
      return voter !== undefined && isIn(voter)
    })
  }
}
