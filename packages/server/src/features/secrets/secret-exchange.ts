/**
 * Asks the other members for the ensemble's secret and the administrator's password (ADR 103). It does no I/O of its own.
 *
 * 1. A server takes values only from the answers to its own questions. A question with `isNews` only makes it ask back.
 * 2. A key or a password is sent only to a member that lacks it.
 * 3. Proposals are settled when a quorum has been heard and no question is in flight. A later member hears one of that quorum.
 */
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { NoAnswer } from '../../ensemble/peer-questions.ts'
import { type EnsembleSecret, issuesComputed } from '../../secrets/ensemble-secret.ts'
import { type Offer, precedes } from '../../secrets/offer.ts'
import { isSecretAnswer, type SecretAnswer, type SecretQuestion } from './messages.ts'

interface Members {
  readonly memberById: ReadonlyMap<number, unknown>
  readonly quorums: Pick<Membership['quorums'], 'isQuorum'>
}

export interface ExchangeParts {
  readonly serverId: number
  readonly secret: EnsembleSecret
  /** The password in the data directory, or else a proposal. Undefined if the administrator is configured. */
  readonly password: Offer | undefined
  readonly passwordChosen: (password: string) => void
  /** How long a session can outlast its connection. */
  readonly sessionTimeoutMsMax: number
  readonly membership: () => Members
  /** Until this server has a leader, it does not know which members run Apache ZooKeeper. Their leader logs an error for a question. */
  readonly hasLeader: () => boolean
  readonly isApache: (serverId: number) => boolean
  readonly ask: (serverId: number, question: SecretQuestion) => Promise<object | NoAnswer>
  readonly nowMs: () => number
}

interface Member {
  dueAtMs: number
  pauseMs: number
  isAsked: boolean
  /** Whether the member has yet to learn of a change on this server. */
  hasNews: boolean
  /** Undefined until the member has been heard. */
  issuesComputed: boolean | undefined
}

const pauseMsMin = 250
const pauseMsMax = 10_000

export class SecretExchange {
  /** A reload replaces it. */
  password: Offer | undefined
  readonly #parts: ExchangeParts
  readonly #memberById = new Map<number, Member>()
  /** Since when this server has served, and known that no member issues computed passwords. */
  #allSecretSinceMs: number | undefined

  constructor(parts: ExchangeParts) {
    this.#parts = parts
    this.password = parts.password
  }

  /** Whether this server still has a proposal. */
  get isOpen(): boolean {
    return !this.#parts.secret.isSettled || this.password?.isProposal === true
  }

  answer({ serverId, keyIds, needsPassword, isNews }: SecretQuestion): SecretAnswer {
    const asker = this.#memberById.get(serverId)
    if (asker !== undefined && (isNews || asker.issuesComputed === undefined)) asker.dueAtMs = 0
    const report = this.#parts.secret.report(keyIds)
    return { ...report, password: needsPassword ? this.password : undefined }
  }

  /** This server's secret has changed. */
  changed(): void {
    for (const member of this.#memberById.values())
      Object.assign(member, { dueAtMs: 0, hasNews: true })
  }

  /** The member has been upgraded or rolled back within the term. */
  releaseChanged(serverId: number): void {
    const member = this.#memberById.get(serverId)
    if (member !== undefined) member.dueAtMs = 0
  }

  /** A member may have been replaced, and a new leader gives every session a full timeout. */
  termStarted(): void {
    for (const member of this.#memberById.values()) member.dueAtMs = 0
    this.#allSecretSinceMs = undefined
  }

  /** Asks the members that are due, and draws the conclusions from earlier answers. */
  advance(): void {
    const { serverId: ownId, membership, hasLeader, isApache, secret, nowMs } = this.#parts
    if (!hasLeader()) return
    const { memberById } = membership()
    for (const id of this.#memberById.keys()) if (!memberById.has(id)) this.#memberById.delete(id)
    for (const id of memberById.keys()) {
      if (id === ownId) continue
      const member = this.#memberById.get(id) ?? newMember()
      this.#memberById.set(id, member)
      if (isApache(id)) {
        Object.assign(member, { dueAtMs: 0, issuesComputed: true })
        secret.memberWithoutKeyFound()
      } else if (!member.isAsked && member.dueAtMs <= nowMs()) void this.#ask(id, member)
    }
    if (this.isOpen) this.#settle()
    if (secret.isSwitching) this.#switch()
  }

  async #ask(serverId: number, member: Member): Promise<void> {
    const { secret, ask, nowMs } = this.#parts
    const isNews = member.hasNews
    Object.assign(member, { isAsked: true, hasNews: false, dueAtMs: Infinity })
    const answer = await ask(serverId, {
      serverId: this.#parts.serverId,
      keyIds: secret.keyIds,
      needsPassword: this.password?.isProposal === true,
      isNews,
    })
    member.isAsked = false
    if (isSecretAnswer(answer)) {
      member.pauseMs = 0
      member.issuesComputed = issuesComputed(answer.protection)
      secret.reported(serverId, answer)
      this.#takePassword(answer.password)
    } else {
      member.hasNews ||= isNews
      member.pauseMs = Math.min(Math.max(2 * member.pauseMs, pauseMsMin), pauseMsMax)
      member.dueAtMs = Math.min(member.dueAtMs, nowMs() + member.pauseMs)
      if (typeof answer === 'object') {
        member.issuesComputed = true
        secret.earlierReleaseFound(serverId)
      }
    }
    this.advance()
  }

  #takePassword(offer: Offer | undefined): void {
    if (offer === undefined || this.password?.isProposal !== true) return
    if (!offer.isProposal) this.#choosePassword(offer)
    else if (precedes(offer, this.password)) this.password = offer
  }

  #choosePassword(offer: Offer): void {
    this.password = { ...offer, isProposal: false }
    this.#parts.passwordChosen(offer.value)
  }

  #settle(): void {
    const { serverId: ownId, membership, secret } = this.#parts
    const isHeard = (id: number): boolean =>
      id === ownId || this.#memberById.get(id)?.issuesComputed !== undefined
    // A member that is down is asked again after a pause, so only its first question is waited for.
    const isWaiting = [...this.#memberById.values()].some((it) => it.isAsked && it.pauseMs === 0)
    if (isWaiting || !membership().quorums.isQuorum(isHeard)) return
    if (this.password?.isProposal === true) this.#choosePassword(this.password)
    secret.settle()
  }

  #switch(): void {
    const { secret, nowMs, sessionTimeoutMsMax } = this.#parts
    const areAllSecret = [...this.#memberById.values()].every((it) => it.issuesComputed === false)
    this.#allSecretSinceMs = areAllSecret ? (this.#allSecretSinceMs ?? nowMs()) : undefined
    if (nowMs() - (this.#allSecretSinceMs ?? Infinity) > sessionTimeoutMsMax)
      secret.completeSwitch()
  }
}

/** This server may have restarted with another setting, so its first question is news. */
function newMember(): Member {
  return { dueAtMs: 0, pauseMs: 0, isAsked: false, hasNews: true, issuesComputed: undefined }
}
