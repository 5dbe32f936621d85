/** The settings of the admin HTTP server. */
import { commaList } from '../values/config-value.ts'
import type { Settings } from '../settings/settings.ts'
import { adminTlsPrefixOf, type TlsConfig, tlsConfigOf } from '../security/tls-config.ts'

export interface AdminHttpsConfig {
  readonly tls: TlsConfig
  readonly acceptsPlaintext: boolean
  /** Whether a client certificate yields an `x509` identity. It does not if the client port trusts other CAs. */
  readonly identifiesClients: boolean
}

export interface AdminConfig {
  readonly address: string
  /** 0: any free port. */
  readonly port: number
  /** The port on which the admin server is listening. The program that starts both servers sets it, for the word `admn`. */
  readonly boundPort?: number | undefined
  /** False if `port` is the default. */
  readonly isPortConfigured: boolean
  /** Starts with a slash and does not end with one. */
  readonly commandUrl: string
  /** 0: no limit. */
  readonly idleTimeoutMs: number
  readonly https: AdminHttpsConfig | undefined
  readonly usesForwardedFor: boolean
  readonly isReadOnly: boolean
  readonly allowedHosts: readonly string[]
  /** Per address. 0: no limit. */
  readonly requestsPerSecond: number
  readonly isSnapshotEnabled: boolean
  readonly isRestoreEnabled: boolean
  readonly rateLimiterIntervalMs: number
  /** The configured URLs of the members' admin servers, by server ID. */
  readonly memberUrls: ReadonlyMap<number, string>
}

/**
 * @returns undefined if the admin server is disabled
 * @throws ConfigError
 */
export function adminOf(
  settings: Settings,
  clientTls: TlsConfig | undefined,
): AdminConfig | undefined {
  if (!settings.switch('admin.enableServer')) {
    for (const key of settings.keys)
      if (/^(?:quorate\.)?admin\.(?!enableServer)/.test(key.name)) settings.markUnused(key)
    return undefined
  }
  return {
    address: settings.bareText('admin.serverAddress').replace(/^\[(.*)\]$/, '$1'),
    port: settings.integer('admin.serverPort'),
    isPortConfigured: settings.optional('admin.serverPort') !== undefined,
    commandUrl: commandUrlOf(settings),
    idleTimeoutMs: settings.integer('admin.idleTimeout'),
    https: httpsOf(settings, clientTls),
    usesForwardedFor: settings.switch('IPAuthenticationProvider.usexforwardedfor'),
    isReadOnly: settings.switch('quorate.admin.readOnly'),
    allowedHosts: allowedHostsOf(settings),
    requestsPerSecond: settings.integer('quorate.admin.requestsPerSecond'),
    isSnapshotEnabled: settings.switch('admin.snapshot.enabled'),
    isRestoreEnabled: settings.switch('admin.restore.enabled'),
    rateLimiterIntervalMs: settings.integer('admin.rateLimiterIntervalInMS'),
    memberUrls: memberUrlsOf(settings),
  }
}

/** HTTPS can use the `ssl.quorum.*` keys on a standalone server too. */
export function shareQuorumStores(settings: Settings): void {
  if (adminTlsPrefixOf(settings) !== 'ssl.quorum.') return
  for (const key of settings.keys) if (key.name.includes('ssl.quorum.')) settings.markShared(key)
}

function httpsOf(
  settings: Settings,
  clientTls: TlsConfig | undefined,
): AdminHttpsConfig | undefined {
  const prefix = adminTlsPrefixOf(settings)
  const needsCertificate = settings.switch('admin.needClientAuth')
  const acceptsPlaintext = !settings.switch('admin.forceHttps')
  if (needsCertificate && acceptsPlaintext) {
    settings.warn(
      'CONFIG_SAFETY_LOWERED',
      `${settings.describe('admin.needClientAuth')} does not apply to plain HTTP, which the admin port accepts. To require a certificate, set admin.forceHttps=true.`,
    )
  }
  if (prefix === undefined) return undefined
  const hasTrustStore = settings.has(`${prefix}trustStore.location`)
  const clientAuth = needsCertificate ? 'need' : hasTrustStore ? 'want' : 'none'
  const tls = tlsConfigOf(settings, prefix, clientAuth)
  const identifiesClients =
    clientTls === undefined ||
    (clientTls.trustStore?.location === tls.trustStore?.location &&
      clientTls.crlFile === tls.crlFile)
  // The quorum's host name check is meant for servers. Clients are checked as on the client port.
  const { verifiesClientHostname = false, allowsReverseDns = false } = clientTls ?? {}
  return {
    tls: { ...tls, verifiesClientHostname, allowsReverseDns },
    acceptsPlaintext,
    identifiesClients,
  }
}

function commandUrlOf(settings: Settings): string {
  const key = 'admin.commandURL'
  const url = settings.bareText(key).replace(/^\/?/, '/').replace(/\/$/, '')
  const isReserved = /^\/(?:v1|assets|metrics|livez|readyz)(?:\/|$)/.test(url)
  if (/^(?:\/[\w.~-]+)+$/.test(url) && !isReserved) return url
  throw settings.invalid(
    key,
    'a path such as /commands, other than /, /v1, /assets, /metrics, /livez and /readyz.',
  )
}

function allowedHostsOf(settings: Settings): readonly string[] {
  const key = 'quorate.admin.allowedHosts'
  const hosts = commaList(settings.bareText(key))
  if (hosts.every((host) => /^(?:\*|(?:\*\.)?[\w.-]+)$/.test(host))) return hosts
  throw settings.invalid(
    key,
    'host names without a scheme or port, such as zk.example.com or *.example.com.',
  )
}

function memberUrlsOf(settings: Settings): ReadonlyMap<number, string> {
  const key = 'quorate.admin.memberUrls'
  const entries = commaList(settings.bareText(key)).map((entry) => {
    const [, id, url = ''] = /^(\d+)\s*=\s*(https?:\/\/[^\s@?#]+?)\/?$/.exec(entry) ?? []
    if (URL.canParse(url)) return [Number(id), url] as const
    throw settings.invalid(key, 'entries such as 1=https://zk1.example.com:8080.')
  })
  return new Map(entries)
}
