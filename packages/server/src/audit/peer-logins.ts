/** Counts and audits the failed logins of peers and joining servers. */
import type { ServerOperations } from '../monitoring/server-operations.ts'

export function recordFailedLogin(
  operations: ServerOperations | undefined,
  scheme: 'peer' | 'join',
  ip: string,
): void {
  operations?.diagnosis.replica.inspection.access.loginFailed({ scheme, ip }, operations.audit)
}
