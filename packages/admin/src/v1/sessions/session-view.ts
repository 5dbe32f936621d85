/** Live sessions, in the form of the API. */
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { SessionClient } from '@quorate/server/features/diagnosis/session-cause'
import { wallTimeOf } from '@quorate/server/features/diagnosis/wall-time'
import type { ServerParts } from '@quorate/server/features/index'
import type { Session } from '../contract/sessions.ts'
import type { Connection } from './session-connections.ts'

/** The global sessions, this server's local ones and those in `connected`, in ascending order. */
export function liveSessionIds(
  { core, views }: ServerParts,
  connected: Iterable<SessionId> = [],
): BigUint64Array {
  const { replica } = core.inspection
  const { sessions } = views.diagnosis.records
  const global = replica.tree.timeoutMsBySession
  const own = Array.from(replica.inspection.connections(), (it) =>
    it.isClosed ? (0n as SessionId) : it.sessionId,
  )
  const local = [...own, ...connected, ...sessions.disconnectedIds()].filter(
    (id) => id !== 0n && !global.has(id),
  )
  return BigUint64Array.from([...global.keys(), ...new Set(local)]).toSorted()
}

/** Undefined if the session is not live. @param last its open or last connection to any member */
export function liveSessionView(
  { core: { inspection } }: ServerParts,
  id: SessionId,
  last: Connection | undefined,
): Session | undefined {
  const { tree } = inspection.replica
  const open = last?.isOpen === true ? last : undefined
  // The session may have ended since its member answered, or while that member had no leader.
  if (last?.isLocal === false && tree.endOf(id) !== undefined) return undefined
  const localTimeoutMs = last?.isLocal === true ? last.timeoutMs : undefined
  const timeoutMs = open?.timeoutMs ?? tree.timeoutMsBySession.get(id) ?? localTimeoutMs
  if (timeoutMs === undefined) return undefined
  return {
    id: formatSessionId(id),
    state: open?.serverId === inspection.serverId ? 'connected' : 'not-connected-here',
    timeoutMs,
    isLocal: last?.isLocal ?? false,
    serverId: open?.serverId ?? null,
    ...clientView(last),
    // Only a connection within the server's process has no port.
    ...(last?.address.endsWith(':0') === true && { isConsole: true }),
    lastContactAt: last === undefined ? null : wallTimeOf(performance.now() - last.silentMs),
    ephemeralCount: tree.znodes.ephemeralCountOf(id),
    watchCount: open?.watchCount ?? null,
    end: null,
  }
}

export function clientView(
  client: SessionClient | undefined,
): Pick<Session, 'clientAddress' | 'user' | 'identities'> {
  const { address = null, user, identities = [] } = client ?? {}
  return {
    clientAddress: address,
    user,
    identities: identities.length > 0 ? [...identities] : undefined,
  }
}
