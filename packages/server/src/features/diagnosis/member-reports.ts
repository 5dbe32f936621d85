/**
 * Lets the admin server of one member read the records of the others, and end a session on them. The questions travel between the quorum
 * ports, so the other members need no admin server and no client address in their lines.
 */
import type { ServerConfig } from '@quorate/config/server-config'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { RulesPatch } from '@quorate/replica/access/change-effect'
import { noRefusals, type RefusalReport } from '@quorate/replica/access/refusals'
import { noTraffic, type TrafficReport } from '@quorate/replica/admission/traffic-report'
import { journalSettingsOf } from '@quorate/replica/change-journal/journal-settings'
import {
  answerFrom,
  type NoAnswer,
  type PeerQuestions,
  type Questions,
} from '../../ensemble/peer-questions.ts'
import { monotonicMs } from '../../event-loop/timers.ts'
import { srvrAnswer } from '../../four-letter-words/answer.ts'
import type { ServerInspection } from '../../monitoring/server-inspection.ts'
import type { ReplicaDriver } from '../../replica-driver.ts'
import { boundedRefusals, sessionsOfSubject } from './access-reports.ts'
import { type SurveyedPartitions, surveySessions } from './access-survey.ts'
import type { LoadSamples, LoadSample } from './load-samples.ts'
import type { RolePeriod } from './role-periods.ts'
import type { ServerDiagnosis } from './server-diagnosis.ts'
import type { EventReport } from './server-events.ts'
import type { ServerProfile } from './server-profile.ts'
import type { LastConnection, SessionClient } from './session-cause.ts'
import { lastConnectionOf } from './session-records.ts'
import {
  clientOf,
  endedSessions,
  type EndedSessionsQuestion,
  endReports,
} from './session-reports.ts'
import {
  countWatches,
  isWatchCountsQuestion,
  type WatchCounts,
  type WatchCountsQuestion,
} from './watch-counts.ts'

/** Session IDs are decimal text. */
export type MemberQuestion =
  | { readonly type: 'srvr' }
  | { readonly type: 'profile' }
  | { readonly type: 'can-enforce' }
  | ({ readonly type: 'watch-counts' } & WatchCountsQuestion)
  | { readonly type: 'load'; readonly since: number }
  | { readonly type: 'roles' }
  | { readonly type: 'traffic' }
  | { readonly type: 'sessions'; readonly after: string; readonly limit: number }
  | ({ readonly type: 'ended-sessions' } & EndedSessionsQuestion)
  | { readonly type: 'end-reports'; readonly ids: readonly string[] }
  | { readonly type: 'refusals' }
  | { readonly type: 'access-survey'; readonly patch: RulesPatch; readonly after: string }
  | { readonly type: 'access-review'; readonly subjectHash: string | undefined }
  | { readonly type: 'end-session'; readonly id: string; readonly moreIds?: readonly string[] }

export interface ConnectedSession extends SessionClient {
  readonly id: string
  readonly timeoutMs: number
  readonly isLocal: boolean
  readonly silentMs: number
  readonly watchCount: number
}

export interface ForgetReport {
  /** The transaction that stored the member's list of forgotten paths. */
  readonly zxid: number
  readonly ageMsMax: number
  /** How many snapshots a purge keeps, or 0 without purges. */
  readonly snapshotCount: number
  /** The members that follow this one. An Apache ZooKeeper follower would otherwise seem down, because its quorum port is closed. */
  readonly learnerIds: readonly number[]
}

/** `nowMs` is the member's time on the clock that the rest of the answer uses. */
interface MemberAnswers {
  readonly srvr: {
    readonly text: string
    readonly risks: readonly string[] | undefined
    /** Only the leader knows it, and the text of a plain ensemble leaves it out. */
    readonly failureTolerance: number | undefined
    readonly undoFromMsByGroup?: Readonly<Record<string, number>> | null | undefined
  }
  readonly 'watch-counts': WatchCounts
  readonly load: { readonly nowMs: number; readonly samples: readonly LoadSample[] }
  readonly roles: {
    readonly nowMs: number
    readonly periods: readonly RolePeriod[]
    readonly events: EventReport
  }
  readonly traffic: TrafficReport
  readonly refusals: RefusalReport
  readonly forgotten: ForgetReport
  readonly lagging: Record<string, never>
  readonly 'access-review': {
    readonly reviewedZxid: number
    /** An admin server of 0.9.0 warns about a member that does not say this. */
    readonly knowsStarts: true
    /** Those that a revocation of the subject has disconnected. */
    readonly sessionIds: readonly string[]
  }
  /** The first live sessions, by ID, that are or were connected to the member. */
  readonly sessions: {
    readonly sessions: readonly ConnectedSession[]
    readonly localCount: number
    readonly disconnected: readonly ConnectedSession[]
    readonly disconnectedLocalCount: number
  }
  /** `isEnding`: the member is the one that expires the session, and has not finished yet. */
  readonly 'end-session': { readonly isEnding: boolean }
}

export interface MemberReportsParts {
  /** Undefined on a standalone server. */
  readonly questions: Pick<PeerQuestions, 'ask'> | undefined
  readonly driver: ReplicaDriver
  readonly config?: ServerConfig
  readonly diagnosis: ServerDiagnosis
  readonly inspection: ServerInspection
  readonly loadSamples: LoadSamples
  /** Another member has called {@link MemberReports.reportLag} for this one. */
  readonly lagReported: () => void
  readonly partitions: SurveyedPartitions | undefined
  readonly profile: () => Promise<ServerProfile>
}

interface Asking {
  inFlightCount: number
  pauseMs: number
  pausedUntilMs: number
  /** The questions that the member has answered in this term. If it closes the connection on one of them, the network is at fault. */
  readonly knownTypes: Set<string>
}

const answerMsMax = 2_000
const endAnswerMsMax = 4_000
/** Longer than a member waits for the ephemeral nodes of an unavailable partition group. */
const surveyAnswerMsMax = 8_000
/** Longer than a member waits for its files. */
const reloadAnswerMsMax = 30_000
/** For each member. A further question counts as unanswered. */
const inFlightMax = 16
/** A server that does not know a question may log an error each time, so the pause before the next one grows up to this. */
const pauseMsMax = 60_000
/** Of Apache ZooKeeper's servers only the leader is reached, and it logs a stack trace. An upgrade of it causes an election. */
const leaderPauseMsMax = 3_600_000
const outagePauseMsMax = 1_000
/** Release 0.9.0 does not know these questions. Its refusal would pause those that it does know, so it gets to answer another one. */
const laterTypes: ReadonlySet<string> = new Set(['ended-sessions', 'end-reports'])
const periodsMax = 2_048
const sessionsMax = 2_048

export class MemberReports {
  /** What this member answers to the others, and to its own admin server. */
  readonly questions: Questions = {
    srvr: () => this.#srvr(),
    profile: () => this.#parts.profile(),
    refusals: () => this.#refusals(),
    roles: () => this.#roles(),
    traffic: () => this.#traffic(),
    'can-enforce': () => ({}),
    'access-review': ({ subjectHash }) => this.#accessReview(subjectHash),
    forgotten: () => this.#parts.config && this.#forgotten(this.#parts.config),
    lagging: () => {
      this.#parts.lagReported()
      return {}
    },
    load: ({ since }) => (typeof since === 'number' ? this.#load(since) : undefined),
    sessions: ({ after, limit }) => {
      if (!isId(after) || typeof limit !== 'number') return undefined
      return this.#sessions(BigInt(after), Math.min(Math.max(0, limit), sessionsMax))
    },
    'ended-sessions': ({ text, seesUsers, isExpiredOnly }) => {
      if (typeof text !== 'string') return undefined
      const question = {
        text,
        seesUsers: seesUsers === true,
        isExpiredOnly: isExpiredOnly === true,
      }
      return endedSessions(this.#parts.diagnosis, question)
    },
    'end-reports': ({ ids }) => endReports(this.#parts.diagnosis, [ids].flat().filter(isId)),
    'watch-counts': (question) => {
      if (!isWatchCountsQuestion(question)) return undefined
      return countWatches(this.#parts.driver, this.#parts.partitions, question)
    },
    'access-survey': ({ patch, after }) => {
      if (!isId(after) || !patch) return undefined
      const { driver, partitions } = this.#parts
      return surveySessions(driver, partitions, patch as RulesPatch, BigInt(after))
    },
    'end-session': ({ id, moreIds }) => {
      if (!isId(id)) return undefined
      for (const it of [moreIds].flat().filter(isId)) this.#end(BigInt(it) as SessionId)
      return this.#end(BigInt(id) as SessionId)
    },
  }
  readonly #parts: MemberReportsParts
  readonly #askingById = new Map<number, Asking>()
  /** The term in which the pauses began. They end with it. */
  #leadership: object | undefined

  constructor(parts: MemberReportsParts) {
    this.#parts = parts
  }

  /** Asks a member, which may be this server. The caller must check the answer. Never rejects. */
  async ask(
    serverId: number,
    question: MemberQuestion | { readonly type: 'forgotten' },
  ): Promise<object | NoAnswer> {
    const { diagnosis, questions } = this.#parts
    if (serverId === diagnosis.serverId) return (await this.reply(question)) ?? 'unsupported'
    if (question.type === 'access-survey')
      return await questions!.ask(serverId, question, surveyAnswerMsMax)
    // The limits are for polling, which any user can cause. They must not hold back an administrator.
    if (
      question.type === 'end-session' ||
      question.type === 'access-review' ||
      question.type === 'forgotten' ||
      question.type === 'can-enforce'
    )
      return await questions!.ask(serverId, question, endAnswerMsMax)
    return await this.#poll(serverId, question)
  }

  /** Has another member reload its configuration. The caller must check the answer. Never rejects. */
  reload(serverId: number): Promise<object | NoAnswer> {
    return this.#parts.questions!.ask(serverId, { type: 'reload' }, reloadAnswerMsMax)
  }

  /** Notifies a member that it lags behind this one. */
  reportLag(serverId: number): void {
    void this.#parts.questions?.ask(serverId, { type: 'lagging' }, answerMsMax)
  }

  /** Resolves with undefined if the question is unknown or malformed. */
  async reply(question: unknown): Promise<object | undefined> {
    return await answerFrom(this.questions, question)
  }

  async #poll(serverId: number, question: MemberQuestion): Promise<object | NoAnswer> {
    const { membership, events } = this.#parts.diagnosis
    const { leadership } = events
    for (const [id, asking] of this.#askingById) {
      if (membership?.memberById.has(id) !== true) this.#askingById.delete(id)
      if (leadership === this.#leadership) continue
      asking.pauseMs = asking.pausedUntilMs = 0
      asking.knownTypes.clear()
    }
    this.#leadership = leadership
    const asking = this.#askingById.get(serverId) ?? {
      inFlightCount: 0,
      pauseMs: 0,
      pausedUntilMs: 0,
      knownTypes: new Set(),
    }
    this.#askingById.set(serverId, asking)
    // After a pause, one question is enough to find out whether the member has changed.
    const isTrying = asking.pauseMs > 0 && asking.inFlightCount > 0
    if (isTrying || monotonicMs() < asking.pausedUntilMs) return 'unsupported'
    if (asking.inFlightCount === inFlightMax) return 'silent'
    asking.inFlightCount++
    const { pauseMs } = asking
    const compatible = laterTypes.has(question.type) && {
      type: 'can-enforce',
      prefers: question.type,
    }
    const answer = await this.#parts.questions!.ask(
      serverId,
      { ...question, ...compatible },
      answerMsMax,
    )
    asking.inFlightCount--
    if (typeof answer !== 'string') asking.knownTypes.add(question.type)
    // Questions that were in flight together lengthen the pause only once.
    const unknownMs = serverId === leadership?.leaderId ? leaderPauseMsMax : pauseMsMax
    const limitMs = asking.knownTypes.has(question.type) ? outagePauseMsMax : unknownMs
    asking.pauseMs = answer === 'unsupported' ? Math.min(4 * pauseMs + 500, limitMs) : 0
    asking.pausedUntilMs = monotonicMs() + asking.pauseMs
    return answer
  }

  #srvr(): MemberAnswers['srvr'] {
    const { inspection } = this.#parts
    return {
      text: srvrAnswer(inspection),
      risks: inspection.openRisks,
      failureTolerance: inspection.health.failureTolerance,
      undoFromMsByGroup: inspection.undoReach,
    }
  }

  #load(since: number): MemberAnswers['load'] {
    return { nowMs: Date.now(), samples: this.#parts.loadSamples.since(since) }
  }

  #roles(): MemberAnswers['roles'] {
    const nowMs = monotonicMs()
    const { roles, events, startedAtMs } = this.#parts.diagnosis
    const known = roles.periods(nowMs).filter(({ role }) => role !== 'unknown')
    return {
      nowMs,
      periods: known.toSorted((a, b) => a.fromMs - b.fromMs).slice(-periodsMax),
      events: {
        startedAtMs,
        elections: events.elections(),
        membershipChanges: events.membershipChanges(),
        stalls: events.stalls(),
      },
    }
  }

  #sessions(after: bigint, limit: number): MemberAnswers['sessions'] {
    const { tree, inspection } = this.#parts.driver.replica
    const gateway = this.#parts.partitions?.node.gateway
    const open = [...inspection.connections()].filter(
      (it) => inspection.connectionOf(it.sessionId) === it,
    )
    const records = this.#parts.diagnosis.sessions
    const leftIds = records.disconnectedIds().filter((id) => !inspection.connectionOf(id))
    const ids = BigUint64Array.from([...open.map((it) => it.sessionId), ...leftIds])
    const sessions: ConnectedSession[] = []
    const disconnected: ConnectedSession[] = []
    const first = ids
      .filter((id) => id > after)
      .toSorted()
      .subarray(0, limit)
    for (const id of first as Iterable<SessionId>) {
      const connection = inspection.connectionOf(id)
      if (connection === undefined) {
        disconnected.push(sessionOf(id, records.lastConnectionOf(id)!, 0))
        continue
      }
      const watchCount =
        gateway?.watchesOf(id)?.entryCount ?? tree.watches.listedCountOf(connection)
      sessions.push(sessionOf(id, lastConnectionOf(connection, undefined), watchCount))
    }
    return {
      sessions,
      localCount: open.filter((it) => it.session?.isLocal === true).length,
      disconnected,
      disconnectedLocalCount: leftIds.filter((id) => records.lastConnectionOf(id)!.isLocal).length,
    }
  }

  #traffic(): TrafficReport {
    const { driver, partitions } = this.#parts
    const { admission } = partitions?.node.gateway ?? driver.replica.inspection
    let report = noTraffic
    driver.enter(() => (report = admission.report()))
    return report
  }

  #refusals(): RefusalReport {
    const { driver, partitions } = this.#parts
    const { admission } = partitions?.node.gateway ?? driver.replica.inspection
    let report = noRefusals
    driver.enter(() => (report = admission.refusals()))
    return boundedRefusals(report)
  }

  #accessReview(subjectHash: unknown): MemberAnswers['access-review'] {
    const { access } = this.#parts.driver.replica.inspection
    const sessionIds =
      subjectHash === undefined ? [] : sessionsOfSubject(access.revokedSessions, subjectHash)
    return { reviewedZxid: access.reviewedZxid, knowsStarts: true, sessionIds }
  }

  #forgotten({ history, purgeIntervalMs, snapRetainCount }: ServerConfig): ForgetReport {
    const { replica } = this.#parts.driver
    return {
      zxid: replica.inspection.access.forgottenZxid ?? 0,
      ageMsMax: journalSettingsOf(history).ageMsMax,
      snapshotCount: purgeIntervalMs === 0 ? 0 : snapRetainCount,
      learnerIds: replica.engineStatus()?.learners.map((it) => it.serverId) ?? [],
    }
  }

  #end(id: SessionId): MemberAnswers['end-session'] {
    const { driver, diagnosis } = this.#parts
    diagnosis.sessions.endRequested(id, monotonicMs())
    let isEnding = false
    driver.enter(() => (isEnding = driver.replica.endSession(id)))
    return { isEnding }
  }
}

function isId(text: unknown): text is string {
  return typeof text === 'string' && /^\d{1,20}$/.test(text)
}

function sessionOf(id: SessionId, last: LastConnection, watchCount: number): ConnectedSession {
  const { timeoutMs, isLocal, lastContactMs } = last
  const silentMs = monotonicMs() - lastContactMs
  return { id: String(id), ...clientOf(last), timeoutMs, isLocal, silentMs, watchCount }
}
