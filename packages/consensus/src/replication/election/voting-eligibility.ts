/**
 * Decides whether this server may vote or be a candidate. Raft and Paxos share these rules.
 *
 * A server with an empty disk cannot tell whether it is new or has lost its votes and acknowledged entries. So it takes part only in
 * the first election of a new ensemble, which it recognises by a candidate without a consensus ID. Otherwise it waits until a leader
 * admits it (see leader/vote-restoration.ts).
 */
import { epochOf } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { epochLimit } from '../../engine/hard-state.ts'
import type { ClusterIdentity, ServerState } from '../network/messages.ts'
import type { Server } from '../protocol.ts'
import { electionStepMs, jittered } from './timing.ts'

const backoffTicksMax = 2
/** Long enough for two rounds of polls, in multiples of `electionStepMs`. */
const abstentionSteps = 10

export class VotingEligibility {
  readonly #server: Server
  #epochHeard = 0
  /** A peer has a final consensus ID, so the ensemble already exists. */
  #hasSeenCluster = false
  #lostCount = 0
  #servedEpoch = 0
  #givesWayUntilMs = Number.NEGATIVE_INFINITY
  #abstainsUntilMs = Number.NEGATIVE_INFINITY

  constructor(server: Server) {
    this.#server = server
  }

  /** The epoch of this server's next campaign. The log can be newer than the hard state if only `dataDir` was restored from a backup. */
  get nextEpoch(): number {
    const { state, log } = this.#server
    return Math.max(this.#epochHeard, state.current.epoch, epochOf(log.lastZxid)) + 1
  }

  /** This server has not served in its epoch, so a candidate may still be about to lead it. */
  get isEpochOpen(): boolean {
    return this.#server.state.current.epoch > this.#servedEpoch
  }

  get lostCount(): number {
    return this.#lostCount
  }

  /** The server has no vote until a leader admits it. */
  get mustJoin(): boolean {
    const { isBlank, current } = this.#server.state
    if (!isBlank) return current.standing === 'joining'
    return this.#hasSeenCluster && this.#server.options.isNewServer !== true
  }

  get mayCampaign(): boolean {
    const { options, ports, state, configurations } = this.#server
    if (options.isDiskless || this.mustJoin || !state.isDurable) return false
    if (this.#hasSeenCluster && state.current.clusterId === '') return false
    if (ports.clock.nowMs < this.#givesWayUntilMs || this.nextEpoch >= epochLimit) return false
    // A voter that is being removed may still campaign, because its log may be the only one that holds the removal.
    const { latest, committed } = configurations
    return latest.quorums.isVoter(options.serverId) || committed.quorums.isVoter(options.serverId)
  }

  heard(sender: ServerState): void {
    this.#epochHeard = Math.max(this.#epochHeard, sender.epoch)
    this.#hasSeenCluster ||= sender.isClusterFinal
  }

  /** The server's own role is not considered: an observer may not know yet that it has been promoted. */
  mayVoteFor(candidate: ServerState): boolean {
    const { options, ports, state } = this.#server
    if (ports.clock.nowMs < this.#abstainsUntilMs) return false
    if (this.mustJoin) codeProbe('replication.emptied-server-withholds-vote')
    if (options.isDiskless || this.mustJoin || !this.mayFollow(candidate)) return false
    return !state.isBlank || candidate.clusterId === '' || options.isNewServer === true
  }

  /** Once this server's consensus ID is final, it follows only a leader with that ID. Every legitimate leader has it. */
  mayFollow(leader: ClusterIdentity): boolean {
    const { clusterId, isClusterFinal } = this.#server.state.identity
    return !isClusterFinal || leader.clusterId === clusterId
  }

  /** Each campaign raises the epoch, so a server that keeps losing waits longer each time. A single split vote causes no delay. */
  campaignLost(): void {
    const { options, ports } = this.#server
    if (this.#lostCount++ === 0) return
    const backoffMs = electionStepMs(options) * 2 ** Math.min(this.#lostCount - 2, 16)
    this.giveWay(
      jittered(Math.min(backoffMs, backoffTicksMax * options.tickTimeMs), ports.random()),
    )
  }

  /** If the next leader fails soon, this server may have the longest log, so it stops giving way. */
  termStarted(): void {
    this.#lostCount = 0
    this.#servedEpoch = this.#server.state.current.epoch
    this.giveWay(0)
    this.#abstainsUntilMs = Number.NEGATIVE_INFINITY
  }

  /**
   * This server has lost its quorum with entries that it could not replicate, perhaps because its links drop large packets. Its log would
   * win the next election and stall that term too, so the others get a moment to elect a leader without it.
   */
  abstain(): void {
    codeProbe('replication.deposed-leader-abstains')
    this.giveWay(abstentionSteps * electionStepMs(this.#server.options))
    this.#abstainsUntilMs = this.#givesWayUntilMs
  }

  giveWay(durationMs: number): void {
    this.#givesWayUntilMs = this.#server.ports.clock.nowMs + durationMs
  }
}
