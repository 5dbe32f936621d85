/** What each member reports to a leader that considers a successor. Members only measure; `successor-check.ts` decides. */
import { boolean, int, long, record, string, vector } from '@quorate/protocol/jute/codec'
import {
  type Answerer,
  answererOf,
  type MemberLink,
  type NoAnswer,
  type QuestionType,
} from '../../change-streams/peers/member-link.ts'
import type { TermHost } from '../../composition/term-host.ts'
import type { ReplicaOptions } from '../../replica-options.ts'
import type { DiskTimer } from './disk-timer.ts'

export interface LeaderZone {
  readonly name: string
  readonly isOwn: boolean
  /** Its element is 1 while the server drains or is unhealthy. The threads of all groups share it. */
  readonly unfit?: Uint8Array
  /** For tests: the first wait. Default 15. */
  readonly stableTicks?: number
}

export interface MemberReport {
  /** The member's `quorate.leaderZone`, or an empty string. */
  readonly zone: string
  readonly isInZone: boolean
  readonly isInTerm: boolean
  /** Whether the member is healthy and does not drain. */
  readonly isFit: boolean
  /** The handovers to the successor that this member has attempted or heard of. */
  readonly attemptCount: number
  /** How long the member took to connect to the successor's quorum port and get an answer, or {@link noContact}. */
  readonly contactMs: number
  readonly syncMs: number
  /** See {@link leaderSettingsOf}. */
  readonly settings: readonly { readonly key: string; readonly value: string }[]
}

export const noContact = -1

/**
 * The ID 4 is reserved for the question of 0.8.0, whose leader would hand over without these measurements.
 *
 *     question = long successorId
 *     answer   = string zone · boolean isInZone · boolean isInTerm · boolean isFit · int attemptCount · int contactMs ·
 *                int syncMs · vector<string key · string value> settings
 */
const reportOn: QuestionType<{ successorId: number }, MemberReport> = {
  id: 5,
  question: record({ successorId: long }),
  answer: record({
    zone: string,
    isInZone: boolean,
    isInTerm: boolean,
    isFit: boolean,
    attemptCount: int,
    contactMs: int,
    syncMs: int,
    settings: vector(record({ key: string, value: string })),
  }),
}

/** The question and its answer are empty. */
const contact: QuestionType<object, object> = { id: 6, question: record({}), answer: record({}) }

/** Enough for TLS and SASL between continents. */
const contactMsMax = 5_000
/** The leader waits for its own connection to the member, and then for the member's contact. */
const reportMsMax = 2 * contactMsMax

export interface MemberReportsParts {
  /** An observer reports without the setting too. */
  readonly zone: LeaderZone | undefined
  readonly terms: TermHost
  readonly diskTimer: DiskTimer
}

export class MemberReports {
  readonly answerers: readonly Answerer[]
  /** By successor. */
  readonly attemptCountById: Map<number, number> = new Map()
  readonly #parts: MemberReportsParts
  readonly #openLinks = new Set<MemberLink>()

  constructor(parts: MemberReportsParts) {
    this.#parts = parts
    this.answerers = [
      answererOf(reportOn, ({ successorId }, done) => this.#measure(successorId, done)),
      answererOf(contact, (_question, done) => done({})),
    ]
  }

  /** Gets the report of a member, which may be this one. `done` is not called once this replica has stopped. */
  request(
    { memberId, successorId }: { readonly memberId: number; readonly successorId: number },
    done: (report: MemberReport | NoAnswer) => void,
  ): void {
    if (memberId === this.#parts.terms.options.serverId) this.#measure(successorId, done)
    else this.#ask(memberId, reportOn, { successorId }, reportMsMax, done)
  }

  /** A link to a silent member would otherwise keep the process alive. */
  stop(): void {
    for (const link of this.#openLinks) link.close()
  }

  #measure(successorId: number, done: (report: MemberReport) => void): void {
    const { zone, terms, diskTimer } = this.#parts
    diskTimer.measure((syncMs) =>
      this.#contact(successorId, (contactMs) =>
        done({
          zone: zone?.name ?? '',
          isInZone: zone?.isOwn === true,
          isInTerm: terms.isInTerm,
          isFit: terms.digests?.state === undefined && zone?.unfit?.[0] !== 1,
          attemptCount: this.attemptCountById.get(successorId) ?? 0,
          contactMs,
          syncMs,
          settings: leaderSettingsOf(terms.options),
        }),
      ),
    )
  }

  #contact(successorId: number, done: (contactMs: number) => void): void {
    const { driver, options } = this.#parts.terms
    if (successorId === options.serverId) return done(0)
    const startMs = driver.monotonicMs
    this.#ask(successorId, contact, {}, contactMsMax, (answer) =>
      done(answer === 'unavailable' ? noContact : driver.monotonicMs - startMs),
    )
  }

  #ask<Question, Answer extends object>(
    memberId: number,
    type: QuestionType<Question, Answer>,
    question: Question,
    silenceMsMax: number,
    done: (answer: Answer | NoAnswer) => void,
  ): void {
    const link = this.#parts.terms.changePeers.linkMembers().find((it) => it.memberId === memberId)
    if (link === undefined) return done('unavailable')
    this.#openLinks.add(link)
    link.ask(type, question, silenceMsMax, (answer) => {
      this.#openLinks.delete(link)
      link.close()
      done(answer)
    })
  }
}

/** The settings whose value on the leader decides how clients are served. */
function leaderSettingsOf(options: ReplicaOptions): MemberReport['settings'] {
  const valueByKey = {
    tickTime: options.tickTimeMs,
    'jute.maxbuffer': options.juteMaxBuffer,
    leaderServes: options.leaderServes !== false,
    reconfigEnabled: options.reconfigEnabled,
    extendedTypesEnabled: options.extendedTypesEnabled,
    enforceQuota: options.enforceQuota,
    skipACL: options.skipAcl,
    'quorate.keeperApi': options.keeperApi === true,
    'authentication schemes': [...(options.aclSchemes ?? [])].toSorted().join(' '),
  }
  return Object.entries(valueByKey).map(([key, value]) => ({ key, value: String(value) }))
}
