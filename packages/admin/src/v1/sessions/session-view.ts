/** Live and ended sessions, in the form of the API. */
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { ServerDiagnosis } from '@quorate/server/features/diagnosis/server-diagnosis'
import { lastContactOf } from '@quorate/server/features/diagnosis/session-cause'
import type { EndedSession } from '@quorate/server/features/diagnosis/session-records'
import type { ServerParts } from '@quorate/server/features/index'
import type { Session } from '../contract/sessions.ts'
import { electionView, stallView } from '../timeline/timeline-view.ts'
import { wallTimeOf } from '../timeline/wall-time.ts'
import type { Connection } from './session-connections.ts'

/** The most elections, and the most stalls, that are shown with one session. */
const eventsMax = 16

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

/** Undefined if the session is not live. @param open its connection to any member */
export function liveSessionView(
  { core: { inspection }, views }: ServerParts,
  id: SessionId,
  open: Connection | undefined,
): Session | undefined {
  const diagnosis = views.diagnosis.records
  const { tree } = inspection.replica
  // The session may have ended since its member answered.
  if (open?.isLocal === false && tree.endOf(id) !== undefined) return undefined
  const last = open
    ? { ...open, lastContactMs: performance.now() - open.silentMs }
    : diagnosis.sessions.lastConnectionOf(id)
  const timeoutMs = open?.timeoutMs ?? tree.timeoutMsBySession.get(id) ?? last?.timeoutMs
  if (timeoutMs === undefined) return undefined
  return {
    id: formatSessionId(id),
    state: open?.serverId === diagnosis.serverId ? 'connected' : 'not-connected-here',
    timeoutMs,
    isLocal: last?.isLocal ?? false,
    serverId: open?.serverId ?? null,
    clientAddress: last?.address ?? null,
    user: last?.user,
    // Only a connection within the server's process has no port.
    ...(last?.address.endsWith(':0') === true && { isConsole: true }),
    lastContactAt: last === undefined ? null : wallTimeOf(last.lastContactMs),
    ephemeralCount: tree.znodes.ephemeralCountOf(id),
    watchCount: open?.watchCount ?? null,
    end: null,
  }
}

export function endedSessionView(diagnosis: ServerDiagnosis, ended: EndedSession): Session {
  const { verdict, window } = diagnosis.explain(ended)
  const lastContactMs = lastContactOf(ended)
  // The cause is unknown if the session may have moved on from here.
  const ownId = ended.connection && verdict.cause !== 'unknown' ? diagnosis.serverId : null
  return {
    id: formatSessionId(ended.id),
    state: ended.state,
    timeoutMs: ended.timeoutMs,
    isLocal: ended.isLocal,
    serverId: ended.holder?.kind === 'learner' ? ended.holder.serverId : ownId,
    clientAddress: ended.connection?.address ?? null,
    user: ended.connection?.user,
    lastContactAt: lastContactMs === undefined ? null : wallTimeOf(lastContactMs),
    ephemeralCount: ended.ephemeralCount ?? null,
    watchCount: null,
    end: {
      at: wallTimeOf(ended.atMs),
      cause: verdict.cause,
      explanation: verdict.explanation,
      askServerId: verdict.askServerId ?? null,
      elections: window.elections.slice(-eventsMax).map(electionView),
      stalls: window.stalls.slice(-eventsMax).map(stallView),
    },
  }
}
