/** Supplies the current login for each connection, and explains a refused login or request. */
import { type SaslOption, ZooKeeperError } from '@quorate/client'
import type { ConnectionSecurity, LoadedTls } from './security-options.ts'

/** The `tls` and `sasl` options of a client. */
export function clientSecurityOf({ tls, sasl, saslFile }: ConnectionSecurity): {
  readonly tls?: LoadedTls
  readonly sasl?: SaslOption
} {
  const login = sasl && saslFile && 'username' in sasl ? { ...sasl, password: saslFile.read } : sasl
  return { ...(tls && { tls }), ...(login && { sasl: login }) }
}

/** `user:password`, or undefined without a digest login. */
export function currentDigest({ digest, digestFile }: ConnectionSecurity): string | undefined {
  return digest && digestFile ? `${digest.split(':')[0]}:${digestFile.read()}` : digest
}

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

/** For a command that was logged in, and whose client keeps trying. */
export function failedLoginText(
  { code, message }: ZooKeeperError,
  { digest, digestFile, saslFile }: ConnectionSecurity,
): string {
  const paths = [digestFile, saslFile].flatMap((file) => file?.path ?? []).join(' and ')
  if (code !== 'AuthFailed' || !(paths || digest)) return message.slice(`${code}: `.length)
  const remedy = paths
    ? `Put the current password in ${paths}, or restart the command with it.`
    : 'Restart the command with the current password.'
  return `The server no longer accepts the login: the password has ended, or the user has been revoked. The session will end unless that changes. ${remedy}`
}
