/** Chooses the mechanism that a server's JAAS section asks for. */
import type { KerberosConfig } from '@quorate/config/internal'
import type { SaslServer } from '@quorate/protocol'
import { DigestMd5Server, type SaslService } from './digest-md5.ts'
import { digestUsersOf } from './digest-users.ts'
import { type JaasSection, kerberosModuleOf } from './jaas.ts'

export interface SaslServerOptions extends SaslService {
  /** Replaces the password of the DIGEST-MD5 user `super`, if the section has that user. */
  readonly superPassword?: string | undefined
  readonly kerberos?: KerberosConfig | undefined
}

/**
 * @returns a function that starts one exchange
 * @throws ConfigError if the section cannot be used
 */
export async function openSaslServer(
  section: JaasSection,
  options: SaslServerOptions,
): Promise<() => SaslServer> {
  if (kerberosModuleOf(section) !== undefined) {
    const { openKerberosServer } = await import('../kerberos/kerberos-login.ts')
    return openKerberosServer(section, options.kerberos)
  }
  const passwords = digestUsersOf(section)
  if (options.superPassword !== undefined && passwords.has('super'))
    passwords.set('super', options.superPassword)
  return () => new DigestMd5Server(passwords, options)
}
