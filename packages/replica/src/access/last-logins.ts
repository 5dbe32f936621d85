/**
 * Remembers who a live session was when it left this server. Identities belong to connections, so nothing else names a session that is
 * between two of them.
 */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Identity } from '@quorate/tree/acl/identity'
import type { Tree } from '@quorate/tree/tree'

export interface SessionLogin {
  readonly sessionId: SessionId
  readonly remoteAddress: string
  readonly remotePort: number
  readonly identities: readonly Identity[]
}

export class LastLogins {
  readonly bySession: Map<SessionId, SessionLogin> = new Map()

  remember(connection: SessionLogin, refused: readonly Identity[] = []): void {
    this.bySession.set(connection.sessionId, this.completed(connection, refused))
  }

  /** Adds the session's earlier identities of the schemes with which this connection has not logged in yet. */
  completed(
    { sessionId, remoteAddress, remotePort, identities: own }: SessionLogin,
    refused: readonly Identity[] = [],
  ): SessionLogin {
    const identities = [...own, ...refused]
    const earlier = (this.bySession.get(sessionId)?.identities ?? []).filter(
      ({ scheme }) => !identities.some((it) => it.scheme === scheme),
    )
    return { sessionId, remoteAddress, remotePort, identities: [...identities, ...earlier] }
  }

  forgetEnded({ timeoutMsBySession }: Tree): void {
    for (const id of this.bySession.keys())
      if (!timeoutMsBySession.has(id)) this.bySession.delete(id)
  }
}
