/** Translates Java's protocol and cipher suite names into the options of a Node secure context. */
import type { KeyObject } from 'node:crypto'
import { getCiphers, type SecureContextOptions } from 'node:tls'
import { ConfigError } from '@quorate/config/problems/config-problem'
import type { TlsConfig } from '@quorate/config/security/tls-config'

/** Apache ZooKeeper's defaults. AES-128 comes first because it is the fastest. */
const defaultSuites = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  ...[
    '128_GCM_SHA256',
    '256_GCM_SHA384',
    '128_CBC_SHA256',
    '128_CBC_SHA',
    '256_CBC_SHA384',
    '256_CBC_SHA',
  ].flatMap((cipher) => [`TLS_ECDHE_ECDSA_WITH_AES_${cipher}`, `TLS_ECDHE_RSA_WITH_AES_${cipher}`]),
]

const versions = ['TLSv1.2', 'TLSv1.3'] as const
const tls13Suite = /^TLS_(?:AES_(?:128|256)_GCM|CHACHA20_POLY1305)_SHA\d+$/
const tls12Suite =
  /^TLS_(ECDHE_ECDSA|ECDHE_RSA|DHE_RSA|RSA)_WITH_(?:AES_(128|256)_(GCM|CBC)_(SHA\d*)|CHACHA20_POLY1305_SHA256)$/
/** A signal that Java lists among its suites. OpenSSL sends it without being asked. */
const renegotiationSignal = 'TLS_EMPTY_RENEGOTIATION_INFO_SCSV'

export interface CipherChoice {
  readonly options: Pick<SecureContextOptions, 'minVersion' | 'maxVersion' | 'ciphers' | 'dhparam'>
  /** Configured protocols and suites that are unknown or obsolete, and are not offered. */
  readonly ignored: readonly string[]
}

/** @throws ConfigError if no protocol with a cipher suite is left */
export function chooseCiphers(
  config: Pick<TlsConfig, 'prefix' | 'protocols' | 'cipherSuites'>,
): CipherChoice {
  const { prefix, protocols = versions, cipherSuites = defaultSuites } = config
  const enabled = versions.filter((version) => protocols.includes(version))
  if (enabled.length === 0) {
    throw new ConfigError(
      'CONFIG_UNSUPPORTED',
      `${prefix}enabledProtocols or ${prefix}protocol allows only ${protocols.join(', ')}. Use TLSv1.2 or TLSv1.3.`,
    )
  }
  const names = cipherSuites.flatMap((suite) => openSslName(suite) ?? [])
  // Node would use its default suites for a version that has none in the list. Java does not offer such a version.
  const offered = enabled.filter((version) =>
    names.some((name) => tls13Suite.test(name) === (version === 'TLSv1.3')),
  )
  if (offered.length === 0) {
    throw new ConfigError(
      'CONFIG_UNSUPPORTED',
      `${prefix}ciphersuites=${cipherSuites.join(',')} names no supported cipher suite for ${enabled.join(' or ')}. Use Java's names, such as TLS_AES_128_GCM_SHA256 for TLSv1.3 and TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 for TLSv1.2.`,
    )
  }
  return {
    options: {
      minVersion: offered[0]!,
      maxVersion: offered.at(-1)!,
      ciphers: names.join(':'),
      ...(names.some((name) => name.startsWith('DHE-')) && { dhparam: 'auto' }),
    },
    ignored: [
      ...protocols.filter((protocol) => !enabled.some((version) => version === protocol)),
      ...cipherSuites.filter((suite) => suite !== renegotiationSignal && !openSslName(suite)),
    ],
  }
}

/** A TLSv1.2 suite names the type of the server's key. A TLSv1.3 suite works with any key. */
export function hasSuiteForKey(
  { maxVersion, ciphers = '' }: CipherChoice['options'],
  key: KeyObject,
): boolean {
  if (maxVersion !== 'TLSv1.2') return true
  const isRsa = key.asymmetricKeyType?.startsWith('rsa') === true
  return ciphers
    .split(':')
    .some((name) => !tls13Suite.test(name) && name.includes('ECDSA') !== isRsa)
}

function openSslName(suite: string): string | undefined {
  const name = tls13Suite.test(suite) ? suite : tls12Name(suite)
  return name !== undefined && getCiphers().includes(name.toLowerCase()) ? name : undefined
}

function tls12Name(suite: string): string | undefined {
  const [, exchange, bits, mode, digest] = tls12Suite.exec(suite) ?? []
  if (exchange === undefined) return undefined
  const cipher =
    bits === undefined ? 'CHACHA20-POLY1305' : `AES${bits}${mode === 'GCM' ? '-GCM' : ''}-${digest}`
  return exchange === 'RSA' ? cipher : `${exchange.replace('_', '-')}-${cipher}`
}
