/** Recognises and explains a refused login or request. */
import { ZooKeeperError } from '@quorate/client'
import type { ConnectionSecurity } from './security-options.ts'

/** The client's error behind this one, if it has that code. */
export function causeWithCode(error: unknown, code: string): ZooKeeperError | undefined {
  if (!(error instanceof Error)) return undefined
  const deeper = causeWithCode(error.cause, code)
  return deeper ?? (error instanceof ZooKeeperError && error.code === code ? error : undefined)
}

/** A server checks only the digest passwords of stored users. Another wrong one first shows as a missing permission. */
export function denialAdvice({ digest, sasl, tls }: ConnectionSecurity): string {
  if (digest !== undefined)
    return `The user "${digest.split(':')[0]}" lacks the permission or a grant. Unless it is a stored user, its password may be wrong.`
  if ((sasl ?? tls?.cert) !== undefined) return 'The user who is logged in lacks the permission.'
  return 'No login was given: pass --digest-user, --sasl-user, --kerberos or --tls-cert.'
}

export function rejectedDigestText(digest: string): string {
  return `Cannot log in as "${digest.split(':')[0]}": the password is wrong, or the user has been revoked. Check the password, or ask an administrator.`
}
