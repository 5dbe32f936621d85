/** Asks every member which of its sessions a change would affect. The report, dry runs and real changes all use this. */
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { HeldKind, RulesPatch } from '@quorate/replica/access/change-effect'
import type { Refusal } from '@quorate/replica/access/refusals'
import type { SurveyedSession } from '@quorate/server/features/diagnosis/access-survey'
import type { ServerParts } from '@quorate/server/features/index'
import type { AccessImpact, AffectedClient } from '../contract/access.ts'
import { askMember } from '../ensemble/ask-member.ts'
import { memberIdsOf, silenceOf } from '../ensemble/member-poll.ts'

export interface Survey {
  /** Each once, as the member that knows it best sees it. */
  readonly sessions: readonly (SurveyedSession & { readonly serverId: number })[]
  /** The members that have answered. */
  readonly recordingSinceMsById: ReadonlyMap<number, number | undefined>
  /** The live sessions that none of them knows. */
  readonly unknownCount: number
  /** Sentences that say what is missing. */
  readonly gaps: readonly string[]
}

export const noSurvey: Survey = {
  sessions: [],
  recordingSinceMsById: new Map(),
  unknownCount: 0,
  gaps: [],
}

const clientsMax = 1_000
const pathsMax = 3

/** Never rejects. */
export async function surveyMembers(
  parts: ServerParts,
  patch: RulesPatch,
  waitMs = 20_000,
): Promise<Survey> {
  const { replica } = parts.core.inspection
  const liveIds = [...replica.tree.timeoutMsBySession.keys()]
  const byId = new Map<string, Survey['sessions'][number]>()
  const recordingSinceMsById = new Map<number, number | undefined>()
  const gaps = new Set<string>()
  const read = async (serverId: number): Promise<unknown> => {
    const late = silenceOf(parts, serverId, waitMs)
    for (let after = '0'; ;) {
      const question = { type: 'access-survey', patch, after } as const
      const page = await Promise.race([late, askMember(parts, serverId, question)])
      if (typeof page === 'string') {
        const reason = page === 'unsupported' ? 'runs Apache ZooKeeper' : 'did not answer'
        return gaps.add(`Server ${serverId} ${reason}, so its clients may be missing.`)
      }
      for (const it of page.omissions) gaps.add(`Ephemeral nodes may be missing, because ${it}.`)
      for (const session of page.sessions) {
        const known = byId.get((after = session.id))
        if (!known || rankOf(session) > rankOf(known))
          byId.set(session.id, { ...session, serverId })
      }
      if (page.isLast) return recordingSinceMsById.set(serverId, page.recordingSinceMs)
    }
  }
  await Promise.all(memberIdsOf(parts).map(read))
  const sessions = [...byId.values()]
  const unknownCount = liveIds.filter(
    (id) => !byId.has(String(id)) && replica.tree.timeoutMsBySession.has(id),
  ).length
  const absentCount = sessions.filter((it) => !it.isConnected).length
  if (unknownCount > 0) gaps.add(`No member could identify ${unknownCount} of the live sessions.`)
  if (absentCount > 0 && patch.isEnforcement)
    gaps.add(`The watches of ${absentCount} of the sessions are unknown until they reconnect.`)
  return { sessions, recordingSinceMsById, unknownCount, gaps: [...gaps] }
}

/** A new connection may not have logged in yet, and then the member that the session has left knows more. */
function rankOf({ subjects, isConnected, effect }: SurveyedSession): number {
  const hasPassword = subjects.some((it) => !/^(?:ip|x509):/.test(it))
  return 4 * Number(hasPassword) + 2 * Number(isConnected) + Number(effect !== undefined)
}

function weightOf({ effect }: SurveyedSession): number {
  return ['watch', 'ephemeral'].indexOf(effect?.needs[0]?.holds ?? '')
}

/** @param refusals recorded requests that the change makes fail */
export function impactOf(
  { sessions, gaps }: Survey,
  refusals: readonly Refusal[] = [],
): AccessImpact {
  const refusalsBySubject = Map.groupBy(refusals, ({ subject }) => subject)
  const affected = sessions.filter(
    (it) => it.effect !== undefined || refusalsBySubject.has(it.subjects[0]!),
  )
  const first = affected.toSorted((a, b) => weightOf(b) - weightOf(a)).slice(0, clientsMax)
  const clients = first.map(
    ({ id, address, subjects, serverId, isConnected, effect }): AffectedClient => {
      const { kind = 'denied', needs = [], lostPaths = [] } = effect ?? {}
      const subject = subjects[0]!
      const used = [...needs, ...(refusalsBySubject.get(subject) ?? [])].map(({ path }) => path)
      const countOf = (holds: HeldKind): number =>
        needs.reduce((sum, it) => sum + (it.holds === holds ? it.count : 0), 0)
      return {
        sessionId: formatSessionId(BigInt(id) as SessionId),
        address,
        subject,
        serverId: isConnected ? serverId : null,
        effect: kind,
        ephemeralCount: countOf('ephemeral'),
        watchCount: countOf('watch'),
        paths: [...new Set([...used, ...lostPaths])].slice(0, pathsMax),
      }
    },
  )
  return { clients, clientCount: affected.length, gaps: [...gaps] }
}
