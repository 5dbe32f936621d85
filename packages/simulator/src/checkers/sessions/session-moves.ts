import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { isWrite } from '../../client/operation.ts'
import type {
  Connected,
  Dropped,
  Observation,
  Proposed,
  Released,
  Replied,
} from '../../history/observation.ts'
import {
  CommittedCursor,
  epochOf,
  formatZxid,
  type TxnChronicle,
} from '../../history/txn-chronicle.ts'
import { usPerMs } from '../../world.ts'
import { type Checker, committingTypes } from '../checker.ts'

/** The longest time that a connect response can be in flight. Time that it waits at a paused client does not count. */
const welcomeMsMax = 3_000

/** A connection on which a client has had its session. */
interface Visit extends Connected {
  /** The epoch in which the server accepted it. */
  readonly epoch: number
  /** The zxid of its first successful write or sync. */
  fencedAt: Zxid | undefined
  isOpen: boolean
}

interface Session {
  /** Oldest first. */
  readonly visits: Visit[]
  readonly connectionByXid: Map<number, number>
  /** Whether a createSession was proposed. From then on, the leader decides which server owns the session. */
  isGlobal: boolean
  lastApplied: { readonly zxid: Zxid; readonly xid: number } | undefined
  endedAtUs: number
}

/**
 * A session is active on one connection at a time. A client may leave a connection without its server noticing, and that server may keep
 * the connection through elections.
 *
 * 1. Once a leader has given a session to a new connection, anything that it then proposes for a request from an earlier connection is an
 *    error or is never committed. A later leader does not know of that move.
 * 2. Under any leader, no request from an earlier connection takes effect after a write or a sync on a later one.
 * 3. In both cases, the later connection is not closed because the session has moved, and neither is a session's only connection. The
 *    exception is a client that has abandoned a handshake since the start of that epoch, because it may reach the leader at any time.
 * 4. No client resumes a session that ended long ago.
 * 5. A server does not resume a held connection if the client has written or synced on a later one in an earlier epoch. The server has
 *    applied that transaction, and the new leader would accept a delayed write from the resumed connection.
 *
 * A local session that reconnects to its server is exempt from 1 and 2. It does not involve the leader, so its earlier requests may still
 * arrive. So is a close that an Apache ZooKeeper learner forwards, which `apache-learners` requires to succeed.
 */
export class SessionMoves implements Checker {
  readonly name = 'session-moves'
  readonly reads: Checker['reads'] = [
    ...committingTypes,
    'termEnded',
    'serverEnded',
    'accepted',
    'invoked',
    'replied',
    'arrived',
    'connected',
    'disconnected',
    'dropped',
    'released',
    'resumed',
    'proposed',
    'zabPacketSent',
  ]
  readonly #cursor: CommittedCursor
  readonly #leaders = new Set<string>()
  /** The epoch of each server's current term. */
  readonly #epochByServer = new Map<string, number>()
  readonly #sessions = new Map<SessionId, Session>()
  readonly #visitByConnection = new Map<number, Visit>()
  /** The connections that a server accepted during a term, and on which the client has not read a connect response. */
  readonly #handshakes = new Map<number, { readonly client: string; readonly epoch: number }>()
  readonly #wrongByZxid = new Map<Zxid, string>()
  /** By connection, when the connect response became readable by the client. */
  readonly #welcomedAtUs = new Map<number, number>()

  constructor(chronicle: TxnChronicle) {
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(observation: Observation, atUs: number): string | undefined {
    const problem = this.#advance(atUs)
    if (problem !== undefined) return problem
    switch (observation.type) {
      case 'termStarted':
        this.#epochByServer.set(observation.server, observation.epoch)
        if (observation.role === 'leading') this.#leaders.add(observation.server)
        return undefined
      case 'termEnded':
      case 'serverEnded':
        this.#epochByServer.delete(observation.server)
        this.#leaders.delete(observation.server)
        return undefined
      case 'accepted': {
        const { client, connection, server } = observation
        const epoch = this.#epochByServer.get(server)
        if (epoch !== undefined) this.#handshakes.set(connection, { client, epoch })
        return undefined
      }
      case 'invoked':
        this.#session(observation.session).connectionByXid.set(
          observation.xid,
          observation.connection,
        )
        return undefined
      case 'zabPacketSent': {
        const { isApache, isFromLearner, subject } = observation
        if (isApache && isFromLearner && subject?.op === OpCode.closeSession)
          this.#session(subject.session).connectionByXid.delete(subject.cxid)
        return undefined
      }
      case 'arrived': {
        const { connection, isFromDialler } = observation
        if (!isFromDialler && !this.#welcomedAtUs.has(connection))
          this.#welcomedAtUs.set(connection, atUs)
        return undefined
      }
      case 'connected':
        return observation.isReadOnly === true ? undefined : this.#connected(observation, atUs)
      case 'disconnected': {
        const visit = this.#visitByConnection.get(observation.connection)
        if (visit !== undefined) visit.isOpen = false
        return undefined
      }
      case 'replied':
        return this.#replied(observation)
      case 'dropped':
        return observation.code === 'SESSION_MOVED' ? this.#taken(observation) : undefined
      case 'released':
        return observation.reason === 'moved' ? this.#taken(observation) : undefined
      case 'resumed':
        return this.#resumed(observation.server, observation.connection)
      case 'proposed':
        if (this.#leaders.has(observation.server)) this.#proposed(observation)
        return undefined
      default:
        return undefined
    }
  }

  #advance(atUs: number): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const { clientId, cxid, type } = next.txn.header
      const session = this.#session(clientId)
      if (type === OpCode.closeSession) session.endedAtUs = atUs
      const server = this.#wrongByZxid.get(next.zxid)
      if (server !== undefined)
        return `${server} executes request ${cxid} of session ${clientId}, which came on a connection that the session had left`
      if (cxid <= 0 || type === OpCode.error) continue
      session.lastApplied = { zxid: next.zxid, xid: cxid }
      const problem = this.#lateWrite(session)
      if (problem !== undefined) return problem
    }
    return undefined
  }

  #connected(connected: Connected, atUs: number): string | undefined {
    const { client, session: id, connection, server } = connected
    const epoch = this.#handshakes.get(connection)?.epoch ?? this.#epochByServer.get(server) ?? -1
    const visit = { ...connected, epoch, fencedAt: undefined, isOpen: true }
    const session = this.#session(id)
    session.visits.push(visit)
    this.#visitByConnection.set(connection, visit)
    this.#handshakes.delete(connection)
    const endedMs = ((this.#welcomedAtUs.get(connection) ?? atUs) - session.endedAtUs) / usPerMs
    return endedMs > welcomeMsMax
      ? `${client} resumes session ${id}, which ended ${Math.floor(endedMs)} ms ago`
      : undefined
  }

  #replied({ connection, session, operation, err, zxid }: Replied): string | undefined {
    const visit = this.#visitByConnection.get(connection)
    if (visit === undefined || visit.fencedAt !== undefined || err !== ErrorCode.Ok)
      return undefined
    if (operation === undefined || !(isWrite(operation) || operation.type === 'sync'))
      return undefined
    visit.fencedAt = zxid
    return this.#lateWrite(this.#session(session))
  }

  /** Runs at each commit and at each fence, because a reply may reach its client after later commits. */
  #lateWrite(session: Session): string | undefined {
    if (session.lastApplied === undefined) return undefined
    const { zxid, xid } = session.lastApplied
    const visit = visitsAfter(session, xid).find(({ fencedAt = Infinity }) => fencedAt < zxid)
    return (
      visit &&
      `request ${xid} of ${visit.client} is applied as ${formatZxid(zxid)}, although the client had left its connection and had written or synced on n${visit.connection} at ${formatZxid(visit.fencedAt!)}`
    )
  }

  #taken({ type, server, connection }: Dropped | Released): string | undefined {
    const visit = this.#visitByConnection.get(connection)
    if (visit?.isOpen !== true) return undefined
    const { visits } = this.#session(visit.session)
    // A release may be due to a write that the leader accepted before the move.
    const isKnown = type === 'dropped' && visit.epoch === this.#epochByServer.get(server)
    if (visits.at(-1) !== visit || (visits.length > 1 && !isKnown && visit.fencedAt === undefined))
      return undefined
    for (const other of this.#handshakes.values())
      if (other.client === visit.client && other.epoch >= visit.epoch) return undefined
    return `${server} closes n${connection} because session ${visit.session} has moved, but ${visit.client} uses that connection`
  }

  #resumed(server: string, connection: number): string | undefined {
    const visit = this.#visitByConnection.get(connection)
    if (visit === undefined) return undefined
    const epoch = this.#epochByServer.get(server) ?? -1
    const { visits } = this.#session(visit.session)
    const later = visits
      .slice(visits.indexOf(visit) + 1)
      .find(({ fencedAt }) => fencedAt !== undefined && epochOf(fencedAt) < epoch)
    return (
      later &&
      `${server} resumes n${connection}, although ${visit.client} had left it and had written or synced on n${later.connection} at ${formatZxid(later.fencedAt!)}`
    )
  }

  /** Flags a proposal for a request from an earlier connection. A deposed leader may propose it, so only a commit is a violation. */
  #proposed({ server, zxid, txn }: Proposed): void {
    const session = this.#session(txn.header.clientId)
    if (txn.body.type === OpCode.createSession) session.isGlobal = true
    if (txn.body.type === OpCode.error) return
    const epoch = this.#epochByServer.get(server)
    if (visitsAfter(session, txn.header.cxid).some((visit) => visit.epoch === epoch))
      this.#wrongByZxid.set(zxid, server)
  }

  #session(id: SessionId): Session {
    let session = this.#sessions.get(id)
    if (session === undefined) {
      session = {
        visits: [],
        connectionByXid: new Map(),
        isGlobal: false,
        lastApplied: undefined,
        endedAtUs: Infinity,
      }
      this.#sessions.set(id, session)
    }
    return session
  }
}

/** The connections to which a session has moved since it sent a request. */
function visitsAfter(
  { visits, connectionByXid, isGlobal }: Session,
  xid: number,
): readonly Visit[] {
  const connection = connectionByXid.get(xid)
  const at = visits.findLastIndex((visit) => visit.connection === connection)
  if (at < 0) return []
  return visits.slice(at + 1).filter(({ server }) => isGlobal || server !== visits[at]!.server)
}
