/** What a replica knows about access. It outlives the replica's trees, so a gateway keeps the rules while its root tree is replaced. */
import { type AccessPolicy, noPolicy } from './access-policy.ts'
import { LastLogins } from './last-logins.ts'
import { LoginThrottle } from './login-throttle.ts'

export class AccessState {
  /** The rules of the tree that was served last. */
  policy: AccessPolicy = noPolicy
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
}
