/**
 * Moves the leadership into the zone of `quorate.leaderZone`, with ordinary transfers. Elections know nothing of it.
 *
 * 1. Only a leader outside the zone hands over, and only if every voter in sync names the same zone and reaches the successor's
 *    quorum port. Servers whose settings differ therefore move nothing.
 * 2. The successor has been in sync for a wait that grows with each attempt, until it has led for an hour. The servers that made the
 *    attempts count them, because a successor that crashes would forget.
 */
import type { EngineStatus, MembershipStore } from '@quorate/consensus'
import { isLearnerInSync } from '@quorate/consensus/internal'
import { int, long, record, string } from '@quorate/protocol'
import {
  type Answerer,
  answererOf,
  type NoAnswer,
  type QuestionType,
} from '../change-streams/peers/member-link.ts'
import type { TermHost } from '../composition/term-host.ts'

export interface LeaderZone {
  readonly name: string
  readonly isOwn: boolean
  /** Its element is 1 while the server drains or is unhealthy. The threads of all groups share it. */
  readonly unfit?: Uint8Array
  /** For tests: the first wait. Default 15. */
  readonly stableTicks?: number
}

interface Parts {
  readonly zone: LeaderZone
  readonly terms: TermHost
  readonly memberships: MembershipStore
  readonly transfer: (successorId: number, term: { readonly epoch: number }) => boolean
}

/** A voter, for as long as it stays in sync with this leader on one connection. */
interface Voter {
  readonly id: number
  readonly connectedAtMs: number | undefined
  readonly sinceMs: number
  askAtMs: number
  obstacle?: string
}

type Answered = (answer: { attemptCount: number } | NoAnswer) => void

/**
 * Whether a server may take over. Any other voter passes the question on to that server. `none` means that the zones differ.
 *
 *     question = string zone · long successorId
 *     answer   = int attemptCount
 */
const mayLead: QuestionType<{ zone: string; successorId: number }, { attemptCount: number }> = {
  id: 4,
  question: record({ zone: string, successorId: long }),
  answer: record({ attemptCount: int }),
}

const backoff = { factor: 4, stepsMax: 5 } as const
/** Other voters that come and go, as in a rolling restart, delay a move by at most this many stable periods. */
const unrestPeriodsMax = 10
const hourMs = 3_600_000
const silenceMsMax = 5_000

export class PreferredLeader {
  readonly answerer: Answerer
  readonly #parts: Parts
  readonly #stableMs: number
  readonly #attemptCountById = new Map<number, number>()
  #voters: readonly Voter[] = []
  #term = { epoch: -1, sinceMs: 0 }
  #kept = { epoch: -1, untilMs: 0 }
  #unrestAtMs = 0
  #unfitAtMs = Infinity

  constructor(parts: Parts) {
    const { serverId, tickTimeMs } = parts.terms.options
    this.#parts = parts
    this.#stableMs = (parts.zone.stableTicks ?? 15) * tickTimeMs
    this.answerer = answererOf(mayLead, ({ zone, successorId }, done) => {
      const consent = { attemptCount: this.#attemptCountById.get(successorId) ?? 0 }
      if (zone !== parts.zone.name) return done('none')
      if (successorId !== serverId)
        return this.#ask(successorId, successorId, (it) =>
          done(typeof it === 'string' ? it : consent),
        )
      if (!parts.zone.isOwn) return done('none')
      done(this.#isFit && this.#nowMs - this.#unfitAtMs >= this.#stableMs ? consent : 'unavailable')
    })
  }

  /** An operator has chosen this server as the leader of the epoch. */
  keep(epoch: number): void {
    this.#kept = { epoch, untilMs: this.#nowMs + hourMs }
  }

  /** Call it every half tick. */
  ticked(status: EngineStatus): void {
    const { zone, terms, memberships } = this.#parts
    const nowMs = this.#nowMs
    if (!this.#isFit || this.#unfitAtMs > nowMs) this.#unfitAtMs = nowMs
    if (zone.isOwn || !terms.isInTerm) return
    if (status.epoch !== this.#term.epoch) this.#term = { epoch: status.epoch, sinceMs: nowMs }
    if (nowMs - this.#term.sinceMs >= hourMs) this.#attemptCountById.delete(status.leaderId!)
    this.#track(status)
    const isCalm = nowMs - this.#unrestAtMs >= this.#stableMs
    const due = this.#voters.find(
      ({ id, askAtMs, sinceMs }) =>
        nowMs >= askAtMs &&
        memberships.committed.quorums.weightOf(id) > 0 &&
        (isCalm || nowMs - sinceMs >= unrestPeriodsMax * this.#stableMs),
    )
    if (due !== undefined) this.#poll(due, [...new Set([due, ...this.#voters])])
  }

  get #nowMs(): number {
    return this.#parts.terms.driver.monotonicMs
  }

  get #isFit(): boolean {
    const { zone, terms } = this.#parts
    return terms.isInTerm && terms.digests?.state === undefined && zone.unfit?.[0] !== 1
  }

  #track({ learners }: EngineStatus): void {
    const [nowMs, before] = [this.#nowMs, this.#voters]
    const { tickTimeMs } = this.#parts.terms.options
    const connected = learners.filter((it) => it.isVoter && !it.isObserver)
    const inSync = connected.filter((it) => isLearnerInSync(it, { nowMs, tickTimeMs }))
    this.#voters = inSync.map(({ serverId: id, connectedAtMs }) => {
      const known = before.find((it) => it.id === id && it.connectedAtMs === connectedAtMs)
      return known ?? { id, connectedAtMs, sinceMs: nowMs, askAtMs: nowMs }
    })
    if (connected.length !== before.length || before.some((it) => !this.#voters.includes(it)))
      this.#unrestAtMs = nowMs
  }

  /** Asks the voters one after another, beginning with the successor. */
  #poll(successor: Voter, voters: readonly Voter[], at = 0): void {
    const [{ id }, asked] = [successor, voters[at]]
    if (asked === undefined) return this.#handOver(successor, voters)
    successor.askAtMs = Infinity
    this.#ask(asked.id, id, (answer) => {
      // A server's settings do not change while it is connected, so one outside the zone is asked only once.
      if (!this.#voters.includes(successor) || (answer === 'none' && at === 0)) return
      successor.askAtMs = this.#nowMs + this.#stableMs / 3
      if (typeof answer !== 'string') {
        if (answer.attemptCount > (this.#attemptCountById.get(id) ?? 0))
          this.#attemptCountById.set(id, answer.attemptCount)
        this.#poll(successor, voters, at + 1)
      } else if (at === 0)
        this.#wait(successor, 'it is unreachable, or was recently draining or unhealthy')
      else
        this.#wait(
          successor,
          `server ${asked.id} cannot reach it, or lacks the same quorate.leaderZone`,
        )
    })
  }

  #handOver(successor: Voter, voters: readonly Voter[]): void {
    const { zone, terms, memberships, transfer } = this.#parts
    const { id: to, sinceMs } = successor
    const attemptCount = this.#attemptCountById.get(to) ?? 0
    const waitMs = this.#stableMs * backoff.factor ** Math.min(attemptCount, backoff.stepsMax)
    if (this.#kept.epoch === this.#term.epoch && this.#nowMs < this.#kept.untilMs)
      return this.#wait(successor, 'an administrator chose this leader less than an hour ago')
    if (this.#nowMs - sinceMs < waitMs)
      return this.#wait(
        successor,
        `after a recent attempt, it must stay in sync for ${waitMs / 1_000} s`,
      )
    const ids = new Set([terms.options.serverId, ...voters.map(({ id }) => id)])
    if (!memberships.committed.quorums.isQuorum((id) => ids.has(id)) || !transfer(to, this.#term))
      return
    const fields = { to, zone: zone.name, attempt: attemptCount + 1 }
    this.#attemptCountById.set(to, fields.attempt)
    this.#voters = []
    const message = `Handing over the leadership to server ${to}, because it is in zone ${zone.name} (quorate.leaderZone).`
    terms.report({ level: 'info', code: 'LEADER_ZONE_TRANSFER', message, fields })
  }

  #wait(successor: Voter, obstacle: string): void {
    if (obstacle === successor.obstacle) return
    successor.obstacle = obstacle
    const message = `Not handing over the leadership to server ${successor.id}: ${obstacle}.`
    this.#parts.terms.report({ level: 'info', code: 'LEADER_ZONE_WAITING', message })
  }

  #ask(serverId: number, successorId: number, done: Answered): void {
    const { zone, terms } = this.#parts
    const link = terms.changePeers.linkMembers().find(({ memberId }) => memberId === serverId)
    if (link === undefined) return done('unavailable')
    link.ask(mayLead, { zone: zone.name, successorId }, silenceMsMax, (answer) => {
      link.close()
      done(answer)
    })
  }
}
