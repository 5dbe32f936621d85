/** Asks all members which sessions are connected to them. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ConnectedSession } from '@quorate/server/features/diagnosis/member-reports'
import type { ServerParts } from '@quorate/server/features/index'
import { askMember } from '../ensemble/ask-member.ts'
import { isUnreachable, memberIdsOf } from '../ensemble/member-poll.ts'

export interface Connection extends ConnectedSession {
  readonly serverId: number
}

export interface Connections {
  readonly bySessionId: ReadonlyMap<SessionId, Connection>
  /** The local sessions of the other members, which this server does not know. */
  readonly otherLocalCount: number
  readonly unaskedServerIds: number[]
}

/** Includes at least the first `limit` connected sessions whose ID is above `after`. */
export async function connectionsAfter(
  parts: ServerParts,
  after: bigint,
  limit: number,
): Promise<Connections> {
  const question = { type: 'sessions', after: String(after), limit } as const
  const bySessionId = new Map<SessionId, Connection>()
  const unaskedServerIds: number[] = []
  let otherLocalCount = 0
  const ask = async (serverId: number): Promise<void> => {
    const answer = isUnreachable(parts, serverId)
      ? 'unreachable'
      : await askMember(parts, serverId, question)
    if (typeof answer === 'string') return void unaskedServerIds.push(serverId)
    if (serverId !== parts.core.inspection.serverId) otherLocalCount += answer.localCount
    for (const session of answer.sessions) {
      const id = BigInt(session.id) as SessionId
      // The connection that a session has left can stay open for a while.
      if (session.silentMs < (bySessionId.get(id)?.silentMs ?? Infinity))
        bySessionId.set(id, { ...session, serverId })
    }
  }
  await Promise.all(memberIdsOf(parts).map(ask))
  return {
    bySessionId,
    otherLocalCount,
    unaskedServerIds: unaskedServerIds.toSorted((a, b) => a - b),
  }
}
