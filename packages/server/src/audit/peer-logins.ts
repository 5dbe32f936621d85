/** Counts and audits the failed logins of peers and joining servers. */
import type { AccessState } from '@quorate/replica/access/access-state'
import type { AuditLog } from './audit-log.ts'

interface LoginRecords {
  readonly inspection: { readonly access: Readonly<AccessState> }
  readonly security: { readonly audit?: Pick<AuditLog, 'record'> | undefined }
}

/** @param server undefined until the server has started */
export function recordFailedLogin(
  server: LoginRecords | undefined,
  scheme: 'peer' | 'join',
  ip: string,
): void {
  server?.inspection.access.loginFailed({ scheme, ip }, server.security.audit?.record)
}
