/** Derives why a session ended from what this server saw. If the facts allow more than one cause, the cause is `unknown`. */
import type { Disconnection, SessionHolder } from '@quorate/replica/monitoring/service-observer'
import { type EventWindow, overlapMs } from './server-events.ts'

export type EndCause =
  | 'closed-by-client'
  | 'ended-by-administrator'
  | 'client-silent'
  | 'client-not-reading'
  | 'connection-lost'
  | 'disconnected-by-server'
  | 'not-resumed'
  | 'server-stalled'
  | 'contact-too-late'
  | 'unknown'

export interface SessionClient {
  readonly address: string
  /** `user:NAME`, if the client has logged in as a stored user. */
  readonly user?: string | undefined
  /** All its logins, as the traffic report names them. A member of release 0.9.0 does not report them. */
  readonly identities?: readonly string[] | undefined
}

/** The last connection of a session to this server. Times are on the monotonic clock. */
export interface LastConnection extends SessionClient {
  readonly timeoutMs: number
  readonly isLocal: boolean
  readonly lastContactMs: number
  /** Whether the server had stopped reading because the client did not read its replies. */
  readonly isBacklogged: boolean
  /** Undefined while it is open. */
  readonly closed: (Disconnection & { readonly atMs: number }) | undefined
}

export interface EndFacts {
  readonly atMs: number
  readonly timeoutMs: number
  readonly isLocal: boolean
  readonly state: 'expired' | 'closed' | 'ended'
  /** Whether the session ended at an unknown time before `atMs`, while this server had no active leader. */
  readonly wasMissed: boolean
  /** Whether an administrator had asked to end the session. Default false. */
  readonly wasRequested?: boolean
  readonly connection: LastConnection | undefined
  readonly holder: SessionHolder | undefined
  /** Whether the leader has named this server as the holder. Default false. */
  readonly isHolder?: boolean
}

export interface Verdict {
  readonly cause: EndCause
  readonly explanation: string
  readonly askServerId?: number
}

/** A session expires up to one tick after its timeout. Reporting a contact to the leader and checking for expiry take half a tick each. */
const expiryMarginTicks = 3
/** The reasons for these disconnects can name an identity, and every user may read an explanation. */
const identifyingCodes: ReadonlySet<string> = new Set(['ACCESS_REVOKED', 'AUTH_FAILED'])

/** The last contact with the client that this server knows of. */
export function lastContactOf({ connection, holder }: EndFacts): number | undefined {
  return holder?.kind === 'learner' ? holder.reportedAtMs : connection?.lastContactMs
}

/**
 * @param window the events between the last contact and the end
 * @param serverId of this server, or 0 if it is standalone. An explanation names it, because any member may show the explanation.
 */
export function verdictOf(
  facts: EndFacts,
  window: EventWindow,
  tickTimeMs: number,
  serverId = 0,
): Verdict {
  const { connection, holder } = facts
  const server = serverId === 0 ? 'the server' : `server ${serverId}`
  if (facts.state === 'closed')
    return { cause: 'closed-by-client', explanation: 'The client closed the session.' }
  if (facts.wasRequested === true)
    return { cause: 'ended-by-administrator', explanation: 'An administrator ended the session.' }
  if (holder?.kind === 'learner') {
    const explanation = `The session was last connected to server ${holder.serverId}, which reported no contact for the last ${facts.atMs - holder.reportedAtMs} ms. That server's log has the cause.`
    return { cause: 'unknown', explanation, askServerId: holder.serverId }
  }
  if (holder?.kind === 'nobody') {
    const explanation = `No client used the session during the term of ${server}. A client that loses its connection in a leader change must reconnect within its timeout.`
    return { cause: 'not-resumed', explanation }
  }
  if (connection === undefined) return unknown('No connection of the session is on record.')
  if (facts.wasMissed) return missedVerdict(facts, server)
  if (connection.closed === undefined)
    return openVerdict(facts, connection, window, tickTimeMs, server)
  // Only the leader knows that a global session was not resumed on another server.
  const isCertain = facts.isLocal || holder !== undefined || facts.isHolder === true
  const how = closeText(connection.closed, facts.atMs, server)
  if (!isCertain && mayHaveMoved(facts, connection, window, tickTimeMs))
    return unknown(`${how} The session may have continued on another server.`)
  if (connection.closed.kind === 'dropped' && connection.closed.code === 'CLIENT_OVERDUE')
    return openVerdict(facts, connection, window, tickTimeMs, server)
  return {
    cause: connection.closed.kind === 'lost' ? 'connection-lost' : 'disconnected-by-server',
    explanation: `${how} The client did not reconnect${isCertain ? '' : ` to ${server}`} in time.`,
  }
}

function missedVerdict({ isLocal, connection, atMs }: EndFacts, server: string): Verdict {
  if (!isLocal) return unknown(`The session ended while ${server} was not part of the quorum.`)
  const how =
    connection?.closed === undefined ? '' : `${closeText(connection.closed, atMs, server)} `
  const explanation = `${how}A local session survives a leader change only if its connection does.`
  return { cause: 'disconnected-by-server', explanation }
}

function openVerdict(
  facts: EndFacts,
  connection: LastConnection,
  window: EventWindow,
  tickTimeMs: number,
  server: string,
): Verdict {
  const { atMs, timeoutMs } = facts
  const { lastContactMs, isBacklogged } = connection
  const silentMs = atMs - lastContactMs
  if (isBacklogged) {
    const explanation =
      'The client did not read its replies, so the server stopped reading its requests and heartbeats.'
    return { cause: 'client-not-reading', explanation }
  }
  // A server that expires a session itself reads all waiting input first. A learner's stall can hide heartbeats from the leader.
  const isLearner = facts.holder === undefined && !facts.isLocal
  const pauses = window.stalls.filter(({ kind }) => kind === 'event-loop')
  const stalledMs = overlapMs(pauses, windowStartOf(facts), atMs)
  // Heartbeats that arrived during an earlier stall have been read since, so such a stall does not explain silence.
  const mayBeUnread = overlapMs(pauses, atMs - tickTimeMs / 2, atMs) > 0
  if (isLearner && stalledMs > 0 && silentMs - (mayBeUnread ? stalledMs : 0) < timeoutMs) {
    const explanation = `No heartbeats reached the leader, because ${server} stalled for ${stalledMs} ms.`
    return { cause: 'server-stalled', explanation }
  }
  if (silentMs < timeoutMs) {
    const explanation = `The client was heard ${silentMs} ms before the end, but the leader decided to expire the session before it learned of that contact.`
    return { cause: 'contact-too-late', explanation }
  }
  const explanation = `The connection was open, but nothing arrived on it for ${silentMs} ms. The client paused, or the network dropped its packets.`
  return { cause: 'client-silent', explanation }
}

/** The start of the period whose events matter: the last contact, or one timeout before the end if that is earlier. */
export function windowStartOf(facts: EndFacts): number {
  const startMs = Math.min(lastContactOf(facts) ?? Infinity, facts.atMs - facts.timeoutMs)
  // If no client resumed the session, its timeout began when the leader took over. Include that election, which explains the disconnect.
  return facts.holder?.kind === 'nobody'
    ? Math.min(startMs, facts.atMs - 2 * facts.timeoutMs)
    : startMs
}

/** Whether the session may have moved to another server, as when it expired later than expected. Elections restart all timeouts. */
function mayHaveMoved(
  { atMs, timeoutMs }: EndFacts,
  { lastContactMs, closed }: LastConnection,
  { elections }: EventWindow,
  tickTimeMs: number,
): boolean {
  if (closed?.kind === 'dropped' && ['SESSION_MOVED', 'CLIENT_SILENT'].includes(closed.code))
    return true
  if (closed?.kind === 'term-ended' && closed.reason === 'moved') return true
  const lifetimeMs = timeoutMs + expiryMarginTicks * tickTimeMs
  let deadlineMs = lastContactMs + lifetimeMs
  for (const { startedAtMs, result } of elections)
    if (result !== undefined && startedAtMs <= deadlineMs)
      deadlineMs = Math.max(deadlineMs, result.atMs + lifetimeMs)
  return atMs > deadlineMs
}

function closeText(
  closed: NonNullable<LastConnection['closed']>,
  endMs: number,
  server: string,
): string {
  const when = `${endMs - closed.atMs} ms before the end`
  if (closed.kind === 'lost') return `The client or the network closed the connection ${when}.`
  let why = 'it lost or changed its role'
  if (closed.kind === 'dropped')
    why = `${closed.code}: ${identifyingCodes.has(closed.code) ? 'see its log' : closed.reason}`
  else if (closed.reason !== undefined)
    why = `it could not be kept through a leader change, reason: ${closed.reason}`
  return `The connection was closed by ${server}, ${when} (${why}).`
}

function unknown(explanation: string): Verdict {
  return { cause: 'unknown', explanation }
}
