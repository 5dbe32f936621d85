/** The credentials of the data tools: the shared TLS and SASL options, plus digest credentials (the shell uses `addauth` for those). */
import { invalidOptions } from '../connection/connection-error.ts'
import {
  type ConnectionFlags,
  connectionFlags,
  isConnectionFlag,
} from '../connection/connection-flags.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import type { ConnectionSecurity } from '../connection/security-options.ts'
import { readPassword } from '../connection/security-sources.ts'

type DigestFlagName = 'digest-user' | 'digest-password-file'

export const credentialFlags: typeof connectionFlags &
  Readonly<Record<DigestFlagName, { readonly type: 'string' }>> = {
  ...connectionFlags,
  'digest-user': { type: 'string' },
  'digest-password-file': { type: 'string' },
}

export const digestHelp = `  --digest-user NAME            authenticate with the digest scheme
  --digest-password-file FILE   the user's password (or QUORATE_DIGEST_PASSWORD)`

export type CredentialFlags = ConnectionFlags & Readonly<Partial<Record<DigestFlagName, string>>>

export interface Credentials extends ConnectionSecurity {
  /** `user:password` */
  readonly digest: string | undefined
}

/** @throws ConnectionOptionError */
export async function loadCredentials(
  flags: CredentialFlags,
  warn: (text: string) => void,
): Promise<Credentials> {
  const shared = Object.fromEntries(
    Object.entries(flags).filter(([name]) => isConnectionFlag(name)),
  )
  return {
    ...(await loadConnectionSecurity(shared, process.env, warn)),
    digest: digestOf(flags, warn),
  }
}

function digestOf(
  { 'digest-user': user, 'digest-password-file': file }: CredentialFlags,
  warn: (text: string) => void,
): string | undefined {
  if (user === undefined && file === undefined) return undefined
  if (user === undefined || user === '' || user.includes(':'))
    throw invalidOptions('--digest-user needs a user name, without a colon or a password.')
  const source = { flag: 'digest-password-file', file, variable: 'QUORATE_DIGEST_PASSWORD' }
  const password = readPassword(source, process.env, warn)
  if (password === undefined || password === '')
    throw invalidOptions(
      '--digest-user needs a password. Pass --digest-password-file, or set QUORATE_DIGEST_PASSWORD.',
    )
  return `${user}:${password}`
}
