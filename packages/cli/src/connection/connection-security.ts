/** Turns the connection options, the environment and zkCli's settings into credentials. */
import { invalidOptions, unusableFile } from './connection-error.ts'
import type { ConnectionFlags } from './connection-flags.ts'
import type { ConnectionSecurity } from './security-options.ts'
import type { SecuritySources as Sources } from './security-sources.ts'

/**
 * Options override `--client-configuration`, which overrides the JVM flags.
 * @param warn receives a sentence about each setting that has no effect
 * @throws ConnectionOptionError
 */
export async function loadConnectionSecurity(
  flags: ConnectionFlags,
  environment: NodeJS.ProcessEnv,
  warn: (text: string) => void,
): Promise<ConnectionSecurity> {
  const hasJvmFlags = Boolean(environment['CLIENT_JVMFLAGS'] || environment['JVMFLAGS'])
  if (Object.keys(flags).length === 0 && !hasJvmFlags) return {}
  const { ConfigError } = await import('@quorate/config/problems/config-problem')
  const { SecuritySources } = await import('./security-sources.ts')
  const { tlsOf } = await import('./tls-settings.ts')
  const { saslOf } = await import('./sasl-settings.ts')
  try {
    const sources = new SecuritySources(flags, environment, warn)
    const tls = await tlsOf(sources)
    const sasl = await saslOf(sources)
    const digest = digestOf(sources)
    const saslFile = sources.passwordFilesByFlag.get('sasl-password-file')
    const digestFile = sources.passwordFilesByFlag.get('digest-password-file')
    return {
      ...(tls && { tls }),
      ...(sasl && { sasl }),
      ...(digest && { digest }),
      ...(saslFile && { saslFile }),
      ...(digestFile && { digestFile }),
    }
  } catch (error) {
    throw error instanceof ConfigError ? unusableFile(error.message, error) : error
  }
}

function digestOf(sources: Sources): string | undefined {
  const { 'digest-user': user, 'digest-password-file': file } = sources.flags
  if (user === undefined && file === undefined) return undefined
  if (user === undefined || user.includes(':'))
    throw invalidOptions('--digest-user needs a user name, without a colon or a password.')
  const password = sources.password('digest-password-file')
  if (password) return `${user}:${password}`
  throw invalidOptions(
    '--digest-user needs a password. Pass --digest-password-file, or set QUORATE_DIGEST_PASSWORD.',
  )
}
