/** Carries out what {@link ConnectHandler} decides about a connection's first frame: a new session, a reconnection or a refusal. */
import { SessionRefusal } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Logins } from '../access/logins.ts'
import type { ReplicaStats } from '../monitoring/replica-stats.ts'
import type { Authority, AuthorityHost } from '../roles/authority.ts'
import type { Session } from '../sessions/session-tracker.ts'
import type { ClientConnection } from './client-connection.ts'
import type { ConnectHandler } from './connect-handler.ts'

interface HandshakeHost extends Pick<AuthorityHost, 'drop' | 'connectionOf'> {
  readonly authority: Authority
  readonly logins: Logins
}

export class Handshakes {
  readonly #host: HandshakeHost
  readonly #connecting: ConnectHandler
  readonly #stats: ReplicaStats

  constructor(host: HandshakeHost, connecting: ConnectHandler, stats: ReplicaStats) {
    this.#host = host
    this.#connecting = connecting
    this.#stats = stats
  }

  accept(connection: ClientConnection, session: Session): void {
    this.#connecting.writeResponse(connection, session, this.#host.authority.isReadOnly)
    connection.sentCount++
  }

  refuse(connection: ClientConnection, id: SessionId): void {
    this.#refuse(connection, this.#connecting.refusalOf(id))
  }

  #refuse(connection: ClientConnection, refusal: number): void {
    if (connection.isClosed) return
    const session = { id: 0n as SessionId, timeoutMs: 0, refusal }
    this.#connecting.writeResponse(connection, session, this.#host.authority.isReadOnly)
    const reason = 'The session is unknown or has ended, or its password is wrong'
    this.#host.drop(connection, 'SESSION_REFUSED', reason)
  }

  connect(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    const outcome = this.#connecting.decide(connection, bytes, { start, end }, this.#host.authority)
    if (outcome.type === 'close') this.#host.drop(connection, 'CONNECT_REFUSED', outcome.reason)
    else if (outcome.type === 'refuse') this.#refuse(connection, SessionRefusal.wrongPassword)
    else if (!this.#host.logins.dropIfRevoked(connection)) {
      if (outcome.type === 'create') {
        this.#stats.front.operations.record(OpCode.createSession)
        this.#host.authority.createSession(connection, outcome.timeoutMs)
      } else {
        this.#stats.counters.connection_revalidate_count++
        // Close the old connection now. Otherwise its later requests could be executed after the session has moved to the new one.
        const before = this.#host.connectionOf(outcome.sessionId)
        if (before !== undefined)
          this.#host.drop(
            before,
            'SESSION_MOVED',
            'The session has reconnected on another connection',
          )
        this.#host.authority.reattach(connection, outcome.sessionId, outcome.timeoutMs)
      }
      if (connection.session === undefined && !connection.isClosed) connection.flow.awaitSession()
    }
  }
}
