/** Opens SASL for the client port, and refuses a configuration that asks for SASL but cannot provide it. */
import { ConfigError, printable } from '@quorate/config/problems/config-problem'
import type { ServerConfig } from '@quorate/config/server-config'
import type { ClientSaslConfig } from '@quorate/config/security/sasl-config'
import type { LogSink } from '@quorate/protocol/log-codes/log-sink'
import type { SaslOptions } from '@quorate/replica/replica-options'
import { digestUsersOf } from './digest-users.ts'
import { type JaasFile, jaasSection, kerberosModuleOf, readJaasFile } from './jaas.ts'
import { LiveJaas } from './live-jaas.ts'
import { openSaslServer } from './server-login.ts'
import { clientService, userSasl } from './user-sasl.ts'

/** @throws ConfigError */
export function openJaas({ location, properties }: NonNullable<ServerConfig['jaas']>): LiveJaas {
  return new LiveJaas(readJaasFile(location, properties))
}

/**
 * @returns undefined if clients cannot log in with SASL, and no setting depends on that
 * @throws ConfigError
 */
export async function openClientSasl(
  config: ServerConfig,
  log: LogSink,
  live: LiveJaas | undefined,
): Promise<SaslOptions | undefined> {
  const { jaas, kerberos, clientSasl: sasl, enforceAuthSchemes: enforced } = config
  const warn = (message: string): void =>
    log.write({ level: 'warn', code: 'CONFIG_AUTH_UNUSABLE', message: printable(message) })
  const isRequired = enforced.length > 0 && enforced.every((scheme) => scheme === 'sasl')
  const isDemanded = isRequired || sasl.sectionName !== undefined
  if (jaas === undefined) {
    if (isDemanded) throw missingFile(isRequired)
    return undefined
  }
  const { file } = live ?? openJaas(jaas)
  for (const warning of file.warnings) warn(warning)
  const name = sasl.sectionName ?? 'Server'
  if (!file.sections.has(name) && !isDemanded && hasOtherPurpose(file, sasl)) {
    if (sasl.hasProvider || !sasl.isFileUsedByPeers)
      warn(`The JAAS file ${file.path} has no section "${name}", so clients cannot use SASL.`)
    live?.follow(name)
    return undefined
  }
  const section = jaasSection(file, name)
  const identityByUser = new Map<string, string>()
  const newLogin = await openSaslServer(section, {
    ...clientService,
    superPassword: sasl.superPassword,
    kerberos,
    live,
    identityOf: (user) => identityByUser.get(user) ?? user,
  })
  const isDigest = kerberosModuleOf(section) === undefined
  // Apache ZooKeeper maps DIGEST-MD5 user names that have a realm too. By default, that leaves them unchanged.
  const { rules, removesHost, removesRealm, requiresDefaultRealm } = kerberos
  const hasPrincipals =
    !isDigest || [...digestUsersOf(section).keys()].some((user) => user.includes('@'))
  const newExchange =
    !isDigest || rules !== undefined || removesHost || removesRealm || requiresDefaultRealm
      ? (await import('../kerberos/mapped-exchange.ts')).withMappedNames(
          newLogin,
          kerberos,
          (message) => hasPrincipals && warn(message),
          isDigest ? identityByUser : undefined,
        )
      : newLogin
  const hasSuper = isDigest && section.modules.some(({ options }) => options.has('user_super'))
  if (sasl.superPassword !== undefined && !hasSuper) {
    warn(
      `SASLAuthenticationProvider.superPassword has no effect, because the section "${name}" of ${file.path} has no option user_super.`,
    )
  }
  if (isDigest && sasl.asksForFips) {
    warn(
      `fips-mode=true, but the section "${name}" of ${file.path} uses DIGEST-MD5, which FIPS does not approve. Java clients in FIPS mode will not log in. Use Kerberos or client certificates.`,
    )
  }
  const { superUsers, allowsFailedClients } = sasl
  return { ...userSasl, newExchange, superUsers, allowsFailedClients, usesKerberos: !isDigest }
}

/**
 * Whether a JAAS file without the server's section is plausibly intended: it is empty, it is for the peers, or it is for the shell,
 * which shares the server's JVM flags. In any other file the section's name is probably misspelt.
 */
function hasOtherPurpose({ sections }: JaasFile, sasl: ClientSaslConfig): boolean {
  if (sections.size === 0 || sasl.isFileUsedByPeers) return true
  const names = [...sections.keys()]
  // The peers' sections are added before `quorum.auth.enableSasl` is turned on.
  if (names.some((name) => name.startsWith('Quorum'))) return true
  return !sasl.hasProvider && names.every((name) => name.endsWith('Client'))
}

function missingFile(isRequired: boolean): ConfigError {
  const found = isRequired ? 'Clients must authenticate with SASL' : 'sasl.serverconfig is set'
  return new ConfigError(
    'CONFIG_KEY_MISSING',
    `${found}, but there is no JAAS file. Add -Djava.security.auth.login.config=FILE to SERVER_JVMFLAGS.`,
  )
}
