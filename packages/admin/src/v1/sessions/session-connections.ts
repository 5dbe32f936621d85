/** Asks all members which live sessions are, or last were, connected to them. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ConnectedSession } from '@quorate/server/features/diagnosis/member-reports'
import type { ServerParts } from '@quorate/server/features/index'
import { askMembers } from '../ensemble/ask-member.ts'

export interface Connection extends ConnectedSession {
  readonly serverId: number
  readonly isOpen: boolean
}

export interface Connections {
  /** Each session's open connection, or else its last one. */
  readonly bySessionId: ReadonlyMap<SessionId, Connection>
  /** The local sessions of the other members, which this server does not know. */
  readonly otherLocalCount: number
  readonly unaskedServerIds: number[]
}

/** Includes at least the first `limit` such sessions whose ID is above `after`. */
export async function connectionsAfter(
  parts: ServerParts,
  after: bigint,
  limit: number,
): Promise<Connections> {
  const question = { type: 'sessions', after: String(after), limit } as const
  const { answerById, unaskedServerIds } = await askMembers(parts, question)
  const bySessionId = new Map<SessionId, Connection>()
  const add = (connection: Connection): void => {
    const id = BigInt(connection.id) as SessionId
    if (isLater(connection, bySessionId.get(id))) bySessionId.set(id, connection)
  }
  let otherLocalCount = 0
  for (const [serverId, answer] of answerById) {
    const { sessions, localCount, disconnected = [], disconnectedLocalCount = 0 } = answer
    if (serverId !== parts.core.inspection.serverId)
      otherLocalCount += localCount + disconnectedLocalCount
    for (const session of sessions) add({ ...session, serverId, isOpen: true })
    for (const session of disconnected) add({ ...session, serverId, isOpen: false })
  }
  return { bySessionId, otherLocalCount, unaskedServerIds }
}

/** The connection that a session has left can stay open for a while, so the last contact decides between two open ones. */
function isLater(connection: Connection, other: Connection | undefined): boolean {
  if (other === undefined) return true
  if (connection.isOpen !== other.isOpen) return connection.isOpen
  return connection.silentMs < other.silentMs
}
