/** The JAAS file, and the settings of SASL for clients. The file itself is read when the server starts. */
import { describeSetting } from '../settings/raw-setting.ts'
import type { Settings } from '../settings/settings.ts'
import { noticeIfInferred } from '../settings/source-notices.ts'

/** The arguments of `readJaasFile`. */
export interface JaasSource {
  readonly location: string
  /** The system properties that values in the file can refer to. They may be secrets. */
  readonly properties: Readonly<Record<string, string>>
}

export interface ClientSaslConfig {
  /** `sasl.serverconfig`. Undefined: the section `Server`. */
  readonly sectionName: string | undefined
  /** Whether an `authProvider` key names Apache ZooKeeper's SASL provider. */
  readonly hasProvider: boolean
  /** Whether the servers of the ensemble use the JAAS file too. */
  readonly isFileUsedByPeers: boolean
  readonly superUsers: readonly string[]
  readonly superPassword: string | undefined
  readonly allowsFailedClients: boolean
  /** `letAnySaslUserDoX` */
  readonly anyUserId: string | undefined
  /** Whether `fips-mode=true` is written in the configuration. */
  readonly asksForFips: boolean
}

const fileKey = 'java.security.auth.login.config'
const superPasswordKey = 'SASLAuthenticationProvider.superPassword'

export function jaasSourceOf(settings: Settings): JaasSource | undefined {
  const location = settings.optional(fileKey) as string | undefined
  return location === undefined
    ? undefined
    : { location, properties: Object.fromEntries(settings.systemProperties) }
}

export function clientSaslConfigOf(settings: Settings): ClientSaslConfig {
  const text = (name: string) => settings.optional(name) as string | undefined
  const isTrue = (name: string) => settings.raw(name).some(({ value }) => /^true$/i.test(value))
  if (!settings.has(fileKey)) noticeKeysWithoutFile(settings)
  const superUsers = [text('superUser'), ...settings.raw('superUser.*').map(({ value }) => value)]
  if (superUsers[0] !== undefined)
    noticeIfInferred(settings, 'superUser', 'this user bypasses all ACLs')
  return {
    sectionName: text('sasl.serverconfig'),
    hasProvider: settings
      .raw('authProvider.*')
      .some(({ value }) => value.includes('SASLAuthenticationProvider')),
    isFileUsedByPeers: isTrue('quorum.auth.enableSasl'),
    superUsers: superUsers.filter((user): user is string => user !== undefined && user !== ''),
    superPassword: text(superPasswordKey),
    allowsFailedClients: settings.switch('allowSaslFailedClients'),
    anyUserId: text('letAnySaslUserDoX'),
    asksForFips: isTrue('fips-mode'),
  }
}

function noticeKeysWithoutFile(settings: Settings): void {
  for (const name of ['superUser', 'superUser.*', superPasswordKey, 'letAnySaslUserDoX']) {
    for (const setting of settings.raw(name)) {
      settings.markUnused(setting.key)
      settings.warn(
        'CONFIG_KEY_INERT',
        `${describeSetting(setting)} has no effect, because SASL is off. Name a JAAS file with -D${fileKey}.`,
      )
    }
  }
}
