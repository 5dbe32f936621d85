/**
 * Moves the leadership into the zone of `quorate.leaderZone`, with ordinary transfers. Elections know nothing of it.
 *
 * 1. Only a leader outside the zone hands over, and only to a successor that has passed a check in every tick of the stable period.
 * 2. The successor has been in sync for a wait that grows with each attempt, until it has led for an hour. The servers that made the
 *    attempts count them, because a successor that crashes would forget.
 */
import type { EngineStatus } from '@quorate/consensus/engine/engine'
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import { serverOfLearner } from '@quorate/consensus/parts/peers/diskless-id'
import { isLearnerInSync } from '@quorate/consensus/quorum/health'
import type { TermHost } from '../../composition/term-host.ts'
import type { LeaderZone, MemberReports } from './member-reports.ts'
import { type CheckedMember, type Obstacle, SuccessorCheck } from './successor-check.ts'

interface Parts {
  readonly zone: LeaderZone
  readonly terms: TermHost
  readonly reports: MemberReports
  readonly memberships: MembershipStore
  readonly transfer: (successorId: number, term: { readonly epoch: number }) => boolean
}

/** A voter, for as long as it stays in sync with this leader on one connection. */
interface Voter {
  readonly id: number
  readonly connectedAtMs: number | undefined
  readonly sinceMs: number
  readonly check: SuccessorCheck
  checkAtMs: number
  /** The start of the first check since the last obstacle, if it has passed. */
  passesSinceMs: number | undefined
  /** Whether a check has found harm, and no stable period has passed without an obstacle since. */
  isHarmful: boolean
  loggedReason: string | undefined
}

const backoff = { factor: 4, stepsMax: 5 } as const
/** Other voters that come and go, as in a rolling restart, delay a move by at most this many stable periods. */
const unrestPeriodsMax = 10
const hourMs = 3_600_000
/** Less than one, so that every second call of `ticked` starts a check even if a timer is early. */
const checkIntervalTicks = 0.75
/** An obstacle may last for hours, so the next check waits for this share of the stable period. */
const retryPeriods = 1 / 3

export class PreferredLeader {
  readonly #parts: Parts
  readonly #stableMs: number
  #voters: readonly Voter[] = []
  #term = { epoch: -1, sinceMs: 0 }
  #kept = { epoch: -1, untilMs: 0 }
  #unrestAtMs = 0

  constructor(parts: Parts) {
    this.#parts = parts
    this.#stableMs = (parts.zone.stableTicks ?? 15) * parts.terms.options.tickTimeMs
  }

  /** An operator has chosen this server as the leader of the epoch. */
  keep(epoch: number): void {
    this.#kept = { epoch, untilMs: this.#nowMs + hourMs }
  }

  /** Finds out, with at most one check, whether there is evidence that a voter would be a worse leader than another one. */
  isHarmful(successorId: number, status: EngineStatus, done: (isHarmful: boolean) => void): void {
    if (this.#voters.some(({ id, isHarmful }) => id === successorId && isHarmful)) return done(true)
    this.#checkOf(successorId).run(this.#membersOf(status), (it) => done(it?.kind === 'harm'))
  }

  /** Call it every half tick. */
  ticked(status: EngineStatus): void {
    const { zone, terms, reports, memberships } = this.#parts
    const nowMs = this.#nowMs
    if (zone.isOwn || !terms.isInTerm) return
    if (status.epoch !== this.#term.epoch) this.#term = { epoch: status.epoch, sinceMs: nowMs }
    if (nowMs - this.#term.sinceMs >= hourMs) reports.attemptCountById.delete(status.leaderId!)
    this.#track(status)
    for (const voter of this.#voters)
      if (nowMs >= voter.checkAtMs && memberships.committed.quorums.weightOf(voter.id) > 0)
        this.#check(voter, this.#membersOf(status))
  }

  get #nowMs(): number {
    return this.#parts.terms.driver.monotonicMs
  }

  #checkOf(successorId: number): SuccessorCheck {
    const { reports, terms } = this.#parts
    return new SuccessorCheck(reports, { leaderId: terms.options.serverId, successorId })
  }

  /** A learner that is not a member, such as a shadow, cannot be asked. */
  #membersOf({ learners }: EngineStatus): CheckedMember[] {
    const { memberById, quorums } = this.#parts.memberships.committed
    return learners
      .map(({ serverId }) => serverOfLearner(serverId))
      .filter((id) => memberById.has(id))
      .map((id) => ({ id, isVoter: quorums.isVoter(id) }))
  }

  #track({ learners }: EngineStatus): void {
    const nowMs = this.#nowMs
    const before = this.#voters
    const { tickTimeMs } = this.#parts.terms.options
    const connected = learners.filter((it) => it.isVoter && !it.isObserver)
    const inSync = connected.filter((it) => isLearnerInSync(it, { nowMs, tickTimeMs }))
    this.#voters = inSync.map(
      ({ serverId: id, connectedAtMs }) =>
        before.find((it) => it.id === id && it.connectedAtMs === connectedAtMs) ?? {
          id,
          connectedAtMs,
          sinceMs: nowMs,
          check: this.#checkOf(id),
          checkAtMs: nowMs,
          passesSinceMs: undefined,
          isHarmful: false,
          loggedReason: undefined,
        },
    )
    if (connected.length !== before.length || before.some((it) => !this.#voters.includes(it)))
      this.#unrestAtMs = nowMs
  }

  #check(successor: Voter, members: readonly CheckedMember[]): void {
    const startMs = this.#nowMs
    successor.checkAtMs = Infinity
    successor.check.run(members, (found) => {
      // A server's zone does not change while it is connected, so one outside the zone is asked only once.
      if (!this.#voters.includes(successor) || found?.kind === 'outside') return
      const obstacle = found ?? this.#delayOf(successor)
      if (obstacle !== undefined) return this.#wait(successor, obstacle)
      successor.checkAtMs = startMs + checkIntervalTicks * this.#parts.terms.options.tickTimeMs
      successor.passesSinceMs ??= startMs
      if (this.#nowMs - successor.passesSinceMs < this.#stableMs) return
      successor.isHarmful = false
      this.#handOver(successor)
    })
  }

  /** Why the stable period cannot begin yet. */
  #delayOf({ id, sinceMs }: Voter): Obstacle | undefined {
    const earliestMs = this.#nowMs + this.#stableMs
    if (this.#kept.epoch === this.#term.epoch && earliestMs < this.#kept.untilMs)
      return { kind: 'other', reason: 'an administrator chose this leader less than an hour ago' }
    const attemptCount = this.#parts.reports.attemptCountById.get(id) ?? 0
    const waitMs = this.#stableMs * backoff.factor ** Math.min(attemptCount, backoff.stepsMax)
    if (earliestMs >= sinceMs + waitMs) return undefined
    const reason = `after a recent attempt, it must stay in sync for ${waitMs / 1_000} s`
    return { kind: 'other', reason }
  }

  #handOver({ id: to, sinceMs }: Voter): void {
    const { zone, terms, reports, memberships, transfer } = this.#parts
    const isCalm = this.#nowMs - this.#unrestAtMs >= this.#stableMs
    if (!isCalm && this.#nowMs - sinceMs < unrestPeriodsMax * this.#stableMs) return
    const ids = new Set([terms.options.serverId, ...this.#voters.map(({ id }) => id)])
    if (!memberships.committed.quorums.isQuorum((id) => ids.has(id)) || !transfer(to, this.#term))
      return
    const fields = { to, zone: zone.name, attempt: (reports.attemptCountById.get(to) ?? 0) + 1 }
    reports.attemptCountById.set(to, fields.attempt)
    this.#voters = []
    const message = `Handing over the leadership to server ${to}, because it is in zone ${zone.name} (quorate.leaderZone).`
    terms.report({ level: 'info', code: 'LEADER_ZONE_TRANSFER', message, fields })
  }

  #wait(successor: Voter, { kind, reason }: Obstacle): void {
    successor.checkAtMs = this.#nowMs + retryPeriods * this.#stableMs
    successor.passesSinceMs = undefined
    successor.isHarmful ||= kind === 'harm'
    if (reason === successor.loggedReason) return
    successor.loggedReason = reason
    const message = `Not handing over the leadership to server ${successor.id}: ${reason}.`
    this.#parts.terms.report({ level: 'info', code: 'LEADER_ZONE_WAITING', message })
  }
}
