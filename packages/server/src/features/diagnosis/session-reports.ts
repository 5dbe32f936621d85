/** What a member reports about the sessions that it has seen end. Session IDs are decimal text. */
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import type { ServerDiagnosis } from './server-diagnosis.ts'
import type { EventWindow } from './server-events.ts'
import { lastContactOf, type SessionClient, type Verdict } from './session-cause.ts'
import type { EndedSession } from './session-records.ts'
import { wallTimeOf } from './wall-time.ts'

export interface SessionSearch {
  readonly text: string
  readonly seesUsers: boolean
}

export interface EndedSessionsQuestion extends SessionSearch {
  readonly isExpiredOnly: boolean
}

export interface EndedSessions {
  /** Each with the time of its end, in milliseconds since 1970. */
  readonly ends: readonly (readonly [id: string, at: number])[]
}

interface EndReport extends EventWindow {
  readonly id: string
  readonly state: EndedSession['state']
  readonly timeoutMs: number
  readonly isLocal: boolean
  readonly atMs: number
  readonly wasMissed: boolean
  readonly ephemeralCount: number | undefined
  readonly lastContactMs: number | undefined
  readonly client: SessionClient | undefined
  /** Only the leader knows it: the other member that the session last used. */
  readonly holderId: number | undefined
  readonly verdict: Verdict
  /** The verdict if the leader names this member as the holder. */
  readonly holderVerdict: Verdict
}

export interface EndReports {
  readonly nowMs: number
  /** Converts the times, which are on the member's monotonic clock, to milliseconds since 1970. */
  readonly wallOffsetMs: number
  readonly reports: readonly EndReport[]
}

/** The reports of this many sessions fit into one answer. */
export const endReportsMax = 100
/** The most elections, and the most stalls, that are reported with one session. */
const eventsMax = 16

/** Whether the text is a part of the session's ID, address or logins. @param id as people see it */
export function matchesSearch(
  { text, seesUsers }: SessionSearch,
  id: string,
  { address = '', user = '', identities = [] }: Partial<SessionClient> = {},
): boolean {
  const wanted = text.toLowerCase()
  const fields = [id, address, ...(seesUsers ? [user, ...identities] : [])]
  return fields.some((field) => field.toLowerCase().includes(wanted))
}

export function endedSessions(
  { sessions }: ServerDiagnosis,
  question: EndedSessionsQuestion,
): EndedSessions {
  const ends = sessions
    .ended()
    .filter(({ state }) => state === 'expired' || !question.isExpiredOnly)
    .filter(({ id, connection }) => matchesSearch(question, formatSessionId(id), connection))
    .map(({ id, atMs }) => [String(id), wallTimeOf(atMs)] as const)
  return { ends }
}

export function endReports(diagnosis: ServerDiagnosis, ids: readonly string[]): EndReports {
  const wanted = new Set(ids.slice(0, endReportsMax).map(BigInt))
  const reports = diagnosis.sessions
    .ended()
    .filter(({ id }) => wanted.delete(id))
    .map((ended) => endReport(diagnosis, ended))
  return { nowMs: performance.now(), wallOffsetMs: wallTimeOf(0), reports }
}

function endReport(diagnosis: ServerDiagnosis, ended: EndedSession): EndReport {
  const { id, state, timeoutMs, isLocal, atMs, wasMissed, connection, holder } = ended
  const { verdict, window } = diagnosis.explain(ended)
  return {
    id: String(id),
    state,
    timeoutMs,
    isLocal,
    atMs,
    wasMissed,
    ephemeralCount: ended.ephemeralCount,
    lastContactMs: lastContactOf(ended),
    client: connection && clientOf(connection),
    holderId: holder?.kind === 'learner' ? holder.serverId : undefined,
    verdict,
    holderVerdict: diagnosis.explain({ ...ended, isHolder: true }).verdict,
    elections: window.elections.slice(-eventsMax),
    stalls: window.stalls.slice(-eventsMax),
  }
}

export function clientOf({ address, user, identities }: SessionClient): SessionClient {
  return { address, user, identities }
}
