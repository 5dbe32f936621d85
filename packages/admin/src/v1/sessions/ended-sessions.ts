/**
 * Combines the members' records of ended sessions. Every member sees a global session end, but only the one that held its connection knows
 * the client and the cause, and only the leader knows which member that was.
 */
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import {
  type EndedSessionsQuestion,
  endReportsMax,
} from '@quorate/server/features/diagnosis/session-reports'
import { wallTimeOf } from '@quorate/server/features/diagnosis/wall-time'
import type { ServerParts } from '@quorate/server/features/index'
import type { Session, SessionEndCause } from '../contract/sessions.ts'
import { type AnswerTo, askMembers } from '../ensemble/ask-member.ts'
import { electionView, stallView } from '../timeline/timeline-view.ts'
import { clientView } from './session-view.ts'

type Reports = AnswerTo<{ readonly type: 'end-reports'; readonly ids: readonly string[] }>

/** One member's report of one session. */
type Report = Reports['reports'][number] & Omit<Reports, 'reports'> & { readonly serverId: number }

export interface End {
  readonly id: SessionId
  /** The earliest time at which a member learned of it. */
  readonly at: number
}

/** A member knows these causes without having held the connection. */
const requestedCauses: readonly SessionEndCause[] = ['closed-by-client', 'ended-by-administrator']

export function newestFirst(a: End, b: End): number {
  return b.at - a.at || Number(b.id - a.id)
}

/** The ends that match on any member, newest first. */
export async function findEnds(
  parts: ServerParts,
  question: EndedSessionsQuestion,
): Promise<{ readonly ends: readonly End[]; readonly unaskedServerIds: number[] }> {
  const { answerById, unaskedServerIds } = await askMembers(parts, {
    type: 'ended-sessions',
    ...question,
  })
  const atById = new Map<string, number>()
  for (const { ends } of answerById.values())
    for (const [id, at] of ends) atById.set(id, Math.min(at, atById.get(id) ?? at))
  const ends = Array.from(atById, ([id, at]) => ({ id: BigInt(id) as SessionId, at }))
  return { ends: ends.toSorted(newestFirst), unaskedServerIds }
}

/**
 * Leaves out the sessions of which no member has a record.
 * @param skippedIds members that are known not to answer
 */
export async function describeEnded(
  parts: ServerParts,
  sessionIds: readonly SessionId[],
  skippedIds: number[] = [],
): Promise<{ readonly sessions: Session[]; readonly unaskedServerIds: number[] }> {
  const sessions: Session[] = []
  let unaskedServerIds = skippedIds
  for (let start = 0; start < sessionIds.length; start += endReportsMax) {
    const ids = sessionIds.slice(start, start + endReportsMax).map(String)
    const asked = await askMembers(parts, { type: 'end-reports', ids }, unaskedServerIds)
    const all = [...asked.answerById].flatMap(([serverId, { reports, ...clock }]) =>
      reports.map((report) => ({ ...report, ...clock, serverId })),
    )
    const reportsById = Map.groupBy(all, ({ id }) => id)
    for (const id of ids) if (reportsById.has(id)) sessions.push(combined(reportsById.get(id)!))
    unaskedServerIds = asked.unaskedServerIds
  }
  return { sessions, unaskedServerIds }
}

/** @param reports of one session, in the order of the members' IDs */
function combined(reports: readonly Report[]): Session {
  const leader = reports.find(({ holderId }) => holderId !== undefined)
  const used = reports.filter(({ client }) => client).toSorted((a, b) => silence(a) - silence(b))
  const confirmed = used.find(({ serverId }) => serverId === leader?.holderId)
  const holder = leader ? confirmed && { ...confirmed, verdict: confirmed.holderVerdict } : used[0]
  const isExplained = holder !== undefined && holder.verdict.cause !== 'unknown'
  const ranked = [holder, leader, ...reports].filter((it) => it !== undefined)
  const withCause = (...causes: SessionEndCause[]): Report | undefined =>
    ranked.find(({ verdict }) => causes.includes(verdict.cause))
  const source =
    withCause(...requestedCauses) ?? (isExplained ? holder : withCause('not-resumed')) ?? ranked[0]!
  // A member that had no leader at the time has learned of the end only later.
  const witness = [source, ...ranked].find(({ wasMissed }) => !wasMissed) ?? source
  const { lastContactMs, wallOffsetMs } = ranked[0]!
  const { cause, explanation, askServerId = null } = source.verdict
  // The views convert times of this server's clock.
  const shiftMs = source.wallOffsetMs - wallTimeOf(0)
  const shifted = <View extends { readonly startedAt: number }>(view: View): View => ({
    ...view,
    startedAt: view.startedAt + shiftMs,
  })
  return {
    id: formatSessionId(BigInt(source.id) as SessionId),
    state: witness.state,
    timeoutMs: source.timeoutMs,
    isLocal: source.isLocal,
    // Without a cause, the session may have moved on from the last member that is known.
    serverId: leader?.holderId ?? (cause === 'unknown' ? null : (holder?.serverId ?? null)),
    ...clientView((holder ?? used[0])?.client),
    lastContactAt: lastContactMs === undefined ? null : Math.floor(lastContactMs) + wallOffsetMs,
    ephemeralCount: witness.ephemeralCount ?? null,
    watchCount: null,
    end: {
      at: Math.floor(witness.atMs) + witness.wallOffsetMs,
      cause,
      explanation,
      askServerId,
      recordedByServerId: source.serverId,
      elections: source.elections.map((it) => shifted(electionView(it))),
      stalls: source.stalls.map((it) => shifted(stallView(it))),
    },
  }
}

/** The time since the last contact, which does not depend on the setting of the member's clock. */
function silence({ nowMs, lastContactMs = 0 }: Report): number {
  return nowMs - lastContactMs
}
