/**
 * A server without a leader. It polls the voters until one of them says that it leads, or until a majority would support this server
 * (Raft's pre-vote). Only then does it raise its epoch, so an isolated server neither wastes epochs nor deposes a leader on its return.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import { epochLimit } from '../../engine/hard-state.ts'
import type { Appointment } from '../../engine/peer-link.ts'
import type { RoleLife } from '../../parts/role-life.ts'
import type { Member, Membership } from '../../quorum/membership.ts'
import { type Answer, hasBetterLog, QuestionKind, type ServerState } from '../network/messages.ts'
import type { Activity, Server } from '../protocol.ts'
import { waitingToJoin } from '../../parts/catch-up/waiting-to-join.ts'
import type { VotingEligibility } from './voting-eligibility.ts'
import { Poll } from './poll.ts'
import { electionStepMs, jittered, pollPauseMsMax } from './timing.ts'

export interface FoundLeader {
  readonly member: Member
  readonly epoch: number
  /** Default: the quorum port. */
  readonly port?: 'election'
}

export interface SearchParts {
  readonly life: RoleLife
  readonly eligibility: VotingEligibility
  readonly delayMs: number
  /** Whether the last attempt to connect to this leader failed. Such a leader is tried again only if no other can be elected. */
  readonly isUnreachable: (leader: FoundLeader) => boolean
  /** That leader, if the attempt found its quorum port blocked. */
  readonly blockedId: number | undefined
  readonly found: (leader: FoundLeader) => void
  readonly supported: () => void
}

export class LeaderSearch implements Activity {
  readonly state = 'looking'
  readonly #server: Server
  readonly #parts: SearchParts
  readonly #startedMs: number
  #roundCount = 0
  #poll: Poll | undefined
  #nextRound: Appointment | undefined
  #supporters = new Set<number>()
  readonly #answerers = new Set<number>()
  /** The servers that had a leader when they answered in the last round. */
  readonly #followers = new Set<number>()
  /** The supporter with the best log, if that is better than this server's. Only Paxos has such supporters. */
  #ahead: { readonly state: ServerState; readonly membership: Membership } | undefined
  /** Another server is likely to win: this one skips a round. */
  #yields = false
  #hasYielded = false
  #isOtherCampaigning = false
  /** Runs while a majority's support is not enough, because the answer of a server that is campaigning may be the last to arrive. */
  #rivalWait: Appointment | undefined
  #unreachable: FoundLeader | undefined

  constructor(server: Server, parts: SearchParts) {
    this.#server = server
    this.#parts = parts
    this.#startedMs = server.ports.clock.nowMs
  }

  start(): void {
    const { life, delayMs } = this.#parts
    const { state } = this.#server
    state.whenDurable(() => {
      if (!life.isOver) life.after(delayMs + state.voteGraceMs, () => this.#beginRound())
    })
  }

  /** This server has granted another server's pre-vote. If two servers grant each other's at once, the lower ID skips a round. */
  supportedOther(serverId: number): void {
    const isProbing = this.#poll?.isOpen === true
    if (!this.#hasYielded && (!isProbing || serverId > this.#server.options.serverId))
      this.#yields = true
  }

  /**
   * Another server is searching too, and this one does not support it. If it refused the last poll only because it still had a leader, it
   * is asked again at once: two followers never notice a silent leader at quite the same time.
   */
  searcherHeard(serverId: number): void {
    if (!this.#followers.has(serverId) || this.#unreachable !== undefined) return
    this.#poll?.close()
    this.#nextRound?.cancel()
    this.#beginRound()
  }

  #beginRound(hasAwaitedRivals = false): void {
    const { options, configurations } = this.#server
    const { life, eligibility } = this.#parts
    if (isSimulated()) assertInvariant(this.#poll?.isOpen !== true, 'one poll is open at a time')
    this.#supporters = new Set([options.serverId])
    this.#followers.clear()
    this.#ahead = undefined
    this.#isOtherCampaigning = false
    if (!hasAwaitedRivals) this.#awaitRivals()
    this.#poll = new Poll(this.#server, {
      life,
      kind: eligibility.mayCampaign && !this.#yields ? QuestionKind.probe : QuestionKind.discover,
      limitMs: options.tickTimeMs,
      lostCount: 0,
      answered: (from, answer) => this.#take(from, answer),
      ended: () => this.#endRound(),
    })
    this.#poll.askVoters(configurations.latest)
    this.#poll.askVoters(configurations.committed)
  }

  #awaitRivals(): void {
    const { life, eligibility } = this.#parts
    if (!eligibility.isEpochOpen) return
    this.#rivalWait?.cancel()
    this.#rivalWait = life.after(pollPauseMsMax(this.#server.options), () => {
      this.#rivalWait = undefined
      if (this.#poll?.isOpen !== true || !this.#isSupported) return
      // Meanwhile, the supporters may have elected a rival that this server cannot reach.
      this.#poll.close()
      this.#beginRound(true)
    })
  }

  #take(from: number, { isGranted, sender }: Answer): void {
    this.#answerers.add(from)
    if (isGranted) this.#addSupporter(from, sender)
    if (sender.leaderId !== -1) this.#followers.add(from)
    this.#isOtherCampaigning ||= sender.isCampaigning
    const member = sender.leaderId === -1 ? undefined : leaderOf(this.#server, sender)
    if (member !== undefined && member.id !== from) this.#poll?.ask(member)
    else if (member !== undefined && this.#mayFollow(sender)) {
      const leader = { member, epoch: sender.epoch }
      if (!this.#parts.isUnreachable(leader)) return this.#parts.found(leader)
      this.#unreachable = leader
    }
    if (this.#rivalWait === undefined) this.#campaignIfSupported()
  }

  #campaignIfSupported(): void {
    // A server without a consensus ID waits for all answers: any of them may show that the ensemble already exists.
    if (this.#server.state.current.clusterId !== '' && this.#isSupported) this.#parts.supported()
  }

  #addSupporter(serverId: number, state: ServerState): void {
    const { configurations } = this.#server
    this.#supporters.add(serverId)
    if (!hasBetterLog(state, this.#ahead?.state ?? this.#server.describe())) return
    const membership = configurations.parse(state.membership) ?? configurations.latest
    this.#ahead = { state, membership }
    this.#poll?.askVoters(membership)
  }

  #endRound(): void {
    const { options, ports, channels } = this.#server
    const { life, found, supported } = this.#parts
    if (this.#isSupported) return supported()
    // Never skip two rounds in a row, or a server that cannot win could block this one forever.
    this.#hasYielded = this.#yields
    this.#yields = false
    this.#reportWaiting()
    this.#reportExhaustion()
    const backoffMs = electionStepMs(options) * 2 ** Math.min(this.#roundCount++, 8)
    const random = ports.random()
    // Servers that have yielded to the same rival end their polls together. Unless they start a trip apart, they split the vote.
    const spreadMs = this.#hasYielded ? Math.round(random * channels.reachLimit.longestSetupMs) : 0
    const delayMs = Math.max(
      spreadMs,
      jittered(Math.min(backoffMs, pollPauseMsMax(options)), random),
    )
    this.#nextRound = life.after(delayMs, () => {
      if (this.#unreachable === undefined) this.#beginRound()
      else found(this.#routeTo(this.#unreachable))
    })
  }

  /**
   * A leader that every quorum needs cannot give way, because its log is the newest. Its followers will not elect another one either. Its
   * election port has just answered.
   */
  #routeTo(leader: FoundLeader): FoundLeader {
    const { options, configurations } = this.#server
    const isSearching = (id: number): boolean => this.#answerers.has(id) && !this.#followers.has(id)
    const isReplaceable = configurations.latest.quorums.isQuorum(
      (id) => id === options.serverId || (id !== leader.member.id && isSearching(id)),
    )
    const isBlocked = leader.member.id === this.#parts.blockedId
    return isBlocked && !isReplaceable ? { ...leader, port: 'election' } : leader
  }

  #mayFollow(leader: ServerState): boolean {
    return (
      leader.epoch >= this.#server.state.current.epoch && this.#parts.eligibility.mayFollow(leader)
    )
  }

  get #isSupported(): boolean {
    if (this.#yields || this.#isOtherCampaigning || !this.#parts.eligibility.mayCampaign)
      return false
    const { configurations, options } = this.#server
    const isSupporter = (id: number): boolean => this.#supporters.has(id)
    if (this.#ahead === undefined) return configurations.latest.quorums.isQuorum(isSupporter)
    // This server would adopt the supporter's better log, so it needs a quorum of the configuration in that log.
    const { quorums } = this.#ahead.membership
    return quorums.isVoter(options.serverId) && quorums.isQuorum(isSupporter)
  }

  #reportExhaustion(): void {
    if (this.#parts.eligibility.nextEpoch < epochLimit) return
    this.#server.channels.reports.report({
      level: 'error',
      code: 'EPOCHS_EXHAUSTED',
      message: `The ensemble has used all ${epochLimit} epochs and cannot elect another leader. Copy the nodes to a new ensemble.`,
    })
  }

  #reportWaiting(): void {
    const { options, ports, channels } = this.#server
    if (
      !this.#parts.eligibility.mustJoin ||
      ports.log.needsSnapshot ||
      ports.clock.nowMs - this.#startedMs < options.tickTimeMs
    )
      return
    channels.reports.report(waitingToJoin)
  }
}

/** The leader that a peer names. It may be missing from this server's configuration, which can be out of date. */
export function leaderOf(
  { configurations }: Server,
  { leaderId, membership }: ServerState,
): Member | undefined {
  const { latest, committed } = configurations
  return (
    latest.memberById.get(leaderId) ??
    committed.memberById.get(leaderId) ??
    configurations.parse(membership)?.memberById.get(leaderId)
  )
}
