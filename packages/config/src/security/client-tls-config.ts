/** Which client ports use TLS. */
import type { Member } from '@quorate/consensus/quorum/member'
import {
  type ClientAddress,
  clientAddressOf,
  staticClientAddressOf,
} from '../ensemble/client-address.ts'
import { ConfigError } from '../problems/config-problem.ts'
import type { FoundMembership } from '../membership/membership.ts'
import type { Settings } from '../settings/settings.ts'
import { noticeUnusedTlsKeys, type TlsConfig, tlsConfigOf } from './tls-config.ts'

export interface ClientTlsConfig {
  readonly tls: TlsConfig
  /**
   * What the port named by `ServerConfig.clientPort` accepts. With `tls`, only `secureClientPort` is configured, and
   * `ServerConfig.clientPort` is that port.
   */
  readonly clientPortMode: 'plaintext' | 'unified' | 'tls'
  /** A second port, for TLS only. An undefined address stands for all addresses, and port 0 for any free port. */
  readonly securePort?: { readonly address: string | undefined; readonly port: number } | undefined
  /** The most handshakes that may be waiting or in progress. */
  readonly handshakesMax: number
}

export interface ClientPorts extends ClientAddress {
  readonly clientTls?: ClientTlsConfig
}

const handshakesKey = 'netty.server.outstandingHandshake.limit'
const handshakesMaxDefault = 4_096

/**
 * @param plain what `clientPort` or the server line says
 * @throws ConfigError
 */
export function clientPortsOf(
  settings: Settings,
  plain: ClientAddress,
  own: { readonly member: Member | undefined; readonly found: FoundMembership },
): ClientPorts {
  const fixed = staticClientAddressOf(settings, 'secureClientPort')
  const secure = clientAddressOf(settings, fixed, own, 'secureClientPort')
  const isUnified = settings.switch('client.portUnification')
  if (plain.clientPort !== undefined) settle(settings, 'clientPort', plain)
  if (secure.clientPort === undefined && !isUnified) {
    noticeUnusedTlsKeys(settings, 'ssl.')
    return plain
  }
  const limit = settings.integer(handshakesKey)
  const handshakesMax = limit > 0 ? limit : handshakesMaxDefault
  settings.settle(handshakesKey, handshakesMax)
  const common = { tls: tlsConfigOf(settings, 'ssl.'), handshakesMax }
  if (secure.clientPort === undefined)
    return { ...plain, clientTls: { ...common, clientPortMode: 'unified' } }
  settle(settings, 'secureClientPort', secure)
  if (plain.clientPort === undefined)
    return { ...secure, clientTls: { ...common, clientPortMode: 'tls' } }
  checkDistinct(plain, secure)
  const securePort = { address: secure.clientAddress, port: secure.clientPort }
  const clientPortMode = isUnified ? 'unified' : 'plaintext'
  return { ...plain, clientTls: { ...common, clientPortMode, securePort } }
}

/** The same configuration with the second port fixed to the number that it was bound to. */
export function withSecurePort(
  config: ClientTlsConfig | undefined,
  port: number | undefined,
): ClientTlsConfig | undefined {
  if (config?.securePort === undefined || port === undefined) return config
  return { ...config, securePort: { ...config.securePort, port } }
}

function settle(settings: Settings, key: string, { clientAddress, clientPort }: ClientAddress) {
  settings.settle(key, clientPort!)
  settings.settle(`${key}Address`, clientAddress ?? '0.0.0.0')
}

function checkDistinct(plain: ClientAddress, secure: ClientAddress): void {
  if (plain.clientPort === 0 || plain.clientPort !== secure.clientPort) return
  const hosts = [plain.clientAddress, secure.clientAddress]
  if (!hosts.includes(undefined) && hosts[0] !== hosts[1]) return
  throw new ConfigError(
    'CONFIG_CONTRADICTION',
    `clientPort and secureClientPort are both ${plain.clientPort}. Change one of them, or remove secureClientPort and set client.portUnification=true to accept TLS and plaintext on one port.`,
  )
}
