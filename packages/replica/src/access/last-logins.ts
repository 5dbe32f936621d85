/**
 * Remembers who a live session was when it left this server. Identities belong to connections, so nothing else names a session that is
 * between two of them.
 */
import type { SessionId } from '@quorate/protocol'
import type { Identity, Tree } from '@quorate/tree'

export interface SessionLogin {
  readonly sessionId: SessionId
  readonly remoteAddress: string
  readonly remotePort: number
  readonly identities: readonly Identity[]
}

export class LastLogins {
  readonly bySession: Map<SessionId, SessionLogin> = new Map()

  /** A connection that ends before its login does not replace an earlier one. */
  remember({ sessionId, remoteAddress, remotePort, identities }: SessionLogin): void {
    if (hasLogin(identities) || !this.bySession.has(sessionId))
      this.bySession.set(sessionId, { sessionId, remoteAddress, remotePort, identities })
  }

  forgetEnded({ timeoutMsBySession }: Tree): void {
    for (const id of this.bySession.keys())
      if (!timeoutMsBySession.has(id)) this.bySession.delete(id)
  }
}

export function hasLogin(identities: readonly Identity[]): boolean {
  return identities.some(({ scheme }) => scheme !== 'ip')
}
