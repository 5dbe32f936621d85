import { OpCode, type SessionId, type Zxid } from '@quorate/protocol'
import type { Invoked, Observation, Proposed } from '../../history/observation.ts'
import { CommittedCursor, type TxnHistory } from '../../history/txn-history.ts'
import { usPerMs } from '../../world.ts'
import { type Checker, committingTypes } from '../checker.ts'

/** The longest time that a connect response can be in flight. Time that it waits at a paused client does not count. */
const welcomeMsMax = 3_000

/**
 * A session is active on one connection at a time.
 *
 * 1. Once a client has its session on a new connection, anything that a leader then proposes for a request from an earlier connection is an
 *    error or is never committed. There are two exceptions. A local session reconnects to its server without involving the leader, so no
 *    reply from the leader orders its earlier requests, and those in flight may still arrive. And if a deposed leader that does not know it
 *    yet accepts the client, the session has not moved as far as the new leader is concerned.
 * 2. No client resumes a session that ended long ago.
 */
export class SessionMoves implements Checker {
  readonly name = 'session-moves'
  readonly reads: Checker['reads'] = [
    ...committingTypes,
    'termEnded',
    'serverEnded',
    'invoked',
    'arrived',
    'connected',
    'proposed',
  ]
  readonly #cursor: CommittedCursor
  readonly #leaders = new Set<string>()
  readonly #epochByServer = new Map<string, number>()
  /** The latest epoch in which a leader has started to serve. */
  #epoch = 0
  readonly #connectionBySession = new Map<SessionId, number>()
  readonly #serverByConnection = new Map<number, string>()
  /** Sessions for which a createSession was proposed. From then on, the leader decides which server owns them. */
  readonly #globalSessions = new Set<SessionId>()
  /** By session and xid, the connection on which each request was sent. */
  readonly #askedOn = new Map<SessionId, Map<number, number>>()
  readonly #wrongByZxid = new Map<Zxid, string>()
  readonly #endedAtUs = new Map<SessionId, number>()
  /** By connection, when the connect response became readable by the client. */
  readonly #welcomedAtUs = new Map<number, number>()

  constructor(history: TxnHistory) {
    this.#cursor = new CommittedCursor(history)
  }

  observe(observation: Observation, atUs: number): string | undefined {
    const problem = this.#advance(atUs)
    if (problem !== undefined) return problem
    switch (observation.type) {
      case 'termStarted':
        this.#epochByServer.set(observation.server, observation.epoch)
        if (observation.role === 'leading') this.#leaders.add(observation.server)
        if (observation.role === 'leading') this.#epoch = Math.max(this.#epoch, observation.epoch)
        return undefined
      case 'termEnded':
      case 'serverEnded':
        this.#leaders.delete(observation.server)
        return undefined
      case 'invoked':
        this.#asked(observation)
        return undefined
      case 'arrived': {
        const { connection, isFromDialler } = observation
        if (!isFromDialler && !this.#welcomedAtUs.has(connection))
          this.#welcomedAtUs.set(connection, atUs)
        return undefined
      }
      case 'connected': {
        if (observation.isReadOnly === true) return undefined
        const { client, session, connection, server } = observation
        const isReplaced = (this.#epochByServer.get(server) ?? this.#epoch) < this.#epoch
        if (!isReplaced) this.#connectionBySession.set(session, connection)
        this.#serverByConnection.set(connection, server)
        const welcomedAtUs = this.#welcomedAtUs.get(connection) ?? atUs
        const endedMs = (welcomedAtUs - (this.#endedAtUs.get(session) ?? Infinity)) / usPerMs
        return endedMs > welcomeMsMax
          ? `${client} resumes session ${session}, which ended ${Math.floor(endedMs)} ms ago`
          : undefined
      }
      case 'proposed':
        if (this.#leaders.has(observation.server)) this.#proposed(observation)
        return undefined
      default:
        return undefined
    }
  }

  #advance(atUs: number): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const { header, body } = next.txn
      if (body.type === OpCode.closeSession) this.#endedAtUs.set(header.clientId, atUs)
      const server = this.#wrongByZxid.get(next.zxid)
      if (server !== undefined)
        return `${server} executes request ${header.cxid} of session ${header.clientId}, which came on a connection that the session had left`
    }
    return undefined
  }

  #asked({ session, xid, connection }: Invoked): void {
    const known = this.#askedOn.get(session)
    if (known === undefined) this.#askedOn.set(session, new Map([[xid, connection]]))
    else known.set(xid, connection)
  }

  /** Flags a proposal for a request from an earlier connection. A deposed leader may propose it, so only a commit is a violation. */
  #proposed({ server, zxid, txn }: Proposed): void {
    const { clientId: session, cxid } = txn.header
    if (txn.body.type === OpCode.createSession) this.#globalSessions.add(session)
    const present = this.#connectionBySession.get(session)
    const asked = this.#askedOn.get(session)?.get(cxid)
    if (present === undefined || asked === undefined || asked === present) return
    if (!this.#globalSessions.has(session) && this.#isSameServer(asked, present)) return
    if (txn.body.type !== OpCode.error) this.#wrongByZxid.set(zxid, server)
  }

  #isSameServer(asked: number, present: number): boolean {
    return this.#serverByConnection.get(asked) === this.#serverByConnection.get(present)
  }
}
