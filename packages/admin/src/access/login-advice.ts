/** Tells a refused caller how to log in. It names a file, never its content, and ZooKeeper's `configuration` command shows such paths too. */
import { resolve } from 'node:path'
import { shellWord } from '@quorate/log/tools/printable-text'
import type { AdminContext } from '../admin-context.ts'
import { HttpError } from '../http-error.ts'

interface Advice {
  /** Where the administrator's credentials are. */
  readonly source: string
  /** How a program presents them. The console has a form for that. */
  readonly usage?: string
}

/** Replaces `loginAdvice` in the console. */
export const signInAdvice = 'Sign in as the administrator or as a stored user.'

export function loginRefusal(
  context: AdminContext,
  code: 'AUTHENTICATION_REQUIRED' | 'AUTHENTICATION_FAILED' | 'ADMINISTRATOR_REQUIRED',
  problem: string,
): HttpError {
  const { source, usage } = administratorAdvice(context)
  const consoleMessage = `${problem} ${source}`
  const message = usage === undefined ? consoleMessage : `${consoleMessage} ${usage}`
  return new HttpError(code === 'ADMINISTRATOR_REQUIRED' ? 403 : 401, code, message, {
    consoleMessage,
  })
}

function administratorAdvice(context: AdminContext): Advice {
  const { adminPasswordFile, dataDir, superDigest, x509SuperUser } = context.config
  if (superDigest !== undefined)
    return {
      source:
        "DigestAuthenticationProvider.superDigest has the administrator's name and the hash of the password.",
      usage: passwordUsage('USER'),
    }
  const hasPassword = context.superDigest() !== undefined
  if (!hasPassword && x509SuperUser !== undefined)
    return {
      source: 'The administrator has the certificate of X509AuthenticationProvider.superUser.',
      usage: 'Present it with curl --cert FILE, or pass --tls-cert FILE to a quorate command.',
    }
  // A server that is still starting may be about to get the password.
  if (!hasPassword && context.server() !== undefined)
    return {
      source:
        'This server has no administrator: set quorate.adminPasswordFile to a file with a password for the user admin.',
    }
  const file = adminPasswordFile ?? resolve(dataDir, 'admin-password')
  return {
    source: `The password of the administrator "admin" is in ${shellWord(file)} on the server.`,
    usage: passwordUsage('admin'),
  }
}

function passwordUsage(user: string): string {
  return `Log in with curl -u ${user}, or pass --digest-user ${user} --digest-password-file FILE to a quorate command.`
}
