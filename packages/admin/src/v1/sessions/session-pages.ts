/** One page of the live or the ended sessions. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { ServerParts } from '@quorate/server/features/index'
import type { Session, SessionPage } from '../contract/sessions.ts'
import { describeEnded, findEnds, newestFirst } from './ended-sessions.ts'
import { connectionsAfter } from './session-connections.ts'
import type { SessionFilter } from './session-search.ts'
import { liveSessionIds, liveSessionView } from './session-view.ts'

type Page = Omit<SessionPage, 'serverId'>

interface Position {
  readonly limit: number
  readonly after: string | undefined
}

/** So many sessions fit into a member's answer, even with long identities. */
const searchStepCount = 1_000
const searchStepsMax = 50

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

/** The cursor is the time of an end and the session's ID, so it is valid on every member. */
export async function endedPage(
  parts: ServerParts,
  state: 'expired' | 'ended',
  { limit, after }: Position,
  filter: SessionFilter | undefined,
): Promise<Page> {
  // An ended session has no ephemeral nodes.
  if (filter !== undefined && filter.search === undefined)
    return { total: 0, sessions: [], next: null, isPartial: false }
  const search = filter?.search ?? { text: '', seesUsers: false }
  const found = await findEnds(parts, { ...search, isExpiredOnly: state === 'expired' })
  const [at = Infinity, id = 0] = after?.split('-') ?? []
  const cursor = { at: Number(at), id: BigInt(id) as SessionId }
  const rest = found.ends.filter((end) => newestFirst(cursor, end) < 0)
  const ids = rest.slice(0, limit).map((end) => end.id)
  const last = rest.length > limit ? rest[limit - 1] : undefined
  return {
    total: found.ends.length,
    ...(await describeEnded(parts, ids, found.unaskedServerIds)),
    next: last === undefined ? null : `${last.at}-${formatSessionId(last.id)}`,
    ...(filter && { isPartial: false }),
  }
}
