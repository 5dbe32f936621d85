/** What a replica knows about access. It outlives the replica's trees, so a gateway keeps the rules while its root tree is replaced. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { AuditSink } from '../audit/audit-event.ts'
import { type AccessPolicy, noPolicy } from './access-policy.ts'
import type { ForgottenList } from './forgotten-paths.ts'
import { LastLogins } from './last-logins.ts'
import { LoginThrottle } from './login-throttle.ts'

interface FailedLogin {
  readonly scheme: string
  readonly ip: string
  readonly session?: string
  /** Only a name that the server knows. Any other may be a password that was typed in the wrong place. */
  readonly name?: string | undefined
}

export class AccessState {
  /** The rules of the tree that was served last. */
  policy: AccessPolicy = noPolicy
  /** The forgotten paths of that tree, and the transaction that stored them. */
  forgotten?: ForgottenList
  forgottenZxid?: number
  /** False until a tree has been served, so {@link policy} may be wrong. */
  isKnown = false
  /** Whether `sasl` identities are Kerberos principals, which no user replaces. */
  usesKerberos = false
  /** Since when this server has recorded requests without a grant. Undefined in the mode `off`. */
  recordingSinceMs: number | undefined
  /** The `zxid` of the last policy against which all connections have been checked. */
  reviewedZxid = 0
  failedLoginCount = 0
  readonly throttle: LoginThrottle = new LoginThrottle()
  readonly lastLogins: LastLogins = new LastLogins()

  /** The live sessions that have left this server with a login that is now revoked, and its subjects. An administrator may end them. */
  get revokedSessions(): Map<SessionId, readonly string[]> {
    const subjectsBySession = new Map<SessionId, readonly string[]>()
    for (const { sessionId, identities } of this.lastLogins.bySession.values()) {
      const subjects = this.policy.endedLogins(identities, 0, this.usesKerberos)
      if (subjects.length > 0) subjectsBySession.set(sessionId, subjects)
    }
    return subjectsBySession
  }

  /** Counts and audits a failed login on any port. */
  loginFailed({ scheme, ip, session = '0x0', name }: FailedLogin, audit?: AuditSink): void {
    this.failedLoginCount++
    const users = [...(name === undefined ? [] : [{ scheme, name }]), { scheme: 'ip', name: ip }]
    audit?.([{ session, users, ip, operation: 'login', scheme, result: 'failure' }])
  }
}
