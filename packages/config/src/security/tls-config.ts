/** The `ssl.*` and `ssl.quorum.*` settings as plain data. The files that they name are read by the security package. */
import { ConfigError } from '../problems/config-problem.ts'
import { describeSetting } from '../settings/raw-setting.ts'
import type { Settings } from '../settings/settings.ts'

export type TlsPrefix = 'ssl.' | 'ssl.quorum.'

export interface StoreConfig {
  readonly location: string
  readonly password?: string | undefined
  /** A file that holds the password. It takes precedence over `password`. */
  readonly passwordPath?: string | undefined
}

export interface TlsConfig {
  /** The prefix of the keys that messages name. */
  readonly prefix: TlsPrefix
  readonly keyStore: StoreConfig
  /** Absent only on a client port with `clientAuth` none. */
  readonly trustStore?: StoreConfig | undefined
  /** A PEM or DER file of certificate revocation lists. */
  readonly crlFile?: string | undefined
  /** Java's names. Default: TLSv1.3 and TLSv1.2. */
  readonly protocols?: readonly string[] | undefined
  /** Java's names, in order of preference. Default: those of Apache ZooKeeper. */
  readonly cipherSuites?: readonly string[] | undefined
  readonly clientAuth: 'need' | 'want' | 'none'
  /** Whether the connecting side checks that the certificate names the host that it dialled. */
  readonly verifiesServerHostname: boolean
  /** Whether the accepting side checks that the certificate names the host that connected. */
  readonly verifiesClientHostname: boolean
  /** Whether a certificate may name an address by its reverse DNS name. */
  readonly allowsReverseDns: boolean
  readonly handshakeTimeoutMs: number
  /** How often the files are checked for changes. 0 turns reloading off. */
  readonly reloadIntervalMs: number
}

/**
 * Call this only if a port uses TLS with these keys, and `noticeUnusedTlsKeys` otherwise.
 * @param httpsClientAuth given for the admin port, which has its own key for this
 * @throws ConfigError
 */
export function tlsConfigOf(
  settings: Settings,
  prefix: TlsPrefix,
  httpsClientAuth?: TlsConfig['clientAuth'],
): TlsConfig {
  const isHttps = httpsClientAuth !== undefined
  const isQuorum = prefix === 'ssl.quorum.'
  const who = isHttps ? 'HTTPS clients' : isQuorum ? 'peers' : 'clients'
  refuseContextSupplier(settings, prefix)
  const keyStore = storeOf(settings, `${prefix}keyStore`)
  if (keyStore === undefined) {
    throw new ConfigError(
      'CONFIG_KEY_MISSING',
      `TLS is enabled for ${who}, but ${prefix}keyStore.location is not set. Set it to a PEM, PKCS12 or JKS file with this server's private key and certificate.`,
    )
  }
  const clientAuth =
    httpsClientAuth ?? (settings.text(`${prefix}clientAuth`) as TlsConfig['clientAuth'])
  const trustStore = storeOf(settings, `${prefix}trustStore`)
  if (trustStore === undefined && ((isQuorum && !isHttps) || clientAuth !== 'none')) {
    throw new ConfigError(
      'CONFIG_KEY_MISSING',
      `${prefix}trustStore.location is not set, and Quorate does not trust the system's public CAs to authenticate ${who}. Set it to a file with your CA's certificate${isQuorum || isHttps ? '' : ', or set ssl.clientAuth=none'}.`,
    )
  }
  const verifiesServerHostname = settings.switch(`${prefix}hostnameVerification`)
  const isReloaded = settings.optional(isQuorum ? 'sslQuorumReloadCertFiles' : 'client.certReload')
  return {
    prefix,
    keyStore,
    trustStore,
    crlFile: crlFileOf(settings, prefix),
    protocols: protocolsOf(settings, prefix),
    cipherSuites: namesOf(settings, `${prefix}ciphersuites`),
    clientAuth,
    verifiesServerHostname,
    verifiesClientHostname:
      settings.switch(`${prefix}clientHostnameVerification`) && verifiesServerHostname,
    allowsReverseDns: settings.switch(`${prefix}allowReverseDnsLookup`),
    handshakeTimeoutMs: settings.integer(`${prefix}handshakeDetectionTimeoutMillis`),
    reloadIntervalMs: isReloaded === false ? 0 : settings.integer('quorate.ssl.reloadIntervalMs'),
  }
}

/** The keys that the admin port uses, or undefined if it offers no HTTPS. */
export function adminTlsPrefixOf(settings: Settings): TlsPrefix | undefined {
  if (!settings.switch('admin.enableServer')) return undefined
  if (!settings.switch('admin.forceHttps') && !settings.switch('admin.portUnification'))
    return undefined
  const stores = settings.text('quorate.admin.keyStores')
  const hasQuorumStore = nonEmpty(settings, 'ssl.quorum.keyStore.location') !== undefined
  return stores === 'quorum' || (stores === 'auto' && hasQuorumStore) ? 'ssl.quorum.' : 'ssl.'
}

/** Warns once if TLS keys are set although no port uses them, because the operator probably expects encryption. */
export function noticeUnusedTlsKeys(settings: Settings, prefix: TlsPrefix): void {
  const keys = settings.keys.filter(
    ({ name, acts }) =>
      acts && /^(?:quorate\.)?(ssl\.(?:quorum\.)?)(?!reload)/.exec(name)?.[1] === prefix,
  )
  if (keys.length === 0 || adminTlsPrefixOf(settings) === prefix) return
  for (const key of keys) settings.markUnused(key)
  const setting = settings.history(keys[0]!).at(-1)!
  const [who, remedy] =
    prefix === 'ssl.'
      ? ['client', 'secureClientPort or client.portUnification=true']
      : ['peer', 'sslQuorum=true']
  settings.warn(
    'CONFIG_KEY_INERT',
    `${describeSetting(setting)} has no effect, so ${who} connections are not encrypted. To use TLS, set ${remedy}.`,
  )
}

function nonEmpty(settings: Settings, name: string): string | undefined {
  return settings.optionalBare(name) || undefined
}

function namesOf(settings: Settings, name: string): readonly string[] | undefined {
  return nonEmpty(settings, name)?.match(/[^\s,]+/g) ?? undefined
}

function storeOf(settings: Settings, store: string): StoreConfig | undefined {
  const location = nonEmpty(settings, `${store}.location`)
  if (location === undefined) return undefined
  if (!/^(?:PEM|PKCS12|JKS)$/i.test(nonEmpty(settings, `${store}.type`) ?? 'PEM')) {
    throw new ConfigError(
      'CONFIG_UNSUPPORTED',
      `${settings.describe(`${store}.type`)} is not supported. Convert ${location} to PKCS12 with keytool -importkeystore, or use PEM or JKS.`,
    )
  }
  return {
    location,
    password: settings.raw(`${store}.password`)[0]?.value,
    passwordPath: nonEmpty(settings, `${store}.passwordPath`),
  }
}

/** In Java, `protocol` is the newest version to offer, and `enabledProtocols` overrides it. */
function protocolsOf(settings: Settings, prefix: TlsPrefix): readonly string[] | undefined {
  const newest = nonEmpty(settings, `${prefix}protocol`) ?? 'TLS'
  const enabled = namesOf(settings, `${prefix}enabledProtocols`)
  return enabled ?? (/^(?:TLS|SSL|Default|TLSv1\.3)$/i.test(newest) ? undefined : [newest])
}

function crlFileOf(settings: Settings, prefix: TlsPrefix): string | undefined {
  const fileKey = `quorate.${prefix}crlFile`
  const crlFile = nonEmpty(settings, fileKey)
  const found = (name: string): string => settings.describe(prefix + name)
  if (settings.switch(`${prefix}ocsp`)) {
    throw new ConfigError(
      'CONFIG_UNSUPPORTED',
      `${found('ocsp')} cannot be honoured: Quorate does not query OCSP responders. Remove the setting, and set ${fileKey} to a file with your CAs' revocation lists.`,
    )
  }
  if (settings.switch(`${prefix}crl`) && crlFile === undefined) {
    throw new ConfigError(
      'CONFIG_UNSUPPORTED',
      `${found('crl')} cannot be honoured: Quorate does not download revocation lists from distribution points. Set ${fileKey} to a file with your CAs' revocation lists.`,
    )
  }
  return crlFile
}

function refuseContextSupplier(settings: Settings, prefix: TlsPrefix): void {
  const [setting] = settings.raw(`${prefix}context.supplier.class`)
  if (setting === undefined) return
  throw new ConfigError(
    'CONFIG_UNSUPPORTED',
    `${describeSetting(setting)} names a Java class, which Quorate cannot load. Remove the setting, and set ${prefix}keyStore.location and ${prefix}trustStore.location.`,
  )
}
