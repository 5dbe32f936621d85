/** Chooses the mechanism that a server's JAAS section asks for. */
import type { KerberosConfig } from '@quorate/config/security/kerberos-config'
import type { SaslServer } from '@quorate/protocol/sasl/sasl-mechanism'
import { DigestMd5Server, type SaslService } from './digest-md5.ts'
import { digestUsersOf } from './digest-users.ts'
import { type JaasSection, kerberosModuleOf } from './jaas.ts'
import type { LiveJaas } from './live-jaas.ts'

export interface SaslServerOptions extends SaslService {
  /** Replaces the password of the DIGEST-MD5 user `super`, if the section has that user. */
  readonly superPassword?: string | undefined
  readonly kerberos: KerberosConfig
  readonly live?: LiveJaas | undefined
  /** The identity that a user has on the client port. Default: none. */
  readonly identityOf?: (user: string) => string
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
    options.live?.follow(section.name)
    const { openKerberosServer } = await import('../kerberos/kerberos-login.ts')
    return openKerberosServer(section, options.kerberos)
  }
  const passwords = passwordsOf(section, options)
  options.live?.follow(section.name, (changed) => {
    const next = passwordsOf(changed, options)
    return () => {
      const ended = [...passwords.keys()].filter((user) => next.get(user) !== passwords.get(user))
      // The map changes in place, so that an exchange that has begun cannot finish with a previous password.
      passwords.clear()
      for (const [user, password] of next) passwords.set(user, password)
      return ended.flatMap((user) => options.identityOf?.(user) ?? [])
    }
  })
  return () => new DigestMd5Server(passwords, options)
}

function passwordsOf(section: JaasSection, options: SaslServerOptions): Map<string, string> {
  const passwords = digestUsersOf(section)
  if (options.superPassword !== undefined && passwords.has('super'))
    passwords.set('super', options.superPassword)
  return passwords
}
