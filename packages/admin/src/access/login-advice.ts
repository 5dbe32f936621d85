/** Tells a refused caller how to log in. It names a file, never its content, and ZooKeeper's `configuration` command shows such paths too. */
import { resolve } from 'node:path'
import { shellWord } from '@quorate/log/tools/printable-text'
import type { AdminContext } from '../admin-context.ts'

export function administratorAdvice(context: AdminContext): string {
  const { adminPasswordFile, dataDir, superDigest, x509SuperUser } = context.config
  if (superDigest !== undefined)
    return `DigestAuthenticationProvider.superDigest has the administrator's name and the hash of the password. ${passwordAdvice('USER')}`
  const hasPassword = context.superDigest() !== undefined
  if (!hasPassword && x509SuperUser !== undefined)
    return 'Present the certificate of X509AuthenticationProvider.superUser with curl --cert FILE, or pass --tls-cert FILE to a quorate command.'
  // A server that is still starting may be about to get the password.
  if (!hasPassword && context.server() !== undefined)
    return 'This server has no administrator: set quorate.adminPasswordFile to a file with a password for the user admin.'
  const file = adminPasswordFile ?? resolve(dataDir, 'admin-password')
  return `The password of the administrator "admin" is in ${shellWord(file)} on the server. ${passwordAdvice('admin')}`
}

function passwordAdvice(user: string): string {
  return `Log in with curl -u ${user}, or pass --digest-user ${user} --digest-password-file FILE to a quorate command.`
}
