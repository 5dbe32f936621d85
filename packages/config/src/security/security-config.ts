/** The settings that demand or grant access. Each one either takes effect or is reported. */
import { getHashes } from 'node:crypto'
import { join, resolve } from 'node:path'
import type { SessionProtection } from '@quorate/cluster/join/session-secret'
import { nearestWord } from '@quorate/protocol/platform/nearest-word'
import { offeredSchemesOf } from './auth-providers.ts'
import { ConfigError, describeSource } from '../problems/config-problem.ts'
import { commaList } from '../values/config-value.ts'
import { describeSetting, type RawSetting } from '../settings/raw-setting.ts'
import type { Settings } from '../settings/settings.ts'
import { noticeIfInferred, warnIgnoredByBoth } from '../settings/source-notices.ts'
import type { TlsConfig } from './tls-config.ts'
import { bareValue } from '../values/value-decoration.ts'

/** The part of `ServerConfig` that concerns access. */
export interface SecurityConfig {
  readonly skipAcl: boolean
  /** `quorate.history.allowAnonymous` */
  readonly allowsAnonymousHistory: boolean
  readonly isDigestAuthEnabled: boolean
  /** The hash of the digest scheme, as `node:crypto` names it. */
  readonly digestAlgorithm: string
  readonly superDigest: string | undefined
  /** `quorate.adminPasswordFile`. Absent if `superDigest` is set. */
  readonly adminPasswordFile?: string
  readonly enforceAuthSchemes: readonly string[]
  /** The schemes that a new ACL may name besides `world` and `auth`. */
  readonly aclSchemes: ReadonlySet<string>
  /** The certificate subject of the superuser. */
  readonly x509SuperUser?: string | undefined
  /** The names that the `ensemble` scheme accepts; if empty, it accepts any. Default: the scheme is not offered. */
  readonly ensembleNames?: readonly string[] | undefined
}

const algorithmKey = 'DigestAuthenticationProvider.digestAlg'
const superDigestKey = 'DigestAuthenticationProvider.superDigest'
const x509SuperUserKey = 'X509AuthenticationProvider.superUser'

/** @throws ConfigError */
export function securityOf(
  settings: Settings,
  clientTls: TlsConfig | undefined,
  httpsTls: TlsConfig | undefined,
): SecurityConfig {
  const offered = offeredSchemesOf(settings, clientTls !== undefined)
  const isDigestAuthEnabled = offered.has('digest')
  const skipAcl = settings.givesUp('skipACL', 'yes')
  if (skipAcl) noticeIfInferred(settings, 'skipACL', 'no ACL is checked')
  const identifying = [...offered].filter((scheme) => scheme !== 'ensemble').toSorted()
  // Without client certificates, an ACL may still name x509, but no client has that identity.
  const asksForCertificates = clientTls !== undefined && clientTls.clientAuth !== 'none'
  const attainable = identifying.filter((scheme) => scheme !== 'x509' || asksForCertificates)
  const superDigest = superDigestOf(settings)
  return {
    skipAcl,
    allowsAnonymousHistory: settings.switch('quorate.history.allowAnonymous'),
    isDigestAuthEnabled,
    digestAlgorithm: isDigestAuthEnabled ? digestAlgorithmOf(settings) : 'sha1',
    superDigest,
    ...adminPasswordFileOf(settings, superDigest, isDigestAuthEnabled),
    enforceAuthSchemes: enforcedSchemesOf(settings, attainable),
    aclSchemes: new Set(['digest', ...identifying]),
    x509SuperUser: x509SuperUserOf(
      settings,
      httpsTls?.trustStore === undefined ? clientTls : httpsTls,
    ),
    ensembleNames: ensembleNamesOf(settings, offered.has('ensemble')),
  }
}

/** Quotes and `#` can be part of a distinguished name, so the value is used as it is written. */
function x509SuperUserOf(settings: Settings, clientTls: TlsConfig | undefined): string | undefined {
  const [setting] = settings.raw(x509SuperUserKey)
  if (setting === undefined || setting.value === '') return undefined
  const found = describeSetting(setting)
  if (clientTls === undefined || clientTls.clientAuth === 'none') {
    const reason = clientTls
      ? 'ssl.clientAuth=none requests no certificates'
      : 'no client port uses TLS'
    settings.warn('CONFIG_KEY_INERT', `${found} has no effect: ${reason}.`)
    return undefined
  }
  if (!isJavaSubject(setting.value)) {
    settings.warn(
      'CONFIG_AUTH_UNUSABLE',
      `${found} matches no certificate. Write the subject without quotes and without blanks after the commas, for example CN=admin,O=Example. The shell's whoami command prints it.`,
    )
  } else noticeIfInferred(settings, x509SuperUserKey, 'this user bypasses all ACLs')
  return setting.value
}

/** Whether every attribute has a name that `javaName` can produce. */
export function isJavaSubject(subject: string): boolean {
  return subject
    .replaceAll(/\\./gs, '_')
    .split(/[,+]/)
    .every((attribute) => /^(?:CN|C|L|ST|STREET|O|OU|UID|DC|[\d.]+)=/.test(attribute))
}

function ensembleNamesOf(settings: Settings, isOffered: boolean): readonly string[] | undefined {
  const [setting] = settings.raw('ensembleAuthName')
  if (isOffered) return setting === undefined ? [] : commaList(settings.bare(setting))
  if (setting !== undefined) {
    settings.warn(
      'CONFIG_KEY_INERT',
      `${describeSetting(setting)} has no effect. Add authProvider.ensemble=org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider.`,
    )
  }
  return undefined
}

/** There is no fallback: with another hash, no password would match the stored ACLs. */
function digestAlgorithmOf(settings: Settings): string {
  const history = settings.raw(algorithmKey).flatMap(({ key }) => settings.history(key))
  const setting = history.findLast(({ apacheIgnores }) => apacheIgnores === undefined)
  for (const each of history)
    if (each.apacheIgnores !== undefined) warnIgnoredByBoth(settings, each)
  const javaName = setting === undefined ? 'SHA1' : settings.bare(setting)
  settings.settle(algorithmKey, javaName)
  const name = javaName
    .toLowerCase()
    .replace(/^sha$/, 'sha1')
    .replace(/^sha-/, 'sha')
    .replace('/', '-')
  if (name === 'sha1' || (/^(?:sha[\d-]+|md5)$/.test(name) && getHashes().includes(name)))
    return name
  throw new ConfigError(
    'CONFIG_VALUE_INVALID',
    `${describeSetting(setting!)} is not a supported hash. Use the one that the existing ACLs were created with, for example SHA1, SHA-256 or SHA3-256.`,
  )
}

function superDigestOf(settings: Settings): string | undefined {
  const superDigest = settings.optional(superDigestKey) as string | undefined
  if (superDigest === undefined) return undefined
  if (/^[^:"']*:[A-Za-z\d+/]{22,}={0,2}$/.test(superDigest)) {
    noticeIfInferred(settings, superDigestKey, 'this user bypasses all ACLs')
    return superDigest
  }
  const { decoration } = bareValue(superDigest)
  settings.warn(
    'CONFIG_AUTH_UNUSABLE',
    `${describeSource(settings.raw(superDigestKey)[0]!.source)}: ${superDigestKey} does not have the form user:base64(hash), so no client can log in as the superuser.${decoration === undefined ? '' : ` Remove ${decoration}.`}`,
  )
  return superDigest
}

function adminPasswordFileOf(
  settings: Settings,
  superDigest: string | undefined,
  isDigestAuthEnabled: boolean,
): Pick<SecurityConfig, 'adminPasswordFile'> {
  const key = 'quorate.adminPasswordFile'
  const file = settings.optional(key) as string | undefined
  if (file === undefined) return {}
  if (superDigest === undefined && isDigestAuthEnabled) return { adminPasswordFile: resolve(file) }
  const reason = isDigestAuthEnabled ? `${superDigestKey} is set` : 'the digest scheme is off'
  settings.warn(
    'CONFIG_KEY_INERT',
    `${key} has no effect, because ${reason}. The administrator cannot log in with that password.`,
  )
  return {}
}

function enforcedSchemesOf(settings: Settings, offered: readonly string[]): readonly string[] {
  // This key overrides enforce.auth.*, as in Apache ZooKeeper.
  if (isSaslRequired(settings)) return ['sasl']
  const isEnforced = settings.switch('enforce.auth.enabled')
  settings.optional('enforce.auth.schemes')
  const [setting] = settings.raw('enforce.auth.schemes')
  const schemes = commaList(setting === undefined ? '' : settings.bare(setting))
  if (setting === undefined || schemes.length === 0) {
    if (isEnforced) reportMissingSchemes(settings)
    return []
  }
  settings.settle('enforce.auth.schemes', schemes.join(','))
  if (!isEnforced) {
    settings.warn(
      'CONFIG_KEY_INERT',
      `${describeSetting(setting)} has no effect, so clients need not authenticate. To require it, set enforce.auth.enabled=true.`,
    )
    return []
  }
  const isLockedOut = !schemes.some((scheme) => offered.includes(scheme))
  for (const scheme of schemes.filter((one) => !offered.includes(one))) {
    const meant = nearestWord(scheme, offered, scheme.length > 3 ? 2 : 0)
    const consequence = isLockedOut
      ? 'The server will reject every client.'
      : 'Clients must use one of the other schemes.'
    const advice =
      scheme === 'x509'
        ? 'It needs a client port with TLS, and ssl.clientAuth=need or want.'
        : meant === undefined
          ? `Available schemes: ${offered.join(', ')}.`
          : `Did you mean ${meant}?`
    settings.warn(
      'CONFIG_AUTH_UNUSABLE',
      `${describeSource(setting.source)}: enforce.auth.schemes names ${scheme}, which this server does not offer. ${consequence} ${advice}`,
    )
  }
  return schemes
}

/** Refuses `enforce.auth.enabled` without schemes, as Apache ZooKeeper does. Only warns if ZooKeeper would treat the key as off. */
function reportMissingSchemes(settings: Settings): void {
  const setting = settings.raw('enforce.auth.enabled')[0]!
  const found = `${describeSetting(setting)} needs enforce.auth.schemes`
  const advice = 'Add a line such as enforce.auth.schemes=digest.'
  if (!isOffInApache(settings, setting))
    throw new ConfigError('CONFIG_CONTRADICTION', `${found}. ${advice}`)
  settings.settle('enforce.auth.enabled', false)
  settings.warn('CONFIG_AUTH_UNUSABLE', `${found}, so authentication is not enforced. ${advice}`)
}

/** Whether clients must use SASL. Without a JAAS file, that requirement would lock out every client. */
function isSaslRequired(settings: Settings): boolean {
  const key = 'sessionRequireClientSASLAuth'
  if (!settings.switch(key)) return false
  if (settings.has('java.security.auth.login.config')) return true
  const setting = settings.raw(key)[0]!
  const found = `${describeSetting(setting)} needs a JAAS file`
  const advice = 'Name one with -Djava.security.auth.login.config.'
  if (!isOffInApache(settings, setting))
    throw new ConfigError('CONFIG_UNSUPPORTED', `${found}. ${advice}`)
  settings.settle(key, false)
  settings.warn('CONFIG_AUTH_UNUSABLE', `${found}, so SASL is not enforced. ${advice}`)
  return false
}

function isOffInApache(settings: Settings, { key }: RawSetting): boolean {
  return settings
    .history(key)
    .every(
      ({ apacheIgnores, value, channel }) =>
        channel !== 'flag' && (apacheIgnores !== undefined || value.toLowerCase() !== 'true'),
    )
}

export interface SessionSecretConfig {
  /** `quorate.sessionSecretFile` */
  readonly sessionSecretFile?: string
  /** `quorate.sessionProtection`. Absent: as stored in the data directory. */
  readonly sessionProtection?: SessionProtection
}

export function sessionSecretOf(settings: Settings): SessionSecretConfig {
  const file = settings.optional('quorate.sessionSecretFile') as string | undefined
  const given = settings.optional('quorate.sessionProtection') as SessionProtection | undefined
  const sessionProtection = given ?? (file === undefined ? undefined : 'require')
  return {
    ...(file !== undefined && { sessionSecretFile: resolve(file) }),
    ...(sessionProtection && { sessionProtection }),
  }
}

export interface AuditConfig {
  readonly file: string
  /** The file is rotated when it reaches this size. 0: never. */
  readonly fileBytesMax: number
  /** The number of rotated files to keep. */
  readonly keptFileCount: number
}

/** @returns no field if the audit log is off */
export function auditOf(settings: Settings, dataDir: string): { readonly audit?: AuditConfig } {
  const file = settings.optional('quorate.audit.file') as string | undefined
  if (!settings.switch('audit.enable')) {
    const message =
      'quorate.audit.file has no effect. To write an audit log, set audit.enable=true.'
    if (file !== undefined) settings.warn('CONFIG_KEY_INERT', message)
    return {}
  }
  const audit = {
    file: file ?? join(dataDir, 'zookeeper_audit.log'),
    fileBytesMax: settings.integer('quorate.audit.fileSizeInKb') * 1_024,
    keptFileCount: settings.integer('quorate.audit.retainCount'),
  }
  settings.settle('quorate.audit.file', audit.file)
  return { audit }
}
