/** One page of the live or the ended sessions. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { ServerDiagnosis } from '@quorate/server/features/diagnosis/server-diagnosis'
import type { ServerParts } from '@quorate/server/features/index'
import type { Session, SessionPage } from '../contract/sessions.ts'
import { connectionsAfter } from './session-connections.ts'
import type { SessionFilter } from './session-search.ts'
import { endedSessionView, liveSessionIds, liveSessionView } from './session-view.ts'

type Page = Omit<SessionPage, 'serverId'>

interface Position {
  readonly limit: number
  readonly after: string | undefined
}

/** A member reports at most 2,048 sessions at once. */
const searchStepCount = 2_000
const searchStepsMax = 25

export async function livePage(parts: ServerParts, limit: number, after = '0'): Promise<Page> {
  const cursor = BigInt(after)
  // One more shows whether there is a next page.
  const connections = await connectionsAfter(parts, cursor, limit + 1)
  const { bySessionId, otherLocalCount, unaskedServerIds } = connections
  const otherLocalIds = [...bySessionId]
    .filter(([, it]) => it.isLocal && it.serverId !== parts.core.inspection.serverId)
    .map(([id]) => id)
  const ids = liveSessionIds(parts, otherLocalIds)
  const start = ids.findIndex((id) => id > cursor)
  const rest = ids.subarray(start === -1 ? ids.length : start)
  const sessions = [...rest.subarray(0, limit)].flatMap(
    (id) => liveSessionView(parts, id as SessionId, bySessionId.get(id as SessionId)) ?? [],
  )
  const next = rest.length > limit ? formatSessionId(rest[limit - 1] as SessionId) : null
  const total = ids.length - otherLocalIds.length + otherLocalCount
  return { total, sessions, next, unaskedServerIds }
}

export async function searchedPage(
  parts: ServerParts,
  { limit, after = '0' }: Position,
  filter: SessionFilter,
): Promise<Page> {
  const found: Session[] = []
  const unasked = new Set<number>()
  let cursor: string | null = '0'
  for (let step = 0; cursor !== null && step < searchStepsMax; step++) {
    const page: Page = await livePage(parts, searchStepCount, cursor)
    found.push(...page.sessions.filter(filter.matches))
    for (const id of page.unaskedServerIds ?? []) unasked.add(id)
    cursor = page.next
    await nextIteration()
  }
  const rest = found.filter(({ id }) => BigInt(id) > BigInt(after))
  return {
    total: found.length,
    sessions: rest.slice(0, limit),
    next: rest.length > limit ? rest[limit - 1]!.id : null,
    isPartial: filter.isPartial || cursor !== null,
    unaskedServerIds: [...unasked],
  }
}

export function endedPage(
  diagnosis: ServerDiagnosis,
  state: 'expired' | 'ended',
  { limit, after = 'Infinity' }: Position,
  filter: SessionFilter | undefined,
): Page {
  const all = diagnosis.sessions
    .ended()
    .filter((it) => state === 'ended' || it.state === state)
    .filter(
      ({ id, connection }) =>
        filter?.matches({
          id: formatSessionId(id),
          clientAddress: connection?.address ?? null,
          user: connection?.user,
        }) ?? true,
    )
  const rest = all.filter(({ ordinal }) => ordinal < Number(after))
  return {
    total: all.length,
    sessions: rest.slice(0, limit).map((ended) => endedSessionView(diagnosis, ended)),
    next: rest.length > limit ? String(rest[limit - 1]!.ordinal) : null,
    ...(filter && { isPartial: filter.isPartial }),
  }
}
