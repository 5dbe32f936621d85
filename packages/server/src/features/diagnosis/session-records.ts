/**
 * Remembers the last connection of each disconnected session, and the facts about recently ended sessions.
 *
 * 1. There is at most one disconnected entry per live session.
 * 2. Closed and expired sessions have separate limits, so that short-lived clients do not displace the record of an expiry.
 */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { TransientMap } from '@quorate/replica/collections/transient-map'
import type { ClientConnection } from '@quorate/replica/connection/client-connection'
import type { Disconnection, SessionEnding } from '@quorate/replica/monitoring/service-observer'
import type { Tree } from '@quorate/tree/tree'
import { identityName, reportedLogins, userScheme } from '@quorate/tree/acl/identity'
import { Recent } from '../../monitoring/recent.ts'
import type { EndFacts, LastConnection } from './session-cause.ts'

export interface EndedSession extends EndFacts {
  readonly id: SessionId
  /** Undefined if the session ended while this server had no active leader. */
  readonly ephemeralCount: number | undefined
}

const expiredMax = 4_096
const closedMax = 256
const endRequestsMax = 2_048
/** An older request has failed, and does not explain an expiry. */
const endRequestAgeMsMax = 60_000

export class SessionRecords {
  readonly #disconnected = new TransientMap<SessionId, { id: SessionId; last: LastConnection }>()
  readonly #expired = new Recent<EndedSession>(expiredMax)
  readonly #closed = new Recent<EndedSession>(closedMax)
  readonly #endRequestMsById = new Map<SessionId, number>()

  /** Undefined if the session is connected to this server, or never was. */
  lastConnectionOf(id: SessionId): LastConnection | undefined {
    return this.#disconnected.get(id)?.last
  }

  disconnectedIds(): SessionId[] {
    return Array.from(this.#disconnected.values(), ({ id }) => id)
  }

  ended(): readonly EndedSession[] {
    return [...this.#expired.list(), ...this.#closed.list()]
  }

  connected(id: SessionId): void {
    this.#take(id)
  }

  disconnected(connection: ClientConnection, how: Disconnection, atMs: number): void {
    const id = connection.sessionId
    this.#disconnected.set(id, { id, last: lastConnectionOf(connection, { ...how, atMs }) })
  }

  /** An administrator has asked to end the session. */
  endRequested(id: SessionId, atMs: number): void {
    const requests = this.#endRequestMsById.set(id, atMs)
    if (requests.size > endRequestsMax) requests.delete(requests.keys().next().value!)
  }

  ending(
    { id, timeoutMs, isLocal, isExpired, holder }: SessionEnding,
    open: ClientConnection | undefined,
    { atMs, ephemeralCount }: Pick<EndedSession, 'atMs' | 'ephemeralCount'>,
  ): EndedSession {
    const last = this.#take(id)
    const connection = open === undefined ? last : lastConnectionOf(open, undefined)
    return this.#add({
      id,
      atMs,
      // The timeout that the client was last given may be shorter than the one in the session table.
      timeoutMs: open?.sessionTimeoutMs ?? timeoutMs,
      isLocal,
      state: isExpired ? 'expired' : 'closed',
      wasMissed: false,
      wasRequested:
        isExpired && atMs - (this.#endRequestMsById.get(id) ?? -Infinity) <= endRequestAgeMsMax,
      connection,
      holder,
      ephemeralCount,
    })
  }

  /** Records the disconnected sessions that ended while this server had no active leader, among those in `ids`. */
  catchUp(
    tree: Tree,
    atMs: number,
    ids: readonly SessionId[] = this.disconnectedIds(),
  ): EndedSession[] {
    const gone = ids.flatMap((id) =>
      tree.timeoutMsBySession.has(id) ? [] : (this.#disconnected.get(id) ?? []),
    )
    return gone.map(({ id, last }) =>
      this.#add({
        id,
        atMs,
        timeoutMs: last.timeoutMs,
        isLocal: last.isLocal,
        state: last.isLocal ? 'expired' : (tree.endOf(id) ?? 'ended'),
        wasMissed: true,
        connection: this.#take(id),
        holder: undefined,
        ephemeralCount: undefined,
      }),
    )
  }

  #add(ended: EndedSession): EndedSession {
    const record = ended.state === 'closed' ? this.#closed : this.#expired
    record.add(ended)
    return ended
  }

  #take(id: SessionId): LastConnection | undefined {
    const entry = this.#disconnected.get(id)
    if (entry !== undefined) this.#disconnected.delete(id, entry)
    return entry?.last
  }
}

export function lastConnectionOf(
  connection: ClientConnection,
  closed: LastConnection['closed'],
): LastConnection {
  const user = connection.identities.find(({ scheme }) => scheme === userScheme)
  return {
    address: addressOf(connection),
    user: user && `${userScheme}:${identityName(user)}`,
    identities: reportedLogins(connection.identities),
    timeoutMs: connection.sessionTimeoutMs,
    isLocal: connection.session?.isLocal ?? false,
    lastContactMs: connection.receivedAtMs,
    isBacklogged: connection.flow.isBacklogged,
    closed,
  }
}

export function addressOf(peer: Pick<ClientConnection, 'remoteAddress' | 'remotePort'>): string {
  const host = peer.remoteAddress
  return `${host.includes(':') ? `[${host}]` : host}:${peer.remotePort}`
}
