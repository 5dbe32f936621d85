/**
 * The servers that this server does not vote for, because they were elected and never began an epoch (ADR 0024). The usual cause
 * is a cut link or a blocked port. Both the elected server and its followers notice the failure, and either is enough.
 *
 * Compatibility: Apache ZooKeeper elects a server with an unreachable quorum port again and again. Quorate elects another one.
 *
 * 1. Avoidance changes only who is elected. Discovery still decides whether that server may lead.
 * 2. It is temporary. It ends when this server serves, when an election stays undecided or has no candidate left, or when other leaders
 *    keep failing.
 */
import type { ZabOptions } from './zab-ports.ts'

/** How far a role that never served got: no epoch, an epoch, or a ledger transfer that prepares the next attempt. */
export type RoleProgress = 'no-epoch' | 'epoch' | 'transfer'

/** An attempt that fails sooner is blamed on election timing, not on the leader. Learners retry a refused connection twice as long. */
const attemptMsMin = 500
/** Attempts that may fail for other reasons before the avoided servers are tried again. */
const otherFailuresMax = 3

interface Attempt {
  readonly leaderId: number
  readonly sinceMs: number
  /** The peers whose election connection ended or whose vote changed, which suggests a crash or a race rather than a blocked port. */
  readonly lostIds: Set<number>
}

export class LeaderAvoidance {
  /** How long an election may stay undecided before the avoided servers are candidates again. */
  readonly patienceMs: number
  readonly #serverId: number
  readonly #attemptMsMin: number
  readonly #avoided = new Set<number>()
  #attempt: Attempt | undefined
  /** Only one failure is attributed to a crash, so that a flapping peer cannot hide a blocked port. */
  #hasAssumedCrash = false
  #otherFailureCount = 0

  constructor({ serverId, tickTimeMs, initLimit, finalizeWaitMs }: ZabOptions) {
    this.#serverId = serverId
    this.#attemptMsMin = Math.min(attemptMsMin, (tickTimeMs * initLimit) / 2)
    this.patienceMs = Math.max(2 * tickTimeMs, 5 * finalizeWaitMs)
  }

  get avoided(): ReadonlySet<number> {
    return this.#avoided
  }

  /** This server begins to lead or to follow. */
  began(leaderId: number, nowMs: number): void {
    this.#attempt = { leaderId, sinceMs: nowMs, lostIds: new Set() }
  }

  peerLost(serverId: number): void {
    const attempt = this.#attempt
    if (attempt?.leaderId === serverId || attempt?.leaderId === this.#serverId)
      attempt.lostIds.add(serverId)
  }

  /** The peer is still in the round that began this attempt, so it has not restarted. Its connection was only replaced. */
  peerStayed(serverId: number): void {
    this.#attempt?.lostIds.delete(serverId)
  }

  served(): void {
    this.#attempt = undefined
    this.#hasAssumedCrash = false
    this.clear()
  }

  /** The role has ended. @returns the server that is avoided from now on, if there is a new one */
  ended(progress: RoleProgress, nowMs: number): number | undefined {
    const attempt = this.#attempt
    this.#attempt = undefined
    if (attempt === undefined || progress === 'transfer') return undefined
    if (!this.#avoided.has(attempt.leaderId) && this.#isLeaderAtFault(attempt, progress, nowMs)) {
      this.#avoided.add(attempt.leaderId)
      this.#otherFailureCount = 0
      return attempt.leaderId
    }
    // An avoided leader that has announced an epoch is reachable. It may be failing only because this server, which is ahead, stands aside.
    const isOther = progress === 'epoch' || !this.#avoided.has(attempt.leaderId)
    if (isOther && ++this.#otherFailureCount > otherFailuresMax) this.clear()
    return undefined
  }

  clear(): void {
    this.#avoided.clear()
    this.#otherFailureCount = 0
  }

  #isLeaderAtFault(attempt: Attempt, progress: RoleProgress, nowMs: number): boolean {
    // The leader has rejected this server for being ahead, and could not fetch its ledger. Electing it again would only waste epochs.
    if (progress === 'epoch') return this.#avoided.has(this.#serverId)
    if (nowMs - attempt.sinceMs < this.#attemptMsMin) return false
    if (attempt.lostIds.size === 0 || this.#hasAssumedCrash) return true
    this.#hasAssumedCrash = true
    return false
  }
}
